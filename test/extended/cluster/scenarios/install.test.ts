// Follows the installation guide as far as its alert. It is apart from guide.test.ts, because it must compile Prometheus.
import assert from 'node:assert/strict';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { openGuide } from '../harness/install-guide.ts';
import { readCodeBlocks } from '../harness/manual.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { startPrometheus } from '../harness/prometheus.ts';
import { renderZooKeeper, withLedger } from '../harness/rollout-fixture.ts';

const TIMEOUT_MS = 240_000;

clusterCase('whole', "the guide's commands lead to an alert that fires and resolves", () =>
  withLedger('alert', 3, async ({ api, namespace, ledger }) => {
    const monitoring = await makeNamespace('monitoring');
    const prometheus = await startPrometheus({
      api,
      namespace: monitoring,
      rules: 'groups: []',
      scrapeConfigs: [],
      later: ['quorum-probe-scrape', 'quorum-probe-rules'],
    });
    const user = await openGuide(namespace);
    user.write('statefulset.yaml', await renderZooKeeper());
    await user.run('kubectl apply -f statefulset.yaml');
    await ledger.waitForMembers(3);
    await user.follow('Add the sidecar with kustomize');
    await user.follow('Check the sidecar');

    // test/deploy/alertmanager-guide.test.ts covers the section between these two.
    const [chart = ''] = readCodeBlocks('Install the chart', 'sh');
    const [fault = '', repair = ''] = readCodeBlocks('Test the page', 'sh');
    // This Prometheus has no operator, so it loads the chart's ConfigMaps.
    const options = `--namespace ${monitoring} --set scrape.kind=ConfigMap,rules.kind=ConfigMap`;
    await user.run(chart.replace('--namespace monitoring', options));
    await prometheus.until(
      `quorum_probe_in_quorum{namespace="${namespace}",ensemble="zookeeper"} == 1`,
      TIMEOUT_MS,
      (found) => found.length === 3,
    );

    await user.run(fault);
    const brokenMs = performance.now();
    const alert = `ALERTS{alertname="QuorumLost",alertstate="firing",namespace="${namespace}"}`;
    const [firing] = await prometheus.until(alert, TIMEOUT_MS, (found) => found.length > 0);
    const firedMs = performance.now();
    assert.equal(firing?.labels['ensemble'], 'zookeeper');

    await user.run(repair);
    await prometheus.until(alert, TIMEOUT_MS, (found) => found.length === 0);
    const resolvedMs = performance.now();
    return `QuorumLost fired after ${formatSeconds((firedMs - brokenMs) / 1000)}, and resolved ${formatSeconds((resolvedMs - firedMs) / 1000)} after the repair`;
  }),
);
