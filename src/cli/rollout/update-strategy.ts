/** Ensures that the StatefulSet controller replaces no pod while a rollout does. */
import { UsageError } from '../../common/input/usage-error.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';
import { FIELD_MANAGER_FLAG } from '../kubectl/field-manager.ts';
import type { RolloutSettings } from './settings.ts';
import type { RolloutState } from './state.ts';

const ON_DELETE_PATCH = '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}';

export function requireIdleController(
  { isOnDelete, isUpdatePending, isManagedByFlux, operatorResource, namespace }: RolloutState,
  { name, restart }: Pick<RolloutSettings, 'name' | 'restart'>,
): void {
  if (isOnDelete || (restart && !isUpdatePending)) return;
  const fieldManager = isManagedByFlux ? ` ${FIELD_MANAGER_FLAG}` : '';
  const alternative = isUpdatePending
    ? 'let the pending update finish'
    : 'add --restart if you only want to restart the pods';
  const change = operatorResource
    ? `or set the strategy in ${operatorResource}, whose operator would undo a change to the StatefulSet`
    : `use inject --on-delete, or run kubectl patch statefulset ${quoteShellArgument(name)} -n ${quoteShellArgument(namespace)}${fieldManager} --type=merge -p '${ON_DELETE_PATCH}'`;
  throw new UsageError(
    `statefulset/${name} needs updateStrategy OnDelete, because the controller would otherwise replace pods in its own order; ${alternative}, ${change}`,
  );
}

/** Returns null unless the controller has got a new template to roll out since the `first` reading. */
export function describeTemplateChange(first: RolloutState, latest: RolloutState): string | null {
  return first.isOnDelete || latest.isOnDelete || first.revision === latest.revision
    ? null
    : 'the pod template has changed, so the StatefulSet controller now replaces all pods itself, and the restart has stopped. Follow its update with kubectl rollout status';
}
