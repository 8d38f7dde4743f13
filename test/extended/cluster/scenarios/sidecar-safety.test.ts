import assert from 'node:assert/strict';
import { before } from 'node:test';
import { runInject } from '../../../cli/inject/fixtures.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import {
  fetchReport,
  getPod,
  isReady,
  listContainerStatuses,
  type Pod,
} from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { kubectl, runKubectl, startApi } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply } from '../harness/overlay.ts';
import { buildPlaceholderSet } from '../harness/placeholder-set.ts';
import { deletePods } from '../harness/pod-deletion.ts';

const TIMEOUT_MS = 240_000;

let namespace: string;

before(async () => {
  namespace = await makeNamespace('safety', 'privileged');
});

function addProbe(manifest: string, ...args: string[]): string {
  return runInject(manifest, `--image=${IMAGES.probe}`, ...args).text;
}

async function waitForRollout(name: string): Promise<void> {
  await runKubectl(namespace, [
    'rollout',
    'status',
    `statefulset/${name}`,
    `--timeout=${TIMEOUT_MS}ms`,
  ]);
}

async function deleteSet(name: string): Promise<void> {
  await runKubectl(namespace, ['delete', `statefulset/${name}`]);
}

function countProbeRestarts(pod: Pod): number {
  return listContainerStatuses(pod).find(({ name }) => name === 'quorum-probe')?.restartCount ?? 0;
}

clusterCase(
  'whole',
  'a pod outside the member list gets a running probe with a finding',
  async () => {
    await apply(namespace, addProbe(buildPlaceholderSet('scaled', 1)));
    await runKubectl(namespace, ['scale', 'statefulset/scaled', '--replicas=2']);
    await waitForRollout('scaled');
    const ensemble = { namespace, api: await startApi(), pods: ['scaled-1'] };
    await eventually({
      what: 'the added pod reports not-a-member',
      withinMs: TIMEOUT_MS,
      check: async () => {
        const { findings } = await fetchReport(ensemble, 'scaled-1');
        return findings.find(({ code }) => code === 'not-a-member') ?? null;
      },
    });
    assert.equal(countProbeRestarts(await getPod(namespace, 'scaled-1')), 0);
    await deleteSet('scaled');
    return 'the pod is ready, and its probe reports not-a-member without restarting';
  },
);

for (const [name, args] of [
  ['regular', []],
  ['native', ['--native-sidecar']],
] as const) {
  clusterCase(
    'whole',
    `a ${name} sidecar that crashes at start-up stops the rollout at the first pod`,
    async () => {
      const manifest = buildPlaceholderSet(name, 3);
      await apply(namespace, manifest);
      await waitForRollout(name);
      const describeOtherPods = async () => {
        const pods = await Promise.all(
          [0, 1].map((ordinal) => getPod(namespace, `${name}-${ordinal}`)),
        );
        return pods.map((pod) => ({ uid: pod.metadata.uid, ready: isReady(pod) }));
      };
      const otherPods = await describeOtherPods();
      await apply(
        namespace,
        addProbe(manifest, ...args).replace('QUORUM_PROBE_PROFILE', 'QUORUM_PROBE_PROFIL'),
      );
      await eventually({
        what: 'the probe of the first replaced pod has restarted twice',
        withinMs: TIMEOUT_MS,
        check: async () => countProbeRestarts(await getPod(namespace, `${name}-2`)) >= 2 || null,
      });
      assert.deepEqual(await describeOtherPods(), otherPods);
      await apply(namespace, addProbe(manifest, ...args));
      await deletePods(namespace, `${name}-2`);
      await waitForRollout(name);
      await deleteSet(name);
      return 'two of three pods were untouched; the corrected manifest then rolled out';
    },
  );
}

clusterCase(
  'whole',
  'kubectl drain accepts a pod with the probe, which gets no token',
  async () => {
    await apply(namespace, addProbe(buildPlaceholderSet('drained', 1)));
    await waitForRollout('drained');
    const { nodeName = '' } = (await getPod(namespace, 'drained-0')).spec;
    // A dry run applies the same checks without cordoning the node, which other tests are using.
    const output = await kubectl([
      'drain',
      nodeName,
      '--pod-selector=app=drained',
      '--dry-run=server',
    ]);
    assert.match(output, /evicting pod .*drained-0/);
    const script = "fs.existsSync('/var/run/secrets/kubernetes.io/serviceaccount/token')";
    const exec = ['exec', 'drained-0', '--container=quorum-probe', '--', '/nodejs/bin/node'];
    assert.equal((await runKubectl(namespace, [...exec, '--print', script])).trim(), 'false');
    await deleteSet('drained');
    return 'the drain needs no --delete-emptydir-data';
  },
);

clusterCase('whole', 'kubectl debug runs the probe without restarting the pod', async () => {
  await apply(namespace, buildPlaceholderSet('debugged', 1));
  await waitForRollout('debugged');
  const debug = [
    'debug',
    'debugged-0',
    `--image=${IMAGES.probe}`,
    '--profile=restricted',
    '--arguments-only',
  ];
  await runKubectl(namespace, [...debug, '--container=scan', '--', 'scan', '--replicas=1']);
  await runKubectl(namespace, [...debug, '--container=probe', '--', 'serve', '--replicas=1']);
  const ensemble = { namespace, api: await startApi(), pods: ['debugged-0'] };
  await eventually({
    what: 'the scan has printed its verdict and the probe serves its report',
    withinMs: TIMEOUT_MS,
    check: async () => {
      await fetchReport(ensemble, 'debugged-0');
      return /READY/.exec(await runKubectl(namespace, ['logs', 'debugged-0', '--container=scan']));
    },
  });
  const kill = ['/nodejs/bin/node', '--eval', 'process.kill(1)'];
  // The command itself may be killed when its container exits.
  await Promise.allSettled([
    runKubectl(namespace, ['exec', 'debugged-0', '--container=probe', '--', ...kill]),
  ]);
  const exitCode =
    '{.status.ephemeralContainerStatuses[?(@.name=="probe")].state.terminated.exitCode}';
  await runKubectl(namespace, [
    'wait',
    'pod/debugged-0',
    `--for=jsonpath=${exitCode}=0`,
    '--timeout=120s',
  ]);
  assert.ok(isReady(await getPod(namespace, 'debugged-0')));
  return 'scan and serve ran as ephemeral containers, and the pod stayed ready';
});
