import assert from 'node:assert/strict';
import { before } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import {
  type Ensemble,
  fetchReport,
  getPod,
  isReady,
  waitUntilHealthy,
} from '../harness/ensemble.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { type Api, runKubectl, startApi } from '../harness/kubernetes.ts';
import {
  CACHE_NXDOMAIN,
  FORWARD_TO_SILENT_UPSTREAM,
  startNameServer,
} from '../harness/name-server.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { apply, type Overlay, renderExample } from '../harness/overlay.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
/** Each of three pods waits 30 s for its name and another 20 s for `minReadySeconds`. */
const ONE_BY_ONE_MS = 300_000;
const TIMEOUT_MS = 120_000;

let api: Api;

before(async () => {
  api = await startApi();
});

/**
 * Configures the example with a headless Service that hides unready pods, and with the bootstrap
 * rule.
 */
function buildOrderedOverlay(namespace: string): Overlay {
  const full = `.zookeeper-headless.${namespace}.svc.cluster.local:`;
  return {
    components: ['components/observe', 'components/gate'],
    headless: [{ op: 'remove', path: '/spec/publishNotReadyAddresses' }],
    zooCfg: (text) => text.replaceAll('.zookeeper-headless:', full),
    // The gate's component turns the rule off, because it expects a Service that publishes unready pods.
    probe: { QUORUM_PROBE_BOOTSTRAP: 'true' },
  };
}

/**
 * Returns pod fields that select a DNS server. The last search domain stands for one inherited from
 * the node.
 */
function buildDnsConfig(nameserver: string, namespace: string): object {
  const searches = ['svc.cluster.local', 'cluster.local', 'node.test'];
  return {
    dnsPolicy: 'None',
    dnsConfig: {
      nameservers: [nameserver],
      searches: [`${namespace}.${searches[0]}`, ...searches],
      options: [{ name: 'ndots', value: '5' }],
    },
  };
}

const DNS_QUIRKS = {
  'returns an empty response to every AAAA query': 'template IN AAAA .',
  'rewrites AAAA queries to A': 'rewrite stop type AAAA A',
  'has an upstream resolver that never responds': FORWARD_TO_SILENT_UPSTREAM,
};

for (const [index, [quirk, plugins]] of Object.entries(DNS_QUIRKS).entries()) {
  clusterCase('whole', `a gated StatefulSet gets past pod 0 if CoreDNS ${quirk}`, async () => {
    const namespace = await makeNamespace(`dns-quirk-${index}`);
    const { address } = await startNameServer(namespace, plugins);
    const from = performance.now();
    const overlay = {
      pod: buildDnsConfig(address, namespace),
      // With five members, the sidecar must get an answer for four missing names.
      probe: { QUORUM_PROBE_REPLICAS: '5' },
    };
    await apply(namespace, await renderExample(overlay));
    try {
      await eventually({
        what: 'the controller has created zookeeper-1',
        withinMs: ONE_BY_ONE_MS,
        check: async () => {
          const { status } = await api.get(`/api/v1/namespaces/${namespace}/pods/zookeeper-1`);
          return status === 200 ? true : null;
        },
      });
    } finally {
      await dropNamespace(namespace);
    }
    return `zookeeper-1 was created after ${formatSeconds((performance.now() - from) / 1000)}`;
  });
}

clusterCase(
  'whole',
  'the gate stays closed while DNS caches NXDOMAIN, returns SERVFAIL or does not respond',
  async () => {
    const namespace = await makeNamespace('failing-dns');
    const nameServer = await startNameServer(await makeNamespace('unreliable-dns'), CACHE_NXDOMAIN);
    const faults = await startFaultInjector();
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
    const heal = await faults.isolate(namespace, 'zookeeper-0', 'exceptDns');
    await nameServer.setMode('servfail');
    await eventually({
      what: 'zookeeper-0 is not ready',
      withinMs: TIMEOUT_MS,
      check: async () => (isReady(await getPod(namespace, 'zookeeper-0')) ? null : true),
    });
    await runKubectl(namespace, ['rollout', 'restart', 'statefulset/zookeeper']);
    for (const mode of ['servfail', 'silence'] as const) {
      await nameServer.setMode(mode);
      // This period is long enough for the controller to act if the pod wrongly became ready.
      await sleep(20_000);
      assert.equal(isReady(await getPod(namespace, 'zookeeper-0')), false, mode);
      assert.deepEqual(await uids(), before, mode);
    }
    await nameServer.setMode('normal');
    await heal();
    await runKubectl(namespace, ['rollout', 'status', 'statefulset/zookeeper', '--timeout=300s']);
    await waitUntilHealthy(ensemble, TIMEOUT_MS);
    await dropNamespace(namespace);
    return `healthy after ${started}; no pod was deleted during the partition, and the rollout continued after the repair`;
  },
);

clusterCase(
  'whole',
  'the bootstrap rule starts an OrderedReady set whose Service hides unready pods',
  async () => {
    const namespace = await makeNamespace('ordered');
    const ensemble: Ensemble = { namespace, api, pods: PODS };
    const from = performance.now();
    await apply(namespace, await renderExample(buildOrderedOverlay(namespace)));
    await waitUntilHealthy(ensemble, ONE_BY_ONE_MS);
    await dropNamespace(namespace);
    return `healthy after ${formatSeconds((performance.now() - from) / 1000)}`;
  },
);

clusterCase(
  'whole',
  "the bootstrap rule applies if the cluster's DNS has no upstream",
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
      check: async () => {
        const answer = await fetchReport(ensemble, 'zookeeper-0');
        return answer.ready && isReady(await getPod(namespace, 'zookeeper-0')) ? answer : null;
      },
    });
    await dropNamespace(namespace);
    assert.deepEqual([report.bootstrap, report.verdict], [true, 'broken']);
    assert.ok(report.findings.some(({ code }) => code === 'bootstrap-unpublished'));
    return `zookeeper-0 ready after ${formatSeconds((performance.now() - from) / 1000)}, without a quorum`;
  },
);

clusterCase('whole', 'a wrong --service is reported by every probe', async () => {
  const namespace = await makeNamespace('service');
  const ensemble: Ensemble = { namespace, api, pods: PODS };
  const probe = { QUORUM_PROBE_SERVICE: 'other' };
  // With the gate, the controller would not get past pod 0, because names in another Service cannot show that a pod is missing.
  await apply(namespace, await renderExample({ components: ['components/observe'], probe }));
  const reports = await Promise.all(
    PODS.map((name) =>
      eventually({
        what: `${name} reports service-mismatch`,
        withinMs: TIMEOUT_MS,
        check: async () => {
          const report = await fetchReport(ensemble, name);
          return report.findings.some(({ code }) => code === 'service-mismatch') ? report : null;
        },
      }),
    ),
  );
  for (const report of reports) assert.notEqual(report.verdict, 'healthy');
  return reports.map(({ member, verdict }) => `${member.name} ${verdict}`).join(', ');
});
