import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { readMemberReport } from '../../../src/agent/evidence/peers/peer-report.ts';
import {
  EMPTY_PEER_HISTORY,
  recordPeerResponse,
} from '../../../src/agent/quorum/connections/reachability.ts';
import { updatePeerReportTimestamps } from '../../../src/agent/quorum/ensemble/report-timing.ts';
import { buildEnsembleView } from '../../../src/agent/quorum/ensemble/view.ts';
import { detectIsolationFromPeerTimeouts } from '../../../src/agent/quorum/local/isolation.ts';
import { detectEnsembleFindings } from '../../../src/agent/report/findings/ensemble.ts';
import { formatEnsembleTable } from '../../../src/cli/shared/ensemble-table.ts';
import type { EnsembleTopology, EnsembleView } from '../../../src/common/model/ensemble.ts';
import type { PeerResponse } from '../../../src/common/model/evidence.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { buildDocument, capturedReports, PODS } from './captured-ensemble.ts';

/**
 * Two polls a second apart, which proves that the peers' reports are newer than this member's role.
 */
const ASKED_MS = 60_000;

/** Parses a peer's response as the querying sidecar does. */
function answerWith(value: unknown): PeerResponse {
  const read = readMemberReport(value);
  if (read.kind === 'report') return { kind: 'answered', rttMs: 1, report: read.report };
  if (read.kind === 'none') return { kind: 'invalid', reason: 'no report' };
  return { kind: 'not-understood', rttMs: 1, reason: 'another release' };
}

/** Builds the ensemble view and findings from fresh peer reports. */
function evaluateWithPeers(own: Report, peers: ReadonlyMap<string, unknown>) {
  const at = (second: number) =>
    new Map(
      [...peers].map(([name, value]) => [
        name,
        answerWith(
          typeof value === 'object' && value !== null && 'at' in value
            ? { ...value, at: `2026-01-01T00:00:0${second}.000Z` }
            : value,
        ),
      ]),
    );
  const first = updatePeerReportTimestamps(undefined, at(1), ASKED_MS, ASKED_MS);
  const answers = at(2);
  const reportTimings = updatePeerReportTimestamps(
    first,
    answers,
    ASKED_MS + 1_000,
    ASKED_MS + 1_000,
  );
  const view = buildEnsembleView({ own, answers, profile: zookeeper, observers: new Set() });
  const codes = detectEnsembleFindings(
    view,
    { roleSinceMs: 0, listSinceMs: 0, reportTimings: reportTimings },
    zookeeper.advice,
  ).map(({ code }) => code);
  return { view, codes };
}

function readPreviousReleaseReports(): Report[] {
  const file = new URL('../../fixtures/reports/older-release.json', import.meta.url);
  return JSON.parse(readFileSync(file, 'utf8'));
}

const keyByPeer = (reports: readonly unknown[]) =>
  new Map(reports.map((report, index) => [PODS[index + 1] ?? '', report]));
const listLinkStates = (view: EnsembleTopology) =>
  view.links.map(({ role, sight }) => `${role} ${sight}`);

/** Returns the published part of the view. The order of a voter list has no meaning. */
function normalizeTopology({ reports, resolveName, ...view }: EnsembleView) {
  const members = view.members.map((member) => ({
    ...member,
    report: { ...member.report, voters: member.report?.voters?.toSorted() },
  }));
  return { ...view, members };
}

test('reports of the previous release give the same view', async () => {
  const [own, ...now] = await capturedReports('none-basic/healthy');
  assert.ok(own);
  const before = evaluateWithPeers(own, keyByPeer(readPreviousReleaseReports().slice(1)));
  const same = evaluateWithPeers(own, keyByPeer(now));
  assert.deepEqual(before.codes, []);
  assert.deepEqual(normalizeTopology(before.view), normalizeTopology(same.view));
});

