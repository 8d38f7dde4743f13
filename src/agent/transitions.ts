import type { Report } from '../model/report.ts';
import type { Transition } from '../model/transition.ts';
import type { Severity } from '../model/vocabulary.ts';

/** A report value whose changes are tracked, with the text that describes a change to it. */
interface TrackedValue {
  readonly kind: Transition['kind'];
  readonly value: string;
  readonly detail: string;
  /**
   * The severity, if the tracked value is a finding. If only the severity changes, the recorded
   * transition has the finding's code as both `from` and `to`.
   */
  readonly severity?: Severity;
}

interface TimedValue extends TrackedValue {
  /** When the value was first seen, or `null` if it was already in the first report. */
  readonly sinceMs: number | null;
}

/** The latest values and the recent transitions, oldest first. */
interface TransitionMemory {
  /**
   * The latest value of each tracked report field, under a key such as `role` or `finding CODE`.
   * The map is empty before the first report.
   */
  readonly known: ReadonlyMap<string, TimedValue>;
  readonly recent: readonly Transition[];
}

export const NO_TRANSITIONS: TransitionMemory = { known: new Map(), recent: [] };

/**
 * The maximum number of state changes that are kept in memory. Each one takes a few hundred bytes.
 */
export const MAX_RECENT_TRANSITIONS = 256;

/** The `stopping` value while no stop has been requested. */
const NOT_STOPPING = 'none';

/**
 * The placeholder for "finding not present" in a transition. A new finding changes from this value
 * to its code, and a resolved finding changes from its code to this value.
 */
export const NO_FINDING = 'none';

/**
 * Compares a report with the previous one and returns the new transitions as `fresh`. The first report
 * produces none. `nowMs` must come from a monotonic clock.
 */
export function recordReportTransitions(
  memory: TransitionMemory,
  report: Report,
  nowMs: number,
): { readonly memory: TransitionMemory; readonly fresh: readonly Transition[] } {
  const first = memory.known.size === 0;
  const values = extractValues(report);
  const known = new Map<string, TimedValue>();
  const fresh: Transition[] = [];
  for (const [key, current] of values) {
    const before = memory.known.get(key);
    const same = before?.value === current.value;
    const hasChanged = !same || before.severity !== current.severity;
    known.set(key, { ...current, sinceMs: first ? null : same ? before.sinceMs : nowMs });
    if (!first && hasChanged) fresh.push(createTransition(report.at, before, current, nowMs));
  }
  for (const [key, before] of memory.known) {
    if (before.kind !== 'finding' || values.has(key)) continue;
    fresh.push(
      createTransition(report.at, before, { ...before, value: NO_FINDING, detail: '' }, nowMs),
    );
  }
  const recent = fresh.length === 0 ? memory.recent : [...memory.recent, ...fresh];
  return { memory: { known, recent: recent.slice(-MAX_RECENT_TRANSITIONS) }, fresh };
}

function extractValues(report: Report): ReadonlyMap<string, TrackedValue> {
  const failing = report.checks.find(({ status }) => status === 'fail');
  const failed = failing === undefined ? '' : `${failing.name}: ${failing.reason}`;
  const why = report.bootstrap ? report.readiness.reason : failed;
  const values = new Map<string, TrackedValue>([
    ['role', { kind: 'role', value: report.role, detail: '' }],
    ['ready', { kind: 'ready', value: report.ready ? 'ready' : 'not-ready', detail: why }],
    ['verdict', { kind: 'verdict', value: report.verdict, detail: why }],
    ['stopping', extractStopping(report)],
    ['mesh', { kind: 'mesh', value: `${report.mesh.kind}/${report.mesh.inbound}`, detail: '' }],
  ]);
  // Findings that share a code are tracked as one value.
  for (const { code, severity, summary } of report.findings) {
    const key = `finding ${code}`;
    if (!values.has(key))
      values.set(key, { kind: 'finding', value: code, severity, detail: summary });
  }
  return values;
}

function extractStopping({ stopping }: Report): TrackedValue {
  const detail = stopping === null ? '' : `stop ${stopping.state}: ${stopping.reason}`;
  return { kind: 'stopping', value: stopping?.state ?? NOT_STOPPING, detail };
}

function createTransition(
  at: string,
  before: TimedValue | undefined,
  after: TrackedValue,
  nowMs: number,
): Transition {
  const sinceMs = before?.sinceMs ?? null;
  return {
    at,
    kind: after.kind,
    from: before?.value ?? NO_FINDING,
    to: after.value,
    lastedMs: sinceMs === null ? null : Math.round(nowMs - sinceMs),
    detail:
      before?.value === after.value
        ? `Severity changed to ${after.severity}: ${after.detail}`
        : after.detail,
  };
}

export interface TransitionHistory {
  /** Returns the recent state changes of this member in chronological order. */
  transitions(): readonly Transition[];
  /** Subscribes to transitions and returns a function that unsubscribes. */
  onTransition(listener: (transition: Transition) => void): () => void;
}

/** Records the changes between the agent's reports, starting from its current report. */
export function trackTransitions(
  agent: { report(): Report; onReport(listener: (report: Report) => void): unknown },
  clock: () => number,
): TransitionHistory {
  let { memory }: { memory: TransitionMemory } = recordReportTransitions(
    NO_TRANSITIONS,
    agent.report(),
    clock(),
  );
  const listeners = new Set<(transition: Transition) => void>();
  agent.onReport((report) => {
    const recorded = recordReportTransitions(memory, report, clock());
    memory = recorded.memory;
    for (const transition of recorded.fresh) for (const listener of listeners) listener(transition);
  });
  return {
    transitions: () => memory.recent,
    onTransition(listener) {
      listeners.add(listener);
      return () => listeners.delete(listener);
    },
  };
}
