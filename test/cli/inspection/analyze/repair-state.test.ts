// Release 0.8.0 saved the incident. The logs of zk-0 and zk-1 are corrupt, and zk-2 has all data.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import {
  type AnalysisContext,
  createDiagnosedProblem,
} from '../../../../src/cli/inspection/analyze/evaluate-member.ts';
import {
  assessRepairState,
  fitRemedyToState,
} from '../../../../src/cli/inspection/analyze/repair-state.ts';
import type { CollectedPod } from '../../../../src/cli/inspection/collect/collection.ts';
import { parseCollectedData } from '../../../../src/cli/inspection/decode.ts';
import type { LogSignature } from '../../../../src/model/log-schema.ts';
import { CAUSE_REMEDIES } from '../../../../src/problems/cause-remedies.ts';
import { FINDING_REMEDIES } from '../../../../src/problems/finding-remedies.ts';
import type { RepairState } from '../../../../src/problems/quorum-remedies.ts';
import { PROFILES } from '../../../../src/profiles/index.ts';
import { diagnoseSaved, loadSaved, NO_OVERRIDES } from './saved-diagnosis.ts';

const INCIDENT = 'two-corrupt-logs';

interface Entry {
  readonly code: string;
  readonly remedy: string;
  readonly signature?: LogSignature;
}

const CATALOGUE: readonly Entry[] = [
  ...Object.entries({ ...CAUSE_REMEDIES, ...FINDING_REMEDIES }).map(([code, remedy]) => ({
    code,
    remedy,
  })),
  ...[...PROFILES.values()]
    .flatMap(({ logs }) => logs?.signatures ?? [])
    .map((signature) => ({ ...signature, signature })),
];

const LOST: RepairState = {
  quorum: 'lost',
  intact: ['zk-2'],
  isDataConfirmed: true,
  stopped: [],
  orphanedReplicas: [],
  candidates: ['zk-2'],
  majority: 2,
  canStartEmpty: true,
};

const PRESUPPOSES_QUORUM =
  /(?:check|until|if) (?:that )?(?:the|they)\b[^.]* have a quorum(?! without it, or)|members have a quorum, so|can tolerate a failure|while there is a quorum,|quorum-probe rollout|member (?:remove|add)\b|alarm disarm|FAILOVER FORCE/i;
