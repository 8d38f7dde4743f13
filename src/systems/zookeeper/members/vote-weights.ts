import { quote, UsageError } from '../../../common/input/usage-error.ts';
import type { VoteWeights, WeightedVoterGroup } from '../../../common/model/vote-weights.ts';
import type { Property } from './properties.ts';

/** A ZooKeeper server. The `group.N` and `weight.N` lines of zoo.cfg refer to its `id`. */
interface VoteGroupMember {
  readonly id: string;
  readonly name: string;
  readonly observer: boolean;
}

/**
 * The largest vote weight of one server. It keeps the sum of all weights a safe JavaScript integer.
 */
const MAX_WEIGHT = 1_000_000_000;

/**
 * Parses `group.N=1:2:3` and `weight.N=2` like ZooKeeper's `QuorumHierarchical`. Returns null if
 * the file has neither. Throws if ZooKeeper would refuse to start, because a voter is in no group
 * or in two groups.
 */
export function parseVoteWeights(
  properties: readonly Property[],
  servers: readonly VoteGroupMember[],
): VoteWeights | null {
  const groups = properties.filter(({ key }) => key.startsWith('group'));
  const weightProperties = properties.filter(({ key }) => key.startsWith('weight'));
  if (groups.length === 0 && weightProperties.length === 0) return null;
  const weights = new Map<string, number>();
  for (const property of weightProperties) addWeight(weights, property);
  // A voting member without a `weight.N` line has the weight 1. Observers get no default weight.
  for (const { id, observer } of servers) {
    if (!observer && !weights.has(id)) weights.set(id, 1);
  }
  const groupLines = new Map<string, number>();
  const read = groups.map((property) => parseVoteGroup(property, servers, weights, groupLines));
  const ungrouped = servers.find(({ id, observer }) => !observer && !groupLines.has(id));
  if (ungrouped !== undefined) {
    throw new UsageError(
      `server.${ungrouped.id} is in no group; add it to a group.N line, because ZooKeeper requires a group for every voting member if weights or groups are set`,
    );
  }
  return { groups: read };
}

function addWeight(weights: Map<string, number>, { line, key, value }: Property): void {
  const id = parseId(line, key, 'weight', 'weight.1=2');
  if (!/^\d{1,10}$/.test(value) || Number(value) > MAX_WEIGHT) {
    throw new UsageError(
      `line ${line}: invalid vote weight ${quote(value)}; expected an integer from 0 to ${MAX_WEIGHT}`,
    );
  }
  if (weights.has(id))
    throw new UsageError(`line ${line}: ${key} is set more than once; remove the duplicate line`);
  weights.set(id, Number(value));
}

function parseVoteGroup(
  { line, key, value }: Property,
  servers: readonly VoteGroupMember[],
  weights: ReadonlyMap<string, number>,
  groupLines: Map<string, number>,
): WeightedVoterGroup {
  parseId(line, key, 'group', 'group.1=1:2:3');
  const own = new Map<string, number>();
  let totalWeight = 0;
  for (const text of value.split(':')) {
    if (!/^\d{1,19}$/.test(text)) {
      throw new UsageError(
        `line ${line}: invalid server ID ${quote(text)} in a group; expected numeric IDs separated by colons, such as 1:2:3`,
      );
    }
    const id = String(BigInt(text));
    const earlier = groupLines.get(id);
    if (earlier !== undefined) {
      throw new UsageError(
        `line ${line}: server.${id} is already in the group on line ${earlier}; a server can belong to only one group`,
      );
    }
    groupLines.set(id, line);
    const weight = weights.get(id);
    if (weight === undefined) {
      throw new UsageError(
        `line ${line}: ${key} includes server.${id}, which is not a voting member and has no weight; remove that server from the group`,
      );
    }
    totalWeight += weight;
    const server = servers.find((one) => one.id === id);
    if (server !== undefined && !server.observer) own.set(server.name, weight);
  }
  return { totalWeight, weights: own };
}

function parseId(line: number, key: string, kind: string, example: string): string {
  const [, id] = /^[a-z]+\.(\d{1,19})$/.exec(key) ?? [];
  if (id !== undefined) return String(BigInt(id));
  throw new UsageError(
    `line ${line}: invalid ${kind} key ${quote(key)}; expected a line such as ${example}`,
  );
}
