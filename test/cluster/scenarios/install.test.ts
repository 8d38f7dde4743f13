import assert from 'node:assert/strict';
import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import { deployFolder } from '../../deploy/render.ts';
import { eventually } from '../../support/eventually.ts';
import type { Prometheus } from '../../support/prometheus.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { registerCleanup } from '../harness/cleanup.ts';
import { type Ensemble, getPod, isReady } from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { type Api, runKubectl, startApi } from '../harness/kubernetes.ts';
import { readCommandBlocks } from '../harness/manual.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { apply, renderExample } from '../harness/overlay.ts';
import { startPrometheus } from '../harness/prometheus.ts';
import { openShell, type Shell } from '../harness/shell.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const TIMEOUT_MS = 240_000;

let api: Api;
let ensemble: Ensemble;
let monitoring: string;
let prometheus: Prometheus;
let shell: Shell;

/** Adapts a documented command to this cluster's image and namespaces, plain Prometheus and a free port. */
function adaptCommand(command: string): string {
  return command
    .replaceAll(/registry\.example\.com\/quorum-probe:[\d.]+/g, IMAGES.probe)
    .replace(
      '--namespace monitoring',
      `--namespace ${monitoring} --set scrape.kind=ConfigMap,rules.kind=ConfigMap`,
    )
    .replace(/^kubectl proxy\b/, 'exec kubectl proxy --port=0');
}

before(async () => {
  api = await startApi();
  ensemble = { namespace: await makeNamespace('own'), api, pods: PODS };
  monitoring = await makeNamespace('monitoring');
  shell = await openShell(ensemble.namespace);
  // The user starts with a StatefulSet without a probe, and a Prometheus that will load the chart's ConfigMaps.
  const own = await renderExample({ components: [] });
  assert.doesNotMatch(own, /name: quorum-probe/);
  await apply(ensemble.namespace, own);
  writeFileSync(join(shell.folder, 'statefulset.yaml'), own);
  symlinkSync(deployFolder, join(shell.folder, 'deploy'));
  prometheus = await startPrometheus({
    api,
    namespace: monitoring,
    rules: 'groups: []',
    scrapeConfigs: [],
    later: ['quorum-probe-scrape', 'quorum-probe-rules'],
  });
  await eventually({
    what: 'all pods are ready without a probe',
    withinMs: TIMEOUT_MS,
    check: async () => {
      const pods = await Promise.all(PODS.map((pod) => getPod(ensemble.namespace, pod)));
      return pods.every(isReady) ? true : null;
    },
  });
});

clusterCase(
  'whole',
  'the documented commands lead from a plain StatefulSet to the status page and a firing alert',
  async () => {
    const [commands = []] = readCommandBlocks('deploy/README.md', 'From a StatefulSet to an alert');
    const [inject = '', rollout = '', chart = '', proxy = '', fault = ''] = commands;
    const started = performance.now();
    const after = () => (performance.now() - started) / 1000;
    await shell.run(adaptCommand(inject));
    await shell.run(rollout);
    const injected = after();
    await shell.run(adaptCommand(chart));
    const charted = after();
    const address = await startProxy(proxy);
    const path = `/api/v1/namespaces/${ensemble.namespace}/pods/zookeeper-0:4888/proxy/`;
    const page = await eventually({
      what: 'the page of zookeeper-0 shows the ensemble',
      withinMs: TIMEOUT_MS,
      check: async () => {
        const answer = await fetch(`${address}${path}`, { signal: AbortSignal.timeout(5000) });
        const text = await answer.text();
        return answer.status === 200 && /3 of 3 voters in quorum/.test(text) ? text : null;
      },
    });
    const shown = after();
    assert.match(page, /zookeeper-0/);
    const targets = await prometheus.until(
      `quorum_probe_in_quorum{namespace="${ensemble.namespace}"} == 1`,
      TIMEOUT_MS,
      (found) => found.length === 3,
    );
    const scraped = after();
    assert.deepEqual(
      new Set(targets.map(({ labels }) => labels['ensemble'])),
      new Set(['zookeeper']),
    );
    await shell.run(adaptCommand(fault));
    const broken = after();
    const alert = `ALERTS{alertname="QuorumLost",alertstate="firing",namespace="${ensemble.namespace}"}`;
    const [firing] = await prometheus.until(alert, TIMEOUT_MS, (found) => found.length > 0);
    const fired = after();
    assert.equal(firing?.labels['ensemble'], 'zookeeper');
    return [
      `injected and rolled out after ${formatSeconds(injected)}`,
      `the chart installed after ${formatSeconds(charted)}`,
      `the page of a healthy ensemble after ${formatSeconds(shown)}, all pods replaced`,
      `scraped after ${formatSeconds(scraped)}`,
      `QuorumLost fires ${formatSeconds(fired - broken)} after two of three members were removed, ${formatSeconds(fired)} in all`,
    ].join('; ');
  },
);

/** Starts `kubectl proxy` and returns its address. */
async function startProxy(line: string): Promise<string> {
  const proxy = shell.start(adaptCommand(line));
  registerCleanup(proxy.stop);
  const output = await proxy.nextLine();
  const address = /127\.0\.0\.1:\d+/.exec(output)?.[0];
  assert.ok(address, output);
  return `http://${address}`;
}

clusterCase('whole', 'the alert resolves after the removed members return', async () => {
  const { namespace } = ensemble;
  const alert = `ALERTS{alertname="QuorumLost",namespace="${namespace}"}`;
  assert.ok(
    (await prometheus.query(alert)).length > 0,
    'the alert from the previous test must still be firing',
  );
  const from = performance.now();
  await runKubectl(namespace, ['scale', 'statefulset/zookeeper', '--replicas=3']);
  await prometheus.until(alert, TIMEOUT_MS, (found) => found.length === 0);
  return `resolved ${formatSeconds((performance.now() - from) / 1000)} after the repair`;
});
