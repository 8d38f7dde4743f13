// Evaluates the README's rule file, as printed, on a real Prometheus.
import assert from 'node:assert/strict';
import { eventually } from '../../support/eventually.ts';
import { startPrometheus } from '../../support/prometheus.ts';
import { registerCleanup } from './cleanup.ts';
import { buildProxyPath, type Ensemble } from './ensemble.ts';
import { readAlertRuleFile } from './manual.ts';

const TIMEOUT_MS = 240_000;

export interface ReadmeAlert {
  /** Waits until Prometheus sees every member in the quorum, and no alert is pending. */
  waitUntilInactive(): Promise<void>;
  /** Waits until the alert fires because this pod's sidecar reports no quorum, and returns the alert's summary. */
  waitForLostQuorum(pod: string): Promise<string>;
  stop(): Promise<void>;
}

/** Debian's Prometheus cannot discover pods, so it scrapes each one through the API server's proxy. */
export async function loadReadmeAlert({ namespace, api, pods }: Ensemble): Promise<ReadmeAlert> {
  const static_configs = pods.map((pod) => ({
    targets: [api.address],
    labels: { pod, __metrics_path__: buildProxyPath(namespace, pod, '/metrics') },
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
    async waitForLostQuorum(pod) {
      const { annotations } = await eventually({
        what: `the README's alert fires for ${pod}`,
        withinMs: TIMEOUT_MS,
        check: async () =>
          (await prometheus.alerts()).find(({ labels }) => labels['pod'] === pod) ?? null,
      });
      // The rule also fires for a sidecar that does not respond or cannot tell.
      const lost = `quorum_probe_in_quorum{pod="${pod}"} == 0`;
      await prometheus.until(lost, TIMEOUT_MS, ({ length }) => length === 1);
      const { summary = '' } = annotations;
      assert.ok(summary.includes(pod), summary);
      return summary;
    },
    stop,
  };
}
