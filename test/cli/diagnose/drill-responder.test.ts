// The drills prove a repair only if their responder does nothing but the printed steps.
import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { type EnsembleDiagnosis, reportProblem } from '../../../src/cli/diagnose/analyze/schema.ts';
import { listCauseSteps } from '../../../src/cli/diagnose/problems/cause-remedies.ts';
import { selectSteps } from '../../../src/common/problems/select-steps.ts';
import { createStep, STEP_ACTIONS, type Steps } from '../../../src/common/problems/steps.ts';
import { DISK_FULL } from '../../../src/systems/shared/logs/common.ts';
import { ACCEPT_WRITES_AGAIN } from '../../../src/systems/shared/redis/advice.ts';
import { LOST, PRESENT, REMEDY_CATALOGUE } from '../../common/problems/remedy-catalogue.ts';
import { copyMembers, runComparison } from '../../extended/cluster/drills/actions/copies.ts';
import { findActions, planStep } from '../../extended/cluster/drills/actions/index.ts';
import { formatVolumeReturn } from '../../extended/cluster/drills/actions/volumes.ts';
import { DATA_DRILLS } from '../../extended/cluster/drills/data-incidents.ts';
import { checkScreens } from '../../extended/cluster/drills/observer.ts';
import { createResponder } from '../../extended/cluster/drills/responder.ts';
import { parseScreen } from '../../extended/cluster/drills/screen.ts';
import type { Shell } from '../../extended/cluster/harness/shell.ts';
import { diagnoseSaved } from './analyze/saved-diagnosis.ts';
import { createTempFolder } from './fake-cluster.ts';

const DIAGNOSE = 'quorum-probe diagnose statefulset/db';
const PAGE = `Run "${DIAGNOSE}".`;
const AS_JSON = `${DIAGNOSE} --json`;

function formatOutput(diagnosis: EnsembleDiagnosis): string {
  return `quorum-probe: a message on standard error\n${JSON.stringify(diagnosis, null, 2)}\n`;
}

/** Returns a shell that shows the diagnoses in turn, and that records every command line. */
function createShell(t: TestContext, diagnoses: EnsembleDiagnosis[], answer = '') {
  t.mock.method(console, 'log', () => {});
  const lines: string[] = [];
  const shell: Shell = {
    folder: '',
    run(line) {
      lines.push(line);
      return Promise.resolve(answer);
    },
    attempt(line) {
      lines.push(line);
      const diagnosis = diagnoses.shift() ?? assert.fail('the responder does not stop');
      const code = diagnosis.health === 'healthy' ? 0 : 1;
      return Promise.resolve({ code, output: formatOutput(diagnosis) });
    },
    start: () => assert.fail('no step starts a program'),
  };
  return { shell, lines };
}

/** Shows the repairs in turn and then a healthy ensemble, and returns every command line that the responder has run. */
async function respond(t: TestContext, ...repairs: Steps[]): Promise<string[]> {
  const saved = await diagnoseSaved(t, 'scaled-to-one-after-install');
  const [cause = assert.fail('there is no cause')] = saved.causes;
  const { shell, lines } = createShell(t, [
    ...repairs.map((steps) => ({ ...saved, causes: [reportProblem({ ...cause, steps })] })),
    { ...saved, health: 'healthy', causes: [] },
  ]);
  await createResponder(shell, PAGE, { onScreen() {} }).followUntilDone();
  return lines;
}

test('the update strategy is restored only after the ensemble is healthy', async (t) => {
  const first = [
    createStep('pause-updates', 'Pause.', { commands: ['kubectl pause'] }),
    createStep('resume-updates', 'Resume.', { commands: ['kubectl resume'] }),
  ];
  const second = [createStep('restart', 'Delete.', { commands: ['kubectl delete'] })];
  assert.deepEqual(await respond(t, first, second), [
    AS_JSON,
    'kubectl pause',
    AS_JSON,
    'kubectl delete',
    AS_JSON,
    'kubectl resume',
  ]);
});

test('a printed diagnose command replaces the command of the page', async (t) => {
  const login = `${DIAGNOSE} --pod-login`;
  assert.deepEqual(await respond(t, [createStep('check', 'Log in.', { commands: [login] })]), [
    AS_JSON,
    `${login} --json`,
  ]);
});

