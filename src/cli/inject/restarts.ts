/** Tells the user how to replace the pods of the edited StatefulSets without losing the quorum. */

import { UsageError } from '../../common/input/usage-error.ts';
import { stripDomain } from '../../common/model/member-names.ts';
import { formatNameList } from '../../common/util/pure/lists.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../common/util/pure/shell.ts';
import { formatFailoverFlag } from '../kubectl/failover-flag.ts';
import { requiresManualPodReplacement, usesOnDeleteStrategy } from '../kubectl/stateful-set.ts';
import { readDeclaredVoters } from '../shared/declared-voters.ts';
import type { Ensemble } from './availability.ts';
import { describeEphemeralData } from './data-volumes.ts';
import { listServerSettings, listVotingPods } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import type { LoginOptions } from './login.ts';
import { formatObjectName, isGated, isServiceOfSet, type StatefulSet } from './manifest.ts';
import { type Advice, type InjectResult, listMessagesAbout, type Message } from './messages.ts';
import { listPods, resolvePods } from './resolve-pods.ts';
import {
  formatLoginFlag,
  formatRolloutCommand,
  formatRolloutStatusCommand,
  hasKnownUpdateStrategy,
} from './update-strategy.ts';

/** A StatefulSet to which `inject` added the sidecar, or from which it removed the sidecar. */
export interface EditedSet {
  readonly input: StatefulSet;
  readonly output: StatefulSet;
  /** Null if the manifest does not show which system the pods run. */
  readonly ensemble: Ensemble | null;
  /** Whether the sidecars of the output query each other. */
  readonly queriesPeers: boolean;
  readonly prometheusNamespace?: string | undefined;
  /** The options for the login, which the printed commands repeat. */
  readonly login: LoginOptions;
}

export interface EditedDocument extends InjectResult {
  readonly edited: readonly EditedSet[];
}

/** An ensemble whose voters do not all run in the same StatefulSet. */
interface SplitEnsemble {
  /** The StatefulSets of the input that run voters. */
  readonly sets: readonly StatefulSet[];
  /** The pods of these StatefulSets that have no vote. */
  readonly observers: readonly string[];
  /** The number of voters that run in none of these StatefulSets. */
  readonly outsiders: number;
}

/**
 * Throws a UsageError if applying the output can make Kubernetes replace pods without a check. A silent
 * switch to OnDelete would be no remedy, because a deployment would then succeed and replace nothing.
 */
export function assertSafePodReplacement(
  edited: readonly EditedSet[],
  allowsRollingUpdate: boolean,
  manifests: Manifests,
): void {
  const automatic = edited.filter(({ output }) => !requiresManualPodReplacement(output));
  for (const one of automatic) {
    const { output } = one;
    const title = formatObjectName(output);
    const remedy = `Add --on-delete, apply the result, and replace the pods with \`${formatRollout(one)}\``;
    if (!hasKnownUpdateStrategy(output)) {
      throw new UsageError(
        `${title}: updateStrategy ${output.spec.updateStrategy?.type} may stop all members at once when the pod template changes. ${remedy}`,
      );
    }
    const danger = allowsRollingUpdate ? null : describeRollingUpdate(one, automatic, manifests);
    if (danger === null) continue;
    throw new UsageError(
      `${title}: if this manifest changes the pod template, Kubernetes ${danger}. ${remedy}. If the StatefulSet is new, if its pods already have this template, or if you accept that risk, add --rolling-update instead`,
    );
  }
}

/** Returns what a rolling update would do as a predicate, or null if that update is harmless. */
function describeRollingUpdate(
  edited: EditedSet,
  automatic: readonly EditedSet[],
  manifests: Manifests,
): string | null {
  const { output, ensemble } = edited;
  const replicas = output.spec.replicas ?? 1;
  if (replicas === 0) return null;
  const data = ensemble && describeEphemeralData(output, ensemble.profile, manifests);
  const loss = data === null ? '' : `. Each replaced pod loses its data, because ${data}`;
  const split = findSplitEnsemble(edited, manifests);
  const together = automatic.filter(({ input }) => split?.sets.includes(input));
  if (together.length > 1)
    return `restarts ${formatNameList(together.map(({ input }) => input.metadata.name))} at the same time, although they form one ensemble${loss}`;
  // The gate in the output proves nothing, because the input does not show what the running pods have.
  const exception = isGated(output) ? ', unless the running pods already have the gate' : '';
  if (replicas > 1 || split !== null)
    return `replaces the pods without checking the other members${exception}, which can cost the quorum or data${loss}`;
  return data === null
    ? null
    : `replaces the pods without checking that their data has another copy${loss}`;
}

