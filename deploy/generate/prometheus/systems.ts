import { PROFILES } from '../../../src/profiles/index.ts';
import { groupingOf, type RuleSettings } from './settings.ts';
import { queryOf } from './text.ts';

/**
 * Builds the template that describes the impact of a lost quorum on the alerting ensemble's system.
 */
export function withoutQuorum(settings: RuleSettings): string {
  const info = { metric: 'quorum_probe_profile_info', where: '' };
  const arms = [...PROFILES]
    .map(([name, { advice }]) => `{{ else if eq $system "${name}" }}${advice.withoutQuorum}`)
    .join('')
    .replace('{{ else if', '{{ if');
  return [
    '{{ $system := "" }}',
    `{{ range ${queryOf(info, groupingOf(settings))} | sortByLabel "profile" }}{{ $system = .Labels.profile }}{{ end }}`,
    `${arms}{{ else }}Writes and consistent reads fail.{{ end }}`,
  ].join('');
}
