// Stages one fault in a namespace of its own, and waits until `diagnose` has collected its evidence.
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { diagnosisSchema } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { eventually } from '../../../support/eventually.ts';
import { DETECTION_TIMEOUT_MS, diagnose, folder, ZOOKEEPER } from '../harness/diagnosing.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';

export interface Fault {
  /** Installs the ensemble in an empty namespace, and breaks it. */
  readonly stage: (namespace: string) => Promise<unknown>;
  /** Removes what would outlive the namespace, or would block its deletion. */
  readonly undo?: (namespace: string) => Promise<unknown>;
  /** The fault has taken effect once `diagnose` lists this code, at any rank. */
  readonly code: string;
  readonly target?: string;
  /** Whether the fault is also recorded by a user who has only the `view` role. */
  readonly hasViewerFolder?: boolean;
}

/** The keys are the names of the recorded folders. */
export type Faults = Readonly<Record<string, Fault>>;

export const VIEWER = ['--as=viewer'];

/** The first diagnosis that lists a cause often catches the other members in the middle of their reaction. */
const REQUIRED_SIGHTINGS = 2;

let namespaceCount = 0;

/** Runs `use` in a new namespace, in which the user of `VIEWER` has the `view` role. */
export async function withNamespace<T>(use: (namespace: string) => Promise<T>): Promise<T> {
  namespaceCount += 1;
  const namespace = await makeNamespace(`f${namespaceCount}`, 'privileged');
  try {
    const binding = ['rolebinding', 'viewer', '--clusterrole=view', '--user=viewer'];
    await runKubectl(namespace, ['create', ...binding]);
    return await use(namespace);
  } finally {
    await runKubectl(namespace, ['delete', 'statefulset', '--all', '--wait=false']);
    await dropNamespace(namespace);
  }
}

/** Runs `use` while the fault is staged. */
export function withFault<T>(fault: Fault, use: (namespace: string) => Promise<T>): Promise<T> {
  return withNamespace(async (namespace) => {
    try {
      await fault.stage(namespace);
      return await use(namespace);
    } finally {
      await fault.undo?.(namespace);
    }
  });
}

/**
 * Repeats `diagnose --save` until the fault has taken effect, and returns the path of the last
 * folder. The rank of the cause does not matter here, so a wrong ranking cannot delay the result.
 */
export function saveFault(
  namespace: string,
  { code, target = ZOOKEEPER }: Pick<Fault, 'code' | 'target'>,
  args: readonly string[] = [],
): Promise<string> {
  let sightings = 0;
  return eventually({
    what: `diagnose lists ${code}`,
    withinMs: DETECTION_TIMEOUT_MS,
    async check() {
      const saved = mkdtempSync(join(folder, 'saved-'));
      const { out } = await diagnose(namespace, [...args, '--json', '--save', saved], target);
      const codes = diagnosisSchema.parse(JSON.parse(out)).causes.map((cause) => cause.code);
      console.log(`  ${codes.join(', ')}`);
      if (codes.includes(code)) sightings += 1;
      return sightings === REQUIRED_SIGHTINGS ? saved : null;
    },
  });
}
