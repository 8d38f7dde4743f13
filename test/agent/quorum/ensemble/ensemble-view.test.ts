import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { PeerReportFreshness } from '../../../../src/agent/quorum/ensemble/report-timing.ts';
import { buildEnsembleView } from '../../../../src/agent/quorum/ensemble/view.ts';
import { detectEnsembleFindings } from '../../../../src/agent/report/findings/ensemble.ts';
import { buildIsolationFinding } from '../../../../src/agent/report/findings/isolation.ts';
import { type EnsembleTopology, getLinkStatus } from '../../../../src/common/model/ensemble.ts';
import type { Profile } from '../../../../src/common/model/profile.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import { PROFILES } from '../../../../src/systems/index.ts';
import { rabbitmq } from '../../../../src/systems/rabbitmq/profile.ts';
import { redisCluster } from '../../../../src/systems/redis-cluster/profile.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { CAPTURES } from '../../../support/captures.ts';
import { createBlankReport, createLeaderReport } from '../../http/sample-report.ts';
import {
  answered,
  buildEvidence,
  capturedReports,
  capturedView,
} from '../../report/captured-ensemble.ts';

const captures = join(CAPTURES, 'zookeeper');
const moments = readdirSync(captures).flatMap((name) =>
  readdirSync(join(captures, name)).map((moment) => `${name}/${moment}`),
);

const reportTimings = (view: EnsembleTopology): string[] =>
  view.links.map(({ role, sight }) => `${role} ${sight.join('/')}`);

test('no capture of a real ensemble shows two leaders, a one-sided link or a list mismatch', async () => {
  assert.ok(moments.length > 40);
  for (const moment of moments) {
    const view = await capturedView(moment);
    assert.ok(view.leaders.length <= 1, moment);
    assert.deepEqual(view.mismatches, [], moment);
    assert.deepEqual(
      view.links.filter(({ oneSided }) => oneSided),
      [],
      moment,
    );
    assert.deepEqual(detectEnsembleFindings(view, RECENT_TIMELINE, zookeeper.advice), [], moment);
  }
});

test('a healthy ensemble has one leader, two quorum links and all election links', async () => {
  const view = await capturedView('none-basic/healthy');
  assert.deepEqual(view.leaders, ['10.96.7.10']);
  assert.deepEqual(reportTimings(view), [
    'quorum up/up',
    'quorum none/none',
    'quorum up/up',
    'election up/up',
    'election up/up',
    'election up/up',
  ]);
});

test('a link whose source a mesh hides is not one-sided', async () => {
  const view = await capturedView('passthrough-basic/healthy');
  assert.ok(reportTimings(view).includes('quorum up/unknown'));
  assert.ok(view.links.every(({ oneSided }) => !oneSided));
});

test('the leader sees a failing link while the partitioned follower still sees it as up', async () => {
  const view = await capturedView('none-cut-follower/cut-4');
  const link = view.links.find(({ sight }) => sight.includes('troubled'));
  assert.equal(link?.role, 'quorum');
  assert.deepEqual([...link.sight].sort(), ['troubled', 'up']);
});

test('a link that only one end reports is one-sided', async () => {
  const [own, leader, other] = await capturedReports('none-basic/healthy');
  assert.ok(own && leader && other);
  const forgetful = { ...other, links: other.links.filter(({ role }) => role !== 'quorum') };
  const oneSided = buildEnsembleView(buildEvidence([own, leader, forgetful])).links.filter(
    (link) => link.oneSided,
  );
  assert.equal(oneSided.length, 2);
  assert.ok(
    oneSided.every(({ role, between }) => role === 'quorum' && between.includes('10.96.7.10')),
  );
});

test('a link is unknown if the sidecar did not respond or could not scan', async () => {
  const [own, first, second] = await capturedReports('none-basic/healthy');
  assert.ok(own && first && second);
  const evidence = buildEvidence([own, { ...first, links: [], verdict: 'unknown' }]);
  const view = buildEnsembleView(evidence);
  assert.deepEqual(
    view.members.map(({ name, probe, report }) => [name, probe, report?.role ?? null]),
    [
      ['10.96.6.11', 'answered', 'learner'],
      ['10.96.7.10', 'not-asked', null],
      ['pod', 'self', 'learner'],
    ],
  );
  assert.ok(view.links.every(({ oneSided }) => !oneSided));
});

/** The sample leader's ensemble as its member `zk-N` reports it. */
function buildMemberReport(ordinal: number, changes: Partial<Report> = {}): Report {
  const all = [0, 1, 2, 3, 4];
  return createLeaderReport({
    member: { name: `zk-${ordinal}`, addresses: [`10.96.9.${ordinal}`] },
    role: 'learner',
    peers: all
      .filter((one) => one !== ordinal)
      .map((one) => ({
        name: `zk-${one}.zk`,
        addresses: [],
        status: 'linked',
        reach: 'unknown',
        vitals: null,
      })),
    links: [],
    ...changes,
  });
}

