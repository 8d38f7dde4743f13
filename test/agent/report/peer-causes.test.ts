/** The remedy for a lost quorum follows from what the sidecar knows about each peer. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { PeerResponse } from '../../../src/common/model/evidence.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import {
  buildTable,
  istioSidecar,
  orphan,
  PEERS,
  POD,
  row,
  unanswered,
} from '../connections/rows.ts';
import { withTcpInfo } from '../connections/tcp-info.ts';
import { peers, silent } from '../quorum/asked-evidence.ts';
import type { ObservationOverrides } from '../quorum/observation.ts';
import {
  AGENT,
  createSizedEnsemble,
  getFinding,
  listCodes,
  scanOnce,
  startScans,
} from '../quorum/scans.ts';
import {
  LEADER,
  LEARNER,
  LOOKING,
  OTHER,
  PEER,
  PROXIED_LEARNER,
} from '../quorum/zookeeper-rows.ts';
import { answered } from './captured-ensemble.ts';

type Phase = readonly [seconds: number, rows: readonly Socket[]];

/** Scans once a second. A peer sends data for as long as none of its sockets retransmits. */
function watch(
  phases: readonly Phase[],
  {
    ensemble = AGENT.ensemble,
    hasTcpInfo = true,
    ...overrides
  }: ObservationOverrides & {
    readonly ensemble?: typeof AGENT.ensemble;
    readonly hasTcpInfo?: boolean;
  } = {},
): Report {
  const scans = startScans({ ensemble });
  const heardMs = new Map<string, number>();
  const tables = phases.flatMap(([seconds, rows]) => Array.from({ length: seconds }, () => rows));
  for (const [second, rows] of tables.entries()) {
    const nowMs = second * 1_000;
    for (const peer of PEERS)
      if (!rows.some(({ remote, retransmits }) => remote.address === peer && retransmits > 0))
        heardMs.set(peer, nowMs);
    const table = withTcpInfo(buildTable(rows), ({ remote }) =>
      hasTcpInfo ? { lastHeardMs: nowMs - (heardMs.get(remote.address) ?? nowMs) } : null,
    );
    scans.scan(nowMs, table, overrides);
  }
  return scans.last().report;
}

function getRemedy(report: Report): string {
  return getFinding(report, 'no-quorum').remedy;
}

function withResponses(...responses: PeerResponse[]): ObservationOverrides {
  const answers = new Map(responses.map((response, index) => [PEERS[index] ?? '', response]));
  return { queryResults: peers([silent(0, 0), silent(0, 0)], answers) };
}

function reportOf(name: string, rows: readonly Socket[]): PeerResponse {
  return answered({ ...scanOnce(rows), member: { name, addresses: [name] } });
}

const NO_ROUTE: PeerResponse = { kind: 'no-route', reason: 'EHOSTUNREACH' };

test('the network is named first if there is no route to any missing peer', () => {
  const getFor = (...responses: PeerResponse[]) =>
    getRemedy(watch([[40, LOOKING]], withResponses(...responses)));
  assert.match(getFor(NO_ROUTE, NO_ROUTE), /^Check the nodes .* routes of the pod network/);
  assert.doesNotMatch(getFor(NO_ROUTE, reportOf(OTHER, [])), /routes/);
  assert.doesNotMatch(
    getFor(...PEERS.map(() => ({ kind: 'not-asked', reason: 'EMFILE' }) as const)),
    /routes/,
  );
});

test('no route to a failed node does not make a working member unready', () => {
  const rows = LEADER.filter(({ remote }) => remote.address !== PEER);
  const report = watch([[40, rows]], withResponses(NO_ROUTE, reportOf(OTHER, LEARNER)));
  assert.deepEqual([report.ready, listCodes(report).includes('no-quorum')], [true, false]);
});

