/** Converts an inspection of the pods to the evidence from which the stop facts are built. */
import { getStopRequirements } from '../../agent/evidence/server/stop-requirements.ts';
import type { Report } from '../../common/model/report.ts';
import { isReadable } from '../../common/model/server-status.ts';
import { getTestedPort } from '../../common/model/test-connection.ts';
import { formatNameList } from '../../common/util/pure/lists.ts';
import {
  awaitDigestChecksOf,
  type DataAgreement,
  type MemberEvidence,
  type StopEvidence,
} from '../../hold/checks/stop-facts.ts';
import { isMemberDown, type ParsedMemberData } from '../diagnose/analyze/evaluate-member.ts';
import type { CollectedPod } from '../diagnose/collect/collection.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import { arePrimariesElsewhere, readReplication } from './data-servers.ts';
import { doesServerStateList, getPodUid, type RolloutMemory } from './memory.ts';

interface Tolerances {
  /** The members that may vote on ports that are not watched. */
  readonly onUnknownPorts: readonly string[];
  /** True if a person has accepted that connections stand in for a status that cannot be read. */
  readonly trustsConnections: boolean;
}

export function collectRolloutEvidence(
  inspection: EnsembleInspectionResult,
  memory: RolloutMemory,
  { onUnknownPorts, trustsConnections }: Tolerances,
): StopEvidence {
  const { parsed, diagnosis, steadyMembers } = inspection;
  const requirements = getStopRequirements(parsed.settings.profile);
  const { clientData } = memory;
  const hasPrimaries = requirements.handover !== 'never' && clientData !== 'absent';
  const doSocketsSuffice = trustsConnections || !requirements.needsStatus;
  const members = parsed.members.map((member): [string, MemberEvidence] => {
    const { name } = member;
    const report = diagnosis.members.find((each) => each.name === name)?.report ?? null;
    const restarts = memory.restarts.get(getPodUid(inspection, name));
    const isAsked = !doSocketsSuffice && isStatusConfigured(inspection, memory, name);
    const status = readStopRisk(member, parsed.members);
    // A hung primary cannot report its role, but it remains the primary until a replica takes over.
    const mayBePrimary =
      requirements.dataCheck === 'data-server' ||
      readAbsence(member, report, false) !== 'confirmed' ||
      !(hasStopped(member, report) || arePrimariesElsewhere(member, parsed.members));
    const replication = hasPrimaries && readReplication(inspection, memory, member, mayBePrimary);
    return [
      name,
      {
        voteEvidence: readVoteEvidence(member, report, isAsked),
        isSteady: steadyMembers.includes(name) && restarts?.steadyAtMs === null,
        absence: onUnknownPorts.includes(name)
          ? 'disputed'
          : readAbsence(member, report, doSocketsSuffice),
        electionPort: isUnreachableInElection(inspection, member, report) ? 'failed' : 'unknown',
        isLogWatched: member.server?.isLogWatched,
        // The sidecar of the stopping pod checks the paths that the other sidecars have tested.
        meshPaths: report?.quorum.meshPaths,
        status: replication
          ? { stopRisk: null, ...status, replication, failover: member.server?.failover }
          : status,
      },
    ];
  });
  return {
    requirements,
    members: new Map(members),
    data: readDataAgreement(inspection, memory),
    clientData,
    testsElectionPorts: false,
    mesh: hasMesh(inspection)
      ? {
          needsTest: getTestedPort(parsed.settings.profile) !== null,
          ownConfiguration: null,
          ...(diagnosis.mesh === 'istio-ambient' && { ambient: { awaitsFollowers: false } }),
        }
      : null,
    isVoterListStated: memory.voterList !== null,
    // A ConfigMap may have changed since the pods started, so it does not displace a server's list.
    earlierVoterList: doesServerStateList(inspection) ? null : memory.voterList,
  };
}

