import { PROFILES } from '../../../src/profiles/index.ts';
import { getGroupingLabels, type RuleSettings } from './settings.ts';
import { buildQueryTemplate } from './templates.ts';

/**
 * Builds the template that describes the impact of a lost quorum on the alerting ensemble's system.
 */
export function buildImpactTemplate(settings: RuleSettings): string {
  const info = { metric: 'quorum_probe_profile_info', where: '' };
  const arms = [...PROFILES]
    .map(([name, { advice }]) => `{{ else if eq $system "${name}" }}${advice.withoutQuorum}`)
    .join('')
    .replace('{{ else if', '{{ if');
  return [
    '{{ $system := "" }}',
    `{{ range ${buildQueryTemplate(info, getGroupingLabels(settings))} | sortByLabel "profile" }}{{ $system = .Labels.profile }}{{ end }}`,
    `${arms}{{ else }}Writes and consistent reads fail.{{ end }}`,
  ].join('');
}
