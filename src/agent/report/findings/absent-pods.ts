/** Tells a pod that does not exist from a network fault. Packets to its last address are lost in the same way. */

import { needsMajority } from '../../../common/model/profile.ts';
import { memoizeByObject } from '../../../common/util/pure/collections.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import { isOneShotScan } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { Member } from '../../quorum/members/resolve-members.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from './finding.ts';

/**
 * Lists the peers that neither respond nor have an address in DNS. A partition does not remove a name: an
 * isolated pod gets either the usual answer or none. A single scan has only one answer, which is too little.
 */
export function listAbsentPods(evaluation: Evaluation): Member[] {
  const { members, peers, history, settings, quorumStatus } = evaluation;
  if (isOneShotScan(history)) return [];
  // If this pod's own name is missing too, the fault is in the Service or in DNS.
  if (members.some(({ self, answer }) => self && answer !== null && answer.kind !== 'published'))
    return [];
  // With `--bootstrap`, the Service may hide a pod that a partition has made unready. If it did, it would
  // also hide this pod once this member has no quorum, so only then does a missing name prove anything.
  if (settings.bootstrap && quorumStatus.inQuorum.kind !== 'out') return [];
  const responding = new Set(
    peers.flatMap(({ name, reach }) => (reach === 'answered' ? [name] : [])),
  );
  return members.filter(
    ({ name, self, answer }) => !self && answer?.kind === 'unpublished' && !responding.has(name),
  );
}

const collectNamesAndAddresses = memoizeByObject(
  (pods: readonly Member[]): ReadonlySet<string> =>
    new Set(pods.flatMap(({ name, addresses }) => [name, ...addresses])),
);

/** Returns true if `peer` is the name or the last address of one of these pods. */
export function includesPeer(pods: readonly Member[], peer: string): boolean {
  return collectNamesAndAddresses(pods).has(peer);
}

/** Lists the absent pods if they alone explain why this member has no quorum. */
export function listPodsAbsentFromQuorum(evaluation: Evaluation): Member[] {
  const { quorumStatus, peers, size, majority, settings } = evaluation;
  if (quorumStatus.inQuorum.kind !== 'out') return [];
  const absent = listAbsentPods(evaluation);
  const remainingVoters = (size ?? 0) - absent.filter(({ observer }) => !observer).length;
  const areTooFewLeft =
    needsMajority(settings.profile.quorum) && majority !== null && remainingVoters < majority;
  return areTooFewLeft || absent.length === peers.length ? absent : [];
}

export function describeAbsentPods(pods: readonly Member[]): string {
  return `These members are not in DNS, so their pods probably do not exist: ${formatNameList(pods.map(({ name }) => name))}.`;
}

export const ABSENT_PODS_EXPLANATION: CauseAndRemedy = {
  cause:
    'The StatefulSet was scaled down, or its pods have not been created and scheduled yet. A headless Service can also hide a pod that is not ready.',
  remedy:
    "Check the StatefulSet's replicas and its pods first (kubectl get statefulset,pod -o wide). If a pod is Pending or is not created, kubectl describe shows why. Before you scale up again, check that the pods' volumes still exist (kubectl get pvc), because members without data can outvote this one.",
};

/** Explains a symptom, whose own summary does not name the absent pods. */
export function explainByAbsentPods(pods: readonly Member[]): CauseAndRemedy {
  const { cause, remedy } = ABSENT_PODS_EXPLANATION;
  return {
    cause,
    remedy: `${describeAbsentPods(pods)} ${remedy}`,
    sentence: { id: 'pods-absent', peers: pods.map(({ name }) => name) },
  };
}

/**
 * Corrects the findings that blame the network for the silence of absent pods. They are left out if
 * `members-unresolved` reports those pods, and otherwise they stay as the only sign of the missing member.
 */
export function attributeSilenceToAbsentPods(
  drafts: readonly FindingWithoutSeverity[],
  evaluation: Evaluation,
): readonly FindingWithoutSeverity[] {
  if (!drafts.some(({ unansweredPeers }) => unansweredPeers !== undefined)) return drafts;
  const absent = listAbsentPods(evaluation);
  const isReported = listPodsAbsentFromQuorum(evaluation).length > 0;
  return drafts.flatMap((draft) => {
    const { unansweredPeers = [] } = draft;
    if (
      unansweredPeers.length === 0 ||
      !unansweredPeers.every((peer) => includesPeer(absent, peer))
    )
      return draft;
    return isReported ? [] : { ...draft, ...explainByAbsentPods(absent) };
  });
}
