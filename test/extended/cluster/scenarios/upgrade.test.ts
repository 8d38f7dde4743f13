// Installs the previous release as its own manual says, and upgrades it as the changelog says while a client writes.
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { describe } from 'node:test';
import { eventually } from '../../../support/eventually.ts';
import { clusterCase } from '../harness/case.ts';
import { queryProbe, waitUntilHealthy } from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { type GuideReader, listPodFields, openGuide } from '../harness/install-guide.ts';
import { readCodeBlocks, readPastedStatefulSet } from '../harness/manual.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { previousCheckout } from '../harness/previous-release.ts';
import { startPrometheus } from '../harness/prometheus.ts';
import {
  type Fixture,
  listPodNames,
  renderZooKeeper,
  TARGET,
  withLedger,
} from '../harness/rollout-fixture.ts';

const TIMEOUT_MS = 420_000;
const pods = listPodNames(3);
const SIDECAR_IMAGE = '.spec.containers[?(@.name=="quorum-probe")].image';

async function waitForImages(
  fixture: Fixture,
  user: GuideReader,
  expected: readonly string[],
): Promise<void> {
  await eventually({
    what: `the sidecars have the images ${expected.join(', ')}`,
    withinMs: TIMEOUT_MS,
    pollMs: 3_000,
    async check() {
      assert.deepEqual((await listPodFields(user, SIDECAR_IMAGE)).split(' '), expected);
      return true;
    },
  });
  await waitUntilHealthy({ ...fixture, pods }, TIMEOUT_MS);
}

const OLD = pods.map(() => IMAGES.previous);
const MIXED = [IMAGES.previous, IMAGES.previous, IMAGES.probe];
const NEW = pods.map(() => IMAGES.probe);

/** A stop is called safe only with a report from each other sidecar, so both releases must read each other. */
async function expectSafeStops(fixture: Fixture): Promise<void> {
  for (const pod of pods)
    await eventually({
      what: `the stop of ${pod} is safe`,
      withinMs: TIMEOUT_MS,
      async check() {
        const { body } = await queryProbe({ ...fixture, pods }, pod, '/stop-allowed?format=json');
        assert.equal(JSON.parse(body).safe, true, body);
        return true;
      },
    });
}

/** Applies the YAML of the previous README with this image to the pods from `partition` on. */
async function applyPasted(
  user: GuideReader,
  step: 'monitoring' | 'readiness',
  image: string,
  partition = 0,
): Promise<void> {
  const pasted = readPastedStatefulSet(step, previousCheckout);
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition } };
  user.write('statefulset.yaml', await renderZooKeeper({ spec: { updateStrategy } }));
  user.write('sidecar.yaml', pasted.replace(/(?<=image: )\S+/, image));
  user.write(
    'kustomization.yaml',
    'resources: [statefulset.yaml]\npatches: [{path: sidecar.yaml}]',
  );
  await user.run('kubectl apply -k .');
}

async function startWriting(fixture: Fixture, user: GuideReader): Promise<void> {
  await waitForImages(fixture, user, OLD);
  await fixture.ledger.reset();
}

async function finishWriting(fixture: Fixture, user: GuideReader): Promise<string> {
  await waitForImages(fixture, user, NEW);
  const restarts = await listPodFields(user, '.status..restartCount');
  assert.match(restarts, /^[0 ]+$/);
  return (await fixture.ledger.verify(3)).summary;
}

function upgradeMonitoring(fixture: Fixture, user: GuideReader): Promise<string> {
  return withChart(fixture, user, async (upgradeChart) => {
    await applyPasted(user, 'monitoring', IMAGES.previous);
    await startWriting(fixture, user);
    await upgradeChart();
    await applyPasted(user, 'monitoring', IMAGES.probe, 2);
    await waitForImages(fixture, user, MIXED);
    await applyPasted(user, 'monitoring', IMAGES.probe);
    return finishWriting(fixture, user);
  });
}

