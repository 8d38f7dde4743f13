/** Tests the causes that the finders have inferred against what the pods and servers show directly. */

import { listPeerPorts } from '../../../common/model/profile.ts';
import { type Address, acceptsConnectionsAt, type Socket } from '../../../common/model/socket.ts';
import { createStep, VOLUME_REPAIR_HINT } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../common/util/pure/shell.ts';
import { hasRole } from '../problems/causes.ts';
import {
  type CauseContext,
  type EvaluatedMember,
  isLeader,
  isMemberDown,
} from './evaluate-member.ts';
import { listLoggedEndpoints } from './logged-endpoints.ts';
import { collectMembers, isWarningOrCritical } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

interface Facts extends CauseContext {
  /** The members that the cause names. */
  readonly affected: readonly EvaluatedMember[];
}

/** Returns as much of the cause as the facts support, or null if they contradict it. */
type Check = (cause: DiagnosedProblem, facts: Facts) => DiagnosedProblem | null;

const CHECKS_BY_CODE: ReadonlyMap<string, Check> = new Map([
  ['invalid-configuration', dropIfEveryMember(hasStarted)],
  ['jvm-option-refused', dropIfEveryMember(hasStarted)],
  ['cannot-listen', dropIfEveryMember(listensForPeers)],
  ['own-address-not-local', dropIfEveryMember(listensForPeers)],
  ['standalone-mode', checkStandalone],
  ['followers-missing', dropIfEveryMember((_, { members }) => members.some(isServingLeader))],
  ['peer-refuses-connections', checkRefusingPeer],
  ['data-dir-not-writable', checkUnwritableVolume],
  ['node-not-ready', checkLostNode],
  ['members-unresolved', checkUnresolvedNames],
  ['leader-without-quorum', checkPresumedLeader],
  ['member-down', checkUnexplainedStop],
  ['disruption-budget-too-wide', checkBudget],
]);

/** Returns the cause, a weaker form of it, or null if it must not be reported. */
export function verifyCause(
  cause: DiagnosedProblem,
  context: CauseContext,
): DiagnosedProblem | null {
  const affected = context.members.filter(({ name }) => cause.members.includes(name));
  const facts = { ...context, affected };
  const check = CHECKS_BY_CODE.get(cause.code);
  return check === undefined ? cause : check(cause, facts);
}

function dropIfEveryMember(contradicts: (member: EvaluatedMember, facts: Facts) => boolean): Check {
  return (cause, facts) =>
    facts.affected.length > 0 && facts.affected.every((member) => contradicts(member, facts))
      ? null
      : cause;
}

/** If only the first status request was answered, only the report has the server's state. */
function getServerState({ server, report }: EvaluatedMember) {
  return (server ?? report?.asked.server)?.state;
}

function isServing(member: EvaluatedMember): boolean {
  return getServerState(member) === 'serving';
}

function deniesServing(member: EvaluatedMember): boolean {
  return getServerState(member) === 'not-serving';
}

function hasStarted(member: EvaluatedMember): boolean {
  return isServing(member) || deniesServing(member);
}

function isServingLeader(member: EvaluatedMember): boolean {
  return isLeader(member) && isServing(member);
}

function listListenersAt({ reads }: EvaluatedMember, addresses: readonly Address[]): Socket[] {
  return (reads.at(-1)?.table.listeners ?? []).filter((row) =>
    addresses.some((address) => acceptsConnectionsAt(row, address)),
  );
}

function listensForPeers(member: EvaluatedMember, { profile }: Facts): boolean {
  const open = listListenersAt(member, member.addresses).map(({ local }) => local.port);
  return hasStarted(member) && listPeerPorts(profile).every((port) => open.includes(port));
}

/** A peer that listens on the logged address is not the one that refuses, unless its mesh proxy does. */
function checkRefusingPeer(cause: DiagnosedProblem, { members }: Facts): DiagnosedProblem {
  const targets = listLoggedEndpoints(cause.evidence).flatMap(({ address, port }) =>
    members
      .filter(({ addresses }) => addresses.includes(address))
      .map((peer) => ({ peer, address, port })),
  );
  const areListening = targets.every(
    ({ peer, address, port }) =>
      peer.report?.mesh.kind === 'none' &&
      listListenersAt(peer, [address]).some(({ local }) => local.port === port),
  );
  const [target] = targets;
  if (target === undefined || !areListening) return cause;
  const names = joinWithAnd(cause.members);
  const failure = `a failed connection to ${target.peer.name}, although that peer listens on port ${target.port}`;
  return {
    ...cause,
    certainty: 'suspected',
    headline: `${names} logged ${failure}`,
    summary: `The log of ${names} shows ${failure}.`,
    cause:
      'A setting of the connecting pod diverts the connection, a firewall rejects it, or the peer was not running yet.',
    steps: [
      createStep(
        'check',
        `Check with kubectl logs ${quoteShellArgument(cause.members[0] ?? 'POD')} --since=2m whether the error continues. If it does, compare that pod's settings with those of a working pod, and then check the firewalls.`,
      ),
    ],
  };
}

