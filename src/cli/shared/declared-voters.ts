/** Reads the voters and their weights from a server's settings. */

import type { PortOverride } from '../../common/model/profile.ts';
import type { VoterWeight } from '../../common/model/vote-weights.ts';
import type { DetectionRules } from '../../systems/shared/detection.ts';
import { getDetectionRules, type ServerConfigSetting } from './from-settings.ts';

interface DeclaredVoters {
  /** The members that the server's configuration lists, without duplicates. */
  readonly listed: readonly DeclaredVoter[];
  /** True if `listed` contains all voting members, and false if it may contain only seed nodes. */
  readonly isComplete: boolean;
  /**
   * The number of voting members according to a server setting such as `bootstrap_expect`,
   * or null if there is no such setting.
   */
  readonly expected: number | null;
}

interface DeclaredVoter {
  readonly host: string;
  /** The member's further hosts, if it is on several networks. */
  readonly otherHosts: readonly string[];
  readonly isObserver: boolean;
  readonly ports: PortOverride;
}

export function readDeclaredVoters(
  profile: string,
  settings: readonly ServerConfigSetting[],
): DeclaredVoters {
  return parseVoters(
    profile,
    settings.filter(({ isComputed }) => !isComputed),
  );
}

export function parseVoters(
  profile: string,
  settings: readonly ServerConfigSetting[],
): DeclaredVoters {
  const { voters, voterHosts, seeds, count } = getDetectionRules(profile);
  const allVoters = [voters, voterHosts]
    .map((list) => parseMemberList(list, settings))
    .find((members) => members.length > 0);
  const listed = allVoters ?? parseMemberList(seeds, settings);
  const counted = settings.find((entry) => count?.test(entry.key) && /^\d+$/.test(entry.value));
  return {
    listed: [...new Map(listed.map((entry) => [entry.host, entry])).values()],
    isComplete: allVoters !== undefined,
    expected: counted === undefined ? null : Number(counted.value),
  };
}

/** Reads the group and weight of each voter, keyed by host. The result is empty if every voter has one vote. */
export function readDeclaredWeights(
  profile: string,
  settings: readonly ServerConfigSetting[],
): ReadonlyMap<string, VoterWeight> {
  const { weights: rule, voters } = getDetectionRules(profile);
  if (rule === undefined) return new Map();
  const findById = (pattern: RegExp, id: string) =>
    settings.filter(({ key }) => pattern.exec(key)?.[1] === id);
  const getWeight = (id: string): number => {
    const stated = findById(rule.weight, id).find(({ value }) => /^\d{1,9}$/.test(value));
    return Number(stated?.value ?? 1);
  };
  // A setting can be found twice, so groups are identified by their names.
  const groups = new Map(
    settings
      .filter(({ key, value }) => rule.group.test(key) && /^\d+(?::\d+)*$/.test(value))
      .map(({ key, value }) => [key, value.split(':')]),
  );
  return new Map(
    [...groups.values()].flatMap((ids, group) => {
      const groupWeight = ids.reduce((sum, id) => sum + getWeight(id), 0);
      return ids.flatMap((id) =>
        parseMemberList(voters, findById(rule.id, id))
          .filter(({ isObserver }) => !isObserver)
          .map(({ host }) => [host, { group, weight: getWeight(id), groupWeight }] as const),
      );
    }),
  );
}

function parseMemberList(
  list: DetectionRules['voters'],
  settings: readonly ServerConfigSetting[],
): DeclaredVoter[] {
  return settings
    .filter(({ key }) => list?.key.test(key))
    .flatMap(({ value }) =>
      groupMatchesByMember(value.matchAll(new RegExp(list?.entry ?? '', 'g'))),
    )
    .map((matches): DeclaredVoter => {
      const addresses = matches.map(parseMemberAddress);
      const [host = '', ...otherHosts] = new Set(addresses.map((address) => address.host));
      const portsByRole = Map.groupBy(
        addresses.flatMap(({ ports }) => ports),
        ({ role }) => role,
      );
      return {
        host,
        otherHosts,
        isObserver: addresses.some(({ isObserver }) => isObserver),
        ports: new Map([...portsByRole].map(([role, all]) => [role, all.map(({ port }) => port)])),
      };
    });
}

/** Groups the addresses in a member list by the member to which they belong. */
function groupMatchesByMember(matches: Iterable<RegExpExecArray>): RegExpExecArray[][] {
  const members: RegExpExecArray[][] = [];
  let previousEnd = -1;
  for (const match of matches) {
    if (match.groups?.['continued'] !== undefined && match.index === previousEnd)
      members.at(-1)?.push(match);
    else members.push([match]);
    previousEnd = match.index + match[0].length;
  }
  return members;
}

function parseMemberAddress({ groups = {} }: RegExpExecArray) {
  const { host = '', observer, continued: _, ...ports } = groups;
  return {
    host,
    isObserver: observer !== undefined,
    ports: Object.entries(ports).flatMap(([role, port]) =>
      port === undefined ? [] : [{ role, port: Number(port) }],
    ),
  };
}