const RAISE_MAXMEMORY =
  "To get memory for new writes, raise maxmemory if the container's memory limit leaves room. Otherwise the application must reduce its data.";
const MOVE_DATA = 'Move the data directory of db-0 to a backup folder.';

for (const text of [
  'Never raise maxmemory.',
  RAISE_MAXMEMORY.replace('raise', 'never raise'),
  'Check the backup, then wipe every volume.',
  MOVE_DATA.replace(/\.$/, ', and wipe all other members.'),
  `${MOVE_DATA} Wipe all other members.`,
  `Do not do this: ${MOVE_DATA}`,
]) {
  test(`the drill fails for the step "${text}", whatever its type`, async (t) => {
    assert.deepEqual(
      STEP_ACTIONS.filter((type) => planStep(createStep(type, text)) !== null),
      [],
    );
    await assert.rejects(respond(t, [createStep('check', text)]), /cannot carry out this step/);
  });
}

function listActionNames(steps: Steps): string[] {
  return steps.flatMap((step) => {
    const plan = planStep(step) ?? assert.fail(`no action for ${step.action}: ${step.text}`);
    return plan === 'commands' ? plan : plan.map(({ action }) => action.name);
  });
}

test('an action needs its type, and a command that can lose data needs an action', () => {
  assert.deepEqual(
    listActionNames([createStep('advise', RAISE_MAXMEMORY), createStep('discard-data', MOVE_DATA)]),
    ['raise-maxmemory', 'move-data-directory'],
  );
  assert.equal(planStep(createStep('check', MOVE_DATA)), null);
  assert.equal(planStep(createStep('discard-data', 'The other members have a quorum.')), null);
  assert.equal(planStep(createStep('discard-data', 'Wipe it.', { commands: ['wipe'] })), null);
});

const BACK_UP = 'back-up-kept-members';
const REPLACE_MASTER = [
  'compare-append-only-files',
  'promote-replica',
  'check-other-master',
  'move-append-only-files',
  'commands',
];
const REPLACE_ETCD_MEMBER = [
  BACK_UP,
  'restore-original-volumes',
  'commands',
  'commands',
  'move-data-directory',
  'commands',
  'commands',
];

for (const [name, expected] of Object.entries({
  'quota-after-upgrade': ['raise-quota'],
  'two-frozen-after-upgrade': ['commands'],
  'redis-shard-lost-login': [
    'restore-original-volumes',
    'check-lost-shard',
    'forget-failed-nodes',
    'meet-empty-nodes',
    'assign-lost-slots',
    'replicate-new-master',
  ],
  'redis-scaled-to-one': ['check-claims', 'commands'],
  'redis-endless-script': ['kill-script', 'check-append-only', 'shut-down-without-saving'],
  'redis-replica-old-master': [
    'replicate-same-master',
    'compare-addresses',
    'restart-server-with-old-address',
  ],
  'sasl-secret-corrected': ['correct-jaas-file', 'commands'],
  'heap-two-leaders': ['raise-heap', 'commands'],
  'heap-template-restored': ['accept-own-template', 'commands'],
  'sentinel-node-selector': ['commands', 'commands'],
  'two-corrupt-logs': [
    BACK_UP,
    'compare-zxids',
    'install-joined-files',
    'move-version-2',
    'commands',
  ],
  'snapshots-deleted': [
    BACK_UP,
    'compare-zxids',
    'install-joined-files',
    'move-version-2',
    'commands',
  ],
  'one-of-three-masters-corrupt': REPLACE_MASTER,
  'two-of-three-masters-corrupt': [BACK_UP, ...REPLACE_MASTER],
  'sentinel-corrupt-master': [
    BACK_UP,
    'compare-append-only-files',
    'restore-master-files',
    'check-other-master',
    'move-append-only-files',
    'commands',
  ],
  'rotated-secret-first-pod': ['accept-new-password', 'commands'],
  'big-transaction': [BACK_UP, 'commands', 'commands'],
  'etcd-two-volumes': REPLACE_ETCD_MEMBER,
  'etcd-unstarted-voter': ['remove-unstarted-voter'],
  'etcd-unstarted-voter-outage': [BACK_UP, 'add-to-initial-cluster', 'commands'],
})) {
  test(`the responder can follow the saved diagnosis ${name}`, async (t) => {
    const { cause } = parseScreen(formatOutput(await diagnoseSaved(t, name)));
    assert.deepEqual(listActionNames(cause?.steps ?? []), expected);
  });
}

