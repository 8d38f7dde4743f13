import { isLocalPodDnsName, type PodIdentity } from '../../../common/model/names.ts';
import { isPeerPort } from '../../../common/model/profile.ts';
import { getReadinessOverride, type Readiness } from '../../../common/model/readiness.ts';
import type { Ensemble } from '../../../common/model/settings.ts';
import { getConditionAge } from '../conditions.ts';
import type { QuorumRuleInput } from '../connections/peer-table.ts';
import { evaluateReachability } from '../connections/reachability.ts';
import type { EnsembleEvaluation } from '../ensemble/evaluate-ensemble.ts';
import { listOwnVoterLists } from '../ensemble/quorum-model.ts';
import { isNewVoterRiskingSplitBrain } from '../ensemble/split-brain.ts';
import { areVotersAssumed } from '../local/assumed-voters.ts';
import { isListening } from '../local/in-quorum.ts';
import { isAwaitingLeaderReport } from '../local/lagging-voters.ts';
import type { QuorumStatus } from '../local/quorum-status.ts';
import { isServerFaultTheOnlyProblem } from '../local/quorum-status.ts';
import { getFreshServerStatus } from '../local/server-faults.ts';
import {
  getMajoritySize,
  listRequiredPorts,
  type Member,
  resolveMembers,
} from '../members/resolve-members.ts';
import { doesLostShardNeedPod } from './lost-shard.ts';
import {
  findMissingPodBlockedByReadiness,
  type MissingPodInput,
  type MissingPodState,
  updateMissingPodState,
} from './missing-pod.ts';

interface ReadinessInput extends QuorumRuleInput, EnsembleEvaluation {
  readonly quorumStatus: QuorumStatus;
  readonly configuredEnsemble: Ensemble;
}

/** The state that the readiness evaluation needs from the previous scan. */
export interface ReadinessState {
  readonly readiness: Readiness;
  readonly bootstrap: BootstrapReadinessState;
  readonly missingPods: MissingPodState;
  /** True once this member was seen in a quorum. */
  readonly everInQuorum: boolean;
}

/** A readiness decision before its start time (`sinceMs`) is added. */
type ReadinessResult = Readiness extends infer Kind
  ? Kind extends Readiness
    ? Omit<Kind, 'sinceMs'>
    : never
  : never;

/**
 * Decides whether the pod is ready. Normally, a member is ready only while it is in a quorum. Two
 * exceptions prevent a StatefulSet from deadlocking at startup: a member is also ready if DNS would
 * otherwise not publish its name (the bootstrap rule), or if the controller would otherwise not
 * create a missing pod (the missing-pod rule).
 */
export function evaluateReadiness(
  input: ReadinessInput,
  before: ReadinessState,
): Omit<ReadinessState, 'everInQuorum'> {
  const { settings, sockets, members, observation } = input;
  const { nowMs } = observation;
  const required = listRequiredPorts(settings.profile, members);
  const portsListen = required.every(({ role }) => isListening(sockets, role));
  const fromQuorum = evaluateQuorumReadiness(input, before.readiness);
  const bootstrap = updateBootstrap(input, before, fromQuorum.kind === 'ready', portsListen);
  const pods = toMissingPodInput(input, before.everInQuorum);
  const missingPods = updateMissingPodState(before.missingPods, pods, fromQuorum.kind === 'ready');
  const pod = canAwaitPod(input, fromQuorum)
    ? findMissingPodBlockedByReadiness(pods, missingPods)
    : null;
  let result = fromQuorum;
  if (bootstrap.kind === 'given' && portsListen) result = { kind: 'ready', by: 'bootstrap' };
  else if (pod !== null) result = { kind: 'ready', by: 'missing-pod', pod };
  // Keep a newly added pod unready if its voter list risks a split brain. This stops the rollout
  // before the StatefulSet controller replaces any original member.
  if (
    !hasJoinedByReconfiguration(input) &&
    isNewVoterRiskingSplitBrain(listOwnVoterLists(input.model.members), settings.podName)
  )
    result = { kind: 'out' };
  const isSame = result.kind === before.readiness.kind;
  const sinceMs = isSame ? before.readiness.sinceMs : nowMs;
  return { readiness: { ...result, sinceMs }, bootstrap, missingPods };
}

