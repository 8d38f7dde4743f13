/** Adds what `rollout` needs to know about each member to the facts from the inspection. */

import { isPeerPort } from '../../common/model/profile.ts';
import { isAccepted, type RiskAcceptance } from '../../common/problems/rollout-risks.ts';
import { buildStopFacts, type StopFacts, type StopMember } from '../../hold/checks/stop-facts.ts';
import type { DiagnosedMember, EnsembleDiagnosis } from '../diagnose/analyze/schema.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import { type AccessProblem, findAccessProblem } from './access-problems.ts';
import { collectRolloutEvidence, findStatusGap } from './evidence.ts';
import { getPodUid, type RolloutMemory } from './memory.ts';
import { listFailedMembersOnUnknownPorts } from './unknown-ports.ts';

export interface RolloutMember extends StopMember {
  /**
   * The pod names of the voting members according to this member, or `null` if they are unknown. A list
   * that was assumed from another pod does not count, because the pods may have read different ConfigMaps.
   */
  readonly voters: readonly string[] | null;
  /**
   * The fault and the connected peers of a member that does not serve. If they change, an election may
   * be about to succeed.
   */
  readonly symptoms: readonly string[];
  /** A short description of what is wrong with the member. */
  readonly problem: string | null;
  /** Why the server returned no status, and what would change that. Null if it did, or was not asked. */
  readonly statusGap: string | null;
  readonly accessProblem: AccessProblem | null;
  /** True if the server's own status says that it does not serve, or its status requests time out. */
  readonly hasBadStatus: boolean;
  /** True if the server has rejoined, and has yet to get its vote back. */
  readonly awaitsVote: boolean;
  /** Whether the server accepts writes on its own, although the StatefulSet has other members. */
  readonly standalone: 'confirmed' | 'suspected' | null;
  /** True if the server does not listen on the expected ports, but may work on others. */
  readonly usesUnknownPorts: boolean;
  /** True if the server would use other peer ports after a restart. */
  readonly hasOtherPeerPorts: boolean;
}

const MIN_VOTERS_FOR_STOP = 3;
const UNREAD_VOTES =
  'the server has not shown which members vote; check that rollout has a login that may read them';

/** Returns the facts on which an eviction may rely, and a description of each pod's member. */
export function describeRolloutMembers(
  inspection: EnsembleInspectionResult,
  memory: RolloutMemory,
  acceptance: RiskAcceptance,
): { readonly facts: StopFacts; readonly members: readonly RolloutMember[] } {
  const { collection, diagnosis, parsed } = inspection;
  const onUnknownPorts = isAccepted(acceptance, 'unknown-ports')
    ? []
    : listFailedMembersOnUnknownPorts(inspection);
  const trustsConnections = isAccepted(acceptance, 'status-unreadable');
  const facts = buildStopFacts(
    inspection.facts,
    collectRolloutEvidence(inspection, memory, { onUnknownPorts, trustsConnections }),
  );
  const nonVoters = listPermanentNonVoters(inspection, memory);
  const members = collection.pods.flatMap(({ facts: { name } }): RolloutMember[] => {
    const member = facts.members.find((each) => each.name === name);
    const diagnosed = diagnosis.members.find((each) => each.name === name);
    if (member === undefined || diagnosed === undefined)
      throw new Error(`the inspection did not describe the member ${name}`);
    const { list, server } = parsed.members.find((each) => each.name === name) ?? {};
    const votesWithClosedPort =
      member.vote !== 'none' && diagnosed.report?.quorum.fault === 'port-closed';
    // The options have worked for such a server, so its failure may end by itself.
    const hasStoppedAnswering =
      findStatusGap(inspection, name) !== undefined &&
      memory.answeringPods.has(getPodUid(inspection, name));
    return [
      {
        ...member,
        voters: list?.source === 'assumed' ? null : diagnosed.voters,
        symptoms: member.serving ? [] : listSymptoms(diagnosed, diagnosis),
        problem: describeProblem(diagnosed, diagnosis),
        statusGap:
          findStatusGap(inspection, name)?.reason ??
          (member.status?.areVotesUnread ? UNREAD_VOTES : null),
        accessProblem: hasStoppedAnswering ? null : findAccessProblem(inspection, name),
        hasBadStatus: server?.state === 'not-serving' || server?.state === 'unresponsive',
        awaitsVote:
          facts.requirements.rejoinsWithoutVote && !member.isVoter && !nonVoters.includes(name),
        standalone: collection.pods.length > 1 ? detectStandalone(diagnosed, inspection) : null,
        usesUnknownPorts: votesWithClosedPort || onUnknownPorts.includes(name),
        // Only the leader's listeners show its port, but its followers use that port too.
        hasOtherPeerPorts: parsed.portDifferences.some(
          ({ pod, configured }) =>
            (pod === name ||
              (configured.listens === 'leader' &&
                member.vote !== 'none' &&
                member.serving !== false)) &&
            isPeerPort(configured),
        ),
      },
    ];
  });
  return { facts, members };
}

