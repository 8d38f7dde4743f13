/** Tracks which members hold the writes that the ensemble has acknowledged. */
import { drawFeature } from '../features.ts';
import { listLocalMembers, type Member, type World } from './model.ts';

/** Gives some rollouts volumes that do not outlive their pods. In these systems, every voter holds all data. */
export function addStorage(world: World): void {
  const random = ['zookeeper', 'etcd'].includes(world.system.name)
    ? drawFeature(world, 'storage')
    : null;
  if (random === null) return;
  const kind = random.pick(['emptyDir', 'deleted claim'] as const);
  const isPartial = kind === 'deleted claim' && random.flip(0.5);
  for (const member of listLocalMembers(world))
    if (!isPartial || random.flip(0.5)) member.ephemeralStorage = kind;
}

export function describeStorage({ members }: World): string[] {
  return [...Map.groupBy(members, ({ ephemeralStorage }) => ephemeralStorage)].flatMap(
    ([kind, group]) => (kind ? `${kind} on ${group.map(({ name }) => name).join(' ')}` : []),
  );
}

/** The controller creates a new claim in place of a deleted one. */
export function discardEphemeralStorage(member: Member): void {
  if (member.ephemeralStorage === undefined) return;
  member.isEmpty = true;
  if (member.ephemeralStorage === 'deleted claim') member.ephemeralStorage = undefined;
}