/**
 * Returns true if the local server serves with a member list that the quorum has committed, and no
 * second leader exists. A shorter list in a peer's report is then only the outdated configuration
 * of that peer's sidecar.
 */
function hasJoinedByReconfiguration({ observation, view }: ReadinessInput): boolean {
  const status = getFreshServerStatus(observation)?.status;
  return status?.isMemberListDynamic === true && view.leaders.length <= 1;
}

/**
 * Computes readiness from the quorum alone. A member in a quorum becomes ready as soon as its
 * server reports that it is serving, or otherwise after `settings.settleMs`. It becomes unready as
 * soon as it loses the quorum or its server stops serving.
 */
function evaluateQuorumReadiness(input: ReadinessInput, before: Readiness): ReadinessResult {
  const { quorumStatus, history, observation, settings } = input;
  const { nowMs } = observation;
  const wasReady = before.kind === 'ready' && getReadinessOverride(before) === null;
  // The loss of members that may all be replicas is no evidence that a ready member has stopped serving.
  if (quorumStatus.inQuorum.kind === 'unknown')
    return wasReady && quorumStatus.inQuorum.reason === 'assumed-voters'
      ? before
      : { kind: 'unknown' };
  const server = getFreshServerStatus(observation);
  if (quorumStatus.inQuorum.kind === 'out') {
    return {
      kind:
        isServerFaultTheOnlyProblem(quorumStatus) && server?.status.state === 'not-serving'
          ? 'awaiting-server'
          : 'out',
    };
  }
  // The waiting period before the member becomes ready restarts whenever it rejoins the quorum, for
  // example in a different role.
  const joined = getConditionAge(history, `in-quorum ${quorumStatus.basis}`);
  if (quorumStatus.serving === 'not-seen') return { kind: 'unknown' };

  if (wasReady && (joined.scans > 1 || areVotersAssumed(input))) return before;
  // Ignore a server status from before the member joined, because it may describe an earlier
  // quorum.
  const serves = server?.status.state === 'serving' && server.atMs >= joined.sinceMs;
  const mayLag = quorumStatus.role === 'learner' && isAwaitingLeaderReport(input);
  if (serves && !mayLag) return { kind: 'ready', by: 'server' };
  const untilMs = joined.sinceMs + settings.settleMs;
  return nowMs >= untilMs ? { kind: 'ready', by: 'settled' } : { kind: 'settling', untilMs };
}

/**
 * How long this pod's own DNS name must fail to resolve before the sidecar assumes a deadlock, in
 * which DNS publishes only ready pods and the pods need DNS to become ready.
 */
const DNS_DEADLOCK_AFTER_MS = 30_000;
/**
 * The maximum time for which a new member without a quorum is reported as ready so that DNS
 * publishes its name.
 */
const MAX_BOOTSTRAP_MS = 600_000;

/**
 * Decides whether a new member is reported as ready without a quorum (the bootstrap rule). If DNS
 * publishes only ready pods, the member must become ready before its peers can find it. The rule
 * starts if the pod's name does not resolve. It stays active after the name is published, until the
 * member is ready because of its quorum or `MAX_BOOTSTRAP_MS` has passed.
 */
