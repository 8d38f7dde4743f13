import { getClientPort, type Profile, type QuorumRule } from '../model/profile.ts';
import { profileSchema } from '../model/profile-schema.ts';
import { isRecord, parseYamlFile } from './config-file.ts';
import { didYouMean, quote, UsageError } from './usage-error.ts';
import { checkPorts } from './values.ts';

/** Parses and validates a custom profile. Throws a UsageError that names the file and the field. */
export function readProfileFile(file: string, text: string): Profile {
  const parsed = profileSchema.safeParse(upgradeLegacyProfile(parseYamlFile(file, text)));
  if (!parsed.success) {
    const [issue] = parsed.error.issues;
    throw new UsageError(
      `${file}: ${issue === undefined ? 'is not a profile' : describeIssue(issue)}`,
    );
  }
  try {
    checkConsistency(parsed.data);
  } catch (error) {
    throw error instanceof UsageError ? new UsageError(`${file}: ${error.message}`) : error;
  }
  return parsed.data;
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
  return `${field === '' ? 'the profile' : field}: ${issue.message}`;
}

/**
 * Checks what the schema cannot: port roles are unique, and the quorum rule names suitable ports.
 */
function checkConsistency(profile: Profile): void {
  const roles = profile.ports.map(({ role }) => role);
  const twice = roles.find((role, index) => roles.indexOf(role) !== index);
  if (twice !== undefined)
    throw new UsageError(`ports: two entries have the role ${quote(twice)}; rename one`);
  checkPorts(profile, new Map());
  if (profile.ownWord !== null && getClientPort(profile) === null) {
    throw new UsageError(
      `ownWord: ${profile.ownWord} is asked on the client port, and no port has links of kind clients; write null`,
    );
  }
  for (const { field, role, shape } of listRulePorts(profile.quorum)) {
    const spec = profile.ports.find((candidate) => candidate.role === role);
    if (spec === undefined) {
      throw new UsageError(
        `quorum.${field}: no port has the role ${quote(role)}; ${didYouMean(role, roles, `the roles are ${roles.join(', ')}`)}`,
      );
    }
    if (spec.links.kind !== shape) {
      throw new UsageError(
        `quorum.${field}: the links of ${role} are ${spec.links.kind}; a quorum of kind ${profile.quorum.kind} needs ${shape}`,
      );
    }
  }
}

/**
 * Lists the port roles that a quorum rule refers to, with the link topology that each must have.
 */
function listRulePorts(rule: QuorumRule) {
  if (rule.kind === 'none') return [];
  const shape = rule.kind === 'hub' || rule.kind === 'star' ? 'hub' : 'pairwise';
  const port = { field: 'port', role: rule.port, shape };
  return rule.kind === 'hub'
    ? [port, { field: 'election', role: rule.election, shape: 'pairwise' }]
    : [port];
}

/** Maps the legacy names of pairwise links to the value of `bothWays`. */
const PAIRWISE = new Map([
  ['mesh', false],
  ['mesh-both-ways', true],
]);

/**
 * Converts a profile from the legacy format, in which `links` was a string next to `perPair` and
 * pairwise links were called `mesh`. Any other value is returned unchanged.
 */
function upgradeLegacyProfile(profile: unknown): unknown {
  if (!isRecord(profile)) return profile;
  const { ports, quorum } = profile;
  const isOld =
    Array.isArray(ports) &&
    ports.some((port) => isRecord(port) && typeof port['links'] === 'string');
  return {
    // The legacy format had no `ownWord`. Its only profile with a hub quorum supported `srvr`.
    ...(isOld && isRecord(quorum) && quorum['kind'] === 'hub' ? { ownWord: 'srvr' } : {}),
    ...profile,
    ...(Array.isArray(ports) ? { ports: ports.map(upgradeLegacyPort) } : {}),
    ...(isRecord(quorum) && quorum['kind'] === 'mesh'
      ? { quorum: { ...quorum, kind: 'pairwise' } }
      : {}),
  };
}

function upgradeLegacyPort(port: unknown): unknown {
  if (!isRecord(port) || typeof port['links'] !== 'string') return port;
  const { perPair = null, ...rest } = port;
  const kind = port['links'];
  const bothWays = PAIRWISE.get(kind);
  const shape = bothWays === undefined ? { kind } : { kind: 'pairwise', bothWays };
  return { ...rest, links: perPair === null ? shape : { ...shape, perPair } };
}
