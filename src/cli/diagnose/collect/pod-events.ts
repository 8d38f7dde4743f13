import { quoteUntrustedLine } from '../../../common/util/secrets.ts';
import { listClaimNames } from '../../kubectl/claims.ts';
import { getObjects, type Kubectl } from '../../kubectl/kubectl.ts';
import { type PodObject, parseEvents } from '../../kubectl/objects.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';

export interface EvidenceReader {
  readonly kubectl: Kubectl;
  /** Collects one message for each piece of evidence that cannot be read. */
  readonly gaps: Set<string>;
}

export interface PodEvent {
  readonly reason: string;
  readonly message: string;
  readonly isWarning: boolean;
}

type KubernetesEvent = ReturnType<typeof parseEvents>[number];

/** Each `success` shows that the earlier events with the reasons in `resolves` no longer apply. */
const RESOLUTIONS: readonly { readonly success: RegExp; readonly resolves: readonly string[] }[] = [
  // The controller reports the creation of a volume claim with the same reason.
  { success: /^SuccessfulCreate: (?!create Claim)/i, resolves: ['FailedCreate'] },
  { success: /^ProvisioningSucceeded:/, resolves: ['ProvisioningFailed'] },
  { success: /^SuccessfulAttachVolume:/, resolves: ['FailedAttachVolume'] },
  // The kubelet mounts the volumes and creates the sandbox before it handles any container.
  {
    success: /^(?:Pulling|Pulled|Created|Started):/,
    resolves: ['FailedAttachVolume', 'FailedMount', 'FailedCreatePodSandBox'],
  },
];

/**
 * Returns the unresolved events of a pod, newest first. If the pod cannot be created, its StatefulSet
 * has the events. If it cannot be scheduled, its volume claims may have the reason.
 */
export async function readPodEvents(
  reader: EvidenceReader,
  { pods, set }: Pick<EnsembleKubernetesObjects, 'pods' | 'set'>,
  podName: string,
): Promise<readonly PodEvent[]> {
  const pod = pods.find(({ metadata }) => metadata.name === podName);
  const owner = (pod ?? set)?.metadata;
  if (owner === undefined) return [];
  const lists = await Promise.all([
    fetchEvents(
      reader,
      owner.name,
      // Compare the UID too, in order to skip the events of an earlier pod with the same name.
      ({ involvedObject, message }) =>
        involvedObject.uid === owner.uid && (pod !== undefined || message.includes(`${podName} `)),
    ),
    ...listClaimsOfUnscheduledPod(pod).map((claim) =>
      fetchEvents(
        reader,
        claim,
        ({ involvedObject }) => involvedObject.kind === 'PersistentVolumeClaim',
      ),
    ),
  ]);
  const getTime = ({ lastTimestamp, eventTime }: KubernetesEvent) =>
    lastTimestamp ?? eventTime ?? '';
  // Timestamps have a resolution of one second. The API server lists an object's events in the order
  // of their creation, so the reversal puts the later one of a tie first.
  return lists
    .flat()
    .reverse()
    .sort((a, b) => getTime(b).localeCompare(getTime(a)))
    .filter((event, index, all) => !all.slice(0, index).some((later) => isResolvedBy(event, later)))
    .map(({ type, reason, message }) => ({
      reason,
      message: quoteUntrustedLine(message),
      isWarning: type === 'Warning',
    }));
}

function isResolvedBy(event: KubernetesEvent, later: KubernetesEvent): boolean {
  const isResolution = RESOLUTIONS.some(
    ({ success, resolves }) =>
      resolves.includes(event.reason) && success.test(`${later.reason}: ${later.message}`),
  );
  if (!isResolution || event.involvedObject.name !== later.involvedObject.name) return false;
  // The success of one volume says nothing about another.
  const volume = /for volume ("[^"]+")/.exec(later.message)?.[1];
  return volume === undefined || event.message.includes(volume);
}

function listClaimsOfUnscheduledPod(pod: PodObject | undefined): string[] {
  return pod === undefined || pod.spec.nodeName ? [] : listClaimNames(pod);
}

async function fetchEvents(
  { kubectl, gaps }: EvidenceReader,
  objectName: string,
  isWanted: (event: KubernetesEvent) => boolean,
): Promise<KubernetesEvent[]> {
  const selector = `--field-selector=involvedObject.name=${objectName}`;
  const { objects, failure } = await getObjects(kubectl, ['events', selector], parseEvents);
  if (failure !== null) gaps.add(`events cannot be read: ${failure.reason}`);
  return objects.filter((event) => event.involvedObject.name === objectName && isWanted(event));
}
