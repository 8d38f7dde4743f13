/** The facts by which `selectSteps` chooses the steps of a repair. */

/** What the evidence shows about the copies of the data. */
export interface Copies {
  /** The manual describes a repair for `any` state. */
  readonly quorum: 'present' | 'lost' | 'unknown' | 'any';
  /** The running members whose data shows no damage. A server can take damage for the end of its log, so this is no proof. */
  readonly intact: readonly string[];
  /** False if the members in `intact` may have started on an empty volume. */
  readonly isDataConfirmed: boolean;
  /** The members that do not run, although nothing shows that they have lost their data. */
  readonly stopped: readonly string[];
  /** The members whose data is damaged or gone. */
  readonly withoutData: readonly string[];
  /** The running replicas whose primary does not run. */
  readonly orphanedReplicas: readonly string[];
  /** The undamaged voters that run or can start. Any of them may have been emptied a moment ago. */
  readonly candidates: readonly string[];
  /** The number of voters that can overrule the others' data. Null if no vote decides which data wins. */
  readonly majority: number | null;
  /** True if the profile says that a member without data copies it from the others, even without a quorum. */
  readonly canStartEmpty: boolean;
  readonly hasPersistentVolumes: boolean;
}

export interface PodState {
  readonly name: string;
  readonly exists: boolean;
  readonly isDown: boolean;
  readonly mayVote: boolean;
  /** True if a container has run in the pod. */
  readonly hasStarted: boolean;
  /** True if the member fails by itself, and not only because the others have no quorum. */
  readonly hasOwnFault: boolean;
  /** True if the pod runs a data server whose latest writes may exist nowhere else. */
  readonly mayHoldOnlyCopy: boolean;
}

/** The commands that control how a StatefulSet with RollingUpdate replaces its pods. */
export interface RollingUpdate {
  readonly pauseCommand: string;
  readonly resumeCommand: string;
  /** Present if the StatefulSet has no partition, so that a deleted pod can return with the old template. */
  readonly partitionCommand: string | undefined;
  /** True if a tool would overwrite a change that is made with kubectl. */
  readonly hasOwner: boolean;
}

export interface ClusterState extends Copies {
  /** All pods in the order of their ordinals. The list is empty if they are unknown. */
  readonly pods: readonly PodState[];
  readonly namespace: string | null;
  /** Null if no controller replaces running pods after a change of the template. */
  readonly rollingUpdate: RollingUpdate | null | 'unknown';
  /** The arguments with which kubectl selects the StatefulSet and the server's container, if it may change them. */
  readonly template: { readonly target: string; readonly container: string } | null;
}

export interface RepairState extends ClusterState {
  readonly code: string;
  /** The members that have the problem. */
  readonly affected: readonly string[];
  /** True if the evidence allows another cause. */
  readonly isSuspected: boolean;
  /** True if the healthy side of a conflict shows the problem too. */
  readonly isSideUnknown: boolean;
  /** True if the repair can delete pods or let missing ones start, although none of its steps is a restart. */
  readonly startsNewPods: boolean;
  /** The check that must precede any change, because the cause is not confirmed. */
  readonly confirmation: string | undefined;
}

/** Returns the state for advice that cannot name any pod, such as the manual's advice or that for a single log file. */
export function createGeneralState(code: string, quorum: Copies['quorum']): RepairState {
  return {
    quorum,
    intact: [],
    isDataConfirmed: false,
    stopped: [],
    withoutData: [],
    orphanedReplicas: [],
    candidates: [],
    majority: null,
    canStartEmpty: false,
    hasPersistentVolumes: true,
    pods: [],
    namespace: null,
    rollingUpdate: 'unknown',
    template: { target: 'statefulset/NAME', container: 'CONTAINER' },
    code,
    affected: [],
    isSuspected: false,
    isSideUnknown: false,
    startsNewPods: false,
    confirmation: undefined,
  };
}

/** Returns true if a deleted pod returns without data, while no quorum holds another copy. */
export function risksLastCopy({ quorum, hasPersistentVolumes }: Copies): boolean {
  return quorum !== 'present' && !hasPersistentVolumes;
}

/**
 * Returns true if the undamaged voters, other than the `failing` ones, are too few for a quorum. As one of them
 * has data, the members without data then remain a minority if one more member is emptied.
 */
export function needsAnotherMember(
  { candidates, majority }: Copies,
  failing: readonly string[],
): boolean {
  return (
    majority === null || candidates.filter((name) => !failing.includes(name)).length < majority
  );
}
