/** Spreads the state of each Cassandra node to the gossip tables of the nodes that it can talk to. */
import type { GossipState, Member, Server, World } from './model.ts';
import { canTalk, isSynced } from './reach.ts';

/** A restarting node announces no status until it has joined the ring again. */
function describeOwnGossipState(world: World, member: Member, server: Server): GossipState {
  return {
    address: member.address,
    status: isSynced(member) ? 'NORMAL' : '',
    generation: server.serial,
    heartbeat: 1 + Math.floor((world.nowMs - server.startedMs) / 1_000),
  };
}

export function advanceGossip(world: World): void {
  for (const listener of world.members) {
    const { server } = listener;
    if (server === null) continue;
    const states = world.members.map((node): [number, GossipState] => [
      node.id,
      receiveState(world, listener, node, server.gossip.get(node.id)),
    ]);
    server.gossip = new Map(states);
  }
}

function receiveState(
  world: World,
  listener: Member,
  node: Member,
  known: GossipState | undefined,
): GossipState {
  if (node.server !== null && canTalk(world, listener, node))
    return describeOwnGossipState(world, node, node.server);
  // A new server knows its peers from the ring that it has saved, with the generation 0.
  if (known === undefined)
    return { address: node.address, status: '', generation: 0, heartbeat: 0 };
  // A node announces a graceful shutdown as it exits.
  const isShuttingDown = node.pod?.shutdown?.exitsMs === world.nowMs;
  const isHeard = known.heartbeat > 0 && node.serverExitedMs === world.nowMs;
  return isShuttingDown && isHeard ? { ...known, status: 'shutdown' } : known;
}
