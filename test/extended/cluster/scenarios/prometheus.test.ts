import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import { parse } from 'yaml';
import { deployFolder } from '../../../deploy/render.ts';
import type { Prometheus, Series } from '../../../support/prometheus.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { type Ensemble, waitUntilHealthy } from '../harness/ensemble.ts';
import { type FaultInjector, startFaultInjector } from '../harness/fault-injector.ts';
import { startApi } from '../harness/kubernetes.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { toScrapeConfigs } from '../harness/pod-monitor.ts';
import { startPrometheus } from '../harness/prometheus.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 120_000;
/** The job name of the shipped scrape configuration, which differs from the PodMonitor's. */
const SHIPPED = 'shipped-scrape-config';

let ensemble: Ensemble;
let faults: FaultInjector;
let prometheus: Prometheus;

before(async () => {
  const api = await startApi();
  const namespace = await makeNamespace('scraped');
  ensemble = { namespace, api, pods: PODS };
  faults = await startFaultInjector();
  await apply(namespace, await renderExample());
  prometheus = await startPrometheus({
    api,
    namespace: await makeNamespace('prometheus'),
    rules: read('prometheus/rules.yaml'),
    scrapeConfigs: [
      ...toScrapeConfigs(parse(read('prometheus/podmonitor.yaml'))),
      ...parse(read('prometheus/scrape-config.yaml')).scrape_configs.map((config: object) => ({
        ...config,
        job_name: SHIPPED,
      })),
    ],
  });
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
});

clusterCase(
  'whole',
  'Prometheus finds the pods, by the PodMonitor and by the scrape configuration',
  async () => {
    const from = performance.now();
    const ofNamespace = `namespace="${ensemble.namespace}"`;
    const ready = (job: string) => `quorum_probe_ready{job="${job}",${ofNamespace}} == 1`;
    const jobs = ['quorum-probe', SHIPPED];
    const [operator = [], shipped = []] = await Promise.all(
      jobs.map((job) => prometheus.until(ready(job), TIMEOUT_MS, (found) => found.length === 3)),
    );
    const took = (performance.now() - from) / 1000;
    const named = (found: readonly Series[]) =>
      found
        .map(({ labels: { namespace, ensemble: name, pod } }) => ({
          namespace,
          ensemble: name,
          pod,
        }))
        .sort(byPod);
    const expected = PODS.map((pod) => ({
      namespace: ensemble.namespace,
      ensemble: 'zookeeper',
      pod,
    }));
    assert.deepEqual(named(operator), expected);
    assert.deepEqual(named(shipped), expected);
    const groups = await prometheus.groups();
    const rules = groups.flatMap((group) => group.rules);
    assert.deepEqual(
      rules.filter(({ health }) => health === 'err'),
      [],
    );
    return `three members of one ensemble after ${formatSeconds(took)}, ${rules.length} rules evaluated`;
  },
);

clusterCase('whole', 'the shipped rules notice a member that is partitioned', async () => {
  await waitUntilHealthy(ensemble, TIMEOUT_MS);
  const victim = 'zookeeper-0';
  const heal = await faults.isolate(ensemble.namespace, victim);
  const from = performance.now();
  // The alert depends on the other members, because Prometheus cannot scrape the partitioned probe.
  const alert = `ALERTS{alertname="QuorumMembersMissing",namespace="${ensemble.namespace}"}`;
  const found = await prometheus.until(alert, TIMEOUT_MS, (alerts) => alerts.length > 0);
  const took = (performance.now() - from) / 1000;
  await heal();
  assert.deepEqual(
    found.map(({ labels }) => labels['ensemble']),
    ['zookeeper'],
  );
  return `QuorumMembersMissing is pending ${formatSeconds(took)} after ${victim} was partitioned`;
});

function byPod(a: { pod: string | undefined }, b: { pod: string | undefined }): number {
  return (a.pod ?? '').localeCompare(b.pod ?? '');
}

function read(path: string): string {
  return readFileSync(join(deployFolder, path), 'utf8');
}
