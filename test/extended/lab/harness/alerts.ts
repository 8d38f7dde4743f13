import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prometheus } from '../../../support/prometheus.ts';
import { TimingError } from '../../../support/timing.ts';
import type { Ensemble } from './ensemble.ts';
import type { Member } from './members.ts';
import { SCRAPE_SECONDS } from './prometheus.ts';
import { waitUntilSettled } from './scenario.ts';

export interface AlertScenario {
  readonly fault: () => Promise<unknown>;
  /** The members that the fault or its repair makes unready. */
  readonly breaks: readonly Member[];
  /** The alerts that must fire, in the form of `queryAlerts`. */
  readonly fires: readonly string[];
  /** Alerts that may also fire. Any other alert fails the test. */
  readonly mayFire?: readonly string[];
  /** Runs while the alerts fire. */
  readonly during?: () => Promise<void>;
  readonly repair: () => Promise<unknown>;
}

/** After repeated failures, the sidecars' timers can delay QuorumLost and its end by over a minute. */
const FIRES_MS = 100_000;
const RESOLVES_MS = 100_000;
const POLL_MS = 500;
const FIRING = 'ALERTS{alertstate="firing"}';
/** The flapping alerts count earlier scenarios too, and outlast the repair. */
const FIRING_FOR_FAULT =
  'ALERTS{alertstate="firing",alertname!~"QuorumLeaderFlapping|QuorumMemberFlapping"}';
/** QuorumMemberFlapping is true for a member that has failed this often. */
const FLAPPING_FAILURES = 3;
/** The members that the ensemble's scenarios have broken so far, once for each scenario. */
const brokenMembers = new WeakMap<Ensemble, readonly Member[]>();

/**
 * Injects a fault, waits for the expected alerts, repairs the fault, and waits until all alerts
 * have resolved. Asserts that no unexpected alert fired.
 */
export async function runAlertScenario(
  ensemble: Ensemble,
  prometheus: Prometheus,
  { fault, breaks, fires, mayFire = [], during, repair }: AlertScenario,
): Promise<void> {
  const began = Date.now();
  /**
   * Returns every alert that has fired since the start, because some resolve before others fire.
   */
  const fired = (): Promise<string[]> =>
    queryAlerts(prometheus, `count_over_time(${FIRING}[${formatRange(began)}])`);
  const earlier = brokenMembers.get(ensemble) ?? [];
  brokenMembers.set(ensemble, [...earlier, ...breaks]);
  await fault();
  const deadline = Date.now() + FIRES_MS;
  let missing = fires;
  while (missing.length > 0 && Date.now() < deadline) {
    await sleep(POLL_MS);
    const names = await fired();
    missing = fires.filter((name) => !names.includes(name));
  }
  try {
    if (missing.length === 0) await during?.();
  } finally {
    await repair();
    await waitUntilSettled(ensemble);
  }
  await prometheus.until(FIRING_FOR_FAULT, RESOLVES_MS, (answer) => answer.length === 0);
  const expected = [...fires, ...mayFire, ...listFlappingAlerts(ensemble, earlier, breaks)];
  const unexpected = (await fired()).filter((name) => !expected.includes(name));
  const late = await listLateScrapeAlerts(prometheus, began);
  assert.deepEqual(
    unexpected.filter((name) => !late.includes(name)),
    [],
    'unexpected alerts fired',
  );
  if (unexpected.length > 0) {
    throw new TimingError(`these alerts fired because scrapes timed out: ${unexpected.join(', ')}`);
  }
  if (missing.length > 0) {
    throw new TimingError(`these alerts did not fire within ${FIRES_MS} ms: ${missing.join(', ')}`);
  }
}

function formatRange(sinceMs: number): string {
  return `${Math.ceil((Date.now() - sinceMs) / 1000)}s`;
}

/** The lab's scrape timeout is a tenth of the default, which a sidecar can miss on a busy machine. */
async function listLateScrapeAlerts(prometheus: Prometheus, sinceMs: number): Promise<string[]> {
  const late = await prometheus.query(
    `max_over_time(scrape_duration_seconds[${formatRange(sinceMs)}]) >= ${SCRAPE_SECONDS}`,
  );
  return late.map(({ labels }) => `QuorumProbeDown ${labels['pod']}`);
}

/** Lists the flapping alerts that the scenarios justify. Only several scenarios can cause four elections. */
function listFlappingAlerts(
  { members }: Ensemble,
  earlier: readonly Member[],
  current: readonly Member[],
): string[] {
  const countFailures = (member: Member): number =>
    [...earlier, ...current].filter((broken) => broken === member).length;
  return [
    ...(earlier.length > 0 ? ['QuorumLeaderFlapping'] : []),
    ...members
      .filter((member) => countFailures(member) >= FLAPPING_FAILURES)
      .map(({ pod }) => `QuorumMemberFlapping ${pod.name}`),
  ];
}

/**
 * Returns the alerts that match the expression, as `NAME` or `NAME POD`. QuorumWarningFinding covers many
 * unrelated findings, so it has the form `NAME POD CODE`.
 */
export async function queryAlerts(prometheus: Prometheus, expression = FIRING): Promise<string[]> {
  const answer = await prometheus.query(expression);
  const names = answer.map(({ labels: { alertname, pod, code } }) =>
    [alertname, pod, alertname === 'QuorumWarningFinding' && code].filter(Boolean).join(' '),
  );
  return [...new Set(names)];
}