test('without an outage reason, the responder follows each remedy for a Redis master that rejects writes', async (t) => {
  const diagnosis = await diagnoseSaved(t, 'redis-memory-full-no-login', (pod) => ({
    ...pod,
    sidecarFindings: pod.sidecarFindings?.map((finding) =>
      finding.code === 'server-rejects-work'
        ? { ...finding, remedy: ACCEPT_WRITES_AGAIN }
        : finding,
    ),
  }));
  const { cause } = parseScreen(formatOutput(diagnosis));
  assert.deepEqual(listActionNames(cause?.steps ?? []), [
    'correct-permissions',
    'raise-maxmemory',
    'restart-silent-replicas',
  ]);
});

test("the responder can follow the catalogue's repair for each drill's cause, with and without a quorum", () => {
  const entries = REMEDY_CATALOGUE.filter(({ system, code }) =>
    DATA_DRILLS.some(
      ({ setup, incidents }) => setup === system && incidents.some(({ cause }) => cause === code),
    ),
  );
  assert.ok(entries.length >= 6);
  for (const { code, steps } of entries)
    for (const state of [LOST, PRESENT])
      assert.ok(listActionNames(selectSteps(steps, { ...state, code })).length > 0, code);
});

test('the responder can expand a full volume, and open the ports of a NetworkPolicy', () => {
  const values = { PORTS: 'ports 2888, 3888', POLICY: 'NetworkPolicy clients-only' };
  for (const [steps, action] of [
    [DISK_FULL.steps ?? [], 'expand-volumes'],
    [listCauseSteps('policy-blocks-peers', values), 'allow-ports'],
  ] as const)
    assert.ok(listActionNames(selectSteps(steps, LOST)).includes(action), action);
});

test("the guide's drill, which CI runs, checks the claims and scales the StatefulSet up", async (t) => {
  const items = ['data-zk-1', 'data-zk-2'].map((name) => ({
    metadata: { name, namespace: 'shop' },
    spec: {},
  }));
  const diagnosis = await diagnoseSaved(t, 'scaled-to-one-after-install');
  const { shell, lines } = createShell(t, [diagnosis], JSON.stringify({ items }));
  const onScreen = checkScreens({ headline: /No quorum/, cause: 'scaled-below-voters' });
  assert.equal(await createResponder(shell, PAGE, { onScreen }).followScreen(), 'continue');
  assert.deepEqual(lines, [
    AS_JSON,
    'kubectl get pvc -o json',
    'kubectl scale statefulset/zk --replicas=3 -n shop',
  ]);
});

test('the responder knows the backup of a last copy, which can precede any plan', async (t) => {
  const claims = [86_400_000, 60_000, 86_400_000].map((ageMs, at) => ({ pod: `zk-${at}`, ageMs }));
  const diagnosis = await diagnoseSaved(
    t,
    'empty-member-elects-stale-leader',
    undefined,
    (history) => ({ ...history, claims }),
  );
  const { cause } = parseScreen(formatOutput(diagnosis));
  assert.deepEqual(listActionNames(cause?.steps.slice(0, 1) ?? []), ['back-up-stopped-members']);
});

test('a drill fails if the advice rolls back a revision that is not its fault', async (t) => {
  const screen = parseScreen(formatOutput(await diagnoseSaved(t, 'sentinel-node-selector')));
  const expected = { headline: /./, cause: 'pod-unschedulable' };
  checkScreens({ ...expected, isCausedByRevision: true })(screen, 1);
  assert.throws(() => checkScreens(expected)(screen, 1), /a harmless change is undone/);
});