/** Every peer's report is recent enough to be compared. */
const RECENT_TIMELINE: PeerReportFreshness = {
  roleSinceMs: 0,
  listSinceMs: 0,
  reportTimings: new Map(
    [1, 2, 3, 4].map((one) => [
      `zk-${one}.zk`,
      { at: '', askedMs: 2, madeAfterMs: 1, leadsSinceMs: 0 },
    ]),
  ),
};

function viewFrom(
  own: Report,
  ...others: readonly (readonly [string, Report])[]
): EnsembleTopology {
  return buildEnsembleView({
    own,
    answers: new Map(others.map(([name, report]) => [name, answered(report)])),
    profile: { ...zookeeper, ports: zookeeper.ports.filter(({ role }) => role === 'quorum') },
    observers: new Set(),
  });
}

const listStatuses = (view: EnsembleTopology, role: string): string[] => {
  const names = view.members.map(({ name }) => name);
  return names.flatMap((from, at) =>
    names.slice(at + 1).map((to) => getLinkStatus(view, role, from, to)),
  );
};

/** Builds a view of three members that have the given roles and no connections. */
function buildDisconnectedView(
  profile: Profile,
  ...roles: readonly Report['role'][]
): EnsembleTopology {
  const [own, ...peers] = roles.map((role, at) =>
    buildMemberReport(at, {
      role,
      links: [],
      profile: profile.name,
      peers: [0, 1, 2]
        .filter((one) => one !== at)
        .map((one) => ({
          name: `zk-${one}.zk`,
          addresses: [],
          status: 'unknown',
          reach: 'unknown',
          vitals: null,
        })),
    }),
  );
  assert.ok(own);
  return buildEnsembleView({
    own,
    answers: new Map(peers.map((report, at) => [`zk-${at + 1}.zk`, answered(report)])),
    profile,
    observers: new Set(),
  });
}

test('a leader-follower connection is required only if one member is the leader', () => {
  const led = buildDisconnectedView(zookeeper, 'learner', 'leader', 'learner');
  assert.deepEqual(listStatuses(led, 'quorum'), ['missing', 'not-needed', 'missing']);
  assert.deepEqual(listStatuses(led, 'election'), ['not-needed', 'not-needed', 'not-needed']);
  const electing = buildDisconnectedView(zookeeper, 'looking', 'looking', 'looking');
  assert.deepEqual(listStatuses(electing, 'quorum'), ['not-needed', 'not-needed', 'not-needed']);
  assert.deepEqual(listStatuses(electing, 'election'), ['missing', 'missing', 'missing']);
});

test('the need for a leader-follower connection is unknown while the leader is unknown', () => {
  const view = buildDisconnectedView(zookeeper, 'learner', 'unknown', 'unknown');
  assert.deepEqual(listStatuses(view, 'quorum'), ['unknown', 'unknown', 'unknown']);
});

test('every pairwise link is needed, and no short-lived link is', () => {
  const view = buildDisconnectedView(rabbitmq, 'member', 'member', 'member');
  assert.deepEqual(view.roles, ['distribution', 'epmd']);
  assert.deepEqual(listStatuses(view, 'distribution'), ['missing', 'missing', 'missing']);
  assert.deepEqual(listStatuses(view, 'epmd'), ['not-needed', 'not-needed', 'not-needed']);
  assert.deepEqual(buildDisconnectedView(redisCluster, 'member', 'member', 'member').roles, [
    'bus',
  ]);
});

test('the short name, full name and address of a member resolve to one member', () => {
  const byAddress = buildMemberReport(1, {
    peers: [0, 2, 3, 4].map((one) => ({
      name: `10.96.9.${one}`,
      addresses: [`10.96.9.${one}`],
      status: 'linked',
      reach: 'unknown',
      vitals: null,
    })),
  });
  const own = buildMemberReport(0, {
    peers: [1, 2, 3, 4].map((one) => ({
      name: `zk-${one}.zk`,
      addresses: [`10.96.9.${one}`],
      status: 'linked',
      reach: 'unknown',
      vitals: null,
    })),
  });
  const view = viewFrom(own, ['zk-1.zk', byAddress], ['zk-2.zk', buildMemberReport(2)]);
  assert.deepEqual(view.mismatches, []);
});

