import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { buildRuleFile } from '../../../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../../../deploy/generate/prometheus/settings.ts';
import { run } from '../../../support/programs.ts';
import { type Prometheus, startPrometheus as start } from '../../../support/prometheus.ts';
import { speedUpRules } from '../../../support/quick-rules.ts';
import { AGENT_PORT } from './agent.ts';
import type { Fabric } from './fabric.ts';
import { getWorkspace } from './workspace.ts';

const PORT = 9090;

/** The labels that a pod monitor gives every series of the lab's ensemble, with `pod`. */
export const ENSEMBLE_LABELS = { namespace: 'lab', ensemble: 'zk' } as const;

/** The interval and the timeout of the scrapes. */
export const SCRAPE_SECONDS = 1;

/** Each alert's `for` duration is divided by this factor. */
const SPEEDUP = 30;

/**
 * Starts Prometheus in the fabric with the project's rules and shortened `for` durations. It labels
 * the agents as the PodMonitor would, and stops when the fabric is removed. It stores no sample of the
 * `droppedMetrics`.
 */
export function startPrometheus(
  { namespace, nodeAddress, pods }: Fabric,
  droppedMetrics: readonly string[] = [],
): Promise<Prometheus> {
  const folder = join(getWorkspace().directory, `prometheus-${namespace}`);
  mkdirSync(folder);
  const listen = `${nodeAddress}:${PORT}`;
  const enter = ['netns', 'exec', namespace];
  return start(
    {
      rules: speedUpRules(buildRuleFile(DEFAULT_SETTINGS), SPEEDUP),
      global: {
        scrape_interval: `${SCRAPE_SECONDS}s`,
        scrape_timeout: `${SCRAPE_SECONDS}s`,
        evaluation_interval: '1s',
      },
      scrape_configs: [
        {
          job_name: DEFAULT_SETTINGS.job,
          static_configs: pods.map(({ name, address }) => ({
            targets: [`${address}:${AGENT_PORT}`],
            labels: { ...ENSEMBLE_LABELS, pod: name },
          })),
          metric_relabel_configs: droppedMetrics.map((regex) => ({
            source_labels: ['__name__'],
            regex,
            action: 'drop',
          })),
        },
        // Prometheus' own metrics show whether any rule failed to evaluate.
        { job_name: 'prometheus', static_configs: [{ targets: [listen] }] },
      ],
    },
    {
      folder,
      listen,
      inside: (command) => ['ip', ...enter, ...command],
      get: (url) => run('ip', [...enter, 'curl', '--silent', '--show-error', url]),
    },
  );
}
