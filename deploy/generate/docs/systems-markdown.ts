import { CLI_RULES, OPERATORS } from '../../../src/systems/cli.ts';
import { PROFILES, SYSTEMS } from '../../../src/systems/index.ts';
import { code, renderTable } from './markdown-table.ts';

const DATA_CHECKS = {
  vote: 'shown by the vote',
  status: "read from the server's status",
  none: '**not checked**',
};

/** Lists the built-in profiles and how each was tested. */
export function renderSystems(): string {
  return renderTable(
    [
      'System',
      'Profile',
      'Ports by role',
      'Checks',
      'Another copy of the data',
      'Tested with',
      'Rollout under writes',
    ],
    [...PROFILES.values()].map(
      ({ name, title, ports, status, dataCheck, checkedAgainst, rolloutCheckedAgainst }) => {
        const byRole = ports.map(
          ({ role, ports: numbers, listens, alsoUsedBy }) =>
            `${role} ${numbers.join(', ')}${listens === 'optional' ? ' (optional)' : ''}${alsoUsedBy === undefined ? '' : ` (also ${alsoUsedBy})`}`,
        );
        return [
          title,
          code(name),
          byRole.join('; '),
          status === undefined ? 'connectivity only' : 'connectivity and service',
          DATA_CHECKS[dataCheck],
          checkedAgainst ?? 'unproven: written from its source code',
          rolloutCheckedAgainst
            ? `[no write lost](MEASURED.md#rollouts-and-resizing) on ${rolloutCheckedAgainst}`
            : '**not tested**',
        ];
      },
    ),
  );
}

/** Describes each system. `explain` finds these sections by their headings. */
export function renderNotesOfSystems(): string {
  const toList = (items: readonly string[]) => items.map((item) => `- ${item}\n`).join('');
  return [...CLI_RULES]
    .map(
      ([name, { notes }]) =>
        `### ${name}\n\n${notes.readiness}\n\n**Logins:**\n\n${toList(notes.logins)}\n**Limits:**\n\n${toList(notes.limits)}`,
    )
    .join('\n');
}

/** Lists the distributions that use non-default ports. */
export function renderDistributions(): string {
  return renderTable(
    ['Distribution', 'Profile', 'Ports by role'],
    [...SYSTEMS].flatMap(([profile, { distributions = [] }]) =>
      distributions.map(({ name, ports }) => [
        name,
        code(profile),
        Object.entries(ports)
          .map(([role, numbers]) => `${role} ${numbers.join(', ')}`)
          .join('; '),
      ]),
    ),
  );
}

/** Lists the operators' custom resources that `inject --policy` supports. */
export function renderOperators(): string {
  return renderTable(
    ['Operator', 'Resource', 'Profile', 'Pods that get the sidecar'],
    OPERATORS.map(({ operator, group, kind, profile, labels }) => [
      operator,
      code(`${kind} (${group})`),
      code(profile),
      code(
        Object.entries(labels('NAME'))
          .map(([key, value]) => `${key}=${value}`)
          .join(','),
      ),
    ]),
  );
}

/** Describes the effect of a lost quorum on each system. */
export function renderSystemsWithoutQuorum(): string {
  return renderTable(
    ['System', 'Without a quorum', 'When a server detects that it has lost its peers'],
    [...PROFILES.values()].map(({ name, title, advice }) => [
      `[${title}](#${name})`,
      advice.withoutQuorum,
      advice.givesUp ?? 'no known timeout',
    ]),
  );
}
