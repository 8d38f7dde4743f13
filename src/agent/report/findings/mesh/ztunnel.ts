/** Detects that the node's proxy of Istio's ambient mode is gone or hung. Both look like a network fault. */

import type { Socket } from '../../../../common/model/socket.ts';
import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { AMBIENT_TUNNEL_PORT } from '../../../../common/problems/mesh-advice.ts';
import {
  hasConditionLasted,
  isOneShotScan,
  type TrackedConditionKey,
} from '../../../quorum/conditions.ts';
import { getProxyQueueKey } from '../../../quorum/connections/queues.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import { formatSockets } from '../../format.ts';
import type { FindingWithoutSeverity } from '../finding.ts';

const BYPASSED: TrackedConditionKey = 'finding ztunnel-down bypassed';

/** A real ztunnel left no queue undrained for this long, even during a network partition. */
const STUCK_MS = 3_000;

/** Remembers ambient mode until the pod works without it, because a label can take a running pod out of the mesh. */
export function isAmbientModeExpected(evaluation: Evaluation): boolean {
  const { sockets, history } = evaluation;
  if (sockets.mesh.kind === 'istio-ambient') return true;
  const hasLeft =
    hasWorkingLink(evaluation) && hasConditionLasted(history, BYPASSED, history.persistMs);
  return history.flags.has('ambient-mode') && !hasLeft;
}

export function listZtunnelSymptoms(evaluation: Evaluation): TrackedConditionKey[] {
  return evaluation.sockets.mesh.kind !== 'istio-ambient' && hasWorkingLink(evaluation)
    ? [BYPASSED]
    : [];
}

function hasWorkingLink({ sockets }: Evaluation): boolean {
  return sockets.links.some(({ state }) => state === 'up');
}

export function detectFailedZtunnel(evaluation: Evaluation): FindingWithoutSeverity | null {
  if (evaluation.quorumStatus.inQuorum.kind === 'in' && evaluation.silences.length === 0)
    return null;
  return detectHungZtunnel(evaluation) ?? detectMissingZtunnel(evaluation);
}

function detectHungZtunnel({ sockets, history }: Evaluation): FindingWithoutSeverity | null {
  const isStuck = (row: Socket): boolean => {
    const queue = history.queues.get(getProxyQueueKey(row));
    return (
      queue !== undefined && (isOneShotScan(history) || queue.seenMs - queue.sinceMs >= STUCK_MS)
    );
  };
  const stuck = sockets.tunnelProxySockets.filter(isStuck);
  if (stuck.length === 0) return null;
  return {
    code: 'ztunnel-down',
    certainty: isOneShotScan(history) ? 'suspected' : 'confirmed',
    summary: "The ztunnel on this pod's node does not read its tunnels or accept connections.",
    evidence: formatSockets(stuck),
    cause:
      "The ztunnel is hung or gets no CPU time. In Istio's ambient mode, it carries all traffic of this pod.",
    remedy: formatFindingRemedy('ztunnel-down'),
  };
}

function detectMissingZtunnel(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { table, sockets, history } = evaluation;
  if (table.coverage.kind !== 'whole' || hasWorkingLink(evaluation)) return null;
  if (table.listeners.some(({ local }) => local.port === AMBIENT_TUNNEL_PORT)) return null;
  const wasSeen = history.flags.has('ambient-mode');
  // The tunnels of a ztunnel that has exited remain in TIME_WAIT for a minute.
  const closedTunnels = table.ports.get(AMBIENT_TUNNEL_PORT)?.states.time_wait ?? 0;
  if (!wasSeen && (sockets.mesh.kind !== 'none' || closedTunnels === 0)) return null;
  return {
    code: 'ztunnel-down',
    certainty: wasSeen ? 'confirmed' : 'suspected',
    summary: "The ztunnel on this pod's node no longer listens in the pod.",
    evidence: [
      `nothing listens on port ${AMBIENT_TUNNEL_PORT}, although the pod has used Istio's ambient mode`,
    ],
    cause:
      "The ztunnel has exited, and the pod's connections are still redirected to it. Or the pod has just been taken out of the mesh.",
    remedy: formatFindingRemedy('ztunnel-down'),
  };
}