test("the runbook's commands delete a claim only after they have retained its new volume", async (t) => {
  const { causes } = await diagnoseSaved(t, 'etcd-two-volumes');
  assert.match(causes[0]?.remedy ?? '', /explain restoring-a-retained-volume/);
  const script = formatVolumeReturn({
    NAMESPACE: 'ns',
    MEMBER: 'db-1',
    CLAIM: 'data',
    VOLUME: 'old',
  });
  function listChanges(newVolume: string, failing = 'nothing'): string[] {
    const kubectl = `kubectl() { case "$*" in *volumeName*) echo ${newVolume} ;; *get*|wait*) ;; *'${failing}'*) return 1 ;; *) echo "$*" ;; esac; }`;
    const output = execFileSync('sh', ['-c', `${kubectl}\n${script}`], { encoding: 'utf8' });
    return [...(output.match(/patch pv \w+|claimRef|Retain|delete \w+ \S+/g) ?? [])];
  }
  const reserve = ['patch pv old', 'claimRef'];
  assert.deepEqual(listChanges('new'), [
    ...reserve,
    'patch pv new',
    'Retain',
    'delete pvc data',
    'delete pod db-1',
  ]);
  assert.deepEqual(listChanges(''), reserve);
  assert.deepEqual(listChanges('new', 'patch pv new'), reserve);
  assert.deepEqual(listChanges('new', 'patch pv old'), []);
});

test('a comparison runs on copies, and lets the repair continue only if it prints so', async (t) => {
  const folder = createTempFolder(t);
  for (const pod of ['db-0', 'db-1']) {
    mkdirSync(join(folder, pod));
    writeFileSync(join(folder, pod, 'log'), pod);
  }
  const shell: Shell = {
    ...createShell(t, [], JSON.stringify({ items: [] })).shell,
    folder,
    attempt(line) {
      const { status, stdout } = spawnSync('sh', ['-c', line], { cwd: folder, encoding: 'utf8' });
      return Promise.resolve({ code: status ?? 1, output: stdout });
    },
  };
  const input = { shell, pods: ['db-0'], others: [], word: '', headline: '', summary: '' };
  await copyMembers({ ...input, commands: [] }, (pod) => Promise.resolve([join(folder, pod)]), [
    'db-1',
  ]);
  const compare = (...commands: string[]) => runComparison({ ...input, commands });
  assert.equal(
    await compare('has() { grep -qx $2 $1/log; }', 'missing-tool && echo continue'),
    'stop',
  );
  assert.equal(
    await compare(
      'has() { grep -qx $2 $1/log; }',
      'has damaged/db-0 db-0 && has intact/db-1 db-1 && echo continue',
    ),
    'continue',
  );
  assert.equal(await compare('echo stop'), 'stop');
});

test('a pod that may vote is deleted only while every other member is in the quorum', async () => {
  const text =
    'Then delete db-0 and db-2, one pod at a time. Because such a pod may still vote, do so only while all other members are in the quorum.';
  const [requested = assert.fail('no action matches')] = findActions(text);
  async function listDeletions(inQuorum: readonly number[]): Promise<string[]> {
    const items = inQuorum.map((_, at) => ({
      metadata: {
        name: `db-${at}`,
        creationTimestamp: '',
        ownerReferences: [{ kind: 'StatefulSet', name: 'db' }],
      },
      spec: { containers: [{ name: 'server' }] },
      status: { podIP: `127.0.0.${at}` },
    }));
    const lines: string[] = [];
    const shell: Shell = {
      folder: '',
      run(line) {
        lines.push(line);
        return Promise.resolve(line.includes('replicas') ? '3' : JSON.stringify({ items }));
      },
      attempt(line) {
        const value = inQuorum[Number(/(\d):4888/.exec(line)?.[1])];
        return Promise.resolve({ code: 0, output: `quorum_probe_in_quorum ${value}\n` });
      },
      start: () => assert.fail('no step starts a program'),
    };
    await requested.action.run({ shell, headline: '', summary: '', commands: [], ...requested });
    return lines.filter((line) => line.includes('delete'));
  }
  assert.deepEqual(await listDeletions([1, 1, 1]), ['kubectl delete pod db-0']);
  assert.deepEqual(await listDeletions([1, 1, 0]), ['kubectl delete pod db-2']);
  assert.deepEqual(await listDeletions([1, 0, 1]), []);
  assert.deepEqual(await listDeletions([1, 0]), []);
});
