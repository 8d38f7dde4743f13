/**
 * The remedies that depend on whether the ensemble has a quorum. With one, a damaged member can discard its
 * data and copy it again. Without one, members without data could form a majority and erase the last copy.
 */
import { formatNameList } from '../util/pure/lists.ts';
import { VOLUME_REPAIR_HINT } from './volume-repair.ts';

/** The parts of a remedy that discards a member's data. `model/log-schema.ts` describes them. */
export interface Rebuild {
  readonly before?: string | undefined;
  readonly quorumCheck?: string | undefined;
  readonly steps?: string | undefined;
  readonly stepsWithoutQuorum?: string | undefined;
  readonly recovery: string;
}

type RebuildWithSteps = Rebuild & { readonly quorumCheck: string; readonly steps: string };

/** A rebuild without steps leaves the whole repair to the system's own procedure. */
function hasSteps(rebuild: Rebuild): rebuild is RebuildWithSteps {
  return rebuild.steps !== undefined && rebuild.quorumCheck !== undefined;
}

/** What the evidence shows about the copies of the data. */
export interface RepairState {
  readonly quorum: 'present' | 'lost' | 'unknown';
  /** The running members whose data shows no damage. */
  readonly intact: readonly string[];
  /** False if the members in `intact` may have started on an empty volume. */
  readonly isDataConfirmed: boolean;
  /** The members that do not run, although nothing shows that they have lost their data. */
  readonly stopped: readonly string[];
  /** The running replicas whose primary does not run. */
  readonly orphanedReplicas: readonly string[];
  /** The undamaged voters that run or can start. Any of them may have been emptied a moment ago. */
  readonly candidates: readonly string[];
  /** The number of voters that can overrule the others' data. Null if no vote decides which data wins. */
  readonly majority: number | null;
  /** True if the profile says that a member without data copies it from the others, even without a quorum. */
  readonly canStartEmpty: boolean;
}

const RESTORE_QUORUM_FIRST =
  'This repair needs a quorum. First bring back the other members with their volumes, and then run diagnose again.';

/** The remedies that replace those which presuppose a quorum, a leader or a spare voter. */
const REMEDIES_WITHOUT_QUORUM: ReadonlyMap<string, string> = new Map([
  ['quota-exceeded', RESTORE_QUORUM_FIRST],
  ['member-removed', RESTORE_QUORUM_FIRST],
  ['reconfig-without-quorum', RESTORE_QUORUM_FIRST],
  [
    'initial-cluster-mismatch',
    'Give this member the peer addresses that the other members have registered. Add and remove no member until the quorum is back.',
  ],
  [
    'voter-lists-differ',
    'Restore the voter list with which the ensemble last worked. Then restart the members that have another list, one at a time and with their volumes.',
  ],
  [
    'data-diverged',
    'Back up the data of all members, and move none of it yet. Bring back the failed members with their volumes, and then run diagnose again.',
  ],
  [
    'stale-peer-address',
    "Compare the addresses with the output of kubectl get pod -o wide, and correct --members if it is wrong. If this member's server keeps using an old address that is not stored on its volume, restart only that server, with its volume.",
  ],
  [
    'certificate-expiring',
    'Renew the certificate now. With cert-manager, kubectl describe certificate shows why the renewal fails. If the servers reject an expired certificate, restart them one at a time afterwards, with their volumes.',
  ],
  [
    'parallel-gated-set',
    "Set the StatefulSet's updateStrategy to OnDelete, so that Kubernetes replaces no running member. Update the other pods only after the quorum is back.",
  ],
  ['pods-outdated', 'Replace no running member until the quorum is back.'],
]);

/** The part of a profile's advice that belongs to a replaced remedy. */
interface SystemAdvice {
  readonly staleAddress?: string | null;
  readonly staleAddressNeedsQuorum?: boolean | undefined;
}

