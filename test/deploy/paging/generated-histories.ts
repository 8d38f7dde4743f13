/** Random outages and random maintenance. A seed always gives the same history. */
import {
  defineHarmless,
  defineOutage,
  FULL,
  HEALTHY,
  type History,
  IN,
  LEADER,
  LOST,
  NO_PODS,
  NO_SCRAPES,
  OUT,
  type Phase,
  type Pod,
  pods,
  STOPPED,
  type State,
  UNSURE,
} from './history.ts';
import { createRandom, type Random } from './random.ts';

export function generateHistory(seed: number): History {
  const random = createRandom(`${seed}`);
  return seed % 2 === 0 ? generateOutage(seed, random) : generateMaintenance(seed, random);
}

/** Recoveries, restarts of all pods and failing scrapes interrupt the outage. */
function generateOutage(seed: number, { between, pick }: Random): History {
  const failing = pick(
    LOST,
    pods(OUT),
    pods(STOPPED, STOPPED, OUT),
    pods(UNSURE, UNSURE),
    FULL,
    FULL,
  );
  const interruptions = Array.from({ length: between(0, 3) }, (): Phase[] => [
    pick<Phase>(
      [between(10, 50), HEALTHY],
      [between(20, 90), NO_PODS],
      [between(30, 200), NO_SCRAPES],
    ),
    [between(40, 200), failing],
  ]);
  return defineOutage(`random outage ${seed}`, [
    [between(100, 240), failing],
    ...interruptions.flat(),
  ]);
}

/** One member at a time is replaced, stopped or cut off. If it is the leader, an election follows. */
function generateMaintenance(seed: number, { between, pick }: Random): History {
  let leader = 2;
  const place = (victim: number | null, pod: Pod, others?: Pod): State =>
    pods(
      ...[0, 1, 2].map((index) =>
        index === victim ? pod : (others ?? (index === leader ? LEADER : IN)),
      ),
    );
  const events = Array.from({ length: between(3, 5) }, (): Phase[] => {
    const victim = between(0, 2);
    const pod = pick<Pod>('gone', STOPPED, OUT);
    const election: Phase[] = victim === leader ? [[between(2, 30), place(victim, pod, OUT)]] : [];
    if (victim === leader) leader = (leader + between(1, 2)) % 3;
    return [
      ...election,
      [between(10, 120), place(victim, pod)],
      [between(2, 40), place(victim, OUT)],
      [between(5, 60), place(null, IN)],
    ];
  });
  return defineHarmless(`random maintenance ${seed}`, events.flat(), { after: place(null, IN) });
}
