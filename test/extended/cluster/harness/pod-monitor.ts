import * as z from 'zod';

/** One relabeling rule, with either the operator's or Prometheus' field names. */
const relabelling = z.record(z.string(), z.unknown());

const podMonitor = z.looseObject({
  metadata: z.looseObject({ name: z.string() }),
  spec: z.looseObject({
    namespaceSelector: z.strictObject({ any: z.literal(true) }),
    selector: z.strictObject({ matchLabels: z.record(z.string(), z.string()) }),
    podMetricsEndpoints: z.array(
      z.strictObject({ port: z.string(), interval: z.string(), relabelings: z.array(relabelling) }),
    ),
  }),
});

/**
 * Converts a PodMonitor to scrape configurations as the Prometheus Operator does in
 * generatePodMonitorConfig (pkg/prometheus/promcfg.go). Throws if the PodMonitor has an unsupported
 * field.
 */
export function toScrapeConfigs(monitor: unknown): object[] {
  const { metadata, spec } = podMonitor.parse(monitor);
  return spec.podMetricsEndpoints.map(({ port, interval, relabelings }, index) => ({
    job_name: `podMonitor/${metadata.name}/${index}`,
    scrape_interval: interval,
    kubernetes_sd_configs: [{ role: 'pod' }],
    relabel_configs: [
      ...Object.entries(spec.selector.matchLabels).map(([label, value]) => ({
        action: 'keep',
        source_labels: [
          `${POD}_label_${sanitizeLabel(label)}`,
          `${POD}_labelpresent_${sanitizeLabel(label)}`,
        ],
        regex: `(${value});true`,
      })),
      { action: 'keep', source_labels: [`${POD}_container_port_name`], regex: port },
      { action: 'drop', source_labels: [`${POD}_phase`], regex: '(Failed|Succeeded)' },
      { source_labels: ['__meta_kubernetes_namespace'], target_label: 'namespace' },
      { source_labels: [`${POD}_container_name`], target_label: 'container' },
      { source_labels: [`${POD}_name`], target_label: 'pod' },
      { target_label: 'job', replacement: metadata.name },
      { target_label: 'endpoint', replacement: port },
      ...relabelings.map(toSnakeCaseKeys),
    ],
  }));
}

const POD = '__meta_kubernetes_pod';

/** Converts a Kubernetes label name to a valid Prometheus label name. */
function sanitizeLabel(label: string): string {
  return label.replace(/[^a-zA-Z0-9_]/g, '_');
}

/** Converts keys such as `sourceLabels` to `source_labels`. */
function toSnakeCaseKeys(one: Readonly<Record<string, unknown>>): object {
  const snake = (key: string) => key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
  return Object.fromEntries(Object.entries(one).map(([key, value]) => [snake(key), value]));
}