/** The replacement keeps the system's own advice, unless that needs a quorum too. */
export function findRemedyWithoutQuorum(
  code: string,
  { staleAddress, staleAddressNeedsQuorum }: SystemAdvice,
): string | undefined {
  const general = REMEDIES_WITHOUT_QUORUM.get(code);
  return code === 'stale-peer-address' && !staleAddressNeedsQuorum
    ? joinSentences(staleAddress ?? undefined, general)
    : general;
}

/** Returns true if nothing can be done about the problem until another repair has restored the quorum. */
export function needsQuorum(code: string): boolean {
  return REMEDIES_WITHOUT_QUORUM.get(code) === RESTORE_QUORUM_FIRST;
}

const RETURN_STOPPED_MEMBERS =
  'bring back every stopped member with its volume, because an undamaged copy need not have the newest writes.';

/** Describes a rebuild in every state, as `explain` prints it. */
export function describeRebuild(rebuild: Rebuild): string {
  const { before, stepsWithoutQuorum, recovery } = rebuild;
  if (!hasSteps(rebuild))
    return joinSentences(
      before,
      `Back up every volume, and ${RETURN_STOPPED_MEMBERS}`,
      recovery,
      VOLUME_REPAIR_HINT,
    );
  return joinSentences(
    describeRebuildWithQuorum(rebuild),
    `Without a quorum, first ${RETURN_STOPPED_MEMBERS}`,
    'Only if that is impossible or not enough, back up a member whose data is intact, and keep it running.',
    `Then repair only one member${stepsWithoutQuorum === undefined ? ' in the same way.' : `: ${stepsWithoutQuorum}`}`,
    'Wait until it has rejoined before you repair the next one, because members without data must never form a majority.',
    'A write that only the failed members had is lost.',
    `If no member has intact data, empty none of them. ${recovery}`,
    VOLUME_REPAIR_HINT,
  );
}

/** Describes a rebuild briefly if the state is unknown, as it is for `diagnose --log`. */
export function summarizeRebuild(rebuild: Rebuild, code: string): string {
  if (!hasSteps(rebuild)) return describeRebuild(rebuild);
  return joinSentences(
    describeRebuildWithQuorum(rebuild),
    `Without a quorum, follow quorum-probe explain ${code} instead.`,
    VOLUME_REPAIR_HINT,
  );
}

function describeRebuildWithQuorum({ before, quorumCheck, steps }: RebuildWithSteps): string {
  return joinSentences(
    before,
    `${before === undefined ? 'First check' : 'Check'} that the other members have a quorum: ${quorumCheck}. If they do, repair this member: ${steps}`,
  );
}

/** Describes the next step of a rebuild of the `damaged` members. */
export function adviseRebuild(
  rebuild: Rebuild,
  damaged: readonly string[],
  state: RepairState,
): string {
  const [first = 'this member', ...others] = damaged;
  const { before, recovery } = rebuild;
  if (!hasSteps(rebuild))
    return joinSentences(before, adviseBackup(state), recovery, VOLUME_REPAIR_HINT);
  const { quorumCheck, steps, stepsWithoutQuorum = steps } = rebuild;
  const repair = state.quorum === 'present' ? steps : stepsWithoutQuorum;
  const advice =
    state.quorum === 'present' && state.intact.length > 0
      ? `The other members have a quorum, so repair ${first}: ${repair}${others.length === 0 ? '' : ' Wait until it has rejoined, and then run diagnose again.'}`
      : adviseEmptyMember(first, repair, recovery, state);
  // The steps for a lost quorum can fail beside a leader, so an unknown state gets both alternatives.
  const alternatives =
    state.quorum === 'unknown' && stepsWithoutQuorum !== steps
      ? `Find out whether there is a quorum: ${quorumCheck}. If there is none, continue as follows. ${advice} If there is a quorum, do this for ${first} instead: ${steps}`
      : advice;
  return joinSentences(before, alternatives, VOLUME_REPAIR_HINT);
}

