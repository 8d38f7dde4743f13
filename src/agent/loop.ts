import type { AgentView } from '../model/agent-view.ts';
import type { Report, StoppingReport, Verdict } from '../model/report.ts';
import type { Ensemble, JudgeSettings, ScanSettings } from '../model/settings.ts';
import type { Address } from '../model/socket.ts';
import type { FollowUp } from '../quorum/judge.ts';
import { EMPTY_MEMORY, type Memory, matteringRows, withoutLosses } from '../quorum/memory.ts';
import { assess } from '../report/assess.ts';
import { buildUnobservableReport, markReportStale } from '../report/unobservable.ts';
import { type Around, beforeTheFirstLook, createLook, type LookEdges } from './look.ts';

/** The collectors' latest results and the member list. */
export interface Surroundings extends Omit<Around, 'awakeSinceMs'> {
  /** The current member list, which changes if the members file does. */
  readonly ensemble: Ensemble;
}

/** The results of a scan that tell the collectors what to query next. */
export interface Seen {
  /** The report that is published after the scan. */
  readonly report: Report;
  /** Whether a peer connection can be traced only as far as the local mesh proxy. */
  readonly unattributed: boolean;
  /** Remote addresses on peer ports that belong to no known member. */
  readonly strangers: readonly Address[];
}

/** The agent's interface to the collectors. */
export interface SurroundingsWatch {
  now(): Surroundings;
  saw(seen: Seen): void;
}

type ReportListener = (report: Report, previous: Report) => void;

/** `/livez` fails if the loop has not run for this long. */
const ALIVE_FOR_MS = 60_000;

/**
 * If a poll is this late, the probe was suspended, so it cannot blame its peers for their silence.
 */
const BREAK_MS = 1_500;

/**
 * Polling speeds up by this factor while a fault is suspected, which detects a network partition
 * about a second earlier.
 */
const SOONER = 4;

/** The agent's I/O, which tests and the demo replace. */
export interface AgentEdges extends LookEdges {
  readonly surroundings: SurroundingsWatch;
  /** Called for an internal error of the probe. */
  readonly onFault: (error: unknown) => void;
  readonly schedule: (work: () => void, afterMs: number) => void;
}

export interface Agent extends AgentView {
  /** Starts the loop and resolves after the first poll. */
  start(): Promise<void>;
  /** Stops polling and reports not ready from now on. */
  stop(): void;
  /** Records a pending shutdown of the server in the current report and all later ones. */
  stoppingIs(stopping: StoppingReport): void;
  /** Subscribes to published reports. Returns a function that unsubscribes. */
  onReport(listener: ReportListener): () => void;
}

/**
 * Polls the pod's sockets, evaluates them and publishes the report. A worse result is published
 * only after a second scan confirms it.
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
  /** Whether the last result is withheld until the next scan confirms it. */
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

  /**
   * An internal error must not end the loop. If errors persist, the report is marked as outdated.
   */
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
    // This update does not reset the report's age, because no scan took place.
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

/** A worse report needs confirmation, because a scan can miss a row while the table changes. */
function isWorse(next: Report, published: Report): boolean {
  return (published.ready && !next.ready) || RANK[next.verdict] > RANK[published.verdict];
}
