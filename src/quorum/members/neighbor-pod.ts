/**
 * A server that runs standalone is a whole ensemble only if it is the only pod of its StatefulSet. Without a
 * configured size, only DNS shows whether there are other pods. It cannot give the size, because it omits missing pods.
 */
import { getNeighborPodName } from '../../model/names.ts';
import type { Observation } from '../../model/observation.ts';
import type { EvaluationSettings } from '../../model/settings.ts';

type Settings = Pick<EvaluationSettings, 'ensemble' | 'identity'>;

/** Lists the name to look up, if there is one. */
export function listNeighborNames(
  { ensemble, identity }: Settings,
  { server }: Pick<Observation['asked'], 'server'>,
): string[] {
  const isInDoubt = ensemble.kind === 'unset' && server?.status.role === 'standalone';
  const name = isInDoubt ? getNeighborPodName(identity) : null;
  return name === null ? [] : [name];
}

export function isStandaloneBesideOtherPods(
  settings: Settings,
  { asked, names }: Observation,
): boolean {
  return listNeighborNames(settings, asked).some((name) => {
    const answer = names.get(name);
    return answer !== undefined && answer.kind !== 'unpublished' && answer.addresses.length > 0;
  });
}