test('the remedy starts with the log and the member list if the other servers are known to run', () => {
  const getFor = (...responses: PeerResponse[]) =>
    getRemedy(watch([[40, LOOKING]], withResponses(...responses)));
  assert.match(
    getFor(reportOf(PEER, LOOKING), reportOf(OTHER, LOOKING)),
    /^Read this server's log.*server\.N/,
  );
  assert.match(
    getFor(reportOf(PEER, LOOKING), { kind: 'refused', reason: 'ECONNREFUSED' }),
    /^Check that the other members are running/,
  );
});

const FIRST_ELECTION = row(`${POD}:3888`, `${PEER}:1`);
const SECOND_ELECTION = row(`${POD}:3888`, `${OTHER}:2`);
const WITH_SECOND_LEADER = [
  ...LOOKING,
  row(`${POD}:40001`, `${OTHER}:2888`),
  unanswered(FIRST_ELECTION, 5),
  SECOND_ELECTION,
];
const BOTH_SILENT = [...LOOKING, unanswered(FIRST_ELECTION, 7), unanswered(SECOND_ELECTION, 5)];

for (const ensemble of [AGENT.ensemble, createSizedEnsemble(3)]) {
  for (const hasTcpInfo of [true, false]) {
    const options = { ensemble, hasTcpInfo };
    const title = `${ensemble.kind}, ${hasTcpInfo ? 'netlink' : 'proc'}`;

    test(`peers that are lost in turn lead to the last one (${title})`, () => {
      const report = watch(
        [
          [20, LEARNER],
          [30, WITH_SECOND_LEADER],
          [30, BOTH_SILENT],
        ],
        options,
      );
      assert.match(
        getRemedy(report),
        new RegExp(`^Check the other pods and their nodes, starting with ${OTHER}`),
      );
      assert.doesNotMatch(getFinding(report, 'stalled-link').remedy, /own node/);
    });

    test(`peers that fall silent together lead to this pod, also after an earlier loss (${title})`, () => {
      const histories: Phase[][] = [
        [[20, LEARNER]],
        [
          [20, LEARNER],
          [3, WITH_SECOND_LEADER],
        ],
        [
          [20, LEARNER],
          [30, WITH_SECOND_LEADER],
          [20, LEARNER],
        ],
      ];
      for (const history of histories)
        assert.match(
          getRemedy(watch([...history, [30, BOTH_SILENT]], options)),
          /^Check this pod's own node/,
        );
    });
  }
}

const PROXY = istioSidecar();
const CLOSED = [2888, 2888, 3888, 3888].map((port, index) =>
  orphan(row(`${POD}:${port}`, `${PEERS[index % 2]}:${index + 1}`), 'time_wait'),
);

test('the mesh is not suspected if the connections bypassed it while they worked', () => {
  const outage: Phase = [30, [...PROXY, ...LOOKING]];
  assert.match(
    getRemedy(watch([[20, [...PROXY, ...LEARNER]], outage])),
    /^Check that the other members are running/,
  );
  // The quorum port alone went through the proxy, or the member has never worked.
  assert.match(
    getRemedy(
      watch([
        [20, [...LEARNER.filter(({ remote }) => remote.port !== 2888), ...PROXIED_LEARNER]],
        outage,
      ]),
    ),
    /^Check the mesh/,
  );
  assert.match(getRemedy(watch([outage])), /^Check the mesh/);
});

test('closed connections suggest a one-sided exclusion only beside a server that has not just worked', () => {
  const blamesMesh = (...phases: Phase[]) =>
    listCodes(watch(phases)).includes('mesh-refuses-peers');
  const working: Phase = [20, [...PROXY, ...LEADER]];
  const failing = [...PROXY, ...LOOKING, ...CLOSED];
  assert.equal(blamesMesh([30, [...PROXY, ...CLOSED]]), false, 'a stopped server');
  assert.equal(blamesMesh(working, [55, failing]), false, 'stopped peers');
  assert.equal(blamesMesh([30, failing]), true, 'a server that has never joined');
  assert.equal(blamesMesh(working, [90, failing]), true, 'connections that keep closing');
});
