import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summarizeEnsembleHealth } from '../../../../src/agent/quorum/ensemble/summary.ts';
import {
  buildEnsembleView,
  type EnsembleViewInput,
} from '../../../../src/agent/quorum/ensemble/view.ts';
import {
  formatEnsembleHealthLine,
  getCombinedLinkStatus,
  getLinkStatus,
} from '../../../../src/common/model/ensemble.ts';
import { ensembleDocumentSchema } from '../../../../src/common/model/ensemble-schema.ts';
import type { PeerResponse } from '../../../../src/common/model/evidence.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import { reportSchema } from '../../../../src/common/model/report-schema.ts';
import { cassandra } from '../../../../src/systems/cassandra/profile.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { createLeaderReport, createLookingReport } from '../../http/sample-report.ts';
import {
  answered,
  buildDocument,
  buildEvidence,
  capturedReports,
  PODS,
} from '../../report/captured-ensemble.ts';
import { startScans } from '../scans.ts';
import { LEADER, PEER } from '../zookeeper-rows.ts';

/** Returns the evidence of a capture from the perspective of each member. */
async function everyView(moment: string): Promise<readonly EnsembleViewInput[]> {
  const reports = await capturedReports(moment);
  return reports.map((own) => buildEvidence([own, ...reports.filter((one) => one !== own)]));
}

function formatSummary(evidence: EnsembleViewInput): string {
  const document = buildDocument(evidence);
  return `${document.verdict}: ${formatEnsembleHealthLine(document, 0)}`;
}

test('every member that queries its peers reports a healthy ensemble as healthy', async () => {
  for (const moment of ['none-basic/healthy', 'passthrough-basic/healthy', 'none-ipv4/healthy']) {
    for (const evidence of await everyView(moment)) {
      assert.equal(
        formatSummary(evidence),
        'healthy: 3 of 3 voters in quorum; can tolerate one failure',
        moment,
      );
    }
  }
});

test('every member reports a dead follower and the remaining margin', async () => {
  for (const moment of ['none-basic/follower-down-3s', 'passthrough-basic/follower-down-3s']) {
    const [, follower, leader] = await everyView(moment);
    for (const evidence of [follower, leader]) {
      assert.ok(evidence);
      assert.equal(
        formatSummary(evidence),
        'degraded: 2 of 3 voters in quorum; cannot tolerate another failure; 10.96.8.10 absent',
        moment,
      );
    }
  }
});

test('a dead follower is reported even if its sidecar is gone too', async () => {
  const [dead, follower, leader] = await capturedReports('none-basic/follower-down-3s');
  assert.ok(dead && follower && leader);
  const gone: readonly PeerResponse[] = [
    { kind: 'timeout', reason: 'no answer' },
    { kind: 'refused', reason: 'refused' },
    { kind: 'not-asked', reason: 'no address' },
  ];
  for (const answer of gone) {
    const answers = new Map([
      [PODS[0], answer],
      [PODS[2], answered(leader)],
    ]);
    const view = buildEnsembleView({ ...buildEvidence([follower]), answers });
    const line = formatSummary({ ...buildEvidence([follower]), answers });
    assert.match(line, /^degraded: 2 of 3 voters in quorum; .+; 10\.96\.8\.10 absent$/);
    const link = view.links.find(
      ({ role, between }) =>
        role === 'quorum' && between.includes(PODS[0]) && between.includes(PODS[2]),
    );
    assert.equal(link && getCombinedLinkStatus(link), 'missing');
    // The link is missing in both directions, although the dead member reports nothing.
    assert.equal(getLinkStatus(view, 'quorum', PODS[0], PODS[2]), 'missing');
    assert.equal(getLinkStatus(view, 'quorum', PODS[2], PODS[0]), 'missing');
  }
});

test('without peer queries, a follower reports unknown members and a leader uses its own links', async () => {
  const [follower, , leader] = await everyView('none-basic/healthy');
  assert.ok(follower && leader);
  assert.equal(
    formatSummary({ ...follower, answers: null }),
    'unknown: This member is in the quorum; the state of 10.96.6.11 is unknown without --ask peers',
  );
  assert.match(formatSummary({ ...leader, answers: null }), /^healthy: 3 of 3 voters in quorum/);
  const [, , without] = await everyView('none-basic/follower-down-3s');
  assert.ok(without);
  assert.match(
    formatSummary({ ...without, answers: null }),
    /^degraded: 2 of 3 .+ 10\.96\.8\.10 absent$/,
  );
});

test('every member reports a lost quorum and the state of each member', async () => {
  for (const evidence of await everyView('none-basic/two-down-12')) {
    assert.match(
      formatSummary(evidence),
      /^broken: No quorum: too few voters are serving \(the ensemble has 3 and needs 2\); .+ absent; .+ absent; .+ looking for a leader$/,
    );
  }
});

test('a partitioned follower is identified by its failing link', async () => {
  const [, follower] = await everyView('none-cut-follower/cut-4');
  assert.ok(follower);
  assert.equal(
    formatSummary(follower),
    'degraded: 2 of 3 voters in quorum; cannot tolerate another failure; quorum link between 10.96.7.10 and 10.96.8.10 troubled',
  );
});

/** The sample leader of five, `zk-2`, with the answers of its peers. */
function buildFiveMemberEvidence(
  own: Report,
  answers: ReadonlyMap<string, PeerResponse>,
): EnsembleViewInput {
  return { own, answers, profile: zookeeper, observers: new Set() };
}

const OTHERS = ['zk-0.zk', 'zk-1.zk', 'zk-3.zk', 'zk-4.zk'];

