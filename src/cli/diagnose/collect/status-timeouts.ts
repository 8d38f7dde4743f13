/** Decides whether a status request timed out because of the server or because of the path to it. */
import { isReadable } from '../../../common/model/server-status.ts';
import type { CollectedPod, PodProcSnapshot } from './collection.ts';
import { SERVER_TIMEOUT_MS } from './query-pod.ts';
import { isUnansweredRead, parseSocketTable } from './read-pod.ts';

/**
 * Returns true if the server's status timed out, but nothing shows that an answer would have arrived
 * in time. `kubectl exec` and `kubectl port-forward` both pass through the API server and the kubelet.
 */
export function hasInconclusiveTimeout(pod: CollectedPod, all: readonly CollectedPod[]): boolean {
  if (pod.server?.status.state !== 'unresponsive' || pod.server.status.isAwaitingPeer) return false;
  const hasOtherServerAnswered = all.some(({ server }) => isReadable(server?.status));
  const doesPathWork =
    pod.reads.every(isFastRead) || (hasOtherServerAnswered && !pod.reads.some(isUnansweredRead));
  const isSeenInPod = pod.report?.verdict === 'broken' || pod.reads.every(hasWaitingConnections);
  return !doesPathWork && !isSeenInPod;
}

function isFastRead(read: PodProcSnapshot): boolean {
  return read.kind === 'read' && read.endMs - read.startMs < SERVER_TIMEOUT_MS;
}

function hasWaitingConnections(read: PodProcSnapshot): boolean {
  if (read.kind !== 'read') return false;
  const table = parseSocketTable(read.files, { counted: [], peer: [], capture: [], markers: [] });
  return table.listeners.some(({ rxQueueBytes }) => rxQueueBytes > 0);
}
