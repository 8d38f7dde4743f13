import { formatNameList } from '../model/lists.ts';
import { compareNames } from '../model/member-names.ts';
import type { ShutdownRequestState } from '../model/vocabulary.ts';
import { type ClusterQuorumState, checkQuorumIfMembersStop } from './ensemble/quorum-model.ts';
import { computeMajorityThreshold } from './members.ts';

export interface StopDecisionInput {
  readonly model: ClusterQuorumState;
  /** The name of the member whose pod is terminating, as it appears in `model.members`. */
  readonly name: string;
  /**
   * The number of voters in the sidecar's configuration. It can exceed the number that the server
   * reports, because some servers remove failed voters from their list.
   */
  readonly configuredSize: number | null;
  /**
   * The reason why the local server is unsafe to stop even if a majority remains. The reason comes
   * from the server's status response. Null if there is no such risk.
   */
  readonly stopRisk: string | null;
  /** How long the member has been out of the quorum, or null if it is not known to be out. */
  readonly outForMs: number | null;
  /**
   * The other voters whose pods are also terminating. All sidecars sort them by `pod`, so they
   * agree on which member stops first.
   */
  readonly stopping: readonly {
    readonly name: string;
    readonly pod: string;
    readonly state: ShutdownRequestState;
  }[];
  /**
   * The voters whose sidecars responded earlier but now time out. They are treated as lost,
   * although the leader may not have noticed that yet.
   */
  readonly unresponsive: readonly string[];
  /**
   * The voters that rejoined the quorum moments ago. They are not relied on yet, because a voter
   * that keeps joining and dropping out looks healthy for a second at a time.
   */
  readonly rejoined: readonly string[];
  /** The voters that could not help to elect a new leader, because their election port is blocked. */
  readonly electionPortBlocked: readonly string[];
  /**
   * How many times this sidecar has polled all other sidecars since its server was asked to stop.
   * Null if it does not poll them.
   */
  readonly rounds: number | null;
}

/**
 * Whether the server of a terminating pod may stop now (`allowed`) or must wait to preserve the
 * quorum (`held`). `reason` is phrased so that it can follow "because" in a message.
 */
export type StopDecision = { readonly kind: 'allowed' | 'held'; readonly reason: string };

/**
 * How many times the other sidecars must be polled before a server may stop. By then, every sidecar
 * knows which other members are terminating at the same time.
 */
const MIN_ROUNDS = 2;
/**
 * If no voter works and the local member has been out of the quorum for this long, its server may
 * stop, because further waiting is unlikely to restore the quorum.
 */
const MAX_ELECTION_MS = 60_000;

/**
 * Decides whether the server of a terminating pod may stop now or must wait to preserve the quorum.
 * The server may stop if the cluster's state is unknown. If several pods terminate at once, the one
 * whose name sorts first stops first.
 */
export function decideIfServerMayStop(evidence: StopDecisionInput): StopDecision {
  const { model, name, configuredSize, stopRisk, outForMs, stopping, rounds } = evidence;
  const { size, majority, members } = model;
  const self = members.find((member) => member.name === name);
  if (self?.isVoter === false)
    return stopRisk === null ? allow('this member has no vote') : hold(stopRisk);
  if (size === null || majority === null)
    return allow('it is unknown how many members the quorum needs');
  // Use the larger of the configured and the reported cluster size. Some servers remove a failed
  // voter from their list, but the shutdown must still wait for that voter to return.
  const fullSize = Math.max(size, configuredSize ?? 0);
  if (fullSize <= computeMajorityThreshold(fullSize))
    return allow(
      `an ensemble of ${size} loses its quorum if any member stops, so waiting would not help`,
    );
  if (self === undefined || self.state === 'unknown')
    return allow('it is unknown whether this member is in a quorum');
  if (model.workingVoters === 0 && outForMs !== null && outForMs >= MAX_ELECTION_MS) {
    return allow(`this member has been out of the quorum for ${Math.round(outForMs / 1000)} s`);
  }
  if (rounds !== null && rounds < MIN_ROUNDS)
    return hold('quorum-probe is still checking whether other members are also stopping');
  // If more voters than a majority are terminating, the StatefulSet is being deleted or scaled
  // down, so waiting cannot preserve the quorum.
  if (stopping.length + 1 > majority)
    return allow(
      `${stopping.length + 1} of the ${size} voters are stopping, so waiting cannot preserve the quorum`,
    );
  if (stopRisk !== null && self.state === 'working') return hold(stopRisk);
  return decideByRemainingVoters(evidence, majority);
}

function decideByRemainingVoters(
  { model, name, stopping, unresponsive, rejoined, electionPortBlocked }: StopDecisionInput,
  majority: number,
): StopDecision {
  const ahead = stopping.filter(
    ({ pod, state }) => state === 'going' || compareNames(pod, name) < 0,
  );
  const leaving = [name, ...unresponsive, ...ahead.map((member) => member.name)];
  const { outcome, remaining } = checkQuorumIfMembersStop(model, leaving);
  const needsAnyOf = (voters: readonly string[]): boolean =>
    outcome !== 'lost' &&
    checkQuorumIfMembersStop(model, [...leaving, ...voters]).outcome === 'lost';
  if (needsAnyOf(rejoined)) return hold('a voter that the quorum needs rejoined only moments ago');
  if (needsAnyOf([...rejoined, ...electionPortBlocked]))
    return hold(
      `the election port of ${formatNameList(electionPortBlocked)} does not respond, so the remaining voters may be unable to elect a new leader; check the NetworkPolicies`,
    );
  if (outcome === 'kept')
    return allow(`${remaining} working voters remain, and a majority needs ${majority}`);
  if (outcome === 'unknown')
    return allow('it is unknown whether enough of the other voters are in the quorum');
  const first = ahead.at(-1);
  const queue = first === undefined ? '' : `; ${first.pod} stops first`;
  if (model.workingVoters > 0) {
    const voters = remaining === 1 ? 'voter' : 'voters';
    const [pair] = model.unreachablePairs;
    const partition = pair === undefined ? '' : `; ${pair.join(' and ')} cannot reach each other`;
    return hold(
      `${remaining} working ${voters} would remain, and a majority needs ${majority}${partition}${queue}`,
    );
  }
  // There is currently no quorum, so count the other voters that may be running. The local server
  // must wait only if they need its vote to form a new quorum.
  const candidates = model.members.filter(
    (member) => member.isVoter && member.reason !== 'absent' && !leaving.includes(member.name),
  ).length;
  if (candidates >= majority)
    return allow(`${candidates} other voters can form a quorum without this member`);
  if (candidates + 1 < majority)
    return allow('too few voters are running to form a quorum, even with this member');
  return hold(`the other voters cannot form a majority of ${majority} without this member${queue}`);
}

function allow(reason: string): StopDecision {
  return { kind: 'allowed', reason };
}

function hold(reason: string): StopDecision {
  return { kind: 'held', reason };
}
