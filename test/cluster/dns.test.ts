import assert from 'node:assert/strict';
import { before } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../support/eventually.ts';
import { clusterCase, formatSeconds } from './case.ts';
import { type Ensemble, fetchReport, getPod, isReady, waitUntilHealthy } from './ensemble.ts';
import { startFaultInjector } from './fault-injector.ts';
import { type Api, runKubectl, startApi } from './kubernetes.ts';
import { startNameServer } from './name-server.ts';
import { dropNamespace, makeNamespace } from './namespace.ts';
import { apply, type Overlay, renderExample } from './overlay.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
/** Three pods, each of which waits thirty seconds for its name and is then watched for twenty. */
const ONE_BY_ONE_MS = 300_000;
const TIMEOUT_MS = 120_000;

let api: Api;

before(async () => {
  api = await startApi();
});

/** The example one pod after the other, by a headless service that hides unready pods; with the rule for that. */
function buildOrderedOverlay(namespace: string): Overlay {
  const full = `.zookeeper-headless.${namespace}.svc.cluster.local:`;
  return {
    components: ['components/observe', 'components/gate'],
    headless: [{ op: 'remove', path: '/spec/publishNotReadyAddresses' }],
    zooCfg: (text) => text.replaceAll('.zookeeper-headless:', full),
    probe: { QUORUM_PROBE_BOOTSTRAP: 'true' },
  };
}

/** Fields of a pod that asks a name server of its own. */
function buildDnsConfig(nameserver: string, namespace: string): object {
  const searches = ['svc.cluster.local', 'cluster.local'];
  return {
    dnsPolicy: 'None',
    dnsConfig: {
      nameservers: [nameserver],
      searches: [`${namespace}.${searches[0]}`, ...searches],
      options: [{ name: 'ndots', value: '5' }],
    },
  };
}

clusterCase(
  'whole',
  'a gated ensemble whose DNS keeps denials for 30 s, then answers SERVFAIL, then nothing',
  async () => {
    const namespace = await makeNamespace('failing-dns');
    const nameServer = await startNameServer(await makeNamespace('moody'), 30);
    const breaker = await startFaultInjector();
    const ensemble: Ensemble = { namespace, api, pods: PODS };
    const from = performance.now();
    await apply(
      namespace,
      await renderExample({ pod: buildDnsConfig(nameServer.address, namespace) }),
    );
    await waitUntilHealthy(ensemble, ONE_BY_ONE_MS);
    const started = formatSeconds((performance.now() - from) / 1000);
    const uids = async () =>
      Promise.all(PODS.map(async (pod) => (await getPod(namespace, pod)).metadata.uid));
    const before = await uids();
    const heal = await breaker.isolate(namespace, 'zookeeper-0', 'exceptDns');
    await nameServer.answers('servfail');
    await eventually({
      what: 'zookeeper-0 is not ready',
      withinMs: TIMEOUT_MS,
      ask: async () => (isReady(await getPod(namespace, 'zookeeper-0')) ? null : true),
    });
    await runKubectl(namespace, ['rollout', 'restart', 'statefulset/zookeeper']);
    for (const mood of ['servfail', 'silence'] as const) {
      await nameServer.answers(mood);
      // Long enough for a readiness that is wrong to be given, and for the controller to act on it.
      await sleep(20_000);
      assert.equal(isReady(await getPod(namespace, 'zookeeper-0')), false, mood);
      assert.deepEqual(await uids(), before, mood);
    }
    await nameServer.answers('truth');
    await heal();
    await runKubectl(namespace, ['rollout', 'status', 'statefulset/zookeeper', '--timeout=300s']);
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    await dropNamespace(namespace);
    return `healthy after ${started}; no member was taken while one was cut off, and the roll-out went on after the repair`;
  },
);

clusterCase(
  'whole',
  'OrderedReady with names that are not published forms by the bootstrap rule',
  async () => {
    const namespace = await makeNamespace('ordered');
    const ensemble: Ensemble = { namespace, api, pods: PODS };
    const from = performance.now();
    await apply(namespace, await renderExample(buildOrderedOverlay(namespace)));
    await waitUntilHealthy(ensemble, ONE_BY_ONE_MS);
    return `healthy after ${formatSeconds((performance.now() - from) / 1000)}`;
  },
);

clusterCase(
  'whole',
  "the bootstrap rule holds where the cluster's DNS has no upstream",
  async () => {
    const namespace = await makeNamespace('no-upstream');
    const { address } = await startNameServer(await makeNamespace('name-server'));
    const pod = buildDnsConfig(address, namespace);
    const ensemble: Ensemble = { namespace, api, pods: PODS };
    const from = performance.now();
    await apply(namespace, await renderExample({ ...buildOrderedOverlay(namespace), pod }));
    const report = await eventually({
      what: 'zookeeper-0 is ready by the bootstrap rule',
      withinMs: TIMEOUT_MS,
      ask: async () => {
        const answer = await fetchReport(ensemble, 'zookeeper-0');
        return answer.ready && isReady(await getPod(namespace, 'zookeeper-0')) ? answer : null;
      },
    });
    await dropNamespace(namespace);
    assert.deepEqual([report.bootstrap, report.verdict], [true, 'degraded']);
    assert.ok(report.findings.some(({ code }) => code === 'bootstrap-unpublished'));
    return `zookeeper-0 ready after ${formatSeconds((performance.now() - from) / 1000)}, degraded`;
  },
);

clusterCase('whole', 'a wrong --service is reported by every probe', async () => {
  const namespace = await makeNamespace('service');
  const ensemble: Ensemble = { namespace, api, pods: PODS };
  const probe = { QUORUM_PROBE_SERVICE: 'other' };
  await apply(namespace, await renderExample({ probe }));
  const reports = await Promise.all(
    PODS.map((name) =>
      eventually({
        what: `${name} reports service-mismatch`,
        withinMs: TIMEOUT_MS,
        ask: async () => {
          const report = await fetchReport(ensemble, name);
          return report.findings.some(({ code }) => code === 'service-mismatch') ? report : null;
        },
      }),
    ),
  );
  for (const report of reports) assert.notEqual(report.verdict, 'healthy');
  return reports.map(({ member, verdict }) => `${member.name} ${verdict}`).join(', ');
});
