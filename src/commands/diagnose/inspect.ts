import { setTimeout as delay } from 'node:timers/promises';
import { createKubectl } from '../../kubernetes/kubectl.ts';
import { analyzeEnsemble } from './analyze/analyze.ts';
import type { EnsembleDiagnosis } from './analyze/schema.ts';
import { type DetectionOverrides, formatTarget } from './arguments.ts';
import { applyOverrides, type CollectRequest, collect } from './collect/collect.ts';
import type { CollectedEnsembleData } from './collect/collection.ts';
import { decodeCollection } from './collect/decode.ts';
import { resolveProfile } from './collect/detect-profile.ts';
import { type LocatedEnsemble, locateEnsemble } from './collect/locate.ts';
import { addLogsAndEvents } from './collect/logs-and-events.ts';
import type { CollectDependencies } from './collect/read-pod.ts';

/** The current state of an ensemble: its Kubernetes objects, the collected data and their analysis. */
export interface Inspection {
  readonly located: LocatedEnsemble;
  readonly collection: CollectedEnsembleData;
  readonly diagnosis: EnsembleDiagnosis;
}

/**
 * The maximum number of kubectl processes that run in parallel. Each process mostly waits for the
 * network, but takes about 60 MB of memory.
 */
const MAX_KUBECTL_PROCESSES = 12;

/**
 * Collects data from an ensemble's pods through kubectl and diagnoses the ensemble. Rejects with a
 * UsageError if the pods cannot be found, or if it is unknown which system they run.
 */
export async function inspectEnsemble(
  request: CollectRequest,
  dependencies: CollectDependencies,
): Promise<Inspection> {
  const { target, overrides } = request;
  dependencies.onProgress(`looking up ${formatTarget(target)}`);
  const located = await locateEnsemble(dependencies.kubectl, target);
  const collection = applyOverrides(await collect(located, request, dependencies), overrides);
  const diagnosis = analyzeCollection(collection, overrides);
  const inspection = { located, collection, diagnosis };
  if (!request.explain || diagnosis.health === 'healthy') return inspection;
  dependencies.onProgress('reading logs and events');
  const suspects = diagnosis.members
    .filter(({ report }) => report?.inQuorum !== true || report.verdict === 'broken')
    .map(({ name }) => name);
  const profile = resolveProfile(collection.profile, overrides);
  const explained = await addLogsAndEvents(
    dependencies.kubectl,
    inspection,
    profile,
    new Set(suspects),
  );
  return { located, collection: explained, diagnosis: analyzeCollection(explained, overrides) };
}

export function analyzeCollection(
  collection: CollectedEnsembleData,
  overrides: DetectionOverrides,
): EnsembleDiagnosis {
  return analyzeEnsemble(decodeCollection(collection, overrides));
}

/**
 * Creates the production dependencies for collecting data: the kubectl on the PATH and the real
 * clocks. The caller must call `kubectl.end()` to kill any remaining kubectl processes.
 */
export function createCollectDependencies(
  flags: readonly string[],
  onProgress: (text: string) => void,
): CollectDependencies {
  return {
    kubectl: createKubectl({ program: 'kubectl', flags, concurrency: MAX_KUBECTL_PROCESSES }),
    clock: () => performance.now(),
    wallClock: () => new Date(),
    delay: (ms) => delay(ms),
    onProgress,
  };
}
