/** Adds what `rollout` needs to know about each member to the facts from the inspection. */

import { findServerContainerState } from '../inspection/analyze/evaluate-member.ts';
import type { DiagnosedMember, EnsembleDiagnosis } from '../inspection/analyze/schema.ts';
import { findQuorumProbeSidecarPort } from '../inspection/collect/detect-profile.ts';
import { listPodsOnUnknownPorts } from '../inspection/collect/ports-in-use.ts';
import type { EnsembleInspectionResult } from '../inspection/inspect.ts';
import { MESH_DETECTION_PORTS } from '../links/mesh.ts';
import { isPeerPort } from '../model/profile.ts';
import { doubtMember, type MemberFacts } from '../quorum/ensemble/member-facts.ts';
import { type EnsembleFacts, reviseMembers } from '../quorum/ensemble/quorum-model.ts';

export interface RolloutMember extends MemberFacts {
  /** The pod names of the voting members according to this member, or `null` if they are unknown. */
  readonly voters: readonly string[] | null;
  readonly isHung: boolean;
  /** A short description of what is wrong with the member. */
  readonly problem: string | null;
  /** Whether the server accepts writes on its own, although the StatefulSet has other members. */
  readonly standalone: 'confirmed' | 'suspected' | null;
  /** True if the server is connected with other members but does not listen on the expected ports. */
  readonly usesUnknownPorts: boolean;
  /** True if the server would use other peer ports after a restart. */
  readonly hasOtherPeerPorts: boolean;
}

interface Trust {
  /** If true, a member that has not responded to a status request may still be syncing. */
  readonly hasServerStatus: boolean;
  /** If true, connections on ports that the profile does not know are no sign of a vote. */
  readonly trustsKnownPorts: boolean;
}

/** Returns the facts on which an eviction may rely, and a description of each pod's member. */
export function describeRolloutMembers(
  inspection: EnsembleInspectionResult,
  { hasServerStatus, trustsKnownPorts }: Trust,
): { readonly facts: EnsembleFacts; readonly members: readonly RolloutMember[] } {
  const { collection, diagnosis, parsed } = inspection;
  const onUnknownPorts = trustsKnownPorts ? [] : listFailedMembersOnUnknownPorts(inspection);
  const withStatus = collection.pods.flatMap(({ facts, server }) => (server ? facts.name : []));
  // Without a status request, connections that nobody accepts may be the only sign of a hang.
  const backlogged = diagnosis.members
    .filter(({ report }) => report?.findings.some(({ code }) => code === 'accept-queue-backlog'))
    .map(({ name }) => name);
  const facts = reviseMembers(inspection.facts, (member) => {
    const { name, serving } = member;
    if (onUnknownPorts.includes(name))
      return { ...member, running: true, vote: 'guessed', serving: null, reason: null };
    const isDoubted = hasServerStatus ? !withStatus.includes(name) : backlogged.includes(name);
    return serving && isDoubted ? doubtMember(member) : member;
  });
  const members = collection.pods.flatMap(({ facts: { name } }): RolloutMember[] => {
    const member = facts.members.find((each) => each.name === name);
    const diagnosed = diagnosis.members.find((each) => each.name === name);
    if (member === undefined || diagnosed === undefined)
      throw new Error(`the inspection did not describe the member ${name}`);
    const votesWithClosedPort =
      member.vote !== 'none' && diagnosed.report?.quorum.fault === 'port-closed';
    return [
      {
        ...member,
        voters: diagnosed.voters,
        isHung:
          diagnosed.report?.quorum.fault === 'hung' ||
          diagnosis.causes.some(({ code, members }) => code === 'hung' && members.includes(name)),
        problem: describeProblem(diagnosed, diagnosis),
        standalone: collection.pods.length > 1 ? detectStandalone(diagnosed, inspection) : null,
        usesUnknownPorts: votesWithClosedPort || onUnknownPorts.includes(name),
        hasOtherPeerPorts: parsed.portDifferences.some(
          ({ pod, configured }) => pod === name && isPeerPort(configured),
        ),
      },
    ];
  });
  return { facts, members };
}

/** Lists the members that seem to have no vote, but may have one on ports that are not watched. */
function listFailedMembersOnUnknownPorts(inspection: EnsembleInspectionResult): string[] {
  const { located, collection, parsed, diagnosis, facts } = inspection;
  const { profile } = parsed.settings;
  const suspects = facts.members.filter(({ name, vote }) => {
    const member = parsed.members.find((each) => each.name === name);
    const fault = diagnosis.members.find((each) => each.name === name)?.report?.quorum.fault;
    // With the rule `hub`, a follower on an unknown quorum port has all its listeners open.
    const mayBeMisread =
      profile.quorum.kind === 'hub' || fault === 'not-running' || fault === 'port-closed';
    return (
      vote === 'none' &&
      mayBeMisread &&
      member?.server === null &&
      findServerContainerState(member)?.isRunning !== false
    );
  });
  if (suspects.length === 0) return [];
  const sidecarPorts = located.pods.flatMap(
    (pod) => findQuorumProbeSidecarPort(pod, profile) ?? [],
  );
  return listPodsOnUnknownPorts(collection.pods, profile, [
    ...sidecarPorts,
    ...MESH_DETECTION_PORTS,
  ]).filter((name) => suspects.some((member) => member.name === name));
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
  return server === null && hasOnlyClientPort ? 'suspected' : null;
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
