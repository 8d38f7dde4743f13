import type { StopCheck } from '../common/model/stop-checks.ts';
import { decideIfServerMayStop, holdToObserve, type StopDecision } from './checks/hold-policy.ts';
import type { StopObserver } from './stop-observer.ts';
import type { StopTests } from './stop-tests.ts';

/**
 * Decides whether the local server may stop. `rounds` is the number of complete polls of the peers
 * since the stop was announced, or null for a dry run. If the decision awaits a test of the election
 * ports, of DNS or of the mesh proxy's configuration, `tests` resolves when the results have arrived.
 */
type StopDecider = (rounds: number | null) => StopDecision & { readonly tests?: Promise<unknown> };

export function createStopDecider(observer: StopObserver, stopTests: StopTests): StopDecider {
  return (rounds) => {
    const missing = observer.describeMissingEvidence();
    if (missing !== null) return holdToObserve(missing);
    const decision = decideIfServerMayStop(observer.describeStop(rounds, stopTests.readResults()));
    const isDryRun = rounds === null;
    // The servers log every connection to their election port, so a hook does not test the ports while
    // it must wait anyway. The caller of a dry run may disregard other checks, and needs this one.
    const ports = isDryRun
      ? observer.isInQuorum() || !decision.checks.some(hasFailed)
      : decision.kind === 'held' && !decision.checks.some(hasFailed);
    const tests = stopTests.start({ ports, isDryRun });
    return tests === null ? decision : { ...decision, tests };
  };
}

function hasFailed({ name, kind }: StopCheck): boolean {
  return kind === 'failed' && name !== 'election' && name !== 'mesh';
}