function updateBootstrap(
  { settings, members, quorumStatus, observation: { nowMs } }: ReadinessInput,
  { bootstrap: before, everInQuorum }: ReadinessState,
  isReadyAnyway: boolean,
  portsListen: boolean,
): BootstrapReadinessState {
  const isIn = quorumStatus.inQuorum.kind === 'in';
  const isLost = everInQuorum && !isIn;
  if (!settings.bootstrap || before.kind === 'ended' || isReadyAnyway || isLost) {
    return { kind: 'ended' };
  }
  if (before.kind === 'given') {
    return nowMs - before.sinceMs >= MAX_BOOTSTRAP_MS ? { kind: 'ended' } : before;
  }
  const answer = findLocalMemberMissingFromDns(members, settings.identity)?.answer;
  const isDeadlock =
    answer?.kind === 'unpublished' && nowMs - answer.sinceMs >= DNS_DEADLOCK_AFTER_MS;
  return !isIn && portsListen && isDeadlock ? { kind: 'given', sinceMs: nowMs } : before;
}

/**
 * Returns this member if DNS does not publish its name. A configured name that is known not to be
 * the pod's, for example because `--service` is wrong, is ignored because DNS would never publish
 * it.
 */
export function findLocalMemberMissingFromDns(
  members: readonly Member[],
  identity: PodIdentity,
): Member | null {
  const self = members.find((member) => member.self);
  if (self?.answer?.kind !== 'unpublished') return null;
  return identity.kind === 'unknown' || isLocalPodDnsName(self.name, identity) ? self : null;
}

/**
 * Returns true if this member is eligible to be reported as ready without a quorum so that the
 * StatefulSet controller creates a missing pod. Its server must listen on the peer ports, and its
 * own DNS name must resolve.
 */
function canAwaitPod(
  { settings, sockets, members, quorumStatus }: ReadinessInput,
  { kind }: ReadinessResult,
): boolean {
  // `settings.bootstrap` is meant for Services that publish only ready pods. A name that does not
  // resolve may then belong to a pod that exists but is not ready, so DNS cannot prove that a pod
  // is missing.
  if (settings.bootstrap || kind === 'ready' || kind === 'unknown') return false;
  // Do not require ports that a running server may keep closed. Some servers open their peer port
  // only after an operator has initialized the cluster, and the pods must exist before that.
  const peerPorts = listRequiredPorts(settings.profile, members).filter(
    (spec) => isPeerPort(spec) && spec.closedWhile === undefined,
  );
  return (
    quorumStatus.role !== 'absent' &&
    peerPorts.every(({ role }) => isListening(sockets, role)) &&
    members.some(({ self, answer }) => self && answer?.kind === 'published')
  );
}

function toMissingPodInput(input: ReadinessInput, everInQuorum: boolean): MissingPodInput {
  const { settings, observation, sockets, configuredEnsemble: ensemble } = input;
  // Use the configured member list, because it corresponds to the StatefulSet's pods. The server's
  // own list may omit a missing pod or contain its old address.
  const members = resolveMembers(
    ensemble,
    observation.names,
    settings.podName,
    sockets.podAddresses,
  );
  const majority = getMajoritySize({ ...settings, ensemble });
  const siblings = members
    .filter(({ self }) => !self)
    .map((member) => {
      const response = observation.queryResults.peers?.answer.answers.get(member.name);
      return {
        name: member.name,
        isVoter: !member.observer,
        dns: member.answer,
        isReachable: evaluateReachability(input, member) === 'answered',
        inQuorum: response?.kind === 'answered' ? response.report.inQuorum : null,
      };
    });
  const { podManagementPolicy } = settings;
  const { nowMs } = observation;
  const lacksShardPod = doesLostShardNeedPod(input, members);
  const name = members.find(({ self }) => self)?.name ?? settings.podName;
  return { name, podManagementPolicy, siblings, majority, lacksShardPod, everInQuorum, nowMs };
}

/**
 * The state of the bootstrap rule, which reports a new member as ready without a quorum so that DNS
 * publishes its name and its peers can find it. The rule has not been needed yet (`waiting`), is in
 * effect (`given`), or is disabled until the sidecar restarts (`ended`).
 */
export type BootstrapReadinessState =
  | { readonly kind: 'waiting' }
  | { readonly kind: 'given'; readonly sinceMs: number }
  | { readonly kind: 'ended' };
