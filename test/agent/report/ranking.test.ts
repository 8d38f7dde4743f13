/** Checks the ranking over the whole catalogue of findings. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { FindingWithoutSeverity } from '../../../src/agent/report/findings/finding.ts';
import { type RankingContext, rankFindings } from '../../../src/agent/report/findings/ranking.ts';
import { FINDING_SENTENCES } from '../../../src/common/problems/finding-sentences.ts';
import {
  FINDING_CODES,
  type FindingCode,
  hasFindingTrait,
} from '../../../src/common/problems/findings.ts';
import { OUTAGE_SENTENCES } from '../../../src/common/problems/outage-causes.ts';

const OUT: RankingContext = {
  lacksConnections: true,
  isSingleScan: false,
  needsPeers: () => true,
  namePeers: (peers) => [...peers],
};

function draft(code: FindingCode, more: Partial<FindingWithoutSeverity> = {}) {
  const texts = { summary: '', evidence: [], cause: '', remedy: '' };
  return { code, certainty: 'confirmed', ...texts, ...more } as const;
}

function rank(drafts: FindingWithoutSeverity[], context: Partial<RankingContext> = {}) {
  return rankFindings(drafts, { ...OUT, ...context }).map(({ finding }) => finding.code);
}

const CRITICAL = FINDING_CODES.filter(({ severity }) => severity === 'critical');

test('every finding that can come first in an outage has a sentence for the page', () => {
  for (const { code: critical } of CRITICAL)
    for (const { code } of FINDING_CODES)
      for (const lacksConnections of [true, false]) {
        const [first] = rankFindings([draft(code), draft(critical)], { ...OUT, lacksConnections });
        assert.ok(first?.cause, `${first?.finding.code} precedes ${critical} without a sentence`);
      }
});

test('every sentence of a cause precedes every sentence of a symptom', () => {
  const kinds = Object.values(OUTAGE_SENTENCES).map(({ kind }) => kind === 'symptom');
  assert.deepEqual(kinds, kinds.toSorted());
});

test('every finding with evidence of a cause precedes every symptom of an outage', () => {
  const isSymptom = (code: FindingCode) =>
    OUTAGE_SENTENCES[FINDING_SENTENCES[code]?.sentence ?? 'state-unknown'].kind === 'symptom';
  const causes = FINDING_CODES.filter(
    ({ code, severity }) =>
      !isSymptom(code) && (severity === 'critical' || FINDING_SENTENCES[code]?.explains),
  );
  const symptoms = CRITICAL.filter(
    ({ code }) => isSymptom(code) && !hasFindingTrait(code, 'discards-writes'),
  );
  assert.ok(causes.length > 20 && symptoms.length > 5);
  for (const { code: cause } of causes)
    for (const { code: symptom } of symptoms)
      assert.deepEqual(rank([draft(symptom), draft(cause)]), [cause, symptom]);
});

test('writes that a repair would discard come before any cause', () => {
  assert.equal(rank([draft('isolated'), draft('multiple-writers')])[0], 'multiple-writers');
});

test('a fault that cannot explain the outage stays behind its symptom', () => {
  const lost = draft('stalled-link', { unansweredPeers: ['zk-2'] });
  assert.equal(rank([lost, draft('no-quorum')])[0], 'stalled-link');
  assert.equal(rank([lost, draft('no-quorum')], { needsPeers: () => false })[0], 'no-quorum');
  assert.equal(rank([lost, draft('no-quorum')], { isSingleScan: true })[0], 'no-quorum');
  const stall = draft('commits-stalled');
  assert.equal(rank([lost, stall], { lacksConnections: false })[0], 'commits-stalled');
  assert.equal(rank([draft('certificate-expiring'), draft('no-quorum')])[0], 'no-quorum');
});

test('a full accept queue comes first only if the outage is attributed to a hang', () => {
  const queue = draft('accept-queue-backlog');
  assert.equal(rank([queue, draft('no-quorum')])[0], 'no-quorum');
  const hung = draft('no-quorum', { sentence: { id: 'server-hung' } });
  assert.equal(rank([queue, hung])[0], 'accept-queue-backlog');
});
