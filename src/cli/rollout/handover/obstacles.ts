/** Decides what the obstacles of a handover mean for a rollout. */

import { type HandoverObstacle, isLasting } from '../../../systems/shared/failover.ts';
import type { Refusal } from '../refusals.ts';

/** Without `--failover`, a person moves the role, and may use another login or another procedure. */
export function findBlockingObstacle(
  obstacles: readonly HandoverObstacle[],
  failover: boolean,
): HandoverObstacle | undefined {
  return obstacles.find((obstacle) =>
    failover ? isLasting(obstacle) : obstacle.kind === 'servers',
  );
}

export function describeObstacle({ reason }: HandoverObstacle): string {
  return `a failover cannot start, because ${reason}`;
}

export function explainObstacle({ reason, risk }: HandoverObstacle): Refusal {
  return { risk: risk ?? null, text: `A failover cannot start, because ${reason}.` };
}

/** Names the obstacles that do not stop the plan. The replacement of a lagging replica may be what repairs it. */
export function listObstacleNotes(
  obstacles: readonly HandoverObstacle[],
  failover: boolean,
): string[] {
  const notes = obstacles.flatMap(({ kind, reason }) => {
    if (kind === 'temporary')
      return `Warning: a failover would have to wait now, because ${reason}.`;
    if (kind === 'procedure')
      return `Warning: the printed failover command will refuse to run, because ${reason}.`;
    return kind === 'unchecked' && failover ? `Not checked: ${reason}.` : [];
  });
  return [...new Set(notes)];
}
