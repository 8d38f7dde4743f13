import { UsageError } from '../config/usage-error.ts';
import { FIELD_MANAGER_FLAG } from '../kubernetes/field-manager.ts';
import type { StatefulSetObject } from '../kubernetes/objects.ts';
import {
  hasParallelPodManagement,
  requiresManualPodReplacement,
  usesOnDeleteStrategy,
} from '../kubernetes/stateful-set.ts';
import { quoteShellArgument } from '../model/shell.ts';
import { formatObjectName, type StatefulSet } from './manifest.ts';
import type { Advice } from './messages.ts';
import type { AddSidecarOptions } from './options.ts';
import type { FieldChange } from './sidecar.ts';

const STRATEGY_PATH = ['spec', 'updateStrategy'];

/**
 * The OnDelete update strategy. `rollingUpdate: null` deletes the default `rollingUpdate` field,
 * which the API server rejects together with OnDelete. The deletion works with client-side apply
 * and merge patches, but not with server-side apply.
 */
const ON_DELETE = { type: 'OnDelete', rollingUpdate: null };

/**
 * Returns true if `inject` should set `updateStrategy: OnDelete`. `--gate` needs this strategy with
 * `podManagementPolicy: Parallel`, because a quorum loss makes all pods unready. From Kubernetes
 * 1.37, a rolling update would then delete all outdated pods at once.
 */
export function shouldSwitchToOnDelete(
  set: StatefulSet,
  options: AddSidecarOptions,
  isHelm: boolean,
): boolean {
  if (options.onDelete) return !usesOnDeleteStrategy(set);
  if (!options.gate || !hasParallelPodManagement(set) || requiresManualPodReplacement(set))
    return false;
  if (!isHelm) return true;
  throw new UsageError(
    `${formatObjectName(set)}: --gate: podManagementPolicy: Parallel requires updateStrategy: OnDelete, after which helm upgrade reports success without replacing any pod. Confirm that with --on-delete, and run ${formatRolloutCommand(set)} after every upgrade`,
  );
}

/** Lists the changes that switch a StatefulSet to `updateStrategy: OnDelete`. */
export function listChangesForOnDeleteStrategy(): readonly FieldChange[] {
  return Object.entries(ON_DELETE).map(([key, value]) => ({
    path: [...STRATEGY_PATH, key],
    value,
  }));
}

/** Returns ` -n NAMESPACE` for a printed command, or nothing if the manifest has no namespace. */
export function formatNamespaceFlag({ metadata: { namespace } }: StatefulSetObject): string {
  return namespace ? ` -n ${quoteShellArgument(namespace)}` : '';
}

function formatTarget(set: StatefulSetObject): string {
  return quoteShellArgument(`statefulset/${set.metadata.name}`) + formatNamespaceFlag(set);
}

export function formatRolloutCommand(set: StatefulSetObject): string {
  return `quorum-probe rollout ${formatTarget(set)}`;
}

export function formatRolloutStatusCommand(set: StatefulSetObject): string {
  return `kubectl rollout status ${formatTarget(set)}`;
}

function formatPatchCommand(set: StatefulSetObject, updateStrategy: object): string {
  const patch = JSON.stringify({ spec: { updateStrategy } });
  return `kubectl patch ${formatTarget(set)} ${FIELD_MANAGER_FLAG} --type=merge -p ${quoteShellArgument(patch)}`;
}

/**
 * Returns the commands that the user must run if the edited StatefulSet switches to
 * `updateStrategy: OnDelete` or back to RollingUpdate.
 */
export function listUpdateStrategyInstructions(
  before: StatefulSet,
  after: StatefulSet,
): readonly Advice[] {
  return [
    usesOnDeleteStrategy(after) &&
      !usesOnDeleteStrategy(before) && {
        level: 'note',
        text: 'if the StatefulSet already exists and you use server-side apply (Helm 4 and Flux do), run this command once before you apply the manifest',
        command: formatPatchCommand(after, ON_DELETE),
        isNextStep: true,
      },
    usesOnDeleteStrategy(before) &&
      !usesOnDeleteStrategy(after) && {
        level: 'warning',
        text: 'updateStrategy returns to RollingUpdate; add --on-delete to keep OnDelete. With server-side apply, run this command once before you apply the manifest',
        command: formatPatchCommand(after, { type: 'RollingUpdate' }),
      },
  ];
}
