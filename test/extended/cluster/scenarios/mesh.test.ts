import assert from 'node:assert/strict';
import { before } from 'node:test';
import { diagnosisSchema } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { diagnose } from '../harness/diagnosing.ts';
import {
  type Ensemble,
  fetchReport,
  listFindingCodes,
  waitForReports,
  waitUntilHealthy,
} from '../harness/ensemble.ts';
import { type FaultInjector, startFaultInjector } from '../harness/fault-injector.ts';
import { IMAGES } from '../harness/images.ts';
import { runKubectl, startApi } from '../harness/kubernetes.ts';
import { MISTAKES, type Mistake } from '../harness/mesh-mistakes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { countMaxUnready, startTimeline, type Timeline } from '../harness/timeline.ts';
import { startWriter, type Written } from '../harness/writer.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 300_000;
const DETECTION_TIMEOUT_MS = 60_000;
/** A risk must be reported early enough to fix it before the outage. */
const WARNED_MS = 30_000;
/** The proxies close old connections after 45 s, and the servers notice. */
const ENDED_MS = 180_000;
/** The period after a repair in which the test checks for false alarms. */
const REPAIRED_S = 20;
/** Istio's drain time, plus a few seconds for the configuration to reach the proxies. */
const DRAINED_S = 55;

let ensemble: Ensemble;
let faults: FaultInjector;
let timeline: Timeline;

before(async () => {
  const api = await startApi();
  // The mesh's init container redirects the pod's connections, which `restricted` does not allow.
  ensemble = { namespace: await makeNamespace('mesh', 'privileged'), api, pods: PODS };
  faults = await startFaultInjector();
  timeline = startTimeline(ensemble);
});

/** Under STRICT a client must be in the mesh too. */
const startMeshWriter = (): Promise<() => Promise<Written>> =>
  startWriter(ensemble.namespace, { 'sidecar.istio.io/inject': 'true' });

clusterCase('whole', 'the Istio example becomes healthy under STRICT', async () => {
  const from = timeline.now();
  await apply(ensemble.namespace, await renderExample({ example: 'zookeeper-istio' }));
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  return `healthy after ${formatSeconds(timeline.now() - from)}`;
});

clusterCase(
  'whole',
  'in the mesh, writes resume within 15 s after the leader is killed',
  async () => {
    const { leader } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const stopWriter = await startMeshWriter();
    await faults.kill(ensemble.namespace, leader, 'zookeeper');
    await timeline.waitFor(timeline.now(), leader, 'endpoints', false, DETECTION_TIMEOUT_MS);
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const { longestGapMs } = await stopWriter();
    assert.ok(longestGapMs < 15_000, `no write for ${longestGapMs} ms`);
    return `longest gap ${formatSeconds(longestGapMs / 1000)}`;
  },
);

clusterCase('whole', 'in the mesh, a rollout replaces one pod at a time', async () => {
  const { namespace } = ensemble;
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const stopWriter = await startMeshWriter();
  const from = timeline.now();
  await runKubectl(namespace, ['rollout', 'restart', 'statefulset/zookeeper']);
  await runKubectl(namespace, ['rollout', 'status', 'statefulset/zookeeper', '--timeout=400s']);
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  assert.equal(
    countMaxUnready(timeline, from, PODS, 'server'),
    1,
    'only one server may be down at a time',
  );
  const { longestGapMs } = await stopWriter();
  return `one member down at a time, longest gap ${formatSeconds(longestGapMs / 1000)}`;
});

clusterCase(
  'whole',
  'in the mesh, a partitioned follower leaves the client Service and returns without false findings',
  async () => {
    const { followers } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const [victim = ''] = followers;
    const from = timeline.now();
    const heal = await faults.isolate(ensemble.namespace, victim);
    const out = await timeline.waitFor(from, victim, 'endpoints', false, DETECTION_TIMEOUT_MS);
    await heal();
    const codes = new Set<string>();
    const healed = timeline.now();
    await eventually({
      what: 'the ensemble is healthy after the observation period',
      withinMs: TIMEOUT_MS,
      async check() {
        const reports = await Promise.all(PODS.map((pod) => fetchReport(ensemble, pod)));
        for (const { findings } of reports) for (const { code } of findings) codes.add(code);
        const isHealthy = reports.every(({ verdict }) => verdict === 'healthy');
        return isHealthy && timeline.now() - healed > REPAIRED_S ? true : null;
      },
    });
    // Retransmissions after a partition can look like an MTU black hole.
    assert.ok(!codes.has('mtu-black-hole') && !codes.has('quorum-at-risk'), [...codes].join(', '));
    return `out of the client service after ${formatSeconds(out)}, and back`;
  },
);

clusterCase('whole', 'a scraper inside the mesh and one outside reach every probe', async () => {
  const { namespace } = ensemble;
  const urls = PODS.map((pod) => `http://${pod}.zookeeper-headless:4888/metrics`);
  const script = `for (const url of ${JSON.stringify(urls)}) {
    const answer = await fetch(url, { signal: AbortSignal.timeout(5000) });
    if (!(await answer.text()).includes('quorum_probe_in_quorum')) throw new Error(url);
  }`;
  for (const inject of ['true', 'false']) {
    const labels = `--labels=sidecar.istio.io/inject=${inject}`;
    const command = [
      '--command',
      '--',
      '/nodejs/bin/node',
      '--input-type=module',
      '--eval',
      script,
    ];
    const name = `scraper-${inject === 'true' ? 'inside' : 'outside'}`;
    const run = ['run', name, `--image=${IMAGES.probe}`, '--restart=OnFailure', labels];
    await runKubectl(namespace, [...run, ...command]);
    await eventually({
      what: `${name} has read all probes`,
      withinMs: DETECTION_TIMEOUT_MS,
      check: async () => {
        const path = `--output=jsonpath={.status.containerStatuses[?(@.name=="${name}")].state}`;
        const state = await runKubectl(namespace, ['get', 'pod', name, path]);
        return state.includes('"exitCode":0') ? true : null;
      },
    });
    await runKubectl(namespace, ['delete', 'pod', name, '--wait=false']);
  }
  return 'both scrapers reached all three probes';
});

