import type { Report } from '../../common/model/report.ts';
import type { Transition } from '../../common/model/transition.ts';
import type { Severity } from '../../common/problems/severity.ts';

/**
 * A field of the health report, such as the role or the readiness, whose changes are recorded in
 * the member's history. `detail` explains the current value to the user.
 */
interface TrackedValue {
  readonly kind: Transition['kind'];
  readonly value: string;
  readonly detail: string;
  /**
   * The severity, if the tracked value is a detected problem (a finding). A change of severity is
   * recorded in the history even though the problem stays the same.
   */
  readonly severity?: Severity;
}

interface TimedValue extends TrackedValue {
  /**
   * When the report field changed to this value, or `null` if it has had the value since startup.
   */
  readonly sinceMs: number | null;
}

/**
 * The state for detecting changes between health reports: the latest value of each tracked field,
 * and the recent changes, oldest first.
 */
interface TransitionMemory {
  /**
   * The latest value of each tracked report field, under a key such as `role` or `finding CODE`.
   * The map is empty before the first report.
   */
  readonly known: ReadonlyMap<string, TimedValue>;
  readonly recent: readonly Transition[];
}

export const EMPTY_TRANSITION_HISTORY: TransitionMemory = { known: new Map(), recent: [] };

/**
 * The maximum number of state changes that are kept in memory. Each one takes a few hundred bytes.
 */
export const MAX_RECENT_TRANSITIONS = 256;

/** The shutdown state that the history records while no shutdown of the server is pending. */
const NOT_STOPPING = 'none';

/**
 * The placeholder for "finding not present" in a transition. A new finding changes from this value
 * to its code, and a resolved finding changes from its code to this value.
 */
export const ABSENT_FINDING_CODE = 'none';

/**
 * Compares a health report with the previous one. Returns the changes, such as a new role or lost
 * readiness, as `fresh`, and the state for the next call as `memory`. The first report produces no
 * changes. `nowMs` must come from a monotonic clock.
 */
export function recordHealthTransitions(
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
      createTransition(
        report.at,
        before,
        { ...before, value: ABSENT_FINDING_CODE, detail: '' },
        nowMs,
      ),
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
  // If the same kind of problem is reported several times, for example once for each peer, only the
  // first occurrence is tracked.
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
  const severity = before?.value === after.value ? after.severity : undefined;
  return {
    at,
    kind: after.kind,
    from: before?.value ?? ABSENT_FINDING_CODE,
    to: after.value,
    lastedMs: sinceMs === null ? null : Math.round(nowMs - sinceMs),
    detail: severity ? `Severity changed to ${severity}: ${after.detail}` : after.detail,
    ...(severity && { severity }),
  };
}

export interface HealthTransitionHistory {
  /** Returns the recent state changes of this member in chronological order. */
  transitions(): readonly Transition[];
  /**
   * Calls `listener` for each state change of this member. Returns a function that unsubscribes.
   */
  onTransition(listener: (transition: Transition) => void): () => void;
}

/**
 * Keeps a history of this member's state changes, such as role and readiness, by comparing each new
 * health report with the previous one.
 */
export function trackHealthTransitions(
  agent: { report(): Report; onReport(listener: (report: Report) => void): unknown },
  clock: () => number,
): HealthTransitionHistory {
  let { memory }: { memory: TransitionMemory } = recordHealthTransitions(
    EMPTY_TRANSITION_HISTORY,
    agent.report(),
    clock(),
  );
  const listeners = new Set<(transition: Transition) => void>();
  agent.onReport((report) => {
    const recorded = recordHealthTransitions(memory, report, clock());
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
