/** Adds the quorum-probe sidecar to the StatefulSets of one YAML document. */
import { isDeepStrictEqual } from 'node:util';
import { adviseOnApplying, listInjectionWarnings } from './advice.ts';
import { applyStatefulSetChanges, type StatefulSetChanges } from './apply-changes.ts';
import type { Manifests } from './declared-config.ts';
import {
  parseEditedDocument,
  reparseStatefulSets,
  type StatefulSetInDocument,
} from './documents.ts';
import { formatObjectName, listAppContainers, type StatefulSet } from './manifest.ts';
import { planPeerQueriesInMesh } from './mesh.ts';
import { createNote, type InjectResult, listMessagesAbout, type Message } from './messages.ts';
import type { AddSidecarOptions, InjectSettings } from './options.ts';
import {
  chooseProfileForStatefulSet,
  findInjectedSidecar,
  type InjectionPlan,
  listSidecarFieldChanges,
  planInjection,
} from './plan.ts';
import type { SidecarPlan } from './sidecar.ts';
import { revertSidecarInjection } from './undo-changes.ts';
import { listChangesForOnDeleteStrategy, shouldSwitchToOnDelete } from './update-strategy.ts';

export function addSidecars(
  text: string,
  sets: readonly StatefulSetInDocument[],
  options: AddSidecarOptions,
  { statefulSets, isHelm }: InjectSettings,
  manifests: Manifests,
): InjectResult {
  const messages: Message[] = [];
  const chosen = sets.flatMap((located) => {
    const choice = chooseProfileForStatefulSet(
      located.set,
      options,
      statefulSets.length > 0,
      manifests,
    );
    if (choice.kind === 'add') return [{ ...located, choice }];
    messages.push(
      ...listMessagesAbout(formatObjectName(located.set), [
        createNote(`unchanged: ${choice.reason}`),
      ]),
    );
    return [];
  });
  if (chosen.length === 0) return { text, messages };

  const withoutSidecars = revertSidecarInjection(text, chosen);
  const targets = reparseStatefulSets(withoutSidecars, chosen).map(({ path, set, previous }) => {
    const { set: input, choice } = previous;
    const injection = planInjection(input, choice.profile, options, manifests);
    const { plan, derived } = injection;
    const onDelete = shouldSwitchToOnDelete(set, options, isHelm);
    const peerPort = planPeerQueriesInMesh(set, plan, manifests);
    const target: StatefulSetChanges = {
      path,
      set,
      changes: [
        ...listSidecarFieldChanges(set, plan),
        ...peerPort.changes,
        ...(onDelete ? listChangesForOnDeleteStrategy() : []),
      ],
      annotation: Object.keys(derived).length > 0 ? { said: derived } : {},
    };
    const lines = [
      createNote(summarizeInjection(set, injection, choice.by)),
      ...injection.unclear,
      ...listDroppedSettings(input, options, plan),
      peerPort.advice,
      ...listInjectionWarnings(set, plan, onDelete, manifests),
    ];
    return { ...target, input, lines };
  });
  const result = applyStatefulSetChanges(withoutSidecars, targets);
  for (const { set, previous } of reparseStatefulSets(result, targets)) {
    messages.push(
      ...listMessagesAbout(formatObjectName(set), [
        ...previous.lines,
        ...adviseOnApplying(previous.input, set),
      ]),
    );
  }
  // If the manifest already has an identical sidecar, the original text is returned so that its
  // formatting is preserved.
  const isUnchanged = isDeepStrictEqual(
    parseEditedDocument(result, chosen),
    parseEditedDocument(text, chosen),
  );
  return { text: isUnchanged ? text : result, messages };
}

function listDroppedSettings(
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

function summarizeInjection(
  set: StatefulSet,
  { plan, namesPorts }: InjectionPlan,
  detectedBy: string,
): string {
  const { placement, gate, hold, service, replicas, overrides, ask, healthPort } = plan;
  const containers = listAppContainers(set).map(({ name }) => name);
  const members = overrides.QUORUM_PROBE_MEMBERS?.replaceAll(',', ', ');
  const domain = service === null ? 'the Service named in /etc/hosts' : `Service ${service}`;
  return [
    `added the quorum-probe sidecar next to ${containers.join(', ')} with profile ${plan.profile} (${detectedBy})`,
    placement === 'native-sidecar' &&
      'The container runs as a native sidecar (an init container with restartPolicy: Always)',
    gate
      ? "The pod's readiness depends on the quorum"
      : 'The sidecar only monitors the quorum and has no readinessProbe',
    hold &&
      "A preStop hook delays the server's shutdown until the other members can keep the quorum",
    ask.length > 0 && `The sidecar also queries these sources (--ask): ${ask.join(', ')}`,
    healthPort !== null && `The kubelet uses port ${healthPort} for health checks`,
    overrides.QUORUM_PROBE_PORTS !== undefined &&
      `The server's ports are ${overrides.QUORUM_PROBE_PORTS}`,
    !namesPorts &&
      'The manifest specifies no server port, so the sidecar assumes the default ports',
    members === undefined
      ? `The ensemble has ${replicas} ${replicas === 1 ? 'member' : 'members'} behind ${domain}`
      : `The members are ${members}`,
    'Changing spec.replicas in a single step can lose writes, so follow "Resizing" in deploy/ROLLOUT.md when you scale the StatefulSet',
  ]
    .filter((sentence) => sentence !== false)
    .join('. ');
}
