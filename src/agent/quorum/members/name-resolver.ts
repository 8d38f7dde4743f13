import type { MemberReport } from '../../../common/model/evidence.ts';
import { getFirstDnsLabel } from '../../../common/model/member-names.ts';

/** Translates a name or address from any member's report to the name that the local member uses. */
export type MemberAliasResolver = (nameOrAddress: string) => string;

/**
 * Returns a function that maps any name or address of a member to the name that the local sidecar
 * uses. This is needed because one sidecar may list a member by IP address and another by host
 * name.
 *
 * The function tries these sources in order: the local member list, each member's own name and
 * addresses, the addresses in the other members' lists, and a unique first DNS label.
 */
export function createMemberAliasResolver(
  selfName: string,
  reports: ReadonlyMap<string, MemberReport>,
): MemberAliasResolver {
  const names = new Map<string, string>();
  const addAliases = (aliases: readonly string[], name: string): void => {
    for (const alias of aliases) if (!names.has(alias)) names.set(alias, name);
  };
  const localPeers = reports.get(selfName)?.peers.entries ?? [];
  const localNames = [selfName, ...localPeers.map(({ name }) => name)];
  for (const name of localNames) addAliases([name], name);
  for (const { name, addresses } of localPeers) addAliases(addresses, name);
  for (const [name, { member }] of reports)
    addAliases([member.name ?? name, ...member.addresses], name);
  for (const { peers } of reports.values()) {
    for (const { name, addresses } of peers.entries) {
      if (names.has(name)) continue;
      const [known] = addresses.flatMap((address) => names.get(address) ?? []);
      if (known !== undefined) addAliases([name], known);
    }
  }
  const byLabel = Map.groupBy(localNames, getFirstDnsLabel);
  return (alias) => {
    const known = names.get(alias);
    if (known !== undefined) return known;
    const [match = alias, ...others] = byLabel.get(getFirstDnsLabel(alias)) ?? [];
    return others.length === 0 ? match : alias;
  };
}