for (const mistake of MISTAKES) {
  clusterCase(
    'whole',
    `a mesh misconfiguration is reported and its remedy works: ${mistake.title}`,
    () => assertMistakeIsReported(mistake),
  );
}

clusterCase(
  'whole',
  'in the mesh, the suggested EnvoyFilter clears the slow-election finding',
  async () => {
    const { namespace } = ensemble;
    const { leader } = await waitUntilHealthy(ensemble, TIMEOUT_MS);
    await runKubectl(namespace, ['delete', 'envoyfilter', 'zookeeper']);
    const from = timeline.now();
    const remedy = await waitForFinding(leader, 'slow-elections', /EnvoyFilter/, WARNED_MS);
    const elapsed = formatSeconds(timeline.now() - from);
    await apply(namespace, remedy.slice(remedy.indexOf('{')));
    await waitForReports(ensemble, 'the finding has gone', DETECTION_TIMEOUT_MS, (report) =>
      assert.ok(!listFindingCodes(report).includes('slow-elections')),
    );
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    return `reported after ${elapsed}; the suggested EnvoyFilter cleared the finding`;
  },
);

clusterCase(
  'whole',
  'writes resume within 15 s after mutual TLS changes from STRICT to PERMISSIVE',
  async () => {
    const { namespace } = ensemble;
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const stopWriter = await startMeshWriter();
    const mode = JSON.stringify({ spec: { mtls: { mode: 'PERMISSIVE' } } });
    const target = ['peerauthentication', 'zookeeper'];
    await runKubectl(namespace, ['patch', ...target, '--type=merge', `--patch=${mode}`]);
    const from = timeline.now();
    await eventually({
      what: 'the proxies have closed the old connections',
      withinMs: ENDED_MS,
      check: () => (timeline.now() - from > DRAINED_S ? true : null),
    });
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    const { longestGapMs } = await stopWriter();
    assert.ok(longestGapMs < 15_000, `no write for ${longestGapMs} ms`);
    const strict = JSON.stringify({ spec: { mtls: { mode: 'STRICT' } } });
    await runKubectl(namespace, ['patch', ...target, '--type=merge', `--patch=${strict}`]);
    return `longest gap ${formatSeconds(longestGapMs / 1000)}`;
  },
);

/**
 * Asserts that `diagnose` and a probe report the risk before the outage, that the cause is reported
 * during the outage, and that the remedy ends it.
 */
async function assertMistakeIsReported({
  code,
  endedBy,
  make,
  remedy,
  follow,
}: Mistake): Promise<string> {
  const { namespace } = ensemble;
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  await make(namespace);
  const from = timeline.now();
  // A mistake that replaces a pod can move the leadership.
  const leader = await waitForLeader();
  const after = (): string => formatSeconds(timeline.now() - from);
  const [byDiagnose, byProbe] = await Promise.all([
    waitForDiagnosis('quorum-at-risk', remedy, WARNED_MS).then(after),
    waitForFinding(leader, 'quorum-at-risk', remedy, WARNED_MS).then(after),
  ]);
  if (endedBy === 'election') await faults.kill(namespace, leader, 'zookeeper');
  await waitForDiagnosis(code, remedy, ENDED_MS);
  const ended = after();
  await follow(namespace);
  const followed = timeline.now();
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const back = formatSeconds(timeline.now() - followed);
  return `reported after ${byDiagnose} by diagnose, ${byProbe} by the probe; without a quorum ${code} was reported after ${ended}; healthy ${back} after the remedy`;
}

function waitForLeader(): Promise<string> {
  return eventually({
    what: 'a probe reports that its member leads a quorum',
    withinMs: DETECTION_TIMEOUT_MS,
    async check() {
      const reports = await Promise.allSettled(PODS.map((pod) => fetchReport(ensemble, pod)));
      const index = reports.findIndex(
        (one) => one.status === 'fulfilled' && one.value.role === 'leader' && one.value.inQuorum,
      );
      return PODS[index] ?? null;
    },
  });
}

async function waitForDiagnosis(code: string, remedy: RegExp, withinMs: number): Promise<void> {
  await eventually({
    what: `diagnose names ${code}`,
    withinMs,
    async check() {
      const { out, error } = await diagnose(ensemble.namespace, ['--json']);
      assert.equal(error, '');
      const { causes } = diagnosisSchema.parse(JSON.parse(out));
      const cause = causes.find((one) => one.code === code);
      if (cause === undefined || remedy.test(cause.remedy)) return cause ?? null;
      throw new Error(`its remedy is: ${cause.remedy}`);
    },
  });
}

/** Waits until a pod's probe reports the finding with a matching remedy. */
async function waitForFinding(
  pod: string,
  code: string,
  remedy: RegExp,
  withinMs: number,
): Promise<string> {
  let found = '';
  await waitForReports(
    { ...ensemble, pods: [pod] },
    `the probe of ${pod} names ${code}`,
    withinMs,
    ({ findings }) => {
      found = findings.find((one) => one.code === code)?.remedy ?? '';
      assert.match(found, remedy);
    },
  );
  return found;
}
