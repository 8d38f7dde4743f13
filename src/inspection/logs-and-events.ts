import { getObjects, type Kubectl } from '../kubernetes/kubectl.ts';
import { type PodObject, parseEvents } from '../kubernetes/objects.ts';
import type { Profile } from '../model/profile.ts';
import { sanitizeLine } from '../util/terminal.ts';
import { isPodFailureEvent } from './analyze/pod-causes.ts';
import type {
  CollectedEnsembleData,
  CollectedPod,
  PodFailureDetails,
} from './collect/collection.ts';
import type { EnsembleKubernetesObjects } from './collect/locate.ts';
import { EMPTY_POD_DETAILS } from './collect/pod-details.ts';
import type { EvidenceReader } from './collect/pod-events.ts';
import { scanServerLog } from './collect/server-log.ts';

const MAX_EVENTS = 8;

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
  profile: Profile,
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
        scanServerLog(reader, name, details, profile),
      ]);
      return { ...collected, details: { ...details, events: [...details.events, ...events] }, log };
    }),
  );
  return { ...collection, pods, gaps: [...collection.gaps, ...[...reader.gaps].sort()] };
}

async function readEvents(
  { kubectl, gaps }: EvidenceReader,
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