test('unknown values in a report of a newer release are treated as unknown', async () => {
  const [own, learner, leader] = await capturedReports('none-basic/healthy');
  assert.ok(own && learner && leader);
  const newer = {
    schemaVersion: 2,
    at: learner.at,
    member: { id: 'x', name: 'pod' },
    role: 'witness',
    inQuorum: 'yes',
    ready: true,
    verdict: 'healthy',
    standing: { kind: 'learner' },
    links: [],
    peers: [{ name: 'somebody', weight: 2 }],
  };
  const { view, codes } = evaluateWithPeers(own, keyByPeer([newer, leader]));
  assert.deepEqual(codes, []);
  assert.deepEqual(view.mismatches, []);
  assert.deepEqual(view.leaders, ['10.96.7.10']);
  const member = view.members.find(({ name }) => name === '10.96.6.11');
  assert.deepEqual(member?.report, {
    schema: 'other',
    role: 'unknown',
    inQuorum: null,
    ready: true,
    verdict: 'healthy',
    votes: null,
    size: null,
    fault: null,
    voters: null,
  });
  assert.ok(listLinkStates(view).includes('election unknown,up'));
  assert.ok(view.links.every(({ oneSided }) => !oneSided));
  const answers = new Map(
    [...keyByPeer([newer, leader])].map(([name, one]) => [name, answerWith(one)]),
  );
  const document = buildDocument({ own, answers, profile: zookeeper, observers: new Set() });
  const text = formatEnsembleTable(document, { colour: false, width: 100 });
  assert.match(text, /^10\.96\.6\.11 .*different quorum-probe version/m);
});

test('a leader with another schema version is not a duplicate leader', async () => {
  const [, learner, own] = await capturedReports('none-basic/healthy');
  assert.ok(own && learner);
  const leading = { ...learner, role: 'leader', inQuorum: true } as const;
  const peers = (schemaVersion: number) => new Map([['10.96.6.11', { ...leading, schemaVersion }]]);
  assert.deepEqual(evaluateWithPeers(own, peers(1)).codes, ['duplicate-leader']);
  const { view, codes } = evaluateWithPeers(own, peers(2));
  assert.deepEqual(codes, []);
  assert.deepEqual(view.leaders, ['pod']);
});

test('a leader with another schema version counts if there is no other leader', async () => {
  const [own, , leader] = await capturedReports('none-basic/healthy');
  assert.ok(own && leader);
  const { view } = evaluateWithPeers(
    own,
    new Map([['10.96.7.10', { ...leader, schemaVersion: 2 }]]),
  );
  assert.deepEqual(view.leaders, ['10.96.7.10']);
});

test('a peer report without a timestamp causes no finding', async () => {
  const [, learner, own] = await capturedReports('none-basic/healthy');
  assert.ok(own && learner);
  const { at: _, ...timeless } = { ...learner, role: 'leader', inQuorum: true };
  assert.deepEqual(evaluateWithPeers(own, new Map([['10.96.6.11', timeless]])).codes, []);
});

test('an unparseable report proves only that the network works', async () => {
  const [own] = await capturedReports('none-basic/healthy');
  assert.ok(own);
  const { view, codes } = evaluateWithPeers(own, new Map([['10.96.7.10', { schemaVersion: 7 }]]));
  assert.deepEqual(codes, []);
  const member = view.members.find(({ name }) => name === '10.96.7.10');
  assert.deepEqual([member?.probe, member?.rttMs, member?.report], ['not-understood', 1, null]);
  const answer = answerWith({ schemaVersion: 7 });
  const timeout: PeerResponse = { kind: 'timeout', reason: 'no answer' };
  const after = (...answers: readonly PeerResponse[]) => {
    const memory = answers.reduce(
      (one, next, at) => recordPeerResponse(one, next, at * 1000),
      EMPTY_PEER_HISTORY,
    );
    return detectIsolationFromPeerTimeouts(
      new Map([['a', memory]]),
      answers.length * 1000,
      'hub',
      null,
    ).kind;
  };
  assert.equal(after(timeout, timeout, answer, answer), 'connected');
  assert.equal(after(answer, timeout, answer, timeout), 'connected');
  assert.equal(after(answer, timeout, timeout), 'isolated');
});

test('a report with another schema version never causes a finding', async () => {
  const [, learner, own] = await capturedReports('none-basic/healthy');
  assert.ok(own && learner);
  const changes = fc.dictionary(
    fc.constantFrom(...Object.keys(learner)),
    fc.oneof(fc.jsonValue(), fc.constantFrom('leader', 'healthy', [], [{ name: 'x' }])),
  );
  await fc.assert(
    fc.property(changes, fc.integer({ min: 2, max: 9 }), (changed, schemaVersion) => {
      const report = { ...learner, ...changed, at: learner.at, schemaVersion };
      const { view, codes } = evaluateWithPeers(own, new Map([['10.96.6.11', report]]));
      assert.deepEqual(codes, []);
      assert.deepEqual(view.mismatches, []);
      assert.deepEqual(view.leaders, ['pod']);
      assert.ok(view.links.every(({ oneSided }) => !oneSided));
    }),
  );
});
