/** Commits ZooKeeper's transactions, after each of which a follower compares its digest with the leader's. */
import { hasFault, type World } from './model.ts';
import { listWorking } from './reach.ts';

const WRITES_PER_TICK = 200;

/** Does nothing if the ensemble cannot commit. */
export function commitTransactions(world: World, count: number): void {
  const { leader } = world;
  const working = listWorking(world);
  if (leader === null || working.length === 0) return;
  world.position = { ...world.position, counter: world.position.counter + count };
  for (const member of working) {
    const { server } = member;
    if (server === null) continue;
    server.position = world.position;
    server.appliedCount += count;
    const differs = hasFault(world, 'diverged', member) !== hasFault(world, 'diverged', leader);
    if (differs && world.digests.areEnabled) server.mismatchCount += count;
  }
}

/** Commits the clients' writes of one tick. A member that has just synced takes the leader's position. */
export function advanceTransactions(world: World): void {
  commitTransactions(world, world.hasConstantWrites ? WRITES_PER_TICK : 0);
}