/** The first line must warn of the loss, because the obvious repair is to restore the other members. */
function checkStandalone(
  cause: DiagnosedProblem,
  { affected, members }: Facts,
): DiagnosedProblem | null {
  const roles = affected.map(({ server }) => server?.role);
  if (roles.length > 0 && roles.every((role) => role === 'follower' || role === 'leader'))
    return null;
  if (!roles.includes('standalone') || members.length === 1) return cause;
  return {
    ...cause,
    headline: `${cause.headline} and accepts writes alone; back it up before it joins the others`,
    steps: [
      createStep(
        'back-up',
        'Stop the clients and back up this server first, because it discards its writes when it joins the others.',
      ),
      ...cause.steps,
    ],
  };
}

/** The template's user and mounts are not at fault if other pods from the same template work. */
function checkUnwritableVolume(
  cause: DiagnosedProblem,
  { members, affected }: Facts,
): DiagnosedProblem {
  const working = members.filter(
    (member) =>
      isServing(member) &&
      !affected.includes(member) &&
      affected.every(({ revision }) => revision && revision === member.revision),
  );
  if (working.length === 0) return cause;
  const names = joinWithAnd(cause.members);
  return {
    ...cause,
    cause: `The same pod template works in ${joinWithAnd(working.map(({ name }) => name))}, so the fault is probably in the volume of ${names}. A file system becomes read-only after a storage error.`,
    steps: [
      createStep(
        'edit-files',
        `Check the events of that volume's claim and the kernel log of its node, and repair and reattach the volume if it is read-only. If it is writable, compare the owner of its directories with that in a working pod.`,
      ),
      VOLUME_REPAIR_HINT,
    ],
  };
}

/** A node whose kubelet has just run two commands in the pod is not down. */
function checkLostNode(cause: DiagnosedProblem, { affected }: Facts): DiagnosedProblem {
  if (affected.some(({ unread }) => unread !== null)) return cause;
  return {
    ...cause,
    certainty: 'suspected',
    cause: 'The kubelet still answers, so the node has recovered or has only a partial fault.',
    steps: [createStep('check', "Read the node's conditions with kubectl describe node.")],
  };
}

/** `diagnose` does not look the names up. It infers this finding from a pod without an address. */
function checkUnresolvedNames(
  cause: DiagnosedProblem,
  { members }: Facts,
): DiagnosedProblem | null {
  const isInferred = members.some(
    (member) => member.addresses.length === 0 && isMemberDown(member),
  );
  return isInferred ? null : cause;
}

/** A listener on the leader's port does not make a member the leader while another one serves as such. */
function checkPresumedLeader(
  cause: DiagnosedProblem,
  { members, affected }: Facts,
): DiagnosedProblem {
  const leader = members.find(isServingLeader);
  if (leader === undefined || !affected.every(deniesServing)) return cause;
  const names = joinWithAnd(cause.members);
  return {
    ...cause,
    certainty: 'suspected',
    headline: `the server in ${names} has not joined the leader ${leader.name}`,
    summary: `The server in ${names} listens on the leader's port, but it does not serve, and ${leader.name} leads the quorum.`,
    cause: 'The server has missed the last election, or it has another member list or other ports.',
    steps: [
      createStep(
        'check',
        `Run diagnose again after a minute. If the result is the same, read kubectl logs ${quoteShellArgument(cause.members[0] ?? 'POD')}, and compare the server's configuration with that of ${leader.name}.`,
      ),
    ],
  };
}

/** With OrderedReady, the cause that keeps one pod down also explains why the later pods are missing. */
function checkUnexplainedStop(
  cause: DiagnosedProblem,
  { affected, podCauses, isParallel }: Facts,
): DiagnosedProblem {
  const explained = collectMembers(podCauses.filter(({ follows }) => !follows));
  const follows = affected.every(
    ({ name, phase }, index) =>
      explained.has(name) || (index > 0 && phase === 'Absent' && !isParallel),
  );
  return { ...cause, follows };
}

/** The budget was compared with the remaining replicas, so it fits again once a scale-down is undone. */
function checkBudget(cause: DiagnosedProblem, { members }: Facts): DiagnosedProblem | null {
  return members.some((member) => member.isSurplus && isMemberDown(member)) ? null : cause;
}

/**
 * Puts a member that says that it does not serve ahead of the states and symptoms of members that say
 * that they do. An operator who restarts the first member named would otherwise stop a working voter.
 */
export function putFailingMemberFirst(
  causes: readonly DiagnosedProblem[],
  members: readonly EvaluatedMember[],
): DiagnosedProblem[] {
  const [first] = causes;
  const listAffected = (cause: DiagnosedProblem) =>
    members.filter(({ name }) => cause.members.includes(name));
  const failure = causes.find(
    (cause) => isWarningOrCritical(cause) && listAffected(cause).some(deniesServing),
  );
  if (first === undefined || failure === undefined || first.members.length === 0)
    return [...causes];
  const blamesServingMembers = listAffected(first).every(
    (member) =>
      isServing(member) &&
      (!hasRole(first.code, 'cause') || member.log?.match?.signature.code === first.code),
  );
  if (!blamesServingMembers) return [...causes];
  return [{ ...failure, follows: false }, ...causes.filter((cause) => cause !== failure)];
}
