import assert from 'node:assert/strict';
import { before } from 'node:test';
import { diagnosisSchema } from '../../src/commands/diagnose/analyze/schema.ts';
import { eventually } from '../support/eventually.ts';
import { type Breaker, startBreaker } from './breaker.ts';
import { clusterCase, seconds } from './case.ts';
import { diagnose } from './diagnosing.ts';
import { type Ensemble, healthy, reportOf } from './ensemble.ts';
import { IMAGES } from './images.ts';
import { kubectlIn, startApi } from './kubernetes.ts';
import { MISTAKES, type Mistake } from './mesh-mistakes.ts';
import { makeNamespace } from './namespace.ts';
import { apply, renderExample } from './overlay.ts';
import { mostOutAtOnce, startTimeline, type Timeline } from './timeline.ts';
import { startWriter, type Written } from './writer.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const PATIENCE_MS = 300_000;
const SHOWN_MS = 60_000;
/** A risk must be named while there is time to end it. */
const WARNED_MS = 30_000;
/** The proxies close old connections after 45 s, and the servers notice. */
const ENDED_MS = 180_000;
/** In which false alarms came after a repair. */
const REPAIRED_S = 20;
/** Istio's drain time, and some seconds for the news to reach the proxies. */
const DRAINED_S = 55;

let ensemble: Ensemble;
let breaker: Breaker;
let timeline: Timeline;

before(async () => {
  const api = await startApi();
  // The mesh's init container redirects the pod's connections, which `restricted` does not allow.
  ensemble = { namespace: await makeNamespace('mesh', 'privileged'), api, pods: PODS };
  breaker = await startBreaker();
  timeline = startTimeline(ensemble);
});

/** Under STRICT a client must be in the mesh too. */
const startMember = (): Promise<() => Promise<Written>> =>
  startWriter(ensemble.namespace, { 'sidecar.istio.io/inject': 'true' });

clusterCase('whole', 'the Istio example becomes healthy under STRICT', async () => {
  const from = timeline.now();
  const probe = { QUORUM_PROBE_ASK: 'srvr,peers,envoy' };
  await apply(ensemble.namespace, await renderExample({ example: 'zookeeper-istio', probe }));
  await healthy(ensemble, PATIENCE_MS);
  return `healthy after ${seconds(timeline.now() - from)}`;
});

clusterCase('whole', 'a leader whose server is killed, in the mesh', async () => {
  const { leader } = await healthy(ensemble, PATIENCE_MS);
  const stopWriter = await startMember();
  await breaker.kill(ensemble.namespace, leader, 'zookeeper');
  await timeline.when(timeline.now(), leader, 'endpoints', false, SHOWN_MS);
  await healthy(ensemble, PATIENCE_MS);
  const { longestGapMs } = await stopWriter();
  assert.ok(longestGapMs < 15_000, `no write for ${longestGapMs} ms`);
  return `longest gap ${seconds(longestGapMs / 1000)}`;
});

clusterCase('whole', 'a roll-out in the mesh', async () => {
  const { namespace } = ensemble;
  await healthy(ensemble, PATIENCE_MS);
  const stopWriter = await startMember();
  const from = timeline.now();
  await kubectlIn(namespace, ['rollout', 'restart', 'statefulset/zookeeper']);
  await kubectlIn(namespace, ['rollout', 'status', 'statefulset/zookeeper', '--timeout=400s']);
  await healthy(ensemble, PATIENCE_MS);
  assert.equal(mostOutAtOnce(timeline, from, PODS, 'server'), 1, 'servers that were away at once');
  const { longestGapMs } = await stopWriter();
  return `one member away at a time, longest gap ${seconds(longestGapMs / 1000)}`;
});

clusterCase('whole', 'a follower that is cut off in the mesh', async () => {
  const { followers } = await healthy(ensemble, PATIENCE_MS);
  const [victim = ''] = followers;
  const from = timeline.now();
  const heal = await breaker.cut(ensemble.namespace, victim);
  const out = await timeline.when(from, victim, 'endpoints', false, SHOWN_MS);
  await heal();
  const named = new Set<string>();
  const healed = timeline.now();
  await eventually({
    what: 'the ensemble has been whole for a while',
    withinMs: PATIENCE_MS,
    async ask() {
      const reports = await Promise.all(PODS.map((pod) => reportOf(ensemble, pod)));
      for (const { findings } of reports) for (const { code } of findings) named.add(code);
      const isWhole = reports.every(({ verdict }) => verdict === 'healthy');
      return isWhole && timeline.now() - healed > REPAIRED_S ? true : null;
    },
  });
  // What the kernels still send again after a cut looks like a path that loses large packets.
  assert.ok(!named.has('mtu-black-hole') && !named.has('quorum-at-risk'), [...named].join(', '));
  return `out of the client service after ${seconds(out)}, and back`;
});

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
    await kubectlIn(namespace, [...run, ...command]);
    await eventually({
      what: `${name} has read all probes`,
      withinMs: SHOWN_MS,
      ask: async () => {
        const path = `--output=jsonpath={.status.containerStatuses[?(@.name=="${name}")].state}`;
        const state = await kubectlIn(namespace, ['get', 'pod', name, path]);
        return state.includes('"exitCode":0') ? true : null;
      },
    });
    await kubectlIn(namespace, ['delete', 'pod', name, '--wait=false']);
  }
  return 'three answers for each';
});

