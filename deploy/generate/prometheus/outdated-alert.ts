import type { Alert, AlertContext } from './alert.ts';
import { buildPathTemplate } from './templates.ts';

/**
 * Builds the alert for pods that keep an old template, from the metrics of kube-state-metrics. The
 * StatefulSets are selected through their scraped pods, because an ensemble can have another name.
 */
export function buildOutdatedPodsAlert({ settings }: AlertContext): Alert {
  const scope = settings.by.slice(0, -1);
  const set = [...scope, 'statefulset'].join(', ');
  const count = (metric: string): string => `max by (${set}) (kube_statefulset_status_${metric})`;
  const owners = `kube_pod_owner{owner_kind="StatefulSet"} and on (${[...scope, 'pod'].join(', ')}) up{job="${settings.job}"}`;
  const name = buildPathTemplate(scope, '$labels.statefulset');
  return {
    name: 'QuorumPodsOutdated',
    comment:
      'For an hour, a StatefulSet with a scraped pod has had pods without its current template. This rule needs kube-state-metrics.',
    expr: `${count('replicas')} - ${count('replicas_updated')} > 0 and on (${set}) label_replace(${owners}, "statefulset", "$1", "owner_name", "(.+)")`,
    for: '1h',
    severity: 'warning',
    summary: `Pods of ${name} still run an old template.`,
    description: `For an hour, the latest change of ${name} has not reached {{ $value }} of its pods. With updateStrategy OnDelete, only quorum-probe rollout or its Job replaces them.`,
  };
}
