/** Watches a lab's real sidecars with Prometheus and Alertmanager, which run the shipped files unchanged. */
import { join } from 'node:path';
import { buildRuleFile } from '../../../../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../../../../deploy/generate/prometheus/settings.ts';
import { type Notification, startAlertmanager } from '../../../../support/alertmanager.ts';
import { type Prometheus, startPrometheus } from '../../../../support/prometheus.ts';
import { maintainTargetFile } from '../../../../support/target-file.ts';
import { getWorkspace } from '../../harness/workspace.ts';
import { PROBE_PORTS } from '../sampler.ts';
import type { Lab } from '../types.ts';

const SCRAPE_TIMEOUT_MS = 60_000;

export interface Monitoring {
  readonly prometheus: Prometheus;
  listNotifications(receiver: 'pages' | 'tickets'): Notification[];
  stop(): Promise<void>;
}

export async function startMonitoring({ samplers }: Lab): Promise<Monitoring> {
  const targetsFile = join(getWorkspace().directory, 'targets.json');
  const listTargets = () =>
    samplers
      .filter(({ member }) => member.agent.pid !== null)
      .map(({ member: { pod } }) => ({
        targets: [`${pod.address}:${PROBE_PORTS.gated}`],
        labels: { namespace: 'lab', ensemble: 'db', pod: pod.name },
      }));
  const stopDiscovery = maintainTargetFile(targetsFile, listTargets);
  const alertmanager = await startAlertmanager();
  const prometheus = await startPrometheus({
    rules: buildRuleFile(DEFAULT_SETTINGS),
    global: { scrape_interval: '15s', evaluation_interval: '30s' },
    scrape_configs: [
      { job_name: DEFAULT_SETTINGS.job, file_sd_configs: [{ files: [targetsFile] }] },
    ],
    alerting: { alertmanagers: [{ static_configs: [{ targets: [alertmanager.address] }] }] },
  });
  await prometheus.until(
    'up == 1',
    SCRAPE_TIMEOUT_MS,
    ({ length }) => length === listTargets().length,
  );
  return {
    prometheus,
    listNotifications: (receiver) =>
      alertmanager.notifications.filter((one) => one.receiver === receiver),
    async stop() {
      stopDiscovery();
      await prometheus.stop();
      await alertmanager.stop();
    },
  };
}
