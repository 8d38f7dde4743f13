import type { AgentView } from '../../model/agent-view.ts';
import type { EnsembleView } from '../../model/ensemble.ts';
import type { QueryResults } from '../../model/evidence.ts';
import type { Transition } from '../../model/format.ts';
import type { Profile } from '../../model/profile.ts';
import type { Report } from '../../model/report.ts';
import { buildEnsembleView } from '../../quorum/ensemble/view.ts';
import { NO_TIMELINE, rememberStandings, standingsIn, type Timeline } from './timeline.ts';

/** Everything the status page shows, at one moment. */
export interface PageState {
  readonly nowMs: number;
  readonly report: Report;
  readonly profile: Profile;
  /** How the members stood over the last half hour. */
  readonly timeline: Timeline;
  /** Oldest first. */
  readonly transitions: readonly Transition[];
  /** What the members say together; of this member alone where the others' probes are not asked. */
  readonly ensemble: EnsembleView;
  /** Address of the runbook, whose sections bear the findings' codes; `null` where none is known. */
  readonly runbookUrl: string | null;
  /** The port that the members' probes listen on. */
  readonly probePort: number;
}

/** What the status page reads of the agent. */
export interface PageView extends Pick<PageSources, 'onReport' | 'stopSignal'> {
  report(): Report;
  /** All that the page shows at this time of the wall clock. */
  state(nowMs: number): PageState;
}

/** Where the page takes its content from. */
export interface PageSources {
  readonly view: AgentView;
  /** Calls back after each new report; the returned function ends it. */
  readonly onReport: (listener: (report: Report) => void) => () => void;
  /** Aborted when the agent stops. */
  readonly stopSignal: AbortSignal;
  readonly profile: Profile;
  readonly transitions: () => readonly Transition[];
  readonly asked: () => QueryResults;
  /** Names of the members without a vote. */
  readonly observers: () => ReadonlySet<string>;
  readonly runbookUrl: string | null;
  readonly probePort: () => number;
}

/** The agent as the status page reads it, with the timeline of the last half hour. */
export function createPageView(sources: PageSources): PageView {
  let timeline = NO_TIMELINE;
  sources.onReport((report) => {
    const answers = sources.asked().peers?.answer.answers ?? null;
    timeline = rememberStandings(timeline, standingsIn(report, answers), Date.parse(report.at));
  });
  const { view, profile, runbookUrl, probePort, transitions, onReport, stopSignal } = sources;
  return {
    ...{ report: view.report, onReport, stopSignal },
    state: (nowMs) => ({
      ...{ nowMs, profile, runbookUrl, timeline },
      probePort: probePort(),
      report: view.report(),
      transitions: transitions(),
      ensemble: readEnsembleView(sources),
    }),
  };
}

/** What the members say together; of the others' probes, where they are asked. */
export function readEnsembleView({
  view,
  asked,
  profile,
  observers,
}: Pick<PageSources, 'view' | 'asked' | 'profile' | 'observers'>): EnsembleView {
  const { peers } = asked();
  const answers = peers?.answer.answers ?? null;
  return buildEnsembleView({ own: view.report(), answers, profile, observers: observers() });
}
