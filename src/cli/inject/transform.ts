/** Adds the quorum-probe sidecar to the StatefulSets of one YAML document. */

import { adviseOnApplying, listInjectionWarnings } from './advice.ts';
import { applyObjectChanges, type ObjectChanges } from './apply-changes.ts';
import { reparseStatefulSets, type StatefulSetInDocument } from './documents.ts';
import { assertGateIsSafe } from './gate-conditions.ts';
import type { Manifests } from './grouped-manifests.ts';
import { formatObjectName, listAppContainers, type StatefulSet } from './manifest.ts';
import { planPeerQueriesInMesh } from './mesh.ts';
import { createNote, listMessagesAbout, type Message } from './messages.ts';
import type { AddSidecarOptions, InjectSettings } from './options.ts';
import { isSelectedWithItsVoters } from './owners.ts';
import {
  chooseProfileForStatefulSet,
  findInjectedSidecar,
  type InjectionPlan,
  type InjectOrSkipDecision,
  listSidecarFieldChanges,
  planInjection,
} from './plan.ts';
import { assertKeepsProtections } from './protections.ts';
import type { EditedDocument } from './restarts.ts';
import type { SidecarPlan } from './sidecar-plan.ts';
import { revertSidecarInjection } from './undo-changes.ts';
import {
  listChangesForGatedRollingUpdate,
  listChangesForOnDeleteStrategy,
  shouldSwitchToOnDelete,
} from './update-strategy.ts';

/** What `inject` does with the selected StatefulSets of the whole input. */
export interface Addition {
  readonly kind: 'add';
  /** The StatefulSets that get the sidecar. */
  readonly targets: readonly StatefulSet[];
  readonly choices: ReadonlyMap<StatefulSet, InjectOrSkipDecision>;
  readonly options: AddSidecarOptions;
  readonly isHelm: boolean;
  readonly allowsRollingUpdate: boolean;
}

export function planAddition(
  selected: readonly StatefulSet[],
  options: AddSidecarOptions,
  { statefulSets, isHelm, allowsRollingUpdate }: InjectSettings,
  manifests: Manifests,
): Addition {
  const isNamed = (set: StatefulSet) =>
    statefulSets.length > 0 && !isSelectedWithItsVoters(set, selected);
  const choices = new Map(
    selected.map((set) => [
      set,
      chooseProfileForStatefulSet(set, options, isNamed(set), manifests),
    ]),
  );
  const targets = selected.filter((set) => choices.get(set)?.kind === 'add');
  return { kind: 'add', targets, choices, options, isHelm, allowsRollingUpdate };
}

export function addSidecars(
  text: string,
  sets: readonly StatefulSetInDocument[],
  { targets: allTargets, choices, options, isHelm, allowsRollingUpdate }: Addition,
  manifests: Manifests,
): EditedDocument {
  const messages: Message[] = [];
  const chosen = sets.flatMap((located) => {
    const choice = choices.get(located.set);
    if (choice === undefined) return [];
    if (choice.kind === 'add') return [{ ...located, choice }];
    const reason =
      choice.isUnrelated && allTargets.length > 0 ? 'it runs no supported system' : choice.reason;
    messages.push(
      ...listMessagesAbout(formatObjectName(located.set), [createNote(`unchanged: ${reason}`)]),
    );
    return [];
  });
  if (chosen.length === 0) return { text, messages, edited: [] };

  const withoutSidecars = revertSidecarInjection(text, chosen);
  const targets = reparseStatefulSets(withoutSidecars, chosen).map(({ path, set, previous }) => {
    const { set: input, choice } = previous;
    const injection = planInjection(input, choice.profile, options, manifests);
    const { plan, derived } = injection;
    assertKeepsProtections(input, plan);
    const onDelete = shouldSwitchToOnDelete(set, options, allowsRollingUpdate && !isHelm);
    const peerPort = planPeerQueriesInMesh(set, plan, manifests);
    const target = {
      path,
      set,
      changes: [
        ...listSidecarFieldChanges(set, plan),
        ...peerPort.changes,
        ...(onDelete ? listChangesForOnDeleteStrategy() : []),
        ...(plan.gate && !onDelete ? listChangesForGatedRollingUpdate(set) : []),
      ],
      annotation: Object.keys(derived).length > 0 ? { said: derived } : {},
    } satisfies ObjectChanges;
    const lines = [
      createNote(
        `added ${describeSidecar(set, injection)}. Read \`quorum-probe explain inject\` before resizing`,
      ),
      ...injection.unclear,
      ...listDroppedSettings(input, options, plan),
      peerPort.advice,
      ...listInjectionWarnings(set, plan, onDelete, manifests),
    ];
    return { ...target, input, plan, lines };
  });
  const result = applyObjectChanges(withoutSidecars, targets);
  const injected = reparseStatefulSets(result, targets);
  for (const { set, previous } of injected) {
    assertGateIsSafe(set, previous.plan, manifests);
    messages.push(
      ...listMessagesAbout(formatObjectName(set), [
        ...previous.lines,
        ...adviseOnApplying(previous.input, set, isHelm),
      ]),
    );
  }
  const edited = injected.map(({ set, previous: { input, plan } }) => ({
    input,
    output: set,
    ensemble: plan,
    queriesPeers: plan.ask.includes('peers'),
    prometheusNamespace: options.prometheusNamespace,
    login: plan,
  }));
  return { text: result, messages, edited };
}

export function listDroppedSettings(
  input: StatefulSet,
  options: AddSidecarOptions,
  plan: SidecarPlan,
): string[] {
  const lines = (options.ask ?? [])
    .filter((source) => !plan.ask.includes(source))
    .map(
      (source) => `ignoring --ask ${source}, because ${plan.profile} does not support that query`,
    );
  const previousProfile = findInjectedSidecar(input)?.profile;
  if (previousProfile && previousProfile !== plan.profile) {
    lines.push(
      `the existing sidecar with profile ${previousProfile} was replaced; to run two quorum-probe sidecars in one pod, see deploy/PROFILES.md`,
    );
  }
  return lines;
}

export function describeSidecar(set: StatefulSet, { plan, namesPorts }: InjectionPlan): string {
  const { gate, service, replicas, overrides, healthPort } = plan;
  const containers = listAppContainers(set).map(({ name }) => name);
  const members = overrides.QUORUM_PROBE_MEMBERS?.replaceAll(',', ', ');
  const settings = [...(plan.settings?.keys() ?? [])];
  const domain = service === null ? 'the Service named in /etc/hosts' : `Service ${service}`;
  return [
    `the quorum-probe sidecar next to ${containers.join(', ')} with profile ${plan.profile}`,
    gate && 'Readiness follows the quorum',
    healthPort !== null && `The kubelet uses port ${healthPort} for health checks`,
    overrides.QUORUM_PROBE_PORTS !== undefined &&
      `The server's ports are ${overrides.QUORUM_PROBE_PORTS}`,
    !namesPorts &&
      'The manifest specifies no server port, so the sidecar assumes the default ports',
    members === undefined
      ? `The ensemble has ${replicas} ${replicas === 1 ? 'member' : 'members'} behind ${domain}`
      : `The members are ${members}`,
    settings.length > 0 && `The values of --set take precedence (${settings.join(', ')})`,
  ]
    .filter((sentence) => sentence !== false)
    .join('. ');
}
