import { buildEnsembleView } from '../agent/quorum/ensemble/view.ts';
import type { SidecarStateReader } from '../common/model/agent-view.ts';
import type { EnsembleView } from '../common/model/ensemble.ts';
import type { QueryResults } from '../common/model/evidence.ts';
import type { Profile } from '../common/model/profile.ts';
import type { Report } from '../common/model/report.ts';
import type { Transition } from '../common/model/transition.ts';
import {
  EMPTY_ENSEMBLE_HISTORY,
  type EnsembleHistory,
  recordEnsemble,
  restorePodNames,
} from './ensemble-history.ts';
import {
  addStatusesToTimeline,
  EMPTY_TIMELINE,
  getCurrentMemberStatuses,
  type Timeline,
} from './timeline.ts';

/** The data from which the status page is rendered. */
export interface PageState {
  readonly nowMs: number;
  readonly report: Report;
  readonly profile: Profile;

  readonly timeline: Timeline;
  /** The recent state changes of this member, such as a new role or verdict, oldest first. */
  readonly transitions: readonly Transition[];
  readonly history: EnsembleHistory;
  /**
   * The combined health reports of all members. It contains only the local member's report unless
   * this sidecar queries the other sidecars (`--ask peers`).
   */
  readonly ensemble: EnsembleView;
  /**
   * The value of `--runbook-url`. If it is `null`, findings link to the runbook that this sidecar
   * serves.
   */
  readonly runbookUrl: string | null;
  /** The HTTP port on which the quorum-probe sidecar of each member listens. */
  readonly probePort: number;
}

/** Gives the status page read-only access to the sidecar's monitoring results. */
export interface StatusPageDataProvider
  extends Pick<StatusPageDependencies, 'onReport' | 'stopSignal'> {
  report(): Report;
  refresh: SidecarStateReader['refresh'];
  /** Collects the page's data at the wall-clock time `nowMs`. */
  state(nowMs: number): PageState;
}

/** The monitoring results and settings from which the status page gets its data. */
export interface StatusPageDependencies {
  readonly view: SidecarStateReader;
  /** Subscribes to new reports. Returns a function that unsubscribes. */
  readonly onReport: (listener: (report: Report) => void) => () => void;
  /** Aborted when the sidecar shuts down, which ends the page's live updates. */
  readonly stopSignal: AbortSignal;
  readonly profile: Profile;
  readonly transitions: () => readonly Transition[];
  readonly getQueryResults: () => QueryResults;
  /** Returns the names of the non-voting members. */
  readonly observers: () => ReadonlySet<string>;
  readonly runbookUrl: string | null;
  readonly probePort: () => number;
}

/**
 * Creates the data provider for the status page, and starts recording each member's status history.
 */
export function createStatusPageDataProvider(
  sources: StatusPageDependencies,
): StatusPageDataProvider {
  const { view, profile, runbookUrl, probePort, transitions, onReport, stopSignal } = sources;
  let timeline = EMPTY_TIMELINE;
  let history = EMPTY_ENSEMBLE_HISTORY;
  sources.onReport((report) => {
    const answers = sources.getQueryResults().peers?.answer.answers ?? null;
    timeline = addStatusesToTimeline(
      timeline,
      getCurrentMemberStatuses(report, answers),
      Date.parse(report.at),
    );
    const ensemble = combineLatestMemberReports(sources);
    history = recordEnsemble(history, { report, ensemble, profile });
  });
  return {
    report: view.report,
    refresh: view.refresh,
    onReport,
    stopSignal,
    state: (nowMs) => ({
      nowMs,
      profile,
      runbookUrl,
      timeline,
      probePort: probePort(),
      report: view.report(),
      transitions: transitions(),
      history,
      ensemble: restorePodNames(combineLatestMemberReports(sources), history),
    }),
  };
}

/**
 * Builds a view of the whole ensemble from this member's report and the latest reports of the other
 * members' sidecars.
 */
export function combineLatestMemberReports({
  view,
  getQueryResults,
  profile,
  observers,
}: Pick<
  StatusPageDependencies,
  'view' | 'getQueryResults' | 'profile' | 'observers'
>): EnsembleView {
  const { peers } = getQueryResults();
  const answers = peers?.answer.answers ?? null;
  return buildEnsembleView({ own: view.report(), answers, profile, observers: observers() });
}
