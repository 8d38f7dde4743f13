import { formatTypoSuggestion, quote, UsageError } from '../../common/input/usage-error.ts';
import { validatePortOverrides } from '../../common/input/values.ts';
import type { Profile, QuorumRule } from '../../common/model/profile.ts';
import { profileSchema } from '../../common/model/profile-schema.ts';
import { parseYamlFile, withPasteHint } from './config-file.ts';
import { upgradeProfile, upgradeProfileSyntax } from './upgrade-profile.ts';

/** Parses and validates a custom profile. Throws a UsageError that names the file and the field. */
export function readProfileFile(file: string, text: string): Profile {
  return withPasteHint(text, () => parseProfile(file, parseYamlFile(file, text)));
}

function parseProfile(file: string, document: unknown): Profile {
  const parsed = profileSchema.safeParse(upgradeProfileSyntax(document), { reportInput: true });
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    throw new UsageError(
      `${file}: ${issue === undefined ? 'the file is not a valid profile' : describeIssue(issue)}`,
    );
  }
  try {
    const profile = upgradeProfile(parsed.data);
    checkConsistency(profile);
    return profile;
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`${file}: ${error.message}`) : error;
  }
}

/**
 * Checks that a profile's `status` section, which defines how to query the server, refers only to
 * ports and HTTP requests that the profile defines.
 */
function checkStatus({ status }: Profile, roles: readonly string[]): void {
  if (typeof status?.port === 'string' && !roles.includes(status.port)) {
    throw new UsageError(
      `status.port: no port has the role ${quote(status.port)}; use a port number or one of ${roles.join(', ')}`,
    );
  }
  if (status?.protocol !== 'http') return;
  const { requests, rules, clusterId, leader, selfId, leaderId, members } = status;
  const names = requests.map(({ name }) => name);
  if (new Set(names).size < names.length)
    throw new UsageError('status.requests: two requests have the same name; rename one');
  const fields = [
    ...rules.flatMap(({ when }) => Object.keys(when)),
    clusterId,
    leader,
    selfId,
    leaderId,
    members?.list,
  ];
  const unknown = fields.find(
    (field) => field !== undefined && !names.some((name) => field.startsWith(`${name}.`)),
  );
  if (unknown !== undefined) {
    throw new UsageError(
      `status: the field ${quote(unknown)} does not refer to an entry of status.requests; start it with one of these request names: ${names.join(', ')}`,
    );
  }
}

type Issue = NonNullable<ReturnType<typeof profileSchema.safeParse>['error']>['issues'][number];

function describeIssue(issue: Issue): string {
  const field = issue.path
    .map((part) => (typeof part === 'number' ? `[${part}]` : `.${String(part)}`))
    .join('')
    .replace(/^\./, '');
  if (issue.code === 'unrecognized_keys') {
    const [key = ''] = issue.keys;
    return `${field === '' ? 'the profile' : field} has an unknown key ${quote(key)}; remove it, or see "quorum-probe schema profile" for the keys`;
  }
  if (issue.code === 'invalid_type' && issue.input === undefined && field !== '')
    return `${field} is missing, and ${issue.message}; add it, or check its indentation`;
  return `${field === '' ? 'the profile' : field}: ${issue.message}`;
}

/**
 * Validates the references between a profile's fields, which the schema cannot express. For
 * example, port names (roles) must be unique, and the `quorum` section must refer to existing
 * ports.
 */
function checkConsistency(profile: Profile): void {
  const roles = profile.ports.map(({ role }) => role);
  const twice = roles.find((role, index) => roles.indexOf(role) !== index);
  if (twice !== undefined)
    throw new UsageError(`ports: two entries have the role ${quote(twice)}; rename one`);
  validatePortOverrides(profile, new Map());
  checkStatus(profile, roles);
  for (const { field, role, shape } of listRulePorts(profile.quorum)) {
    const spec = profile.ports.find((candidate) => candidate.role === role);
    if (spec === undefined) {
      throw new UsageError(
        `quorum.${field}: no port has the role ${quote(role)}; ${formatTypoSuggestion(role, roles, `the roles are ${roles.join(', ')}`)}`,
      );
    }
    if (spec.links.kind !== shape) {
      throw new UsageError(
        `quorum.${field}: the port ${role} has links.kind ${spec.links.kind}, but quorum.kind ${profile.quorum.kind} requires links.kind ${shape}`,
      );
    }
  }
}

/**
 * Lists the ports that a profile's `quorum` section refers to. `shape` is the topology that each
 * port must have: leader-follower (`hub`) or all-to-all (`pairwise`).
 */
function listRulePorts(rule: QuorumRule) {
  if (rule.kind === 'none') return [];
  const shape = rule.kind === 'hub' || rule.kind === 'star' ? 'hub' : 'pairwise';
  const port = { field: 'port', role: rule.port, shape };
  return rule.kind === 'hub'
    ? [port, { field: 'election', role: rule.election, shape: 'pairwise' }]
    : [port];
}