/** Lists the steps that replace the pods, with one sequence of steps for each ensemble. */
export function adviseOnRestarts(edited: readonly EditedSet[], manifests: Manifests): Message[] {
  const advised = new Set<EditedSet>();
  return edited.flatMap((one) => {
    if (advised.has(one)) return [];
    const split = findSplitEnsemble(one, manifests);
    if (split === null)
      return listMessagesAbout(formatObjectName(one.output), [adviseOnSingleSet(one)]);
    const parts = edited.filter(({ input }) => split.sets.includes(input));
    for (const part of parts) advised.add(part);
    return adviseOnSplitEnsemble(one, split, parts);
  });
}

/** Lists the steps that replace the pods after an admission policy was applied or deleted. */
export function adviseOnPolicyRestarts(
  edited: readonly EditedSet[],
  manifests: Manifests,
): Message[] {
  const reason = 'running pods do not change when you apply or delete the policy';
  return edited.flatMap((one) => {
    const split = findSplitEnsemble(one, manifests);
    const command = `${formatRollout(one)} --restart`;
    return listMessagesAbout(formatObjectName(one.input), [
      split === null
        ? { level: 'note', text: `${reason}. To replace them, run`, command, isNextStep: true }
        : describeStep(
            one,
            split,
            `${reason}. Replace the pods of only one StatefulSet at a time`,
            command,
          ),
    ]);
  });
}

function formatRollout({ output, login, ensemble }: EditedSet): string {
  const failover = ensemble === null ? '' : formatFailoverFlag(ensemble.profile);
  return formatRolloutCommand(output, login) + failover;
}

function adviseOnSingleSet(edited: EditedSet): Advice {
  const { output } = edited;
  if (usesOnDeleteStrategy(output)) {
    return {
      level: 'note',
      text: 'OnDelete replaces no pod, so after each apply run',
      command: formatRollout(edited),
      isNextStep: true,
    };
  }
  if (requiresManualPodReplacement(output)) return null;
  return {
    level: 'note',
    text: 'Kubernetes replaces the pods if this manifest changes their template. To follow the rollout, run',
    command: formatRolloutStatusCommand(output),
    isNextStep: true,
  };
}

export function listNames(list: string | undefined): string[] {
  return [...new Set(list?.match(/[^,\s]+/g))];
}

function listPodNames(set: StatefulSet): string[] {
  return set.spec.replicas === 0 ? [] : listPods(set).map(({ name }) => stripDomain(name));
}

/** Returns `null` if the StatefulSet runs all voters of its ensemble, or none of them. */
export function findSplitEnsemble(
  { input, ensemble }: EditedSet,
  manifests: Manifests,
): SplitEnsemble | null {
  if (ensemble === null) return null;
  const { profile, overrides } = ensemble;
  const nonVoters = new Set(listNames(overrides.QUORUM_PROBE_OBSERVERS).map(stripDomain));
  const isVoter = (name: string) => !nonVoters.has(stripDomain(name));
  if (!listPodNames(input).some(isVoter)) return null;
  const voters = listNames(overrides.QUORUM_PROBE_MEMBERS).filter(isVoter);
  const siblings = new Set(
    voters.length > 0
      ? voters.flatMap((name) => resolvePods(name, input, manifests)).map(({ set }) => set)
      : listSetsBehindSameService(input, profile, manifests),
  );
  const sets = manifests.sets.filter(
    (set) => set === input || (siblings.has(set) && set.spec.replicas !== 0),
  );
  const pods = sets.flatMap(listPodNames);
  // Counting also works for members whose names, such as IP addresses, match no pod.
  const outsiders = Math.max(voters.length - pods.filter(isVoter).length, 0);
  if (sets.length === 1 && outsiders === 0) return null;
  return { sets, observers: pods.filter((name) => !isVoter(name)), outsiders };
}

/**
 * Lists the StatefulSets that run voters of the same system behind one Service. They probably form
 * one ensemble, unless the configuration lists the voters.
 */
