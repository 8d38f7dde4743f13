import { summarizeEnsembleHealth } from '../../../src/agent/quorum/ensemble/summary.ts';
import { buildEnsembleView, type LocalReport } from '../../../src/agent/quorum/ensemble/view.ts';
import type { ReadinessReport } from '../../../src/common/model/readiness.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { formatPrimaryFinding } from '../../../src/common/problems/finding-groups.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';

/** The fields that can be derived from the rest of a report. */
type Derived = 'readiness' | 'ensemble';

/** A test report in which the derived fields are optional. */
export type ReportWithoutReadiness = Omit<Report, Derived> & Partial<Pick<Report, Derived>>;

/** Fills in the readiness and the ensemble summary if the report omits them. */
export function withReadiness(report: ReportWithoutReadiness): Report {
  const ready = { ...report, readiness: report.readiness ?? deriveReadiness(report) };
  return { ...ready, ensemble: report.ensemble ?? deriveEnsemble(ready) };
}

function deriveEnsemble(report: LocalReport): Report['ensemble'] {
  const own = { own: report, answers: null, profile: zookeeper, observers: new Set<string>() };
  return summarizeEnsembleHealth(buildEnsembleView(own), zookeeper.quorum, report).ensemble;
}

function deriveReadiness(report: ReportWithoutReadiness): ReadinessReport {
  const { ready, bootstrap, inQuorum, at } = report;
  const begun = { by: null, since: at, until: null };
  if (ready) {
    return { ...begun, state: 'ready', by: bootstrap ? 'bootstrap' : 'settled', reason: 'ready' };
  }
  if (inQuorum === true) {
    const until = new Date(Date.parse(at) + 3_000).toISOString();
    return { ...begun, state: 'settling', until, reason: 'settling, ready in 3 s' };
  }
  const reason = formatPrimaryFinding(report.findings) ?? 'it is in no quorum';
  return { ...begun, state: inQuorum === null ? 'unknown' : 'out', reason };
}
