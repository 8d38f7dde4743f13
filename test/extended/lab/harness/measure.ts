import assert from 'node:assert/strict';
import { assertSourcesAgree } from './both-sources.ts';
import type { Ensemble } from './ensemble.ts';
import type { Fabric } from './fabric.ts';
import type { Fault } from './faults.ts';
import type { Member } from './members.ts';
import type { Watch } from './watch.ts';

export const RECOVERY_MS = 90_000;

interface Experiment<Observed> extends Fault {
  readonly name: string;
  /** The member whose readiness is watched. */
  readonly subject: Member;
  /** How long the subject may take to become unready. */
  readonly timeoutMs: number;
  /** Runs while the fault is active. The repair waits for it. */
  readonly during: () => Promise<Observed>;
}

interface Measurement<Observed> {
  /** The time from the fault until `/readyz` returned 503, or null if it never did. */
  readonly notReadyMs: number | null;
  /** The time from the repair until `/readyz` returned 200, or null if it never did. */
  readonly readyMs: number | null;
  readonly observed: Observed;
}

/**
 * Injects a fault, repairs it, and measures how soon the sidecar follows. A failed expectation is
 * thrown only after the repair, because the next test needs a healthy ensemble.
 */
export async function measureFault<Observed>(
  { watch, fabric }: Ensemble,
  { name, subject, timeoutMs, fault, repair, during }: Experiment<Observed>,
): Promise<Measurement<Observed>> {
  const notReady = watch.when(subject.pod.index, timeoutMs, ({ readyz }) => readyz === 503);
  const raised = collectFindings(watch, fabric);
  await fault();
  const seen = Promise.all([notReady, during()]);
  await seen.catch(() => {});
  const difference = await assertSourcesAgree(watch, fabric, name).catch(String);

  const ready = watch.when(subject.pod.index, RECOVERY_MS, ({ readyz }) => readyz === 200);
  await repair();
  const readyMs = await ready;
  console.log(`${name}: findings ${raised() || 'none'}`);
  const [notReadyMs, observed] = await seen;
  assert.equal(difference, undefined, String(difference));
  return { notReadyMs, readyMs, observed };
}

/**
 * Collects findings from now on. The returned function formats each code with its member and first
 * time.
 */
export function collectFindings(watch: Watch, { pods }: Fabric): () => string {
  const from = Date.now();
  const seen = new Map<string, number>();
  const unsubscribe = watch.subscribe((sample) => {
    if (sample.kind !== 'report') return;
    for (const { code, severity } of sample.report.findings) {
      const key = `${code} (${severity}) at ${pods[sample.pod]?.name}`;
      if (!seen.has(key)) seen.set(key, sample.at - from);
    }
  });
  return () => {
    unsubscribe();
    return [...seen].map(([key, atMs]) => `${key} after ${(atMs / 1000).toFixed(1)} s`).join(', ');
  };
}