test('a peer whose sidecar times out is working if the leader is connected to it, and otherwise unknown', () => {
  const silent: PeerResponse = { kind: 'timeout', reason: 'no answer' };
  const answers = new Map(OTHERS.map((name) => [name, silent]));
  assert.equal(
    formatSummary(buildFiveMemberEvidence(createLeaderReport(), answers)),
    'healthy: 5 of 5 voters in quorum; can tolerate 2 failures',
  );
  assert.equal(
    formatSummary(buildFiveMemberEvidence(createLookingReport(), answers)),
    'unknown: No member reports a quorum; zk-2 looking for a leader; the state of zk-0, zk-1, zk-3, zk-4 is unknown (request to the sidecar: timeout)',
  );
});

test('the quorum is lost if most members have left, even if one follower has not noticed', () => {
  const follower = createLeaderReport({
    role: 'learner',
    quorum: { size: 5, majority: 3, votes: null, margin: null },
  });
  const answers = OTHERS.map((name): [string, PeerResponse] => [
    name,
    answered(createLookingReport({ member: { name, addresses: [] } })),
  ]);
  assert.match(
    formatSummary(buildFiveMemberEvidence(follower, new Map(answers))),
    /^broken: No quorum: too few voters are serving \(the ensemble has 5 and needs 3\)/,
  );
});

test('an observer that is missing does not lower the count of voters', () => {
  const own = createLeaderReport({
    quorum: { size: 4, majority: 3, votes: 4, margin: 1 },
    links: createLeaderReport().links.filter(({ peer }) => peer !== 'zk-4.zk'),
  });
  const evidence = { ...buildFiveMemberEvidence(own, new Map()), observers: new Set(['zk-4.zk']) };
  assert.equal(
    formatSummary(evidence),
    'degraded: 4 of 4 voters in quorum; can tolerate one failure; zk-4 (observer) absent',
  );
});

test('two leaders and different member lists degrade the ensemble', () => {
  const rival = createLeaderReport({
    member: { name: 'zk-0', addresses: [] },
    links: [],
    peers: [],
  });
  const other = createLeaderReport({
    role: 'learner',
    member: { name: 'zk-1', addresses: [] },
    peers: [{ name: 'zk-9.zk', addresses: [], status: 'unknown', reach: 'unknown', vitals: null }],
  });
  const document = buildDocument(
    buildFiveMemberEvidence(
      createLeaderReport(),
      new Map([
        ['zk-0.zk', answered(rival)],
        ['zk-1.zk', answered(other)],
      ]),
    ),
  );
  assert.equal(document.verdict, 'degraded');
  const texts = document.troubles.map(({ text }) => text);
  assert.ok(texts.includes('zk-0, zk-2 are leaders at the same time'), texts.join());
  assert.ok(texts.includes('zk-1 has a different member list'), texts.join());
});

test('gossip systems count members, and pairwise systems count their own links', () => {
  const member = createLeaderReport({
    role: 'member',
    quorum: { size: 5, majority: null, votes: null, margin: null },
    links: createLeaderReport().links.map((link) => ({ ...link, role: 'internode', port: 7000 })),
  });
  const rows = (own: Report, profile: typeof cassandra): string => {
    const view = buildEnsembleView({ own, answers: null, profile, observers: new Set() });
    return formatEnsembleHealthLine(
      summarizeEnsembleHealth(view, profile.quorum, own).ensemble,
      Date.parse(own.at),
    );
  };
  const port = 'port' in cassandra.quorum ? cassandra.quorum.port : '';
  const gossip = { ...member, links: member.links.map((link) => ({ ...link, role: port })) };
  assert.equal(rows(gossip, cassandra), '5 of 5 members in the cluster');
  const peers = createLeaderReport({
    quorum: { size: 5, majority: 3, votes: 4, margin: 1 },
    role: 'member',
    links: createLeaderReport()
      .links.slice(1)
      .map((link) => ({ ...link, role: 'peer' })),
  });
  assert.equal(rows(peers, etcd), '4 of 5 voters in quorum; can tolerate one failure; zk-0 absent');
});

test('a sidecar that cannot read its sockets reports an unknown ensemble', async () => {
  const [own] = await capturedReports('none-basic/healthy');
  assert.ok(own);
  const blind: Report = {
    ...own,
    role: 'unknown',
    inQuorum: null,
    verdict: 'unknown',
    links: [],
  };
  assert.match(
    formatSummary({ ...buildEvidence([own]), own: blind, answers: null }),
    /^unknown: The state of the ensemble is unknown; /,
  );
});

test('the ensemble document matches the published schema', async () => {
  for (const moment of ['none-basic/healthy', 'none-basic/two-down-12', 'none-observer/healthy']) {
    for (const evidence of await everyView(moment)) {
      const document = buildDocument(evidence);
      assert.deepEqual(ensembleDocumentSchema.parse(structuredClone(document)), document);
      assert.ok(reportSchema.parse(evidence.own));
    }
  }
});

test("a problem's start time is kept while it lasts and is reset when it ends", () => {
  const scans = startScans();
  const withoutPeer = LEADER.filter(({ remote }) => remote.address !== PEER);
  const getSince = ({ ensemble }: Report) =>
    ensemble.troubles.find(({ kind }) => kind === 'absent')?.since;
  scans.scan(0, LEADER);
  const first = scans.scan(5_000, withoutPeer);
  const later = scans.scan(245_000, withoutPeer);
  assert.equal(getSince(later), first.at);
  assert.match(formatEnsembleHealthLine(later.ensemble, Date.parse(later.at)), /absent for 4 min/);
  scans.scan(246_000, LEADER);
  const again = scans.scan(247_000, withoutPeer);
  assert.equal(getSince(again), again.at);
});
