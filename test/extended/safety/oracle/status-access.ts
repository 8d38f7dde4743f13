/** Decides whether `rollout` may work without the servers' status. */
import { findUnreadableEvidence, listLocalMembers, type World } from '../world/model.ts';

/** Returns true if the release has no status request, or if the operator's setup denies it. */
export function lacksStatusAccess(world: World, sinceMs: number): boolean {
  return world.system.statusPort === null || isStatusDeniedBySetup(world, sinceMs);
}

/**
 * Returns true if, since `sinceMs`, the operator has lacked the RBAC permission for `pods/portforward`,
 * or all servers have wanted a login or TLS. Any other unreadable status is a fault.
 */
export function isStatusDeniedBySetup(world: World, sinceMs: number): boolean {
  return (
    (world.unreadable?.sinceMs ?? Number.POSITIVE_INFINITY) <= sinceMs &&
    listLocalMembers(world).every((member) => {
      // A server that expects TLS closes a plaintext connection.
      const failure = findUnreadableEvidence(world, 'status', member);
      return (
        failure === 'rejected' ||
        failure === 'closed' ||
        findUnreadableEvidence(world, 'port-forward', member) === 'rejected'
      );
    })
  );
}
