import { SERVER_LIMITS } from '../collectors/bounded.ts';
import type { isReachable } from '../collectors/bounded-get.ts';
import type { queryPeers } from '../collectors/peers.ts';
import type { querySrvr } from '../collectors/zookeeper/srvr.ts';
import {
  NO_QUERY_RESULTS,
  type PeerQueryHistory,
  type PeerQueryResults,
  type QueryableMember,
  type QueryResults,
} from '../model/evidence.ts';
import { updateReportTimings } from '../quorum/ensemble/report-timing.ts';
import {
  EMPTY_PEER_HISTORY,
  type PeerHistory,
  recordPeerReachable,
  recordPeerResponse,
} from '../quorum/reachability.ts';
import {
  createEnvoyPoller,
  type EnvoyPollerDependencies,
  type EnvoyQueries,
} from './envoy-poller.ts';

/** How often the server is asked, and whoever could not be. */
const SRVR_EVERY_MS = 5_000;
/** How often the members' probes are asked: at once while somebody who answered before is silent. */
const PEERS = { everyMs: 1_000, afterSilenceMs: 100, answerMs: 800 };

export interface PollerDependencies
  extends Omit<EnvoyPollerDependencies, 'queries' | 'onResponse'> {
  /** Is told of a fault of the probe itself. */
  readonly onFault: (error: unknown) => void;
  readonly schedule: (work: () => void, afterMs: number) => void;
  /** The ways to ask; `null` where a source is not to be asked. */
  readonly srvr: typeof querySrvr | null;
  readonly envoy: EnvoyQueries | null;
  readonly peers: typeof queryPeers | null;
  /** Whether anything comes back from a port. */
  readonly isAnswered: typeof isReachable;
  /** The clients' port, which answers `srvr`; `null` where the system has none. */
  readonly clientPort: number | null;
  /** The other members, as far as their addresses are known. */
  readonly members: () => readonly QueryableMember[];
}

export interface Pollers {
  /** The newest answers; another object whenever there is one. */
  getResults(): QueryResults;
  /** Asks `srvr` again at once: the sockets show another role. */
  refreshServer(): void;
  /** Begins; the other members' probes listen on `probePort`, as this one does. */
  start(probePort: number): void;
  stop(): void;
}

/** Asks what was opted into, each source at its own pace and never while one of its answers is due. */
export function createPollers(dependencies: PollerDependencies): Pollers {
  const { clock, srvr, envoy, peers, clientPort } = dependencies;
  let evidence = NO_QUERY_RESULTS;
  let serverAnswers: Promise<void> | null = null;
  let stopped = false;

  /** Asks once, and resolves to how soon to come again. */
  type Ask = () => Promise<number>;

  const askServer: Ask = async () => {
    if (srvr === null || clientPort === null) return SRVR_EVERY_MS;
    serverAnswers ??= srvr({ host: '127.0.0.1', port: clientPort, ...SERVER_LIMITS })
      .then((answer) => {
        evidence = { ...evidence, srvr: { answer, atMs: clock() } };
      })
      .finally(() => {
        serverAnswers = null;
      });
    await serverAnswers;
    return SRVR_EVERY_MS;
  };

  const askMembersAt =
    (probePort: number, query: typeof queryPeers): Ask =>
    async () => {
      const answer = await pollPeers(
        dependencies,
        query,
        probePort,
        evidence.peers?.answer ?? null,
      );
      evidence = { ...evidence, peers: { answer, atMs: clock() } };
      const isFirstSilence = [...answer.history.values()].some(({ timeouts }) => timeouts === 1);
      return isFirstSilence ? PEERS.afterSilenceMs : PEERS.everyMs;
    };

  async function repeat(ask: Ask): Promise<void> {
    if (stopped) return;
    const afterMs = await ask().catch((error: unknown) => {
      dependencies.onFault(error);
      return SRVR_EVERY_MS;
    });
    dependencies.schedule(() => void repeat(ask), afterMs);
  }

  return {
    getResults: () => evidence,
    refreshServer() {
      // An answer that is under way may be of the time before.
      const before = serverAnswers ?? Promise.resolve();
      void before.then(() => (stopped ? 0 : askServer())).catch(dependencies.onFault);
    },
    start(probePort) {
      if (srvr !== null) void repeat(askServer);
      if (peers !== null) void repeat(askMembersAt(probePort, peers));
      if (envoy === null) return;
      const take: EnvoyPollerDependencies['onResponse'] = (answer) => {
        evidence = { ...evidence, envoy: answer };
      };
      void repeat(createEnvoyPoller({ ...dependencies, queries: envoy, onResponse: take }));
    },
    stop() {
      stopped = true;
    },
  };
}

type PeerPollerDependencies = Pick<
  PollerDependencies,
  'clock' | 'isAnswered' | 'clientPort' | 'members'
>;

/** Asks the probes of all other members once; `before` is what they said last, `null` the first time. */
export async function pollPeers(
  dependencies: PeerPollerDependencies,
  query: typeof queryPeers,
  port: number,
  before: PeerQueryResults | null,
): Promise<PeerQueryResults> {
  const members = dependencies.members();
  const targets = members.flatMap(({ name, addresses: [address] }) =>
    address === undefined ? [] : [{ name, address, port }],
  );
  const askedMs = dependencies.clock();
  const known: PeerHistory = before?.history ?? new Map();
  const silent = members.filter(({ name }) => (known.get(name)?.timeouts ?? 0) > 0);
  const [answers, heard] = await Promise.all([
    query(targets),
    findReachableMembers(dependencies, silent),
  ]);
  const history = new Map<string, PeerQueryHistory>();
  for (const { name, voter } of members) {
    if (!voter) continue;
    const answer = answers.get(name);
    const memory = known.get(name) ?? EMPTY_PEER_HISTORY;
    const next = answer === undefined ? memory : recordPeerResponse(memory, answer, askedMs);
    history.set(name, heard.has(name) ? recordPeerReachable(next) : next);
  }
  const sights = updateReportTimings(before?.sights, answers, askedMs, dependencies.clock());
  return { answers, history, sights };
}

/**
 * Members whose probe is silent but whose client port sends anything back: a network policy on the
 * probe's port, or a roll-out of the probe, cuts nobody off.
 */
async function findReachableMembers(
  { isAnswered, clientPort }: PeerPollerDependencies,
  silent: readonly QueryableMember[],
): Promise<ReadonlySet<string>> {
  if (clientPort === null) return new Set();
  const answers = await Promise.all(
    silent.map(async ({ name, addresses: [address] }) =>
      address !== undefined && (await isAnswered(address, clientPort, PEERS.answerMs))
        ? [name]
        : [],
    ),
  );
  return new Set(answers.flat());
}
