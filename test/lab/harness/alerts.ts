import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Prometheus } from '../../support/prometheus.ts';
import { TimingError } from '../../support/timing.ts';
import type { Ensemble } from './ensemble.ts';
import { waitUntilSettled } from './scenario.ts';

export interface AlertScenario {
  readonly fault: () => Promise<unknown>;
  /** The alerts that must fire, as `NAME` or `NAME POD`. */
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
const FLAPPING = 'QuorumLeaderFlapping|QuorumMemberFlapping';
const FIRING_FOR_FAULT = `ALERTS{alertstate="firing",alertname!~"${FLAPPING}"}`;
/** Successive scenarios can cause four elections or break one member three times, and those alerts then rightly fire. */
const repairedEnsembles = new WeakSet<Ensemble>();

/**
 * Injects a fault, waits for the expected alerts, repairs the fault, and waits until all alerts
 * have resolved. Asserts that no unexpected alert fired.
 */
export async function runAlertScenario(
  ensemble: Ensemble,
  prometheus: Prometheus,
  { fault, fires, mayFire = [], during, repair }: AlertScenario,
): Promise<void> {
  const began = Date.now();
  /**
   * Returns every alert that has fired since the start, because some resolve before others fire.
   */
  const fired = async (): Promise<string[]> => {
    const seconds = Math.ceil((Date.now() - began) / 1000);
    return queryAlerts(prometheus, `count_over_time(${FIRING_FOR_FAULT}[${seconds}s])`);
  };
  await fault();
  const deadline = Date.now() + FIRES_MS;
  let missing = fires;
  while (missing.length > 0 && Date.now() < deadline) {
    await sleep(POLL_MS);
    const names = await fired();
    missing = fires.filter((name) => !names.includes(name));
  }
  try {
    if (!repairedEnsembles.has(ensemble))
      assert.deepEqual(
        await queryAlerts(prometheus, `ALERTS{alertstate="firing",alertname=~"${FLAPPING}"}`),
        [],
        'nothing may flap before the first repair',
      );
    if (missing.length === 0) await during?.();
  } finally {
    repairedEnsembles.add(ensemble);
    await repair();
    await waitUntilSettled(ensemble);
  }
  await prometheus.until(FIRING_FOR_FAULT, RESOLVES_MS, (answer) => answer.length === 0);
  const expected = [...fires, ...mayFire];
  assert.deepEqual(
    (await fired()).filter((name) => !expected.includes(name)),
    [],
    'unexpected alerts fired',
  );
  if (missing.length > 0) {
    throw new TimingError(`these alerts did not fire within ${FIRES_MS} ms: ${missing.join(', ')}`);
  }
}

/** Returns the alerts that match the expression, as `NAME` or `NAME POD`. */
export async function queryAlerts(prometheus: Prometheus, expression = FIRING): Promise<string[]> {
  const answer = await prometheus.query(expression);
  const names = answer.map(({ labels }) =>
    [labels['alertname'], labels['pod']].filter(Boolean).join(' '),
  );
  return [...new Set(names)];
}