function listSetsBehindSameService(
  set: StatefulSet,
  profile: string,
  manifests: Manifests,
): StatefulSet[] {
  const services = manifests.services.filter((service) => isServiceOfSet(service, set));
  const others = manifests.sets.filter(
    (other) => other !== set && services.some((service) => isServiceOfSet(service, other)),
  );
  if (others.length === 0) return [];
  if (readDeclaredVoters(profile, listServerSettings(set, profile, manifests)).isComplete)
    return [];
  const voting = new Set(listVotingPods(set, profile, manifests).map((pod) => pod.set));
  return voting.has(set) ? others.filter((other) => voting.has(other)) : [];
}

/**
 * Kubernetes updates each StatefulSet independently, and the gate only paces the pods within one
 * StatefulSet. `parts` are the StatefulSets of the ensemble that `inject` edited.
 */
function adviseOnSplitEnsemble(
  first: EditedSet,
  split: SplitEnsemble,
  parts: readonly EditedSet[],
): Message[] {
  const names = formatNameList(split.sets.map(({ metadata }) => metadata.name));
  const layout =
    split.outsiders === 0
      ? `the StatefulSets ${names} form one ensemble, so only one of them may replace pods at a time`
      : `some voters of the ensemble run outside ${names}, and must not restart at the same time as these pods`;
  const title = formatObjectName(first.output);
  const rolling = parts.filter(({ output }) => !requiresManualPodReplacement(output));
  if (parts.length === 1 && rolling.length === 1 && isGated(first.output)) {
    const warning = `${layout}. Finish this rollout before you update any other member`;
    return listMessagesAbout(title, [warning, adviseOnSingleSet(first)]);
  }
  const rollingNames = formatNameList(rolling.map(({ output }) => output.metadata.name));
  const danger =
    rolling.length > 1
      ? `restarts ${rollingNames} at the same time, which can make the ensemble unavailable`
      : `replaces the pods of ${rollingNames} without checking the other members`;
  const text =
    rolling.length === 0
      ? `${layout}. With this updateStrategy, Kubernetes does not replace pods automatically. After you apply this manifest or any later change to the pod templates, take the following steps in order`
      : `${layout}. If the ensemble is already running, do not apply this output, because that ${danger}. Instead, add --on-delete, apply the result, and take the following steps in order`;
  return [
    ...listMessagesAbout(title, [
      { level: rolling.length === 0 ? 'note' : 'warning', text, isNextStep: true },
    ]),
    ...parts.flatMap((part, index) =>
      listMessagesAbout(formatObjectName(part.output), [
        describeStep(part, split, `step ${index + 1} of ${parts.length}`),
      ]),
    ),
  ];
}

/**
 * `rollout` inspects only one StatefulSet, so `diagnose` must confirm the other voters before the
 * user accepts the risk `unseen-voters`. Both commands get the ensemble's size, because a server
 * that does not state its member list would leave them with the `replicas` of one StatefulSet.
 */
function describeStep(
  edited: EditedSet,
  split: SplitEnsemble,
  step: string,
  rolloutCommand = formatRollout(edited),
): Message {
  const { output: set, login } = edited;
  const pods = split.sets.flatMap(listPodNames);
  const flags = [
    `--ensemble-size ${pods.length + split.outsiders}`,
    ...(split.observers.length > 0
      ? [`--observers ${quoteShellArgument(split.observers.join(','))}`]
      : []),
  ].join(' ');
  const rollout = `${rolloutCommand} ${flags} --accept-risk unseen-voters`;
  const diagnose = `quorum-probe diagnose ${pods.map(quoteShellArgument).join(' ')}${formatNamespaceFlag(set.metadata.namespace)}${formatLoginFlag(login)} ${flags}`;
  const reason = `${step}. rollout cannot check the voters outside this StatefulSet`;
  return {
    level: 'note',
    isNextStep: true,
    ...(split.outsiders === 0
      ? {
          text: `${reason}, so this command replaces the pods only if diagnose finds the whole ensemble healthy`,
          command: `${diagnose} && ${rollout}`,
        }
      : {
          text: `${reason}. Check them with \`quorum-probe diagnose\` where they run. If they all work, run`,
          command: rollout,
        }),
  };
}
