import type {
  PeerQueryHistory,
  PeerQueryResults,
  PeerResponse,
  QueryableMember,
} from '../../../common/model/evidence.ts';
import type { Address } from '../../../common/model/socket.ts';
import type { queryPeers } from '../../evidence/peers/peers.ts';
import {
  EMPTY_PEER_HISTORY,
  type RequestHistoryByPeer,
  recordPeerReachable,
  recordPeerResponse,
} from '../../quorum/connections/reachability.ts';
import { updatePeerReportTimestamps } from '../../quorum/ensemble/report-timing.ts';

const INTERVAL_MS = 1_000;
/**
 * The delay before the next poll after a request to another member's sidecar times out for the
 * first time. The delay is short, so that a network partition is confirmed quickly.
 */
const RETRY_INTERVAL_MS = 100;

export interface PeerPollerDependencies {
  readonly clock: () => number;
  /**
   * Resolves to true if the host accepts or refuses a TCP connection. Either proves that the host
   * is reachable.
   */
  readonly isPortReachable: (address: Address, port: number) => Promise<boolean>;
  /** The ports on which the members may serve clients. */
  readonly clientPorts: readonly number[];
  /** Lists the other members with their known addresses. */
  readonly members: () => readonly QueryableMember[];
  /** Selects the members to poll. By default, all members are polled. */
  readonly selectPeers?: (members: readonly QueryableMember[]) => readonly QueryableMember[];
}

export function choosePeerPollIntervalMs({ history }: PeerQueryResults): number {
  return [...history.values()].some(({ timeouts }) => timeouts === 1)
    ? RETRY_INTERVAL_MS
    : INTERVAL_MS;
}

/** Returns true if a peer has sent a different report, or has begun or ceased to respond. */
export function hasPeerChanged(before: PeerQueryResults, { answers }: PeerQueryResults): boolean {
  const describe = (response: PeerResponse | undefined) =>
    response?.kind === 'answered' ? response.revision : response?.kind;
  return [...answers].some(([name, now]) => describe(now) !== describe(before.answers.get(name)));
}

/**
 * Requests the report of each selected member's sidecar once, and updates each voter's history of
 * responses and timeouts. `before` is the previous result, or null for the first poll.
 */
export async function pollPeers(
  dependencies: PeerPollerDependencies,
  query: typeof queryPeers,
  port: number,
  before: PeerQueryResults | null,
): Promise<PeerQueryResults> {
  const members = dependencies.members();
  const polled = dependencies.selectPeers?.(members) ?? members;
  const targets = polled.flatMap(({ name, addresses: [address], isUnconfigured }) =>
    address === undefined
      ? []
      : [{ name, address, port, ...(isUnconfigured && { isUnconfigured }) }],
  );
  const askedMs = dependencies.clock();
  const known: RequestHistoryByPeer = before?.history ?? new Map();
  const silent = polled.filter(({ name }) => (known.get(name)?.timeouts ?? 0) > 0);
  const [answers, reachable] = await Promise.all([
    query(targets),
    findReachableMembers(dependencies, silent),
  ]);
  const history = new Map<string, PeerQueryHistory>();
  // A voter that is not polled has an empty history. It is therefore never silent, but it still counts
  // when the silent voters are compared with a majority.
  for (const { name, voter } of members) if (voter) history.set(name, EMPTY_PEER_HISTORY);
  for (const { name, voter } of polled) {
    if (!voter) continue;
    const answer = answers.get(name);
    const memory = known.get(name) ?? EMPTY_PEER_HISTORY;
    const next = answer === undefined ? memory : recordPeerResponse(memory, answer, askedMs);
    history.set(name, reachable.has(name) ? recordPeerReachable(next) : next);
  }
  const reportTimings = updatePeerReportTimestamps(
    before?.reportTimings,
    answers,
    askedMs,
    dependencies.clock(),
  );
  const unpolled = members.length - polled.length;
  return { answers, history, reportTimings, ...(unpolled > 0 && { unpolled }) };
}

/**
 * Returns the members whose sidecar has timed out but whose server is still reachable on its client
 * port. This check keeps a sidecar restart, or a NetworkPolicy that blocks only the sidecar's port,
 * from being mistaken for a network partition.
 */
async function findReachableMembers(
  { isPortReachable: isAnswered, clientPorts }: PeerPollerDependencies,
  silent: readonly QueryableMember[],
): Promise<ReadonlySet<string>> {
  const answers = await Promise.all(
    silent.flatMap(({ name, addresses: [address] }) =>
      clientPorts.map(async (port) =>
        address !== undefined && (await isAnswered(address, port)) ? [name] : [],
      ),
    ),
  );
  return new Set(answers.flat());
}
