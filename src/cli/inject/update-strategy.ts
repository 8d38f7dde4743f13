import { UsageError } from '../../common/input/usage-error.ts';
import { formatLoginKeys } from '../../common/model/login-key.ts';
import { formatStatefulSetTarget } from '../../common/util/pure/shell.ts';
import { isManagedByFlux } from '../kubectl/field-manager.ts';
import type { StatefulSetObject } from '../kubectl/objects.ts';
import {
  formatStrategyPatchCommand,
  hasParallelPodManagement,
  mayRecreatePodsFromOldTemplate,
  ROLLING_UPDATE,
  requiresManualPodReplacement,
  usesOnDeleteStrategy,
} from '../kubectl/stateful-set.ts';
import type { LoginOptions } from './login.ts';
import { formatObjectName, type StatefulSet } from './manifest.ts';
import { type Advice, createNote } from './messages.ts';
import type { AddSidecarOptions } from './options.ts';
import type { FieldChange } from './sidecar-plan.ts';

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
 * 1.37, a rolling update would then delete all outdated pods at once. Throws a UsageError if that
 * switch needs the user's confirmation.
 */
export function shouldSwitchToOnDelete(
  set: StatefulSet,
  options: AddSidecarOptions,
  maySwitchUnasked: boolean,
): boolean {
  if (options.onDelete) return !usesOnDeleteStrategy(set);
  if (!hasKnownUpdateStrategy(set)) return false;
  if (!options.gate || !hasParallelPodManagement(set) || requiresManualPodReplacement(set))
    return false;
  if (maySwitchUnasked) return true;
  throw new UsageError(
    `${formatObjectName(set)}: --gate: podManagementPolicy: Parallel requires updateStrategy: OnDelete, after which kubectl apply or helm upgrade reports success without replacing any pod. Confirm that with --on-delete, and run ${formatRolloutCommand(set, options)} after every upgrade`,
  );
}

/** Another strategy, such as Recreate (Kubernetes 1.37), may stop all pods first. */
export function hasKnownUpdateStrategy({ spec }: StatefulSet): boolean {
  return ['RollingUpdate', 'OnDelete'].includes(spec.updateStrategy?.type || 'RollingUpdate');
}

/** A gated update waits for a failing pod, so deleting that pod must bring the repaired template. */
export function listChangesForGatedRollingUpdate(set: StatefulSet): readonly FieldChange[] {
  if (!mayRecreatePodsFromOldTemplate(set)) return [];
  return [{ path: [...STRATEGY_PATH, 'rollingUpdate', 'partition'], value: 0 }];
}

/** Lists the changes that switch a StatefulSet to `updateStrategy: OnDelete`. */
export function listChangesForOnDeleteStrategy(): readonly FieldChange[] {
  return Object.entries(ON_DELETE).map(([key, value]) => ({
    path: [...STRATEGY_PATH, key],
    value,
  }));
}

/** `rollout` and `diagnose` query the servers themselves, so they need a login as the sidecar does. */
export function formatLoginFlag({ podLogin, loginKeys }: LoginOptions): string {
  if (!podLogin) return '';
  return loginKeys?.length ? ` --pod-login ${formatLoginKeys(loginKeys)}` : ' --pod-login';
}

export function formatRolloutCommand(set: StatefulSetObject, login: LoginOptions = {}): string {
  return `quorum-probe rollout ${formatStatefulSetTarget(set.metadata)}${formatLoginFlag(login)}`;
}

export function formatRolloutStatusCommand(set: StatefulSetObject): string {
  return `kubectl rollout status ${formatStatefulSetTarget(set.metadata)}`;
}

/**
 * Returns the commands that the user must run if the edited StatefulSet switches to
 * `updateStrategy: OnDelete` or back to RollingUpdate.
 */
export function listUpdateStrategyInstructions(
  before: StatefulSet,
  after: StatefulSet,
  isHelm: boolean,
): readonly Advice[] {
  const switchesToOnDelete = usesOnDeleteStrategy(after) && !usesOnDeleteStrategy(before);
  if (switchesToOnDelete && isHelm)
    return [createNote('Helm 4 needs --server-side=false for OnDelete')];
  return [
    switchesToOnDelete && {
      level: 'note',
      text: isManagedByFlux(after)
        ? 'Flux undoes an earlier patch, so first push the manifest, and then run'
        : 'with server-side apply (for Flux, see deploy/RECIPES.md), first run',
      command: formatStrategyPatchCommand(after, ON_DELETE),
      isNextStep: true,
    },
    usesOnDeleteStrategy(before) &&
      !usesOnDeleteStrategy(after) && {
        level: 'warning',
        text: 'updateStrategy returns to RollingUpdate; add --on-delete to keep OnDelete. With server-side apply, run this command once before you apply the manifest',
        command: formatStrategyPatchCommand(after, ROLLING_UPDATE),
      },
  ];
}
