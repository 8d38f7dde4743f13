/** Applies the catalogue's write effects to the faults of this member. No other code decides that writes fail. */

import type { Finding } from '../../common/model/report.ts';
import { findRefusal } from '../../common/model/server-status.ts';
import { findFindingDefinition } from '../../common/problems/findings.ts';
import type { OutageReason } from '../../common/problems/outage-reasons.ts';
import { SERVER_REFUSALS, type WriteEffect } from '../../common/problems/write-effects.ts';
import type { Evaluation } from '../quorum/evaluation.ts';
import { getFreshServerStatus } from '../quorum/local/server-faults.ts';
import { isCutOff, isOnlyWriter } from '../quorum/local/writer.ts';

export interface BlockedWrites {
  /** Why the writes of the ensemble or of a shard fail although a quorum exists, or null. */
  readonly reason: OutageReason | null;
  /** The reasons of this member's faults that block writes only if the other members have them too. */
  readonly memberFaults: readonly OutageReason[];
}

export function findBlockedWrites(
  evaluation: Evaluation,
  findings: readonly Finding[],
): BlockedWrites {
  const effects = listWriteEffects(evaluation, findings).filter(
    (effect) => effect.fails !== 'never',
  );
  const { observation, quorumStatus } = evaluation;
  const status = getFreshServerStatus(observation)?.status;
  // If every server locks its sidecar out, the writer is among them, although no sidecar knows which one it is.
  const isRoleUnknown = (status?.replication?.role ?? status?.state) === 'unknown';
  const memberFaults = effects.flatMap(({ fails, reason }) =>
    fails === 'on-all-members' || (fails === 'on-writer' && isRoleUnknown) ? reason : [],
  );
  const blocking = effects.find(
    ({ fails, reason }) =>
      fails === 'always' ||
      (fails === 'on-writer' && isOnlyWriter(evaluation, quorumStatus)) ||
      (memberFaults.includes(reason) && isSharedByAllMembers(evaluation, reason)),
  );
  return {
    reason: blocking === undefined || isCutOff(evaluation, quorumStatus) ? null : blocking.reason,
    memberFaults: [...new Set(memberFaults)],
  };
}

/** The server's own refusals come first, because they name the cause most exactly. */
function listWriteEffects(
  { observation }: Evaluation,
  findings: readonly Finding[],
): WriteEffect[] {
  const status = getFreshServerStatus(observation)?.status;
  const refusals = [status && findRefusal(status), status?.connectionRefusal];
  return [
    ...refusals.flatMap((refusal) => (refusal?.code ? SERVER_REFUSALS[refusal.code] : [])),
    ...findings.flatMap((finding) => {
      const writes = findFindingDefinition(finding.code)?.writes;
      if (writes === undefined || writes === 'by-refusal') return [];
      if (finding.code !== 'client-port-loopback') return writes;
      if (finding.severity === 'info') return [];
      // The clients of a data server must reach its primary, whereas any other member passes writes on.
      return status?.replication
        ? [SERVER_REFUSALS['primary-refuses-connections'], writes]
        : writes;
    }),
  ];
}

/** A member without a report may work, unless the connections show that it does not. */
function isSharedByAllMembers(
  { model, view, settings }: Evaluation,
  reason: OutageReason,
): boolean {
  const others = model.members.filter(({ name }) => name !== settings.podName);
  return (
    model.voterList?.unnamed === 0 &&
    others.every(
      ({ name, serving }) =>
        serving === false || view.reports.get(name)?.writeFaults?.includes(reason) === true,
    )
  );
}
