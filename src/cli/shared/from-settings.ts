import { CLI_RULES } from '../../systems/cli.ts';
import type { DetectionRules } from '../../systems/shared/detection.ts';

/**
 * A server setting from an environment variable, an argument or a configuration file. The key is
 * normalized to lower case with dots, so `APP_LISTEN_PEER_URLS` and `--listen-peer-urls` both end
 * in `listen.peer.urls`.
 */
export interface ServerConfigSetting {
  readonly key: string;
  /** The key in its original spelling. */
  readonly name: string;
  readonly value: string;
  /** Present if a script computes the value, so that `value` has only pieces of it. */
  readonly isComputed?: true;
}

export function getDetectionRules(profile: string): DetectionRules {
  return CLI_RULES.get(profile)?.detection ?? { containers: [], ports: {} };
}

export const VARIABLE_REFERENCE = /\$[({\w]/;

/**
 * Describes the setting that makes a server a non-voter, such as `PROCESS_ROLES is broker`.
 * Returns null if there is none.
 */
export function findNonVoterSetting(
  profile: string,
  settings: readonly ServerConfigSetting[],
): string | null {
  const found = (getDetectionRules(profile).noVote ?? []).flatMap(({ key, value, unless }) =>
    unless !== undefined && settings.some((entry) => unless.test(entry.key))
      ? []
      : settings.filter(
          (entry) =>
            key.test(entry.key) && value.test(entry.value) && !VARIABLE_REFERENCE.test(entry.value),
        ),
  );
  const [first] = found;
  if (first === undefined) return null;
  const { name } = first;
  const value = first.value.replace(/^[\s,[\]]+|[\s,[\]]+$/g, '');
  if (value === '') return `${name} is empty`;
  return /^[\w.,: -]+$/.test(value) ? `${name} is ${value}` : `${name} is set`;
}

export type MissingQuorum = Pick<NonNullable<DetectionRules['noQuorum']>, 'reason' | 'gateRemedy'>;

/**
 * Explains why servers with these settings form no quorum. Returns null if they may form one, which
 * includes the case that one of the pod's `commands` changes the setting at startup.
 */
export function explainMissingQuorum(
  profile: string,
  settings: readonly ServerConfigSetting[],
  commands: readonly string[],
): MissingQuorum | null {
  const { noQuorum } = getDetectionRules(profile);
  if (noQuorum === undefined || commands.some((text) => noQuorum.unless.test(text))) return null;
  const hasSetting = (pattern: RegExp) =>
    settings.some(({ key, value }) => pattern.test(`${key}.${value}`));
  return hasSetting(noQuorum.setting) && !hasSetting(noQuorum.unless) ? noQuorum : null;
}

/** Returns true if the settings state that the leader serves no clients. */
export function declaresDedicatedLeader(
  profile: string,
  settings: readonly ServerConfigSetting[],
): boolean {
  const rule = getDetectionRules(profile).dedicatedLeader;
  return settings.some(({ key, value }) => rule?.key.test(key) && rule.value.test(value));
}

/** Returns the name of the setting that configures an external tiebreaker, or null if there is none. */
export function findTiebreakerSetting(
  profile: string,
  settings: readonly ServerConfigSetting[],
): string | null {
  const { tiebreaker } = getDetectionRules(profile);
  return settings.find(({ key, value }) => tiebreaker?.test(key) && value !== '')?.name ?? null;
}

/** Explains as a clause why a server can keep serving without a majority. Returns `null` if it cannot. */
export function explainServiceWithoutMajority(
  profile: string,
  settings: readonly ServerConfigSetting[],
): string | null {
  const { reason = null, setting } = getDetectionRules(profile).servesWithoutMajority ?? {};
  const isEnabled = settings.some(({ key, value }) => setting?.test(key) && /^true$/i.test(value));
  return setting === undefined || isEnabled ? reason : null;
}

/** Returns true if a setting enables TLS between the members, and no other setting contradicts it. */
export function declaresQuorumTls(
  profile: string,
  settings: readonly ServerConfigSetting[],
): boolean {
  const rule = getDetectionRules(profile).quorumTls;
  const stated = settings.filter(({ key }) => rule?.key.test(key));
  return stated.length > 0 && stated.every(({ value }) => rule?.value.test(value));
}
