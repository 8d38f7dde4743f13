import type { RuleSettings } from './settings.ts';

/**
 * Builds a query that is 1 for each target of the selector `up` whose sidecar answered, and 0 for the
 * others. `up` alone does not show that, because Istio's agent answers a scrape of its merged metrics
 * even if the sidecar does not.
 */
export function buildSidecarUpQuery({ by }: RuleSettings, up: string): string {
  const target = [...by.slice(0, -1), 'pod', 'instance'].join(', ');
  return `(${up} and on (${target}) quorum_probe_in_quorum) or 0 * ${up}`;
}
