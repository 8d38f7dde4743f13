/**
 * Tests the paths through a service mesh while no stop is pending, so that a fault is reported early.
 * Outside a mesh, it repeats only a test that has failed before a stop, until that test passes.
 */
import type { MeshTestResult, QueryResults } from '../../../common/model/evidence.ts';
import type { Report } from '../../../common/model/report.ts';
import { MAX_ELECTION_MS } from '../../../common/model/stop-checks.ts';
import { type ElectionPortCheck, MIN_TEST_INTERVAL_MS } from '../peers/election-check.ts';

/** The servers log every test, so working paths are tested rarely. */
const WORKING_INTERVAL_MS = 300_000;
const FAILING_INTERVAL_MS = 10_000;
/** A single test can fail because the peer has just stopped, or because its node is busy. */
const MIN_FAILURES = 3;

export interface MeshTestDependencies {
  readonly clock: () => number;
  readonly report: () => Report;
  readonly getQueryResults: () => QueryResults;
  readonly electionCheck: ElectionPortCheck;
  /** Called if the result has changed. It is null if the paths cannot be tested. */
  readonly onResult: (result: MeshTestResult | null) => void;
}

/** Returns a function that tests the paths if that is due, and resolves to the delay before its next call. */
export function createMeshTestPoller(dependencies: MeshTestDependencies): () => Promise<number> {
  const { clock, report, getQueryResults, electionCheck, onResult } = dependencies;
  let failures: ReadonlyMap<string, number> = new Map();
  let testedMs = Number.NEGATIVE_INFINITY;
  let testedConfiguration = '';
  let published: MeshTestResult | null = null;
  let electionStartMs: number | null = null;
  let wasInQuorum = false;

  /** An election that outlasts the limit is stuck, and a test may show why. */
  function isElectionInProgress(own: Report): boolean {
    const isLooking = [...(getQueryResults().peers?.answer.answers.values() ?? [])].some(
      (response) => response.kind === 'answered' && response.report.role === 'looking',
    );
    const isInQuorum = own.inQuorum === true;
    // The loss of the quorum begins a new election, even if a peer has long been looking.
    if (wasInQuorum && !isInQuorum) electionStartMs = null;
    wasInQuorum = isInQuorum;
    electionStartMs = isLooking || !isInQuorum ? (electionStartMs ?? clock()) : null;
    return electionStartMs !== null && clock() - electionStartMs < MAX_ELECTION_MS;
  }

  /** A failed test says something about the path only if the peer's server would have accepted it. */
  function shouldAccept(name: string): boolean {
    const response = getQueryResults().peers?.answer.answers.get(name);
    if (response?.kind !== 'answered') {
      // The fault can cut off the peer's sidecar too.
      const isLinked = report().peers.some((one) => one.name === name && one.status === 'linked');
      return isLinked || published?.failedPeers.includes(name) === true;
    }
    const { role, fault, stopping, atRisk, meshPaths } = response.report;
    const knowsOwnFault = atRisk === true && !meshPaths?.failedPeers.length;
    const isListening = role === 'looking' || (response.report.inQuorum === true && !fault);
    return isListening && stopping !== 'going' && !knowsOwnFault;
  }

  function listFailedPeers(): string[] {
    const results = [...electionCheck.readResults()];
    return results.flatMap(([name, isOpen]) => (!isOpen && shouldAccept(name) ? name : []));
  }

  function isDue(configuration: string): boolean {
    // The latest results may come from the test before a stop.
    const isUnconfirmed = listFailedPeers().some((name) => !published?.failedPeers.includes(name));
    const intervalMs = failures.size > 0 ? FAILING_INTERVAL_MS : WORKING_INTERVAL_MS;
    return (
      isUnconfirmed || configuration !== testedConfiguration || clock() - testedMs >= intervalMs
    );
  }

  async function testPaths(): Promise<void> {
    await electionCheck.refresh();
    testedMs = clock();
    failures = new Map(listFailedPeers().map((name) => [name, (failures.get(name) ?? 0) + 1]));
    const failedPeers = [...failures].flatMap(([name, count]) =>
      count < MIN_FAILURES ? [] : name,
    );
    const hasUnconfirmedFailure = failures.size > failedPeers.length;
    const result = electionCheck.canTestMesh() ? { failedPeers, hasUnconfirmedFailure } : null;
    if (JSON.stringify(result) !== JSON.stringify(published)) onResult(result);
    published = result;
  }

  return async () => {
    const own = report();
    // A mesh proxy can start later than the sidecar, so the polling continues outside a mesh. The timer
    // shares its wake-up with the socket poll (`aligned-timers.ts`).
    const isNeeded = own.mesh.kind !== 'none' || failures.size > 0 || listFailedPeers().length > 0;
    if (!isNeeded || isElectionInProgress(own)) return MIN_TEST_INTERVAL_MS;
    const configuration = fingerprintConfiguration(getQueryResults());
    if (isDue(configuration)) await testPaths();
    testedConfiguration = configuration;
    return MIN_TEST_INTERVAL_MS;
  };
}

/** A policy that selects only a peer leaves this pod's proxy unchanged, but shows in that peer's report. */
function fingerprintConfiguration({ envoy, peers }: QueryResults): string {
  const ofPeers = [...(peers?.answer.answers.values() ?? [])].map((response) =>
    response.kind === 'answered' ? response.report.meshPaths?.configuration : null,
  );
  return JSON.stringify([envoy?.answer.kind === 'answered' && [...envoy.answer.ports], ofPeers]);
}