function readDataAgreement(
  { data, parsed }: EnsembleInspectionResult,
  { dataDifferences }: RolloutMemory,
): DataAgreement {
  if (data.kind === 'pending' && dataDifferences > 1) return { kind: 'diverged', minority: [] };
  const unchecked = parsed.members.filter(({ server }) => server?.digestGap === 'pending');
  return data.kind === 'not-comparable' && unchecked.length > 0
    ? awaitDigestChecksOf(formatNameList(unchecked.map(({ name }) => name)))
    : data;
}

export function hasMesh({ diagnosis }: EnsembleInspectionResult): boolean {
  return diagnosis.mesh !== 'none' && diagnosis.mesh !== 'unknown';
}

/** A sidecar also sees faults of the cluster's DNS, and the diagnosis knows which address the peers dial. */
function isUnreachableInElection(
  { diagnosis }: EnsembleInspectionResult,
  { name, probe }: ParsedMemberData,
  report: Report | null,
): boolean {
  const listensElsewhere = diagnosis.causes.some(
    ({ code, certainty, members }) =>
      code === 'listener-address-mismatch' && certainty === 'confirmed' && members.includes(name),
  );
  return probe?.atRisk === true || report?.quorum.atRisk === true || listensElsewhere;
}

/** A server that does not answer may still hold data, so it matters whom the other servers regard as down. */
function readStopRisk(
  { server, addresses }: ParsedMemberData,
  all: readonly ParsedMemberData[],
): MemberEvidence['status'] {
  if (server !== null && isReadable(server)) {
    const { stopRisk, unreadStopRisk, isMarkedDown, isVoteSuspended, redundancy, areVotesUnread } =
      server;
    return { stopRisk, unreadStopRisk, isMarkedDown, isVoteSuspended, redundancy, areVotesUnread };
  }
  const stopRisk = all.find(
    (other) =>
      other.server?.livePeers && other.server.downPeers?.some((one) => !addresses.includes(one)),
  )?.server?.stopRisk;
  return stopRisk ? { stopRisk } : null;
}

/** Returns false if the command's permissions and options, or the server's release, allow no status request. */
function isStatusConfigured(
  inspection: EnsembleInspectionResult,
  { answeringPods }: RolloutMemory,
  name: string,
): boolean {
  const kind = findStatusGap(inspection, name)?.kind;
  return kind !== 'unavailable' && (kind !== 'wants-credentials' || answeringPods.size > 0);
}

export function findStatusGap(
  { collection }: EnsembleInspectionResult,
  name: string,
): CollectedPod['statusGap'] {
  return collection.pods.find(({ facts }) => facts.name === name)?.statusGap;
}

function readVoteEvidence(
  { server, probe }: ParsedMemberData,
  report: Report | null,
  isAsked: boolean,
): MemberEvidence['voteEvidence'] {
  if (server?.isVoteSuspended) return 'none';
  // A report that does not say what it rests on counts only as much as the sockets.
  const bySidecar = server?.state === 'serving' ? 'server' : (probe?.evidence ?? 'sockets');
  const vote = report === null ? probe && bySidecar : report.quorum.evidence;
  if (!vote || vote === 'none') return 'none';
  if (vote === 'server' && (server !== null || isAsked)) return vote;
  return isAsked ? 'unanswered' : 'sockets';
}

function hasStopped(member: ParsedMemberData, report: Report | null): boolean {
  return isMemberDown({ ...member, report }) || (report ?? member.probe)?.role === 'absent';
}

function readAbsence(
  member: ParsedMemberData,
  report: Report | null,
  doSocketsSuffice: boolean,
): MemberEvidence['absence'] {
  const { server, probe } = member;
  // If a server says that it is in a quorum, its sockets must have been misread.
  if (server !== null)
    return server.state === 'serving' && server.role !== 'standalone' ? 'disputed' : 'confirmed';
  if (hasStopped(member, report)) return 'confirmed';
  // Nobody can ask a server whose client port is closed, and it serves nobody.
  if (report?.quorum.fault === 'port-closed') return 'confirmed';
  const isRead = report === null ? probe !== null : member.unread === null;
  return isRead && doSocketsSuffice ? 'confirmed' : 'unknown';
}
