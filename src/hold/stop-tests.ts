/** Runs the tests that a stop needs beyond the regular polls: of the election ports, the mesh and DNS. */

import type { ElectionPortCheck } from '../agent/loop/peers/election-check.ts';
import type { QueryResults } from '../common/model/evidence.ts';
import { type CheckResult, SETTLE_MS } from '../common/model/stop-checks.ts';
import type { DnsCheck } from './dns-check.ts';

export interface StopTestDependencies {
  readonly getQueryResults: () => QueryResults;
  /** Null if the system has no separate election port, or if `--ask peers` is not set. */
  readonly electionCheck: ElectionPortCheck | null;
  readonly dnsCheck?: DnsCheck;
  /** Has the leader's port tested, if the pod is in ambient mode. */
  readonly refreshLeaderPort?: () => Promise<void> | undefined;
  /** Reads the mesh proxy's configuration again, if the sidecar asks the proxy at all. */
  readonly refreshEnvoy: () => Promise<void>;
  readonly clock: () => number;
}

export interface StopTestResults {
  readonly openElectionPorts: ReadonlyMap<string, boolean> | null;
  readonly dns: CheckResult | undefined;
  readonly canTestMesh: boolean;
  readonly isProxyConfigurationRecent: boolean;
}

export interface StopTests {
  readResults(): StopTestResults;
  /** Starts the tests that are due, and resolves when their results have arrived. Returns null if none is due. */
  start(needs: { readonly ports: boolean; readonly isDryRun: boolean }): Promise<unknown> | null;
}

export function createStopTests({
  getQueryResults,
  electionCheck,
  dnsCheck,
  refreshEnvoy,
  refreshLeaderPort,
  clock,
}: StopTestDependencies): StopTests {
  return {
    readResults: () => ({
      openElectionPorts: electionCheck?.readResults() ?? null,
      dns: dnsCheck?.readResult(),
      canTestMesh: electionCheck?.canTestMesh() ?? false,
      isProxyConfigurationRecent: clock() - (getQueryResults().envoy?.atMs ?? clock()) <= SETTLE_MS,
    }),
    start({ ports, isDryRun }) {
      const portTests =
        ports && (electionCheck !== null || getQueryResults().envoy !== null)
          ? [electionCheck?.refresh(), refreshEnvoy(), refreshLeaderPort?.()]
          : [];
      // A dry run decides only once more, so an answer of DNS must not expire during its other tests.
      const dns = dnsCheck?.readResult();
      const needsLookup = dns === 'unknown' || (dns === 'passed' && isDryRun);
      const tests = needsLookup ? [...portTests, dnsCheck?.refresh()] : portTests;
      return tests.length === 0 ? null : Promise.all(tests);
    },
  };
}
