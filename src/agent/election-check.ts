import type { PortState } from '../collectors/port-test.ts';
import type { QueryableMember } from '../model/evidence.ts';
import type { Address } from '../model/socket.ts';
import { SETTLE_MS } from '../quorum/stop/stop-facts.ts';

/**
 * The minimum time between two checks of the election ports. The servers log every connection to
 * that port, so frequent `/stop-allowed` requests must not cause frequent connections. The time is
 * shorter than `SETTLE_MS`, so that a new result arrives before the previous one expires.
 */
const MIN_INTERVAL_MS = 3_000;

interface ElectionCheckDependencies {
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  readonly listOtherMembers: () => readonly QueryableMember[];
  /** Tests the election port at this address. */
  readonly probePort: (address: Address) => Promise<PortState>;
}

/**
 * Finds the voters that could not take part in a leader election because their election port rejects
 * or ignores connections. The socket table cannot show this fault, because the servers send nothing on that
 * port while they have a leader.
 */
export interface ElectionPortCheck {
  /** Connects to the other voters' election ports, unless that was done moments ago. */
  refresh(): Promise<void>;
  /** Returns whether each voter's port is open. A voter without a recent test has no entry. */
  readResults(): ReadonlyMap<string, boolean>;
}

export function createElectionPortCheck({
  clock,
  listOtherMembers,
  probePort,
}: ElectionCheckDependencies): ElectionPortCheck {
  let latestRun: { readonly startedMs: number; readonly finished: Promise<void> } | null = null;
  let result: { readonly atMs: number; readonly open: ReadonlyMap<string, boolean> } | null = null;

  async function checkVoters(): Promise<void> {
    const voters = listOtherMembers().filter(
      ({ voter, addresses }) => voter && addresses.length > 0,
    );
    const open = await Promise.all(
      voters.map(async ({ name, addresses }) => {
        const states = await Promise.all(addresses.map(probePort));
        return [name, states.includes('open')] as const;
      }),
    );
    result = { atMs: clock(), open: new Map(open) };
  }

  return {
    refresh() {
      if (latestRun === null || clock() - latestRun.startedMs >= MIN_INTERVAL_MS)
        latestRun = { startedMs: clock(), finished: checkVoters() };
      return latestRun.finished;
    },
    readResults: () =>
      result !== null && clock() - result.atMs <= SETTLE_MS ? result.open : new Map(),
  };
}