/** Says what the evidence shows about the copies, and what must precede the system's own procedure. */
export function adviseBackup({ intact, stopped }: RepairState): string {
  const names = formatNameList(intact);
  return joinSentences(
    intact.length === 0
      ? 'No running member has intact data, so empty no member, and back up every volume.'
      : `The data of ${names} shows no damage, but it need not have the newest writes. Back up every volume, and keep ${names} running.`,
    stopped.length > 0
      ? `Bring back ${formatNameList(stopped)} before any repair, because a stopped member may have newer writes.`
      : undefined,
  );
}

/** Describes a rebuild for an error that the healthy side of a conflict logs too. */
export function adviseSuspectedRebuild(rebuild: Rebuild, { quorum }: RepairState): string {
  if (!hasSteps(rebuild)) return describeRebuild(rebuild);
  const { before, steps, recovery } = rebuild;
  const advice =
    quorum === 'present'
      ? `The other members have a quorum, so repair only the faulty member: ${steps}`
      : `There is no quorum, and nothing shows which members have your data, so empty none of them. Back up every volume, and check that each pod mounts its original one. If the members still cannot agree, recover from the copy that has your data. ${recovery}`;
  return joinSentences(before, advice, VOLUME_REPAIR_HINT);
}

/**
 * Returns true if the undamaged voters, other than the `failing` ones, are too few for a quorum. As one of them
 * has data, the members without data then remain a minority if one more member is emptied.
 */
export function needsAnotherMember(
  { candidates, majority }: RepairState,
  failing: readonly string[],
): boolean {
  return (
    majority === null || candidates.filter((name) => !failing.includes(name)).length < majority
  );
}

/** Advises the one step with which a member may start without data while there is no quorum. */
export function adviseEmptyMember(
  member: string,
  steps: string,
  recovery: string,
  state: RepairState,
): string {
  const { intact, stopped, candidates } = state;
  const names = formatNameList(intact);
  if (intact.length === 0) {
    return stopped.length > 0
      ? `No running member has intact data, so empty no member. First bring back ${formatNameList(stopped)}, which may have the only intact copy, and then run diagnose again. If that is impossible, back up every volume. ${recovery}`
      : `No member has intact data, so empty none of them. Back up every volume. ${recovery}`;
  }
  if (!needsAnotherMember(state, [member])) {
    const missing = formatNameList(candidates.filter((name) => stopped.includes(name)));
    const next =
      missing === ''
        ? 'Run diagnose again after a minute, and if they still have no quorum, repair what keeps them apart.'
        : `Let ${missing} start, and run diagnose again. Only if that is impossible, keep ${missing} stopped, and repair one member as quorum-probe explain describes for this cause.`;
    return `Back up the data of ${names}, and empty no member yet. The undamaged members are enough for a quorum, and one of them may be without data already. ${next}`;
  }
  return joinSentences(
    adviseProtectingData(state),
    stopped.length > 0
      ? `Bring back ${formatNameList(stopped)} first if you can, because a stopped member may have newer writes.`
      : undefined,
    `Then repair only ${member}: ${steps}`,
    `Run diagnose again before you repair another member, because members without data could outvote ${names}. A write that only the failed members had is lost.`,
  );
}

/** Advises what must precede the start of a member without data. */
export function adviseProtectingData({
  intact,
  isDataConfirmed,
  orphanedReplicas,
}: RepairState): string {
  const names = formatNameList(intact);
  return joinSentences(
    isDataConfirmed
      ? `The data of ${names} is intact, so back it up first, and keep ${names} running.`
      : `The data of ${names} seems intact. Back it up first, keep ${names} running, and continue only if that data is not empty.`,
    orphanedReplicas.length > 0
      ? `No primary runs for ${formatNameList(orphanedReplicas)}, so a replica must take over before its primary returns without data.`
      : undefined,
  );
}

function joinSentences(...sentences: readonly (string | undefined)[]): string {
  return sentences.filter((one) => one !== undefined).join(' ');
}
