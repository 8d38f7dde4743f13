/**
 * Judges a voter that watches the primaries of a data server by whether it would help to fail them over.
 * Such a voter can reach all of its peers although it watches a server that has long ceased to be the primary.
 */
import type { Observation } from '../../../common/model/observation.ts';
import type { WatchedPrimary } from '../../../common/model/server-status.ts';
import { hasConditionLasted, isOneShotScan, type TrackedConditionKey } from '../conditions.ts';
import type { QuorumEvaluationInput } from '../input.ts';

/** The voters learn the result of a failover from each other within seconds. */
const DISAGREEMENT_MS = 15_000;

/** A primary that the local voter names, and that clients should not use. */
export interface LostPrimary extends WatchedPrimary {
  /** The peers that name a working primary of the same group. */
  readonly betterPeers: readonly string[];
}

function listOwnPrimaries({ queryResults }: Observation): readonly WatchedPrimary[] {
  return queryResults.server?.status.failover?.primaries ?? [];
}

function listPeersWithWorkingPrimary({ queryResults }: Observation, group: string) {
  return [...(queryResults.peers?.answer.answers ?? [])].flatMap(([name, response]) => {
    const primaries = response.kind === 'answered' ? response.report.watchedPrimaries : undefined;
    const primary = primaries?.find((one) => one.group === group);
    return primary?.state === 'working' ? { name, id: primary.id } : [];
  });
}

/** Lists the peers that name another working primary, if they outnumber those that agree with this voter. */
function listOutvotingPeers(observation: Observation, own: WatchedPrimary): string[] {
  if (own.state !== 'working') return [];
  const peers = listPeersWithWorkingPrimary(observation, own.group);
  const countVoters = (id: string): number => peers.filter((peer) => peer.id === id).length;
  const ownVotes = 1 + countVoters(own.id);
  return peers.flatMap(({ name, id }) => (countVoters(id) > ownVotes ? name : []));
}

function toConditionKey({ group }: WatchedPrimary): TrackedConditionKey {
  return `finding primary-lost ${group}`;
}

export function listOutvotedPrimaryConditions(observation: Observation): TrackedConditionKey[] {
  return listOwnPrimaries(observation)
    .filter((own) => listOutvotingPeers(observation, own).length > 0)
    .map(toConditionKey);
}

export function listLostPrimaries({ observation, history }: QuorumEvaluationInput): LostPrimary[] {
  return listOwnPrimaries(observation).flatMap((own) => {
    if (own.state === 'lost') {
      const peers = listPeersWithWorkingPrimary(observation, own.group);
      return { ...own, betterPeers: peers.map(({ name }) => name) };
    }
    const betterPeers = listOutvotingPeers(observation, own);
    const isLasting =
      !isOneShotScan(history) && hasConditionLasted(history, toConditionKey(own), DISAGREEMENT_MS);
    return betterPeers.length > 0 && isLasting ? { ...own, betterPeers } : [];
  });
}

/**
 * Returns true if the peers give clients a better answer about every primary. The voters stay ready if
 * none of them has a working primary, because clients need them to find the next one.
 */
export function namesOnlyWrongPrimaries(input: QuorumEvaluationInput): boolean {
  const wrong = listLostPrimaries(input).filter(({ betterPeers }) => betterPeers.length > 0);
  return wrong.length > 0 && wrong.length === listOwnPrimaries(input.observation).length;
}
