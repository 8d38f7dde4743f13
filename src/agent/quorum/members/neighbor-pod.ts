/**
 * A server that knows no other member is a whole ensemble only if it is the only pod of its StatefulSet. Without a
 * configured size, only DNS shows whether there are other pods. It cannot give the size, because it omits missing pods.
 */
import { getNeighborPodName } from '../../../common/model/names.ts';
import type { Observation } from '../../../common/model/observation.ts';
import type { EvaluationSettings } from '../../../common/model/settings.ts';
import { isServerListedAlone } from './server-voters.ts';

type Settings = Pick<EvaluationSettings, 'ensemble' | 'identity' | 'profile'>;
type Responses = Pick<Observation['queryResults'], 'server' | 'leaderMembers'>;

/** Lists the name to look up, if there is one. A member of a gossip cluster can be alone without saying so. */
export function listNeighborNames(
  { ensemble, identity, profile }: Settings,
  queryResults: Responses,
): string[] {
  const mayBeAlone = isAloneByStatus(queryResults) || profile.quorum.kind === 'gossip';
  const name = ensemble.kind === 'unset' && mayBeAlone ? getNeighborPodName(identity) : null;
  return name === null ? [] : [name];
}

/** Returns true if the server says that it is the only member, although DNS has another pod. */
export function isAloneBesideOtherPods(settings: Settings, observation: Observation): boolean {
  return isAloneByStatus(observation.queryResults) && hasNeighborPod(settings, observation);
}

function isAloneByStatus(queryResults: Responses): boolean {
  return queryResults.server?.status.role === 'standalone' || isServerListedAlone({ queryResults });
}

/** The result is false if the name has not been looked up, because the member cannot be alone or its size is known. */
export function hasNeighborPod(settings: Settings, { queryResults, names }: Observation): boolean {
  return listNeighborNames(settings, queryResults).some((name) => {
    const answer = names.get(name);
    return answer !== undefined && answer.kind !== 'unpublished' && answer.addresses.length > 0;
  });
}
