import { NO_QUERY_RESULTS, type QueryResults } from '../../common/model/evidence.ts';
import { MIN_TIMEOUTS, type TrackedServerStatus } from '../../common/model/server-status.ts';
import type { queryPeers } from '../evidence/peers/peers.ts';
import { rememberLeaderMembers } from '../quorum/members/leader-members.ts';
import { expireQueryResults } from './expire-results.ts';
import {
  createEnvoyPoller,
  type EnvoyPollerDependencies,
  type EnvoyQueries,
} from './mesh/envoy-poller.ts';
import {
  createLeaderPortTest,
  type LeaderPortTest,
  type LeaderPortTestDependencies,
} from './mesh/leader-port-test.ts';
import { createMeshTestPoller, type MeshTestDependencies } from './mesh/mesh-test-poller.ts';
import { type ElectionPortCheck, MIN_TEST_INTERVAL_MS } from './peers/election-check.ts';
import {
  choosePeerPollIntervalMs,
  hasPeerChanged,
  type PeerPollerDependencies,
  pollPeers,
} from './peers/peer-poller.ts';
import { createServerPoller, type ServerPollerDependencies } from './server-poller.ts';

const RETRY_AFTER_FAULT_MS = 5_000;

/**
 * The dependencies for polling the local server, the Envoy proxy and the other members' sidecars.
 * The query functions `server`, `envoy` and `peers` are each null unless `--ask` enables them.
 */
export interface StatusPollerDependencies
  extends Omit<EnvoyPollerDependencies, 'queries' | 'onResponse'>,
    Omit<ServerPollerDependencies, 'query' | 'onResponse'>,
    PeerPollerDependencies {
  readonly server: ServerPollerDependencies['query'] | null;
  readonly envoy: EnvoyQueries | null;
  /** Returns true if the pod is known to have an Envoy proxy that `envoy` can query. */
  readonly hasEnvoyAdmin: () => boolean;
  readonly peers: typeof queryPeers | null;
}

export interface StatusPollers {
  /**
   * Returns the latest responses of the local server, Envoy and the peers' sidecars. The result is
   * a new object after each response, and after a response has expired.
   */
  getResults(): QueryResults;
  /**
   * Queries the local server's status immediately. It is called when a socket scan suggests that
   * the server's state has changed.
   */
  refreshServer(): void;
  /**
   * Starts polling Envoy if the pod has a proxy. It is called after each socket scan, because the
   * proxy can start later than the sidecar. Polling continues if the proxy's sockets disappear, so
   * that a proxy that has crashed is reported.
   */
  startEnvoyIfPresent(): void;
  /** Reads Envoy's configuration before a stop, unless that was done moments ago. */
  refreshEnvoy(): Promise<void>;
  /** Starts testing the paths to the other members. Outside a service mesh, only failed tests are repeated. */
  startMeshTests(electionCheck: ElectionPortCheck, report: MeshTestDependencies['report']): void;
  startLeaderPortTest(dependencies: Omit<LeaderPortTestDependencies, 'onChange'>): LeaderPortTest;
  /**
   * Starts all enabled pollers. `probePort` is the HTTP port of the other members' sidecars.
   * `onChange` is called if a response should be evaluated without waiting for the next socket poll.
   */
  start(probePort: number, onChange?: () => void): void;
  stop(): void;
}

/**
 * Creates the background pollers for the local server, Envoy and the peers' sidecars, as enabled by
 * `--ask`. Each poller has its own timer, so that a slow one does not delay the others.
 */
export function createStatusPollers(dependencies: StatusPollerDependencies): StatusPollers {
  const { clock, schedule, onFault, server, envoy, peers } = dependencies;
  let results = NO_QUERY_RESULTS;
  let isStopped = false;
  let pollEnvoy: ReturnType<typeof createEnvoyPoller> | null = null;
  let envoyRefresh: Promise<unknown> | null = null;
  let notify: (() => void) | undefined;
  const serverPoller =
    server && createServerPoller({ ...dependencies, query: server, onResponse: update });

  function update(changes: Partial<QueryResults>): void {
    results = rememberLeaderMembers({ ...results, ...changes });
    const { server: latest } = changes;
    if (latest && mayChangeVerdict(latest)) notify?.();
  }

  /** Calls `poll` until the pollers stop. `poll` resolves to the delay before its next call. */
  async function repeat(poll: () => Promise<number>): Promise<void> {
    if (isStopped) return;
    const delayMs = await poll().catch((error: unknown) => {
      onFault(error);
      return RETRY_AFTER_FAULT_MS;
    });
    schedule(() => void repeat(poll), delayMs);
  }

  function startEnvoyIfPresent(): void {
    if (envoy === null || pollEnvoy !== null || !dependencies.hasEnvoyAdmin()) return;
    pollEnvoy = createEnvoyPoller({
      ...dependencies,
      queries: envoy,
      onResponse: (response) => update({ envoy: response }),
    });
    void repeat(pollEnvoy);
  }

  return {
    getResults() {
      results = expireQueryResults(results, clock());
      return results;
    },
    refreshServer: () => serverPoller?.refresh(),
    startEnvoyIfPresent,
    async refreshEnvoy() {
      const isRecent = results.envoy && clock() - results.envoy.atMs < MIN_TEST_INTERVAL_MS;
      if (pollEnvoy === null || isRecent) return;
      envoyRefresh ??= pollEnvoy(true).catch(onFault);
      await envoyRefresh;
      envoyRefresh = null;
    },
    startMeshTests(electionCheck, report) {
      void repeat(
        createMeshTestPoller({
          clock,
          report,
          electionCheck,
          getQueryResults: () => results,
          onResult: (meshTest) =>
            update(
              report().mesh.kind === 'none'
                ? { blockedElectionPorts: meshTest?.failedPeers ?? [] }
                : { meshTest, blockedElectionPorts: [] },
            ),
        }),
      );
    },
    startLeaderPortTest(others) {
      const test = createLeaderPortTest({
        ...others,
        onChange(leaderPortTest) {
          update({ leaderPortTest });
          notify?.();
        },
      });
      void repeat(test.poll);
      return test;
    },
    start(probePort, onChange) {
      notify = onChange;
      serverPoller?.refresh();
      if (peers !== null) {
        void repeat(async () => {
          const before = results.peers?.answer ?? null;
          const answer = await pollPeers(dependencies, peers, probePort, before);
          update({ peers: { answer, atMs: clock() } });
          if (before !== null && hasPeerChanged(before, answer)) notify?.();
          return choosePeerPollIntervalMs(answer);
        });
      }
      startEnvoyIfPresent();
    },
    stop() {
      isStopped = true;
      serverPoller?.stop();
    },
  };
}

function mayChangeVerdict({ status, consecutive, stalledMs }: TrackedServerStatus): boolean {
  const isNewlyHung = status.state === 'unresponsive' && consecutive === MIN_TIMEOUTS;
  return consecutive === 1 || stalledMs > 0 || isNewlyHung;
}