test('a different member list is reported with the difference', () => {
  const grown = buildMemberReport(1);
  const view = viewFrom(buildMemberReport(0), [
    'zk-1.zk',
    {
      ...grown,
      peers: [
        ...grown.peers.slice(0, 3),
        { name: 'zk-9.zk', addresses: [], status: 'missing', reach: 'unknown', vitals: null },
      ],
    },
  ]);
  assert.deepEqual(view.mismatches, [{ name: 'zk-1.zk', more: ['zk-9.zk'], fewer: ['zk-4.zk'] }]);
  const [finding] = detectEnsembleFindings(view, RECENT_TIMELINE, zookeeper.advice);
  assert.equal(finding?.code, 'member-list-mismatch');
  assert.match(finding.evidence[0] ?? '', /zk-1\.zk.*zk-9\.zk.*zk-4\.zk/);
});

test('sidecars that know only the ensemble size report no list mismatch', () => {
  const view = viewFrom(buildMemberReport(0), ['zk-1.zk', buildMemberReport(1, { peers: [] })]);
  assert.deepEqual(view.mismatches, []);
});

test('two leaders are a finding, confirmed when both claim a majority', () => {
  const leading = { role: 'leader', inQuorum: true } as const;
  const both = viewFrom(buildMemberReport(0, leading), ['zk-1.zk', buildMemberReport(1, leading)]);
  const [confirmed] = detectEnsembleFindings(both, RECENT_TIMELINE, zookeeper.advice);
  assert.equal(confirmed?.code, 'duplicate-leader');
  assert.equal(confirmed.certainty, 'confirmed');
  const cutOff = buildMemberReport(1, { role: 'leader', inQuorum: false });
  const [suspected] = detectEnsembleFindings(
    viewFrom(buildMemberReport(0, leading), ['zk-1.zk', cutOff]),
    RECENT_TIMELINE,
    zookeeper.advice,
  );
  assert.equal(suspected?.certainty, 'suspected');
  assert.match(suspected.summary, / zk-0, zk-1\.zk\./);
});

test('the view has no links before the first scan', () => {
  const view = viewFrom(createBlankReport());
  assert.deepEqual(view.leaders, []);
  assert.ok(view.links.every(({ sight }) => sight.every((one) => one === 'unknown')));
});

test('the isolation finding names the silent peers and the duration', () => {
  const finding = buildIsolationFinding(
    { kind: 'isolated', silent: ['zk-0.zk', 'zk-1.zk'], sinceMs: 1000 },
    3500,
    zookeeper.advice,
  );
  assert.equal(finding?.code, 'isolated');
  assert.match(finding.summary, /zk-0\.zk, zk-1\.zk/);
  assert.match(finding.cause, /for 2\.5 s/);
  assert.equal(buildIsolationFinding({ kind: 'connected' }, 0, zookeeper.advice), null);
});

test('ensemble findings name the settings of the configured system', () => {
  const isolated = { kind: 'isolated', silent: ['a'], sinceMs: 0 } as const;
  const remedies = [...PROFILES.values()].map(({ name, advice }) => {
    const leading = { role: 'leader', inQuorum: true } as const;
    const view = viewFrom(buildMemberReport(0, leading), [
      'zk-1.zk',
      buildMemberReport(1, {
        ...leading,
        peers: [
          { name: 'other', addresses: [], status: 'missing', reach: 'unknown', vitals: null },
        ],
      }),
    ]);
    const alone = buildIsolationFinding(isolated, 1_000, advice);
    assert.ok(alone);
    const findings = [...detectEnsembleFindings(view, RECENT_TIMELINE, advice), alone];
    assert.deepEqual(
      findings.map(({ code }) => code),
      ['duplicate-leader', 'member-list-mismatch', 'isolated'],
    );
    return { name, remedy: findings.map(({ remedy }) => remedy).join(' ') };
  });
  for (const { name, remedy } of remedies) {
    assert.equal(/zoo\.cfg|syncLimit|server\.N/.test(remedy), name === 'zookeeper', remedy);
    assert.ok(remedy.includes(PROFILES.get(name)?.advice.memberList ?? '?'), remedy);
    assert.doesNotMatch(remedy, /null|undefined/);
  }
});

test('the outdated address in the last list of a stopped server is no mismatch', () => {
  function listPeer(name: string, role: 'absent' | 'member') {
    const report = buildMemberReport(1, { role });
    const added = {
      name,
      addresses: [],
      status: 'missing',
      reach: 'unknown',
      vitals: null,
    } as const;
    return { ...report, peers: [...report.peers.slice(0, 3), added] };
  }
  const countMismatches = (other: ReturnType<typeof listPeer>) => [
    viewFrom(buildMemberReport(0), ['zk-1.zk', other]).mismatches.length,
    viewFrom(other, ['zk-0.zk', buildMemberReport(0)]).mismatches.length,
  ];
  assert.deepEqual(countMismatches(listPeer('10.0.0.9', 'absent')), [0, 0]);
  assert.deepEqual(countMismatches(listPeer('10.0.0.9', 'member')), [1, 1]);
  assert.deepEqual(countMismatches(listPeer('zk-9.zk', 'absent')), [1, 1]);
});