/** Installs the previous chart. Its upgrade must keep the ensemble observed, and nothing may page. */
async function withChart(
  { api, namespace }: Fixture,
  user: GuideReader,
  use: (upgradeChart: () => Promise<void>) => Promise<string>,
): Promise<string> {
  const monitoring = await makeNamespace('monitoring');
  const prometheus = await startPrometheus({
    api,
    namespace: monitoring,
    rules: 'groups: []',
    scrapeConfigs: [],
    later: ['quorum-probe-scrape', 'quorum-probe-rules'],
  });
  const [printed = ''] = readCodeBlocks('Install the chart', 'sh');
  // This Prometheus has no operator, so it loads the chart's ConfigMaps.
  const options = `--namespace ${monitoring} --set scrape.kind=ConfigMap,rules.kind=ConfigMap`;
  const install = printed.replace('--namespace monitoring', options);
  const waitFor = (query: string, count: number) =>
    prometheus.until(query, TIMEOUT_MS, (found) => found.length === count);
  const own = `namespace="${namespace}"`;
  const writable = `cluster_namespace_ensemble:writable:max{${own}} == 1`;
  await user.run(install.replace('quorum-probe/deploy', join(previousCheckout, 'deploy')));
  const summary = await use(async () => {
    await waitFor(`quorum_probe_in_quorum{${own}} == 1`, 3);
    await user.run(install);
    await waitFor(writable, 1);
  });
  await waitFor(`quorum_probe_in_quorum{${own}} == 1`, 3);
  await waitFor(writable, 1);
  const pages = `count_over_time(ALERTS{${own},alertstate="firing",severity="critical"}[2h])`;
  await prometheus.until(pages, TIMEOUT_MS, (found) => {
    assert.deepEqual(found, []);
    return true;
  });
  return summary;
}

async function upgradeReadiness(fixture: Fixture, user: GuideReader): Promise<string> {
  await applyPasted(user, 'readiness', IMAGES.previous);
  await startWriting(fixture, user);
  await applyPasted(user, 'readiness', IMAGES.probe, 2);
  await waitForImages(fixture, user, MIXED);
  await expectSafeStops(fixture);
  await applyPasted(user, 'readiness', IMAGES.probe);
  return finishWriting(fixture, user);
}

async function upgradeInjected(fixture: Fixture, user: GuideReader): Promise<string> {
  const addOptions = 'OPTIONS+=(--gate --hold)';
  user.write('manifests.yaml', await renderZooKeeper());
  await user.run(`${addOptions}
    node '${previousCheckout}/dist/main.js' inject manifests.yaml "\${OPTIONS[@]/${IMAGES.probe.replaceAll('/', '\\/')}/${IMAGES.previous}}" --rolling-update >stored.yaml
    kubectl apply -f stored.yaml`);
  await startWriting(fixture, user);
  // One pod gets the stored manifest with only a new image.
  await user.run(`
    kubectl patch ${TARGET} -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'
    kubectl set image ${TARGET} quorum-probe=${IMAGES.probe}
    kubectl delete pod zookeeper-2`);
  await waitForImages(fixture, user, MIXED);
  await expectSafeStops(fixture);
  const commands = readCodeBlocks('Install into plain files or kustomize', 'sh');
  await user.run([addOptions, ...commands].join('\n'));
  const summary = await finishWriting(fixture, user);
  await expectSafeStops(fixture);
  return summary;
}

// The cases mostly wait for `minReadySeconds`.
describe('the upgrade from the previous release', { concurrency: true }, () => {
  for (const [name, title, upgrade] of [
    ['monitoring', "the chart and the README's monitoring container", upgradeMonitoring],
    ['readiness', "the README's readiness probe", upgradeReadiness],
    ['injected', 'the output of inject --gate --hold', upgradeInjected],
  ] as const)
    clusterCase('whole', `${title}: an upgrade loses no write`, () =>
      withLedger(`upgrade-${name}`, 3, async (fixture) =>
        upgrade(fixture, await openGuide(fixture.namespace)),
      ),
    );
});
