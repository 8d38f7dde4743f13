import type { QueryableMember, QueryResults } from '../../../common/model/evidence.ts';
import type { Report } from '../../../common/model/report.ts';
import type { Address } from '../../../common/model/socket.ts';
import { SETTLE_MS } from '../../../common/model/stop-checks.ts';
import type { PortState } from '../../evidence/port-test.ts';

/**
 * The minimum time between two checks of the election ports. The servers log every connection to
 * that port, so frequent `/stop-allowed` requests must not cause frequent connections. The time is
 * shorter than `SETTLE_MS`, so that a new result arrives before the previous one expires.
 */
export const MIN_TEST_INTERVAL_MS = 3_000;

/**
 * How long a connection through a mesh must stay open. On one node, broken paths closed within 60 ms.
 * A distant proxy needs up to four round trips to reject a connection. The time is limited because a
 * server can be unable to accept other election connections while the test waits.
 */
const HOLD = { baseMs: 500, roundTrips: 4, maxMs: 1_500 };

export function chooseHoldMs({ peers }: QueryResults, name: string): number {
  const response = peers?.answer.answers.get(name);
  const rttMs = response?.kind === 'answered' ? response.rttMs : 0;
  return Math.min(HOLD.maxMs, HOLD.baseMs + HOLD.roundTrips * rttMs);
}

export interface ElectionCheckDependencies {
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  readonly report: () => Report;
  readonly getQueryResults: () => QueryResults;
  readonly listOtherMembers: () => readonly QueryableMember[];
  /** Tests the election port at this address. The connection must stay open for `holdMs`. */
  readonly probePort: (address: Address, holdMs: number) => Promise<PortState>;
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
  /** Returns false if the servers themselves close a test connection, so that it shows nothing about a mesh. */
  canTestMesh(): boolean;
}

export function createElectionPortCheck({
  clock,
  report,
  getQueryResults,
  listOtherMembers,
  probePort,
}: ElectionCheckDependencies): ElectionPortCheck {
  let latestRun: { readonly startedMs: number; readonly finished: Promise<void> } | null = null;
  let result: { readonly atMs: number; readonly open: ReadonlyMap<string, boolean> } | null = null;
  let doServersClose = false;

  /** A connection to the pod's own address bypasses the proxy, so it shows how a server reacts. */
  async function doesOwnServerClose(): Promise<boolean> {
    const { addresses } = report().member;
    const states = await Promise.all(addresses.map((address) => probePort(address, HOLD.baseMs)));
    return states.includes('closed');
  }

  async function checkVoters(): Promise<void> {
    const voters = listOtherMembers().filter(
      ({ voter, addresses }) => voter && addresses.length > 0,
    );
    const tests = await Promise.all(
      voters.map(async ({ name, addresses }) => ({
        name,
        states: await Promise.all(
          addresses.map((one) =>
            probePort(
              one,
              report().mesh.kind === 'none' ? 0 : chooseHoldMs(getQueryResults(), name),
            ),
          ),
        ),
      })),
    );
    const hasClosed = tests.some(({ states }) => states.includes('closed'));
    doServersClose = hasClosed && (await doesOwnServerClose());
    const isOpen = (state: PortState): boolean =>
      state === 'open' || (state === 'closed' && doServersClose);
    const open = new Map(tests.map(({ name, states }) => [name, states.some(isOpen)]));
    result = { atMs: clock(), open };
  }

  return {
    refresh() {
      if (latestRun === null || clock() - latestRun.startedMs >= MIN_TEST_INTERVAL_MS)
        latestRun = { startedMs: clock(), finished: checkVoters() };
      return latestRun.finished;
    },
    readResults: () =>
      result !== null && clock() - result.atMs <= SETTLE_MS ? result.open : new Map(),
    canTestMesh: () => !doServersClose,
  };
}
