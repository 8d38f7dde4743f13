import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type MemberReport, NO_QUERY_RESULTS } from '../../src/common/model/evidence.ts';
import type { Report } from '../../src/common/model/report.ts';
import type { VoterState } from '../../src/common/model/vocabulary.ts';
import { trackRejoinedVoters } from '../../src/hold/rejoined-voters.ts';
import { peers } from '../agent/quorum/asked-evidence.ts';
import { simulate } from '../agent/quorum/simulated-ensemble.ts';

type Phase = readonly [seconds: number, state: VoterState, evidence: MemberReport['evidence']];

/** Plays the phases of one peer with a report every second, and returns the last second in which a stop could not rely on it. */
function findLastUnsteadySecond(...phases: readonly Phase[]): number | null {
  const { report, view } = simulate({ conditions: ['healthy', 'healthy', 'healthy'] })(0);
  const voter = report.ensemble.voters[1];
  const peerReport = view.reports.get(voter?.name ?? '');
  assert.ok(voter !== undefined && peerReport !== undefined);
  let second = 0;
  let queryResults = NO_QUERY_RESULTS;
  let publish = (_: Report) => {};
  const listRejoined = trackRejoinedVoters({
    onReport: (listener) => {
      publish = listener;
    },
    getQueryResults: () => queryResults,
    clock: () => second * 1_000,
  });
  let last: number | null = null;
  for (const [seconds, state, evidence] of phases) {
    const answer = { kind: 'answered', rttMs: 1, report: { ...peerReport, evidence } } as const;
    queryResults = { ...NO_QUERY_RESULTS, ...peers([], new Map([[voter.name, answer]])) };
    for (const end = second + seconds; second < end; second += 1) {
      publish({ ...report, ensemble: { ...report.ensemble, voters: [{ ...voter, state }] } });
      if (listRejoined().includes(voter.name)) last = second;
    }
  }
  return last;
}

const OUT: Phase = [10, 'out', 'none'];
const UNCONFIRMED: Phase = [10, 'working', 'unanswered'];
const CONFIRMED: Phase = [10, 'working', 'server'];

test('a voter that was out settles for five seconds, whether or not its server ever responds', () => {
  assert.equal(findLastUnsteadySecond(OUT, CONFIRMED), 14);
  assert.equal(findLastUnsteadySecond(OUT, UNCONFIRMED, UNCONFIRMED), 14);
});

test('a voter that was out settles again when its server first confirms its vote', () => {
  assert.equal(findLastUnsteadySecond(OUT, UNCONFIRMED, CONFIRMED), 24);
});

test('a gap in the status of a voter that kept working starts no settle time', () => {
  assert.equal(findLastUnsteadySecond(UNCONFIRMED, CONFIRMED), null);
  assert.equal(findLastUnsteadySecond(OUT, CONFIRMED, UNCONFIRMED, CONFIRMED), 14);
});