for (const mistake of MISTAKES) {
  clusterCase('whole', `in the mesh: ${mistake.title}`, () => foreseen(mistake));
}

clusterCase(
  'whole',
  'in the mesh: elections that take long, and the filter that ends it',
  async () => {
    const { namespace } = ensemble;
    const { leader } = await healthy(ensemble, PATIENCE_MS);
    await kubectlIn(namespace, ['delete', 'envoyfilter', 'zookeeper']);
    const from = timeline.now();
    const remedy = await found(leader, 'slow-elections', /kubectl apply this/, WARNED_MS);
    const named = seconds(timeline.now() - from);
    await apply(namespace, remedy.slice(remedy.indexOf('{')));
    await eventually({
      what: 'the finding has gone',
      withinMs: SHOWN_MS,
      ask: async () => {
        const { findings } = await reportOf(ensemble, leader);
        return findings.some(({ code }) => code === 'slow-elections') ? null : true;
      },
    });
    await healthy(ensemble, PATIENCE_MS);
    return `named after ${named}; gone with the filter that the finding prints`;
  },
);

clusterCase('whole', 'from STRICT to PERMISSIVE', async () => {
  const { namespace } = ensemble;
  await healthy(ensemble, PATIENCE_MS);
  const stopWriter = await startMember();
  const mode = JSON.stringify({ spec: { mtls: { mode: 'PERMISSIVE' } } });
  const target = ['peerauthentication', 'zookeeper'];
  await kubectlIn(namespace, ['patch', ...target, '--type=merge', `--patch=${mode}`]);
  const from = timeline.now();
  await eventually({
    what: 'the proxies have closed the old connections',
    withinMs: ENDED_MS,
    ask: () => (timeline.now() - from > DRAINED_S ? true : null),
  });
  await healthy(ensemble, PATIENCE_MS);
  const { longestGapMs } = await stopWriter();
  assert.ok(longestGapMs < 15_000, `no write for ${longestGapMs} ms`);
  const strict = JSON.stringify({ spec: { mtls: { mode: 'STRICT' } } });
  await kubectlIn(namespace, ['patch', ...target, '--type=merge', `--patch=${strict}`]);
  return `longest gap ${seconds(longestGapMs / 1000)}`;
});

/** Named while the quorum stands, by `diagnose` and by a probe; named again when it has ended; ended by the remedy. */
async function foreseen({ code, endedBy, make, remedy, follow }: Mistake): Promise<string> {
  const { namespace } = ensemble;
  const { leader } = await healthy(ensemble, PATIENCE_MS);
  await make(namespace);
  const from = timeline.now();
  const after = (): string => seconds(timeline.now() - from);
  const [byDiagnose, byProbe] = await Promise.all([
    named('quorum-at-risk', remedy, WARNED_MS).then(after),
    found(leader, 'quorum-at-risk', remedy, WARNED_MS).then(after),
  ]);
  if (endedBy === 'election') await breaker.kill(namespace, leader, 'zookeeper');
  await named(code, remedy, ENDED_MS);
  const ended = after();
  await follow(namespace);
  const followed = timeline.now();
  await healthy(ensemble, PATIENCE_MS);
  const back = seconds(timeline.now() - followed);
  return `named after ${byDiagnose} by diagnose, ${byProbe} by the probe; without a quorum ${code} was named after ${ended}; healthy ${back} after the remedy`;
}

async function named(code: string, remedy: RegExp, withinMs: number): Promise<void> {
  await eventually({
    what: `diagnose names ${code}`,
    withinMs,
    async ask() {
      const { out, error } = await diagnose(ensemble.namespace, ['--json']);
      assert.equal(error, '');
      const { causes } = diagnosisSchema.parse(JSON.parse(out));
      const cause = causes.find((one) => one.code === code);
      if (cause === undefined || remedy.test(cause.remedy)) return cause ?? null;
      throw new Error(`its remedy is: ${cause.remedy}`);
    },
  });
}

/** A finding of a pod's probe, once it is there with such a remedy. */
function found(pod: string, code: string, remedy: RegExp, withinMs: number): Promise<string> {
  return eventually({
    what: `the probe of ${pod} names ${code}`,
    withinMs,
    async ask() {
      const { findings } = await reportOf(ensemble, pod);
      const finding = findings.find((one) => one.code === code);
      if (finding === undefined || remedy.test(finding.remedy)) return finding?.remedy ?? null;
      throw new Error(`its remedy is: ${finding.remedy}`);
    },
  });
}
