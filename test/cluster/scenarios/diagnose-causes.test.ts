// Breaks a ZooKeeper without a probe in everyday ways, and checks that the first screen names the cause and the fix.
import assert from 'node:assert/strict';
import { before } from 'node:test';
import { SYMPTOMS_HEADING } from '../../../src/problems/finding-groups.ts';
import { eventually } from '../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { diagnose, HEALTHY, START_MS, waitForFirstLine, ZOOKEEPER } from '../harness/diagnosing.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { deployZooKeeper, expectFirstScreen, type Setup } from '../harness/plain-zookeeper.ts';

const VIEWER = ['--as=viewer'];
const LAST_POD = 'zookeeper-2';
const ALL_PODS = ['zookeeper-0', 'zookeeper-1', LAST_POD];

let namespace: string;

before(async () => {
  namespace = await makeNamespace('causes', 'privileged');
  await runKubectl(namespace, [
    'create',
    'rolebinding',
    'viewer',
    '--clusterrole=view',
    '--user=viewer',
  ]);
  await deployZooKeeper(namespace, {});
});

clusterCase(
  'whole',
  'twenty diagnoses of a healthy ensemble name no cause, also after restarts',
  async () => {
    for (const pod of [null, ...ALL_PODS]) {
      if (pod !== null) await deployZooKeeper(namespace, {}, pod);
      await waitForFirstLine(namespace, { line: HEALTHY, code: 0, withinMs: START_MS });
      for (const args of [[], VIEWER, [], VIEWER, []]) {
        const { out, code } = await diagnose(namespace, args);
        assert.doesNotMatch(out, /\((?:critical|warning)/);
        assert.ok(!out.includes(SYMPTOMS_HEADING), out);
        assert.equal(code, args === VIEWER ? 2 : 0, out);
      }
    }
    return '12 with all permissions, 8 with the view role';
  },
);

const SERVING_CHECK = [
  'bash',
  '-c',
  'exec 3<>/dev/tcp/127.0.0.1/2181; echo srvr >&3; grep Mode <&3',
];
const RESYNC = /have a quorum.*move version-2/;

interface Fault extends Setup {
  readonly code: string;
  readonly fix: RegExp;
  /** The advice if the view role cannot confirm the cause, because the server keeps running. */
  readonly viewerFix?: RegExp;
  readonly pods?: readonly string[];
}

/** The faults of a single pod come first, because they need the other two members to be healthy. */
const FAULTS: readonly Fault[] = [
  // A snapshot that ends with this marker passes the check for truncation.
  {
    code: 'corrupt-snapshot',
    fix: RESYNC,
    script: String.raw`mkdir -p version-2; printf 'this is not a snapshot\0\0\0\1/' > version-2/snapshot.1`,
  },
  {
    code: 'epoch-mismatch',
    fix: RESYNC,
    script:
      'mkdir -p version-2; printf 2 > version-2/currentEpoch; printf 1 > version-2/acceptedEpoch',
  },
  { code: 'myid-not-in-server-list', fix: /Set myid/, script: 'echo 7 > myid' },
  {
    code: 'own-address-not-local',
    fix: /duplicate.*Set myid/,
    viewerFix: /duplicate.*change no file yet.*explain own-address-not-local/,
    script: 'echo 2 > myid',
  },
  {
    code: 'duplicate-myid',
    fix: /compare myid in each pod/,
    script: 'echo 2 > myid; echo quorumListenOnAllIPs=true >> zoo.cfg',
  },
  { code: 'data-dir-not-writable', fix: /fsGroup/, script: 'mkdir -p -m 555 version-2' },
  {
    code: 'oom-killed',
    fix: /24Mi.*resources\.limits\.memory/,
    container: { resources: { limits: { memory: '24Mi' } } },
  },
  {
    code: 'pod-unschedulable',
    fix: /Insufficient cpu.*lower the requests/,
    container: { resources: { requests: { cpu: 1000 } } },
  },
  { code: 'standalone-mode', fix: /server\.N lines/, pods: ALL_PODS, voters: 0 },
  { code: 'own-name-unresolved', fix: /cluster domain/, pods: ALL_PODS, domain: 'wrong.local' },
  {
    code: 'service-hides-unready',
    fix: /"publishNotReadyAddresses":true/,
    pods: ALL_PODS,
    publishNotReadyAddresses: false,
    container: { readinessProbe: { exec: { command: SERVING_CHECK } } },
  },
];

for (const { code, fix, viewerFix = fix, pods = [LAST_POD], ...setup } of FAULTS) {
  clusterCase('whole', `the first screen names ${code} and its fix`, async () => {
    await deployZooKeeper(namespace, setup, ...pods);
    return `${await expectFirstScreen(namespace, code, fix)}; with the view role ${await expectFirstScreen(namespace, code, viewerFix, { args: VIEWER })}`;
  });
}

/** Recreates the ensemble so that zookeeper-1 leads zookeeper-0, with the list of three. */
async function startTwoOfThree(): Promise<void> {
  await runKubectl(namespace, ['delete', ZOOKEEPER, '--cascade=foreground']);
  await deployZooKeeper(namespace, { replicas: 2, voters: 3 });
  await waitForFirstLine(namespace, {
    line: /2 of 3 voters in quorum/,
    code: 1,
    withinMs: START_MS,
  });
}

clusterCase(
  'whole',
  'a resize from three to four that hangs is explained, and the remedy works',
  async () => {
    await startTwoOfThree();
    await deployZooKeeper(namespace, { replicas: 4 });
    await waitForFirstLine(namespace, { line: /zookeeper-2 and zookeeper-3 cannot join/, code: 1 });
    const duration = await expectFirstScreen(
      namespace,
      'voter-lists-differ',
      /kubectl delete pod zookeeper-0/,
    );
    await deployZooKeeper(namespace, { replicas: 4 }, 'zookeeper-0');
    // The election may end with all members in the quorum, or in the state of the next case.
    await waitForFirstLine(namespace, {
      line: /(\d) of \1 voters in quorum|zookeeper-0 .*cannot join/,
      code: 1,
    });
    return duration;
  },
);

clusterCase(
  'whole',
  'a resize that hangs because only the leader has the old list is explained, and the remedy works',
  async () => {
    const update = (...pods: readonly string[]) =>
      deployZooKeeper(namespace, { replicas: 4 }, ...pods);
    const waitForAllVoters = () =>
      waitForFirstLine(namespace, { line: /3 of 3 voters in quorum/, code: 1 });
    await startTwoOfThree();
    await deployZooKeeper(namespace, {});
    await waitForFirstLine(namespace, { line: HEALTHY, code: 0 });
    await update();
    await waitForServing('zookeeper-3');
    await update('zookeeper-2');
    await waitForAllVoters();
    // The leader and zookeeper-2 keep the quorum of the old list, but are only half of the new list.
    await update('zookeeper-0', 'zookeeper-3');
    await waitForFirstLine(namespace, { line: /zookeeper-0 and zookeeper-3 cannot join/, code: 1 });
    const fix = /kubectl delete pod zookeeper-1, so that this leader/;
    const duration = await expectFirstScreen(namespace, 'voter-lists-differ', fix);
    await update('zookeeper-1');
    await waitForFirstLine(namespace, { line: /^HEALTHY {2}4 of 4 voters in quorum/, code: 0 });
    return duration;
  },
);

function waitForServing(pod: string): Promise<string> {
  return eventually({
    what: `${pod} serves`,
    withinMs: START_MS,
    check: () => runKubectl(namespace, ['exec', pod, '--', ...SERVING_CHECK]),
  });
}

clusterCase(
  'whole',
  'a resize in one step shows the scale-down, the risk and the split brain',
  async () => {
    await startTwoOfThree();
    const scaled = await expectFirstScreen(namespace, 'scaled-below-voters', /--replicas=3/);
    await deployZooKeeper(namespace, { replicas: 4, voters: 5 });
    const risk = await expectFirstScreen(
      namespace,
      'split-brain-risk',
      /Do not restart the leader/,
    );
    await deployZooKeeper(namespace, { replicas: 5 });
    return `${scaled}, ${risk} and ${await expectFirstScreen(namespace, 'split-brain', /zookeeper-1 leads zookeeper-0.*Stop all clients/)}`;
  },
);
