/** Makes a flapping member crash a few seconds after each time that it joins. */
import { hasFault, recordEvent, type World } from './model.ts';
import { stopServer } from './pods.ts';

export function advanceFlapping(world: World): void {
  const { nowMs } = world;
  for (const { kind, member } of world.faults) {
    const { server } = member;
    if (kind !== 'flapping' || server === null || server.joinedMs === null) continue;
    if (hasFault(world, 'hang', member) || hasFault(world, 'node-lost', member)) continue;
    // The generator depends on the server, so each tick draws the same times for it.
    const random = world.random.fork(-server.serial);
    if (nowMs - server.joinedMs < random.drawSecondsAsMs(2, 8)) continue;
    // The outage outlasts the interval between two inspections, so a rollout can see it too.
    const untilMs = nowMs + random.drawSecondsAsMs(10, 14);
    stopServer(world, member);
    world.faults = [
      ...world.faults,
      { kind: 'crash', member, peer: null, sinceMs: nowMs, untilMs },
    ];
    world.faultHiddenUntilMs = Math.max(world.faultHiddenUntilMs, nowMs);
    recordEvent(world, `the flapping ${member.name} crashes`);
  }
}