const DISCARDS_DATA =
  /\bmove (?:version-2|its data|their data|dump\.rdb|nodes\.conf|(?:all|the) append-only|this member's data|only the segment)|\.sh format/;

function createContext(
  members: AnalysisContext['members'],
  profile: AnalysisContext['profile'],
  { quorum }: RepairState,
  hasPersistentVolumes: boolean,
): AnalysisContext {
  return {
    members,
    profile,
    hasQuorum: quorum === 'present',
    isQuorumLost: quorum === 'lost',
    hasPersistentVolumes,
    isParallel: true,
    voterList: null,
    paths: [],
    surroundings: [],
    clientServices: [],
  };
}

/** Returns what `diagnose` advises for each entry of the catalogue if zk-0 and zk-1 have that problem. */
async function walkCatalogue(
  t: TestContext,
  state: RepairState,
  hasPersistentVolumes = true,
): Promise<Entry[]> {
  const { members, settings } = parseCollectedData(await loadSaved(t, INCIDENT), NO_OVERRIDES);
  return CATALOGUE.map((entry) => {
    const { code, remedy, signature } = entry;
    const log = signature ? ({ state: 'out', match: { signature, lines: [] } } as const) : null;
    const logging = members.map((member) => ({ ...member, log, report: null }));
    const context = createContext(logging, settings.profile, state, hasPersistentVolumes);
    const texts = { headline: '', summary: '', cause: '', remedy, evidence: [] };
    const cause = createDiagnosedProblem({ code, members: ['zk-0', 'zk-1'], ...texts });
    return { ...entry, remedy: fitRemedyToState(cause, context, state).remedy };
  });
}

/** Each side of a split brain has a quorum of its own, and its remedy starts with a backup of both. */
function discardsData({ code, remedy }: Entry): boolean {
  return code !== 'split-brain' && DISCARDS_DATA.test(remedy);
}

test('without a quorum, no remedy presupposes one, and data is discarded only after a backup, in one member', async (t) => {
  const entries = await walkCatalogue(t, LOST);
  assert.deepEqual(
    entries.filter(({ remedy }) => PRESUPPOSES_QUORUM.test(remedy)).map(({ code }) => code),
    // This remedy is about the quorum of another ensemble.
    ['zookeeper-unreachable'],
  );
  const discarding = entries.filter(discardsData);
  assert.ok(discarding.length > 10);
  for (const { code, remedy } of discarding) {
    assert.match(remedy, /data of zk-2 is intact, so back it up first.*repair only zk-0:/, code);
    assert.doesNotMatch(remedy, /zk-1/, code);
  }
});

test('with a quorum, a rebuild names one member and asks for no step that only a lost quorum needs', async (t) => {
  const entries = await walkCatalogue(t, { ...LOST, quorum: 'present' });
  for (const { code, remedy, signature } of entries) {
    if (signature?.rebuild === undefined)
      assert.ok(
        CATALOGUE.some((one) => one.code === code && one.remedy === remedy),
        code,
      );
    else if (signature.rebuild.steps !== undefined) {
      assert.match(remedy, /have a quorum, so repair (?:zk-0|only the faulty member):/, code);
      assert.doesNotMatch(remedy, /TAKEOVER|without a quorum|zk-1/i, code);
    }
  }
});

test("without an intact member, a rebuild says so and names the system's own recovery", async (t) => {
  for (const { code, remedy, signature } of await walkCatalogue(t, { ...LOST, intact: [] })) {
    if (signature?.rebuild === undefined) continue;
    assert.match(remedy, /so empty no(?:ne of them| member)|Empty no node/, code);
    assert.ok(remedy.includes(signature.rebuild.recovery), code);
    assert.doesNotMatch(remedy, /repair only/, code);
  }
});

test('without volumes, a remedy protects the data, and keeps no member running that it restarts', async (t) => {
  for (const [intact, protection] of [
    [['zk-0', 'zk-1', 'zk-2'], /back it up first, and keep zk-2 running/],
    [['zk-0', 'zk-1'], /copy it out of the pods before you delete one/],
  ] as const) {
    const entries = await walkCatalogue(t, { ...LOST, intact }, false);
    const { remedy } = entries.find(({ code }) => code === 'own-name-unresolved') ?? assert.fail();
    assert.match(remedy, protection);
    assert.match(remedy, /one new pod at a time/);
    assert.doesNotMatch(remedy, /zk-[01]/);
  }
});

test('explain covers every state of a rebuild, and returns the stopped members first', () => {
  for (const { code, remedy, signature } of CATALOGUE) {
    if (signature?.rebuild === undefined) continue;
    assert.match(remedy, /bring back every stopped member.*need not have the newest writes/, code);
    if (signature.rebuild.steps !== undefined)
      assert.match(
        remedy,
        /have a quorum.*Without a quorum, first bring back.*only one member.*is lost.*If no member has intact data/,
        code,
      );
  }
});

const QUORUM_STATES = ['present', 'lost', 'unknown'] as const;

test("a rebuild without steps prints the backup and the system's procedure in every state", async (t) => {
  for (const quorum of QUORUM_STATES) {
    const entries = await walkCatalogue(t, { ...LOST, quorum });
    const linked = entries.filter(
      ({ signature }) => signature?.rebuild && !signature.rebuild.steps,
    );
    assert.ok(linked.length > 0);
    for (const { code, remedy } of linked) {
      assert.match(remedy, /Back up every volume.*https:/, code);
      assert.doesNotMatch(remedy, /repair (?:only|this member|zk-)/, code);
    }
  }
});

test('if the quorum is unknown, a rebuild whose steps depend on it prints both alternatives', async (t) => {
  const entries = await walkCatalogue(t, { ...LOST, quorum: 'unknown' });
  const { remedy } = entries.find(({ code }) => code === 'corrupt-data') ?? assert.fail();
  assert.match(
    remedy,
    /If there is none.*unchanged member list.*If there is a quorum.*member remove/,
  );
});

test("every profile's advice on old addresses survives in every state in which it can work", async (t) => {
  const { settings } = parseCollectedData(await loadSaved(t, INCIDENT), NO_OVERRIDES);
  const custom = {
    ...settings.profile,
    name: 'custom',
    advice: { ...settings.profile.advice, staleAddress: 'Run the tool that forgets a peer.' },
  };
  for (const profile of [...PROFILES.values(), custom]) {
    const { staleAddress } = profile.advice;
    if (!staleAddress) continue;
    const remedy = `${staleAddress} ${FINDING_REMEDIES['stale-peer-address']}`;
    const texts = { headline: '', summary: '', cause: '', remedy, evidence: [] };
    const cause = createDiagnosedProblem({ code: 'stale-peer-address', members: [], ...texts });
    for (const quorum of QUORUM_STATES) {
      for (const hasVolumes of [true, false]) {
        const state = { ...LOST, quorum };
        const context = createContext([], profile, state, hasVolumes);
        assert.equal(
          fitRemedyToState(cause, context, state).remedy.startsWith(staleAddress),
          profile.name !== 'etcd' || quorum !== 'lost',
          `${profile.name}, quorum ${quorum}`,
        );
      }
    }
  }
});

test('without a quorum, only a system whose empty member can rejoin is told to bind a new volume', async (t) => {
  const saved = await loadSaved(t, INCIDENT);
  const pods = saved.pods.map((pod) => (pod.facts.name === 'zk-2' ? pod : UNBOUND(pod, [])));
  const { members } = parseCollectedData({ ...saved, pods }, NO_OVERRIDES);
  const texts = { headline: '', summary: '', cause: '', remedy: '', evidence: [] };
  const cause = createDiagnosedProblem({ code: 'pod-unschedulable', members: ['zk-0'], ...texts });
  const evaluated = members.map((member) => ({ ...member, report: null }));
  for (const profile of PROFILES.values()) {
    const context = createContext(evaluated, profile, LOST, true);
    const { canStartEmpty } = assessRepairState(context);
    const { remedy } = fitRemedyToState(cause, context, { ...LOST, canStartEmpty });
    const isTested = profile.name === 'zookeeper';
    assert.equal(remedy.includes('bind one new volume'), isTested, profile.name);
    assert.ok(isTested || remedy.includes(profile.advice.recoveryGuide ?? 'own procedure'), remedy);
  }
});

type Edit = (pod: CollectedPod, pods: readonly CollectedPod[]) => CollectedPod;

async function adviseAfter(t: TestContext, edits: Readonly<Record<string, Edit>>): Promise<string> {
  const { pods } = await loadSaved(t, INCIDENT);
  const { causes } = await diagnoseSaved(
    t,
    INCIDENT,
    (pod) => edits[pod.facts.name]?.(pod, pods) ?? pod,
  );
  return causes[0]?.remedy ?? '';
}

const copyStateOf =
  (index: number): Edit =>
  (pod, pods) => {
    const source = pods[index] ?? assert.fail();
    const details = source.details && { ...source.details, volumes: pod.details?.volumes };
    return { ...source, details, facts: { ...pod.facts, restarts: 4 }, sidecarState: undefined };
  };

const keepPending =
  (message: string): Edit =>
  (pod) => {
    const failed = { kind: 'failed', why: 'not-running', reason: 'the pod is Pending' } as const;
    const events = [{ reason: 'FailedScheduling', message }];
    return {
      ...pod,
      facts: { ...pod.facts, phase: 'Pending', node: null, addresses: [], ready: false },
      details: pod.details && { ...pod.details, containers: [], events },
      reads: [failed, failed],
      log: null,
      server: null,
      report: null,
      sidecarFindings: [],
    };
  };
const terminate: Edit = (pod) => ({
  ...pod,
  details: pod.details && { ...pod.details, isTerminating: true },
});
const clearLog: Edit = (pod) => ({ ...pod, log: null });
const UNBOUND = keepPending(
  '0/1 nodes are available: pod has unbound immediate PersistentVolumeClaims.',
);
const CORDONED = keepPending('0/1 nodes are available: 1 node(s) were unschedulable.');

for (const [situation, edits, expected] of [
  ['two logs are corrupt', {}, /^The data of zk-2 is intact.*repair only zk-0: move version-2/],
  [
    'an emptied member is still starting',
    { 'zk-0': clearLog },
    /empty no member yet.*Let zk-0 start/,
  ],
  ['all logs are corrupt', { 'zk-2': copyStateOf(0) }, /^No member has intact data/],
  [
    'the third member is stopped',
    { 'zk-2': CORDONED },
    /^No running member.*First bring back zk-2/,
  ],
  ['an undamaged member is stopped', { 'zk-1': CORDONED }, /empty no member yet.*Let zk-1 start/],
  [
    'an emptied member has not rejoined',
    { 'zk-0': copyStateOf(2) },
    /^Back up the data of zk-2, and empty no member yet/,
  ],
  [
    'the running member may be empty',
    { 'zk-2': copyStateOf(2) },
    /seems intact.*only if that data is not empty/,
  ],
  [
    'two pods need new volumes',
    { 'zk-0': UNBOUND, 'zk-1': UNBOUND },
    /zk-2 is intact.*only zk-0: .*one new volume/,
  ],
  [
    'all pods need new volumes',
    { 'zk-0': UNBOUND, 'zk-1': UNBOUND, 'zk-2': UNBOUND },
    /has held data before, first give each claim its original volume/,
  ],
] satisfies [string, Record<string, Edit>, RegExp][]) {
  test(`the advice protects the last copy if ${situation}`, async (t) => {
    assert.match(await adviseAfter(t, edits), expected);
  });
}

test('no member is emptied while a damaged pod terminates, because that pod may be empty already', async (t) => {
  const { causes } = await diagnoseSaved(t, INCIDENT, (pod) =>
    pod.facts.name === 'zk-0' ? terminate(pod, []) : pod,
  );
  const corrupt = causes.find(({ code }) => code === 'corrupt-transaction-log');
  assert.match(corrupt?.remedy ?? '', /empty no member yet/);
});

test('removed pods without volumes return one at a time', async (t) => {
  const { causes } = await diagnoseSaved(t, 'scaled-to-one-after-install', (pod) => ({
    ...pod,
    details: pod.details && { ...pod.details, volumes: undefined },
  }));
  assert.deepEqual(causes[0]?.commands, ['kubectl scale statefulset/zk --replicas=2 -n shop']);
});

test('a remedy that needs a quorum loses its commands without one', () => {
  const commands = ['kubectl delete pod zk-0'];
  const texts = { headline: '', summary: '', cause: '', remedy: '' };
  const cause = createDiagnosedProblem({
    code: 'voter-lists-differ',
    members: [],
    evidence: [],
    commands,
    ...texts,
  });
  const profile = PROFILES.get('zookeeper') ?? assert.fail();
  function listCommands(quorum: RepairState['quorum']) {
    const state = { ...LOST, quorum };
    return fitRemedyToState(cause, createContext([], profile, state, true), state).commands;
  }
  assert.deepEqual(listCommands('present'), commands);
  assert.equal(listCommands('lost'), undefined);
});
