import { getObjects, type Kubectl } from '../kubernetes/kubectl.ts';
import { type PodObject, parseEvents } from '../kubernetes/objects.ts';
import { readLogLines } from '../logs/lines.ts';
import { createLogScanner, type LogScanResult } from '../logs/scanner.ts';
import type { LogRules } from '../model/log-schema.ts';
import type { Profile } from '../model/profile.ts';
import { PatternTimeoutError } from '../util/profile-pattern.ts';
import { sanitizeLine } from '../util/terminal.ts';
import { isPodFailureEvent } from './analyze/pod-causes.ts';
import type {
  CollectedEnsembleData,
  CollectedPod,
  PodFailureDetails,
} from './collect/collection.ts';
import { LOG_LIMITS, LOG_TAIL_FLAG } from './collect/divergence-log.ts';
import type { EnsembleKubernetesObjects } from './collect/locate.ts';
import { EMPTY_POD_DETAILS } from './collect/pod-details.ts';

const MAX_EVENTS = 8;

interface Reader {
  readonly kubectl: Kubectl;
  readonly gaps: Set<string>;
}

/**
 * Adds Kubernetes events and known log errors to the collected data, for the pods named in
 * `suspects`. If a log or the events cannot be read, the error is added to the list of missing data
 * (`gaps`).
 */
export async function addLogsAndEvents(
  kubectl: Kubectl,
  {
    located,
    collection,
  }: { readonly located: EnsembleKubernetesObjects; readonly collection: CollectedEnsembleData },
  { logs }: Profile,
  suspects: ReadonlySet<string>,
): Promise<CollectedEnsembleData> {
  const reader = { kubectl, gaps: new Set<string>() };
  const pods = await Promise.all(
    collection.pods.map(async (collected): Promise<CollectedPod> => {
      const { name } = collected.facts;
      if (!suspects.has(name)) return collected;
      const details = collected.details ?? EMPTY_POD_DETAILS;
      // If a pod cannot be created, the controller records the event on the StatefulSet.
      const object = located.pods.find(({ metadata }) => metadata.name === name) ?? located.set;
      const [events, log] = await Promise.all([
        object === null ? [] : readEvents(reader, object.metadata, name),
        logs === undefined ? null : scanServerLog(reader, name, details, logs),
      ]);
      return { ...collected, details: { ...details, events: [...details.events, ...events] }, log };
    }),
  );
  return { ...collection, pods, gaps: [...collection.gaps, ...[...reader.gaps].sort()] };
}

async function readEvents(
  { kubectl, gaps }: Reader,
  { name, uid }: PodObject['metadata'],
  podName: string,
): Promise<PodFailureDetails['events']> {
  const selector = `--field-selector=involvedObject.name=${name}`;
  const { objects, failure } = await getObjects(kubectl, ['events', selector], parseEvents);
  if (failure !== null) gaps.add(`events cannot be read: ${failure.reason}`);
  return (
    objects
      // Compare the UID too, in order to skip the events of an earlier pod with the same name.
      .filter(({ involvedObject }) => involvedObject.name === name && involvedObject.uid === uid)
      .filter(
        (event) =>
          isPodFailureEvent(event) && (name === podName || event.message.includes(`${podName} `)),
      )
      .map((event) => ({ ...event, time: event.lastTimestamp ?? event.eventTime ?? '' }))
      .sort((a, b) => b.time.localeCompare(a.time))
      .slice(0, MAX_EVENTS)
      .map(({ reason, message }) => ({ reason, message: sanitizeLine(message) }))
  );
}

/**
 * Searches the end of the server container's log for known errors. If the container exited
 * recently, the output of `kubectl logs --previous` is searched first.
 */
async function scanServerLog(
  { kubectl, gaps }: Reader,
  pod: string,
  { containers }: PodFailureDetails,
  rules: LogRules,
): Promise<LogScanResult | null> {
  const server = containers.find(({ role }) => role === 'server');
  if (server === undefined || (!server.isRunning && server.lastExit === null)) return null;
  const args = ['logs', pod, '-c', server.name, LOG_TAIL_FLAG];
  const [previous, current] = await Promise.all([
    server.lastExit === null ? null : kubectl.run([...args, '--previous'], LOG_LIMITS),
    kubectl.run(args, LOG_LIMITS),
  ]);
  if (current.kind === 'failed') {
    gaps.add(`${pod}: the log cannot be read: ${current.reason}`);
    // The previous log is not used alone, because the current log may show that the running server
    // has since rejoined the cluster.
    if (server.isRunning) return null;
  }
  const scanner = createLogScanner(rules);
  try {
    for (const result of [previous, current]) {
      if (result?.kind === 'ok') await readLogLines([result.out], scanner.push);
    }
  } catch (error) {
    if (!(error instanceof PatternTimeoutError)) throw error;
    gaps.add(`${pod}: the log cannot be searched: ${error.message}`);
    return null;
  }
  return scanner.getResult();
}
