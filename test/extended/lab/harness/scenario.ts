/** Compares the sidecars of ZooKeeper with the mode that each server reports through `srvr`. */

import assert from 'node:assert/strict';
import { assertWithin } from '../../../support/timing.ts';
import type { Agreement } from './agreement.ts';
import { assertSourcesAgree, BOTH_SOURCES } from './both-sources.ts';
import type { Ensemble } from './ensemble.ts';
import type { Fault } from './faults.ts';
import { measureFault, RECOVERY_MS } from './measure.ts';
import type { Member } from './members.ts';
import { type Outcome, record, toSeconds } from './results.ts';
import { isServing } from './sample.ts';
import { hasFinding } from './watch.ts';

export interface Scenario extends Fault {
  readonly network: string;
  readonly name: string;
  /** The member whose readiness and server are watched. */
  readonly subject: Member;
  /** How long to wait for the fault to be detected. */
  readonly timeoutMs: number;
  /** How soon `/readyz` must return 503, or `never` if the subject must stay ready. */
  readonly notReadyWithinMs: number | 'never';
  /** The finding that names the fault, and the member that must raise it. */
  readonly finding?: { readonly at: Member; readonly code: string };
  /** The metric that must change, because an alert depends on it. */
  readonly metric?: {
    readonly at: Member;
    readonly name: string;
    readonly changed: (series: Readonly<Record<string, number>>) => boolean;
  };
}

/** How long readiness is withheld after the quorum connection returns. */
const SETTLE_MS = 5000;
/** How long the sidecar may take to see and confirm the new connection. */
const DETECTION_MS = 1500;
/** The sidecar notices the end of `SETTLE_MS` at its next check (`hintIntervalMs`). */
const SCAN_INTERVAL_MS = 1000;
/** A resumed server can leave its quorum and rejoin it unseen between two `srvr` polls. */
const POLL_MS = 500;
const READY_AFTER_SERVING_MS = POLL_MS + DETECTION_MS + SETTLE_MS + SCAN_INTERVAL_MS;
/** The number of log lines in a failure message. */
const LOG_LINES = 8;

/**
 * Injects a fault and repairs it. Records the detection and recovery times, and asserts their
 * limits.
 */
export async function runScenario(
  ensemble: Ensemble,
  agreement: Agreement,
  scenario: Scenario,
): Promise<void> {
  await waitUntilSettled(ensemble);
  await agreement.takeDisagreements();
  const { watch } = ensemble;
  const { subject, finding, metric, timeoutMs } = scenario;
  agreement.markDisruption();
  const shown = Promise.all([
    finding === undefined
      ? null
      : watch.when(finding.at.pod.index, timeoutMs, (state) => hasFinding(state, [finding.code])),
    metric === undefined
      ? null
      : watch.when(metric.at.pod.index, timeoutMs, ({ series }) =>
          series === null ? false : metric.changed(series),
        ),
    watch.when(subject.pod.index, timeoutMs, ({ mode }) => mode !== null && !isServing(mode)),
  ]);
  let servingFor = (): number | null => null;
  const { notReadyMs, readyMs, observed } = await measureFault(ensemble, {
    ...scenario,
    during: () => shown,
    repair() {
      agreement.markDisruption();
      servingFor = trackServing(ensemble, subject);
      return scenario.repair();
    },
  });
  const [findingMs, metricMs, noticedMs] = observed;
  await waitUntilSettled(ensemble);
  const servingMs = servingFor();

  const outcome: Outcome = {
    network: scenario.network,
    scenario: scenario.name,
    notReady: toSeconds(notReadyMs),
    finding: finding === undefined ? null : { name: finding.code, seconds: toSeconds(findingMs) },
    metric: metric === undefined ? null : { name: metric.name, seconds: toSeconds(metricMs) },
    zookeeper: toSeconds(noticedMs),
    servingAgain: notReadyMs === null ? null : toSeconds(servingMs),
    readyAgain: notReadyMs === null ? null : toSeconds(readyMs),
  };
  record(outcome);
  if (BOTH_SOURCES) return;

  const log = `\n${(await subject.agentLog()).trimEnd().split('\n').slice(-LOG_LINES).join('\n')}`;
  if (scenario.notReadyWithinMs === 'never') {
    assert.equal(notReadyMs, null, 'the member must stay ready');
  } else {
    // This deadline comes first, because a late detection also counts as a disagreement.
    assertWithin(notReadyMs, scenario.notReadyWithinMs, `the member becomes unready${log}`);
  }
  assert.deepEqual(await agreement.takeDisagreements(), [], 'agent and server disagree');
  if (scenario.notReadyWithinMs !== 'never') {
    assert.ok(servingMs !== null, 'the member must come back');
    const limitMs = servingMs + READY_AFTER_SERVING_MS;
    assertWithin(readyMs, limitMs, `the member is ready, serving after ${servingMs} ms${log}`);
  }
  if (finding !== undefined) assertWithin(findingMs, timeoutMs, `${finding.code} is reported`);
  if (metric !== undefined) assertWithin(metricMs, timeoutMs, `${metric.name} changes`);
}

/** Waits until every server serves and every agent is ready. */
export async function waitUntilSettled({ watch, fabric }: Ensemble): Promise<void> {
  await watch.until('every member serves and is ready', RECOVERY_MS, (states) =>
    states.every(({ mode, readyz }) => mode !== null && isServing(mode) && readyz === 200),
  );
  await assertSourcesAgree(watch, fabric, 'every member serves and is ready');
}

/** Returns the leader and the followers according to `srvr`. */
export function groupByRole(ensemble: Ensemble): { leader: Member; followers: [Member, Member] } {
  const { members, watch } = ensemble;
  const leader = members.find(({ pod }) => watch.states[pod.index]?.mode === 'leader');
  const [first, second] = members.filter((member) => member !== leader);
  assert.ok(leader !== undefined && first !== undefined && second !== undefined, 'no leader');
  return { leader, followers: [first, second] };
}

/**
 * Measures the milliseconds until the server starts to serve without interruption. A resumed server
 * responds once with its old mode before it notices that it has left the quorum.
 */
function trackServing({ watch }: Ensemble, { pod }: Member): () => number | null {
  const from = Date.now();
  let servingMs: number | null = null;
  const unsubscribe = watch.subscribe((sample) => {
    if (sample.kind !== 'srvr' || sample.pod !== pod.index) return;
    if (isServing(sample.mode)) servingMs ??= sample.at - from;
    else servingMs = null;
  });
  return () => {
    unsubscribe();
    return servingMs;
  };
}
