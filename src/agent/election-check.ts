import type { PortState } from '../collectors/port-test.ts';
import type { QueryableMember } from '../model/evidence.ts';
import type { Address } from '../model/socket.ts';

/**
 * The minimum time between two checks of the election ports. The servers log every connection to
 * that port, so frequent `/stop-allowed` requests must not cause frequent connections.
 */
const MIN_INTERVAL_MS = 3_000;
/** How long the result of a check may be used to decide whether the server can shut down. */
const MAX_RESULT_AGE_MS = 5_000;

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
  /** Returns the names of the voters whose port is closed, or null if there is no recent result. */
  listClosedVoters(): readonly string[] | null;
}

export function createElectionPortCheck({
  clock,
  listOtherMembers,
  probePort,
}: ElectionCheckDependencies): ElectionPortCheck {
  let latestRun: { readonly startedMs: number; readonly finished: Promise<void> } | null = null;
  let result: { readonly atMs: number; readonly closed: readonly string[] } | null = null;

  async function checkVoters(): Promise<void> {
    const voters = listOtherMembers().filter(
      ({ voter, addresses }) => voter && addresses.length > 0,
    );
    const closed = await Promise.all(
      voters.map(async ({ name, addresses }) =>
        (await Promise.all(addresses.map(probePort))).includes('open') ? [] : [name],
      ),
    );
    result = { atMs: clock(), closed: closed.flat() };
  }

  return {
    refresh() {
      if (latestRun === null || clock() - latestRun.startedMs >= MIN_INTERVAL_MS)
        latestRun = { startedMs: clock(), finished: checkVoters() };
      return latestRun.finished;
    },
    listClosedVoters: () =>
      result !== null && clock() - result.atMs <= MAX_RESULT_AGE_MS ? result.closed : null,
  };
}