/** A member that had no vote before the first eviction is meant to have none, unless too few others vote. */
function listPermanentNonVoters(
  { parsed }: EnsembleInspectionResult,
  { initialNonVoters }: RolloutMemory,
): readonly string[] {
  const initial = initialNonVoters ?? [];
  return parsed.members.length - initial.length >= MIN_VOTERS_FOR_STOP ? initial : [];
}

function listSymptoms({ name, report }: DiagnosedMember, { causes }: EnsembleDiagnosis): string[] {
  const isHung = causes.some(({ code, members }) => code === 'hung' && members.includes(name));
  const { peers = [], links = [] } = report ?? {};
  const linked = peers.filter(({ status }) => status === 'linked').map((peer) => peer.name);
  // The report may not list a voter outside the StatefulSet, but its connections show its address.
  // A connection whose address a mesh proxy hides adds nothing if the report lists peers.
  const unlisted = links
    .filter(({ state, peer }) => state === 'up' && (peer !== null || peers.length === 0))
    .map(({ peer }) => peer ?? 'unknown')
    .filter((address) => !peers.some(({ addresses }) => addresses.includes(address)));
  const connected = [...linked, ...unlisted];
  return [isHung ? 'hung' : (report?.quorum.fault ?? 'no fault'), ...new Set(connected.toSorted())];
}

function detectStandalone(
  { name, report, voters }: DiagnosedMember,
  { parsed, diagnosis }: EnsembleInspectionResult,
): RolloutMember['standalone'] {
  const server = parsed.members.find((member) => member.name === name)?.server ?? null;
  if (server?.role === 'standalone') return 'confirmed';
  // A server whose list names only itself is a quorum of one, with the same effect on its data.
  const countsOnlyItself =
    server?.role === 'leader' && voters?.length === 1 && report?.quorum.size === 1;
  if (countsOnlyItself && diagnosis.members.some((other) => (other.voters?.length ?? 0) > 1))
    return 'confirmed';
  const hasOnlyClientPort = report?.role === 'unknown' && report.inQuorum === false;
  const hasAnswered = server !== null && server.state !== 'unresponsive';
  return !hasAnswered && hasOnlyClientPort ? 'suspected' : null;
}

function describeProblem(
  { name, troubles, unread }: DiagnosedMember,
  { causes, gaps }: EnsembleDiagnosis,
): string | null {
  const cause = causes.find(
    // Skip `voter-lists-differ`, because that problem is expected while voters are being added or
    // removed, and does not explain why this member is unhealthy.
    ({ code, members, severity }) =>
      severity !== 'info' && code !== 'voter-lists-differ' && members.includes(name),
  );
  return (
    troubles[0] ??
    cause?.headline ??
    unread ??
    gaps.find((gap) => gap.startsWith(`${name}:`)) ??
    null
  );
}
