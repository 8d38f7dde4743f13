/**
 * Tests new connections to the leader's replication port in Istio's ambient mode, where a pod cannot read
 * the policies. The leader logs an error for each test that reaches it, so a working path is tested only
 * while a stop is being considered. A leader asks its followers for the test through its report.
 */
import { isDeepStrictEqual } from 'node:util';
import type {
  LeaderPortTestState,
  MemberReport,
  QueryableMember,
} from '../../../common/model/evidence.ts';
import { SETTLE_MS } from '../../../common/model/stop-checks.ts';
import {
  chooseHoldMs,
  type ElectionCheckDependencies,
  MIN_TEST_INTERVAL_MS,
} from '../peers/election-check.ts';

/** A leader's request outlasts the call of `/stop-allowed`, so that a late result serves the next call. */
const REQUEST_MS = 2 * SETTLE_MS;
const POLL_INTERVAL_MS = 500;
/** A request and its result each wait for one poll of the peers. `rollout` waits ten seconds for the answer. */
const MAX_WAIT_MS = 4_000;
/** A single test can fail because the leader has just stopped. */
const MIN_FAILURES = 3;

export interface LeaderPortTestDependencies extends ElectionCheckDependencies {
  /** The replication port, which `probePort` tests. */
  readonly port: number;
  readonly canTestMesh: () => boolean;
  readonly delay: (ms: number) => Promise<unknown>;
  readonly onChange: (state: LeaderPortTestState) => void;
}

export interface LeaderPortTest {
  /** Makes a test if one is wanted, and resolves to the delay before the next call. */
  poll(): Promise<number>;
  /** Gets the results that the stop of this member needs. It resolves without them if they are late. */
  refresh(): Promise<void>;
}

export function createLeaderPortTest(dependencies: LeaderPortTestDependencies): LeaderPortTest {
  const { clock, report, getQueryResults } = dependencies;
  let consideredMs = Number.NEGATIVE_INFINITY;
  let latest: { readonly leader: string; readonly atMs: number; readonly failures: number } | null =
    null;
  let running: Promise<void> | null = null;
  let published: LeaderPortTestState = {};

  const isAmbient = (): boolean => report().mesh.kind === 'istio-ambient';

  function listPeerPaths(): NonNullable<MemberReport['meshPaths']>[] {
    return [...(getQueryResults().peers?.answer.answers.values() ?? [])].flatMap((response) =>
      response.kind === 'answered' ? (response.report.meshPaths ?? []) : [],
    );
  }

  /** Returns undefined unless this member is a working follower that can make the test. */
  function findLeader(): QueryableMember | undefined {
    const { role, inQuorum, links } = report();
    if (!isAmbient() || role !== 'learner' || !inQuorum || !dependencies.canTestMesh())
      return undefined;
    const peer = links.find(
      ({ port, direction, state }) =>
        port === dependencies.port && direction === 'outbound' && state === 'up',
    )?.peer;
    return dependencies
      .listOtherMembers()
      .find(({ name, addresses }) => name === peer || addresses.includes(peer ?? ''));
  }

  function describeState(): LeaderPortTestState {
    if (report().role === 'leader')
      return clock() - consideredMs < REQUEST_MS ? { requestsTest: true } : {};
    const leader = findLeader();
    if (leader === undefined) return {};
    if (latest?.leader !== leader.name) return { leaderPort: 'unknown' };
    if (latest.failures > 0)
      return { leaderPort: 'failed', isConfirmed: latest.failures >= MIN_FAILURES };
    return { leaderPort: clock() - latest.atMs <= SETTLE_MS ? 'passed' : 'unknown' };
  }

  function publish(): void {
    const state = describeState();
    if (isDeepStrictEqual(state, published)) return;
    published = state;
    dependencies.onChange(state);
  }

  async function testIfDue(): Promise<void> {
    const leader = findLeader();
    const before = latest?.leader === leader?.name ? latest : null;
    if (leader === undefined || (before && clock() - before.atMs < MIN_TEST_INTERVAL_MS)) return;
    const holdMs = chooseHoldMs(getQueryResults(), leader.name);
    const states = await Promise.all(
      leader.addresses.map((address) => dependencies.probePort(address, holdMs)),
    );
    const failures = states.includes('open') ? 0 : (before?.failures ?? 0) + 1;
    latest = { leader: leader.name, atMs: clock(), failures };
  }

  function shareTest(): Promise<void> {
    running ??= testIfDue().finally(() => {
      running = null;
    });
    return running;
  }

  return {
    async poll() {
      // A test that the mesh denies never reaches the server, so it is repeated until the path works.
      if (
        published.leaderPort === 'failed' ||
        listPeerPaths().some(({ requestsTest }) => requestsTest)
      )
        await shareTest();
      publish();
      return isAmbient() ? POLL_INTERVAL_MS : MIN_TEST_INTERVAL_MS;
    },
    async refresh() {
      if (!isAmbient()) return;
      consideredMs = clock();
      const untilMs = clock() + MAX_WAIT_MS;
      await shareTest();
      publish();
      const isAwaited = (): boolean =>
        listPeerPaths().some(({ leaderPort }) => leaderPort === 'unknown');
      while (published.requestsTest && isAwaited() && clock() < untilMs)
        await dependencies.delay(POLL_INTERVAL_MS);
    },
  };
}
