// Evaluates the README's rule file, as printed, on a real Prometheus.
import assert from 'node:assert/strict';
import { startPrometheus } from '../../../support/prometheus.ts';
import { registerCleanup } from './cleanup.ts';
import { buildProxyPath, type Ensemble } from './ensemble.ts';
import { readAlertRuleFile } from './manual.ts';

const TIMEOUT_MS = 420_000;

export type ReadmeAlertName = 'EnsembleRejectsWrites' | 'EnsembleLacksMember';

export interface ReadmeAlerts {
  /** Waits until Prometheus sees every member in the quorum, and no alert is pending. */
  waitUntilInactive(): Promise<void>;
  /** Waits until the alert fires while the query `cause` has a result, and returns the alert's summary. */
  waitFor(name: ReadmeAlertName, cause: string): Promise<string>;
  /** Fails if an alert has fired since Prometheus started. */
  assertNothingFired(): Promise<void>;
  stop(): Promise<void>;
}

/** Debian's Prometheus cannot discover pods, so it scrapes each one through the API server's proxy. */
export async function loadReadmeAlerts({
  namespace,
  api,
  pods,
}: Pick<Ensemble, 'namespace' | 'api' | 'pods'>): Promise<ReadmeAlerts> {
  const static_configs = pods.map((pod) => ({
    targets: [api.address],
    labels: {
      namespace,
      ensemble: 'db',
      pod,
      __metrics_path__: buildProxyPath(namespace, pod, '/metrics'),
    },
  }));
  const prometheus = await startPrometheus({
    rules: readAlertRuleFile(),
    global: { scrape_interval: '5s', evaluation_interval: '5s' },
    scrape_configs: [{ job_name: 'quorum-probe', static_configs }],
  });
  let stopped: Promise<void> | undefined;
  const stop = (): Promise<void> => (stopped ??= prometheus.stop());
  registerCleanup(stop);
  return {
    async waitUntilInactive() {
      const inQuorum = 'quorum_probe_in_quorum == 1';
      await prometheus.until(inQuorum, TIMEOUT_MS, ({ length }) => length === pods.length);
      await prometheus.until('ALERTS', TIMEOUT_MS, ({ length }) => length === 0);
    },
    async waitFor(name, cause) {
      const isFiring = `ALERTS{alertname="${name}",alertstate="firing"} and on () (${cause})`;
      await prometheus.until(isFiring, TIMEOUT_MS, ({ length }) => length === 1);
      const alert = (await prometheus.alerts()).find(({ labels }) => labels['alertname'] === name);
      const summary = alert?.annotations['summary'] ?? '';
      assert.match(summary, / db /);
      return summary;
    },
    async assertNothingFired() {
      assert.deepEqual(
        await prometheus.query('count_over_time(ALERTS{alertstate="firing"}[1h])'),
        [],
      );
    },
    stop,
  };
}
