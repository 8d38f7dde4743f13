/** Prepares manifests that uninstall the quorum-probe sidecar. */
import { UsageError } from '../../common/input/usage-error.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';
import { isManagedByFlux } from '../kubectl/field-manager.ts';
import { usesOnDeleteStrategy } from '../kubectl/stateful-set.ts';
import { adviseOnApplying } from './advice.ts';
import { applyObjectChanges } from './apply-changes.ts';
import { type Ensemble, warnAboutTooFewVoters } from './availability.ts';
import { warnAboutEphemeralData } from './data-volumes.ts';
import { findNonVotingRoleSetting, readServerConfigFromManifests } from './declared-config.ts';
import { reparseStatefulSets, type StatefulSetInDocument } from './documents.ts';
import type { Manifests } from './grouped-manifests.ts';
import { formatObjectName, listQuorumProbeContainers, type StatefulSet } from './manifest.ts';
import { type Advice, createNote, listMessagesAbout } from './messages.ts';
import { detectSystemOfSet, findInjectedSidecar } from './plan.ts';
import type { EditedDocument } from './restarts.ts';
import { warnAboutServiceOnRemoval } from './service-restoration.ts';
import { revertSidecarInjection } from './undo-changes.ts';
import { readUndoRecord } from './undo-record.ts';
import { listChangesForOnDeleteStrategy } from './update-strategy.ts';

/** What `inject --remove` does with the selected StatefulSets of the whole input. */
export interface Removal {
  readonly kind: 'remove';
  readonly targets: readonly StatefulSet[];
  /** The selected StatefulSets of an original manifest that stay unchanged. */
  readonly skipped: readonly StatefulSet[];
  /**
   * True if no selected StatefulSet has an injected sidecar. A user who piped `inject` into kubectl
   * has only such a manifest, and applying it removes the sidecar from the live StatefulSet.
   */
  readonly isOriginalManifest: boolean;
  readonly onDelete: boolean;
}

/**
 * Chooses the StatefulSets to change. In an original manifest, these are the ones to which `inject`
 * could have added the sidecar. Throws a UsageError if `--on-delete` would protect none of them.
 */
export function planRemoval(
  selected: readonly StatefulSet[],
  isNamed: boolean,
  onDelete: boolean,
  manifests: Manifests,
): Removal {
  const injected = selected.filter((set) => findInjectedSidecar(set) !== null);
  if (injected.length > 0)
    return { kind: 'remove', targets: injected, skipped: [], isOriginalManifest: false, onDelete };
  const candidates = selected.filter((set) => listQuorumProbeContainers(set).length === 0);
  // With --profile, inject accepts the only StatefulSet of an input whatever that set runs.
  const targets = candidates.filter(
    (set) => isNamed || selected.length === 1 || runsVotingServers(set, manifests),
  );
  if (onDelete && targets.length === 0 && candidates.length > 0) {
    const names = candidates.map(({ metadata }) => metadata.name).join(', ');
    throw new UsageError(
      `--on-delete: the input does not show which StatefulSet has the sidecar in the cluster; select it with --statefulset=NAME. Available StatefulSets: ${names}`,
    );
  }
  const skipped = selected.filter((set) => !targets.includes(set));
  return { kind: 'remove', targets, skipped, isOriginalManifest: true, onDelete };
}

function runsVotingServers(set: StatefulSet, manifests: Manifests): boolean {
  const found = detectSystemOfSet(set, manifests);
  return found.kind === 'known' && findNonVotingRoleSetting(set, found.profile, manifests) === null;
}

