import type { AgentView } from '../model/agent-view.ts';
import type { Report, StoppingReport, Verdict } from '../model/report.ts';
import type { Ensemble, JudgeSettings, ScanSettings } from '../model/settings.ts';
import type { Address } from '../model/socket.ts';
import type { FollowUp } from '../quorum/judge.ts';
import { EMPTY_MEMORY, type Memory, matteringRows, withoutLosses } from '../quorum/memory.ts';
import { assess } from '../report/assess.ts';
import { buildUnobservableReport, markReportStale } from '../report/unobservable.ts';
import { type Around, beforeTheFirstLook, createLook, type LookEdges } from './look.ts';

/** What surrounds the sockets, and who the members are. */
export interface Surroundings extends Omit<Around, 'awakeSinceMs'> {
  /** The members as configured now; a file of them may change. */
  readonly ensemble: Ensemble;
}

/** What a scan showed that decides whom to ask, and what to look up, next. */
export interface Seen {
  /** The report that is published after the scan. */
  readonly report: Report;
  /** Whether a link with a peer ends, as far as is seen, at the local proxy. */
  readonly unattributed: boolean;
  /** Addresses on peer ports that no member is known by. */
  readonly strangers: readonly Address[];
}

/** The surroundings as the agent uses them: it reads them, and hands back what it saw. */
export interface SurroundingsWatch {
  now(): Surroundings;
  saw(seen: Seen): void;
}

type ReportListener = (report: Report, previous: Report) => void;

/** A dead loop shows in `/livez` after this time. */
const ALIVE_FOR_MS = 60_000;

/** A look that comes so much later than it was due: this process stood still, and a peer's silence may be its own. */
const BREAK_MS = 1_500;

/** How much sooner the next look comes where it tells more: a silent cut shows by a second of such looks earlier. */
const SOONER = 4;

/** What the agent takes from the outside, so that tests and demos can give their own. */
export interface AgentEdges extends LookEdges {
  readonly surroundings: SurroundingsWatch;
  /** Is told of a fault of the probe itself. */
  readonly onFault: (error: unknown) => void;
  readonly schedule: (work: () => void, afterMs: number) => void;
}

export interface Agent extends AgentView {
  /** Begins the loop; resolves after the first look. */
  start(): Promise<void>;
  /** Refuses readiness from now on, and looks no more. */
  stop(): void;
  /** Puts a stop of the member's server into the report that stands, and into those that follow. */
  stoppingIs(stopping: StoppingReport): void;
  /** Calls back with every report that is published; answers how to end that. */
  onReport(listener: ReportListener): () => void;
}

/**
 * Looks at the pod's sockets at one interval, judges what it sees and publishes what that means. What is worse than
 * before must be seen twice.
 */
export function createAgent(
  judgeSettings: JudgeSettings,
  scan: ScanSettings,
  edges: AgentEdges,
): Agent {
  const { clock, surroundings, totals } = edges;
  const look = createLook(judgeSettings.profile, scan, edges);
  const listeners = new Set<ReportListener>();
  let published = buildUnobservableReport(
    beforeTheFirstLook(edges, { ...surroundings.now(), awakeSinceMs: null }),
    judgeSettings,
  );
  let memory: Memory = EMPTY_MEMORY;
  /** Whether the last look was not believed, so that the next decides. */
  let doubted = false;
  let more: FollowUp['more'] = 'none';
  let lookedMs = clock();
  let [publishedMs, awakeSinceMs] = [lookedMs, lookedMs];
  let stopping = false;

  async function lookJudgePublish(): Promise<void> {
    const nowMs = clock();
    if (nowMs - lookedMs > scan.hintIntervalMs + BREAK_MS) awakeSinceMs = nowMs;
    lookedMs = nowMs;
    const around = { ...surroundings.now(), awakeSinceMs };
    const settings = { ...judgeSettings, ensemble: around.ensemble };
    const matters = matteringRows(settings, around.names, memory);
    const seen = await look({ around, matters, expectsMore: more !== 'none', confirms: doubted });
    if (seen === null) return;
    const judged = assess(seen, memory, settings);
    const isFirst = seen.scan.reason === 'start';
    doubted = !doubted && (isFirst || isWorse(judged.report, published));
    ({ more } = judged);
    memory = doubted ? withoutLosses(memory, judged.memory) : judged.memory;
    const report = doubted ? published : judged.report;
    const { unattributed, strangers } = judged;
    surroundings.saw({ report, unattributed, strangers });
    if (doubted) return;
    if (seen.table !== null) totals.linksAre(judged.links);
    totals.verdictIs(report.verdict, published.verdict);
    publishedMs = clock();
    publish({ ...report, stopping: published.stopping });
  }

  function publish(report: Report): void {
    const previous = published;
    published = report;
    for (const listener of listeners) listener(report, previous);
  }

  /** A fault of our own must not end the loop; the report grows old and says so by itself. */
  async function lookOnce(): Promise<void> {
    try {
      await lookJudgePublish();
    } catch (error) {
      totals.failed('judging-failed');
      edges.onFault(error);
    }
  }

  function rearm(): void {
    if (stopping) return;
    const calmMs = more === 'soon' ? scan.hintIntervalMs / SOONER : scan.hintIntervalMs;
    const afterMs = doubted ? scan.confirmDelayMs : calmMs;
    edges.schedule(() => void lookOnce().finally(rearm), afterMs);
  }

  return {
    async start() {
      await lookOnce();
      rearm();
    },
    stop() {
      stopping = true;
    },
    // The report's age stays that of its scan.
    stoppingIs: (stop) => publish({ ...published, stopping: stop }),
    onReport(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
    report() {
      const ageMs = clock() - publishedMs;
      return ageMs > 2 * scan.intervalCapMs ? markReportStale(published, ageMs) : published;
    },
    totals: totals.read,
    alive: () => clock() - lookedMs < ALIVE_FOR_MS,
    stopping: () => stopping,
    countError: (error) => totals.failed(error),
  };
}

const RANK: Readonly<Record<Verdict, number>> = { healthy: 0, degraded: 1, unknown: 2, broken: 3 };

/** Whether a report says worse than the published one, so that one row's luck could mislead. */
function isWorse(next: Report, published: Report): boolean {
  return (published.ready && !next.ready) || RANK[next.verdict] > RANK[published.verdict];
}
