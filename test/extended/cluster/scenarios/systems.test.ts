import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import { stringify } from 'yaml';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { type Ensemble, fetchReport, getPod, isReady } from '../harness/ensemble.ts';
import { type FaultInjector, startFaultInjector } from '../harness/fault-injector.ts';
import { IMAGES } from '../harness/images.ts';
import { restartStatefulSet } from '../harness/impact.ts';
import { type Api, runKubectl, startApi } from '../harness/kubernetes.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { apply, renderWith } from '../harness/overlay.ts';
import { openShell } from '../harness/shell.ts';
import { defineEtcd, defineRedisCluster, type System } from '../harness/systems.ts';
import { countMaxUnready, startTimeline } from '../harness/timeline.ts';

const TIMEOUT_MS = 120_000;

let api: Api;
let faults: FaultInjector;

before(async () => {
  api = await startApi();
  faults = await startFaultInjector();
});

clusterCase('whole', 'the etcd example reports a network partition and the recovery', () =>
  testSystem(defineEtcd(IMAGES.etcd)),
);
clusterCase('whole', 'the Redis Cluster example reports a network partition and the recovery', () =>
  testSystem(defineRedisCluster(IMAGES.redis)),
);

clusterCase('whole', 'a gated etcd starts, and a rollout replaces one pod at a time', async () => {
  const { name, component, objects } = defineEtcd(IMAGES.etcd);
  const namespace = await makeNamespace('gated-etcd');
  const pods = [0, 1, 2].map((ordinal) => `${name}-${ordinal}`);
  const ensemble: Ensemble = { namespace, api, pods };
  const timeline = startTimeline(ensemble);
  const isReadyAndHealthy = async (pod: string) =>
    isReady(await getPod(namespace, pod)) &&
    (await fetchReport(ensemble, pod)).verdict === 'healthy';
  await runKubectl(namespace, ['apply', '--filename=-'], JSON.stringify(objects.service));
  await apply(namespace, await renderWith(objects.statefulSet, component, 'components/gate'));
  await waitForReports(ensemble, 'healthy', isReadyAndHealthy);
  const started = timeline.now();
  await restartStatefulSet(namespace, name);
  await waitForReports(ensemble, 'healthy again', isReadyAndHealthy);
  assert.equal(
    countMaxUnready(timeline, started, pods, 'server'),
    1,
    'only one server may be down at a time',
  );
  await dropNamespace(namespace);
  return `one member down at a time, for ${formatSeconds(timeline.now() - started)}`;
});

clusterCase('whole', 'a gated Redis Cluster gets the pod of a lost shard back', async () => {
  const { name, objects, form } = defineRedisCluster(IMAGES.redis);
  const namespace = await makeNamespace('gated-redis');
  const pods = [0, 1, 2].map((ordinal) => `${name}-${ordinal}`);
  const ensemble: Ensemble = { namespace, api, pods };
  const runRedis = (pod: string, ...command: string[]) =>
    runKubectl(namespace, [
      'exec',
      pod,
      `--container=${name}`,
      '--',
      'redis-cli',
      '-c',
      ...command,
    ]);
  const scale = (replicas: number) =>
    runKubectl(namespace, ['scale', `statefulset/${name}`, `--replicas=${replicas}`]);
  await runKubectl(namespace, ['apply', '--filename=-'], JSON.stringify(objects.service));
  const shell = await openShell(namespace);
  writeFileSync(join(shell.folder, 'set.yaml'), stringify(objects.statefulSet, { version: '1.1' }));
  await shell.run(
    `quorum-probe inject set.yaml --gate --rolling-update --image ${IMAGES.probe} | kubectl apply -f -`,
  );
  await waitForReports(
    ensemble,
    'running',
    async (pod) =>
      (await getPod(namespace, pod)).status.podIP !== undefined &&
      /PONG/.test(await runRedis(pod, 'PING')),
  );
  await form?.(namespace, pods);
  // After 30 s of readiness, a sidecar assumes that any pod that disappears was scaled down.
  await waitForReports(ensemble, 'ready for 30 s', async (pod) => {
    const { verdict, readiness } = await fetchReport(ensemble, pod);
    return verdict === 'healthy' && Date.now() - Date.parse(readiness.since ?? '') > 35_000;
  });

  await scale(2);
  await waitForReports(
    { ...ensemble, pods: pods.slice(0, 2) },
    'waiting for the pod',
    async (pod) => {
      const isDown = /CLUSTERDOWN/.test(await runRedis(pod, 'SET', 'key', 'value'));
      return isDown && (await fetchReport(ensemble, pod)).readiness.by === 'missing-pod';
    },
  );
  const startMs = performance.now();
  await scale(3);
  await waitForReports(ensemble, 'accepting writes', async (pod) =>
    /^OK/m.test(await runRedis(pod, 'SET', 'key', 'value')),
  );
  const seconds = (performance.now() - startMs) / 1000;
  await dropNamespace(namespace);
  return `writes commit again after ${formatSeconds(seconds)}`;
});

/**
 * Starts a system from its example, and checks that the probe reports a partition and the recovery.
 */
async function testSystem(system: System): Promise<string> {
  const { name, component, objects, form } = system;
  const namespace = await makeNamespace(name);
  const pods = [0, 1, 2].map((ordinal) => `${name}-${ordinal}`);
  const ensemble: Ensemble = { namespace, api, pods };
  const from = performance.now();
  const service = JSON.stringify(objects.service);
  await runKubectl(namespace, ['apply', '--filename=-'], service);
  await apply(namespace, await renderWith(objects.statefulSet, component));
  await waitForReports(ensemble, 'ready', isRunning);
  await form?.(namespace, pods);
  const verdictIs = async (pod: string, wanted: boolean) =>
    ((await fetchReport(ensemble, pod)).verdict === 'healthy') === wanted;
  await waitForReports(ensemble, 'healthy', (pod) => verdictIs(pod, true));
  const started = (performance.now() - from) / 1000;

  const [victim = ''] = pods;
  const partitionedAtMs = performance.now();
  const heal = await faults.isolate(namespace, victim);
  const report = await eventually({
    what: `${victim} is out of its quorum`,
    withinMs: TIMEOUT_MS,
    check: async () => {
      const answer = await fetchReport(ensemble, victim);
      return answer.inQuorum === false ? answer : null;
    },
  });
  const noticed = (performance.now() - partitionedAtMs) / 1000;
  await heal();
  await waitForReports(ensemble, 'healthy again', (pod) => verdictIs(pod, true));
  await dropNamespace(namespace);
  assert.equal(report.verdict, 'broken');
  const codes = report.findings.map(({ code }) => code).join(', ');
  return `healthy after ${formatSeconds(started)}; a member that is partitioned is out after ${formatSeconds(noticed)}: ${codes}`;

  async function isRunning(pod: string): Promise<boolean> {
    return isReady(await getPod(namespace, pod));
  }
}

async function waitForReports(
  { namespace, pods }: Ensemble,
  what: string,
  test: (pod: string) => Promise<boolean>,
): Promise<void> {
  await eventually({
    what: `all pods of ${namespace} are ${what}`,
    withinMs: TIMEOUT_MS,
    check: async () => {
      const all = await Promise.all(pods.map(test));
      return all.every((one) => one) ? true : null;
    },
  });
}