/** Applies a removal to the StatefulSets of one YAML document. */
export function removeSidecars(
  text: string,
  sets: readonly StatefulSetInDocument[],
  removal: Removal,
  manifests: Manifests,
): EditedDocument {
  const targets = sets.filter(({ set }) => removal.targets.includes(set));
  const skipped = sets
    .filter(({ set }) => removal.skipped.includes(set))
    .flatMap(({ set }) => listMessagesAbout(formatObjectName(set), [explainSkip(set, removal)]));
  if (targets.length === 0) return { text, messages: skipped, edited: [] };
  let result = revertSidecarInjection(text, targets);
  if (removal.onDelete) {
    const switches = reparseStatefulSets(result, targets)
      .filter(({ set }) => !usesOnDeleteStrategy(set))
      .map((located) => ({
        ...located,
        changes: listChangesForOnDeleteStrategy(),
        annotation: null,
      }));
    result = applyObjectChanges(result, switches);
  }
  const edited = reparseStatefulSets(result, targets).map(({ set, previous }) => ({
    input: previous.set,
    output: set,
    ensemble: findEnsemble(previous.set, manifests),
    queriesPeers: false,
    login: {},
  }));
  const messages = edited.flatMap(({ input, output, ensemble }) =>
    listMessagesAbout(formatObjectName(output), [
      createNote(summarizeRemoval(input, output, removal)),
      ensemble !== null &&
        usesOnDeleteStrategy(output) &&
        warnAboutTooFewVoters(output, ensemble, manifests),
      ensemble !== null && warnAboutEphemeralData(output, ensemble.profile, manifests),
      warnAboutServiceOnRemoval(input, removal.isOriginalManifest, manifests),
      !removal.isOriginalManifest && adviseOnLiveObject(input),
      ...adviseOnApplying(input, output),
    ]),
  );
  return { text: result, messages: [...skipped, ...messages], edited };
}

/** Client-side apply deletes only the fields that an earlier client-side apply has recorded. */
function adviseOnLiveObject(set: StatefulSet): Advice {
  const { resourceVersion, annotations } = set.metadata;
  if (!resourceVersion) return null;
  const isManaged =
    isManagedByFlux(set) || annotations?.['meta.helm.sh/release-name'] !== undefined;
  const source = isManaged
    ? '. Also remove the sidecar from the Helm release or the Git source, or the next upgrade or sync adds it again'
    : '';
  return createNote(
    `pipe this output into \`kubectl replace -f -\`, because \`kubectl apply\` can report success and leave the sidecar in place${source}`,
  );
}

function explainSkip(set: StatefulSet, { onDelete }: Removal): Advice {
  if (listQuorumProbeContainers(set).length > 0) {
    return 'unchanged: the pod template has a quorum-probe container that inject did not add. Remove that container from the manifest, overlay or chart values that define it';
  }
  return (
    onDelete &&
    `unchanged: the manifest has no quorum-probe sidecar, and inject found no voting server of a supported system in it. If the live StatefulSet has the sidecar, applying this manifest removes the sidecar without waiting for the quorum. To prevent that, specify --statefulset=${quoteShellArgument(set.metadata.name)}`
  );
}

function summarizeRemoval(before: StatefulSet, after: StatefulSet, removal: Removal): string {
  if (!removal.isOriginalManifest) return 'removed the quorum-probe sidecar';
  const change =
    usesOnDeleteStrategy(after) && !usesOnDeleteStrategy(before)
      ? 'only set updateStrategy: OnDelete'
      : 'left it unchanged';
  return `the manifest has no quorum-probe sidecar, so inject ${change}. If you installed the sidecar by applying the output of inject, applying this manifest in the same way removes the sidecar from the pod template`;
}

function findEnsemble(set: StatefulSet, manifests: Manifests): Ensemble | null {
  const sidecar = findInjectedSidecar(set);
  if (sidecar?.profile) {
    const overrides = { ...readUndoRecord(set)?.said, ...sidecar.overrides };
    return { profile: sidecar.profile, overrides };
  }
  const found = detectSystemOfSet(set, manifests);
  if (found.kind !== 'known') return null;
  const { overrides } = readServerConfigFromManifests(set, found.profile, manifests).members;
  return { profile: found.profile, overrides };
}
