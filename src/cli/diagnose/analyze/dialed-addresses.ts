/**
 * Compares each member's listeners with the address that its peers dial. `diagnose` does not look up
 * the members' names, so a member's own report assumes that every address of its pod is dialed.
 */
import { type DnsAnswers, UNKNOWN_POD } from '../../../common/model/names.ts';
import { listPeerPorts } from '../../../common/model/profile.ts';
import type { Finding } from '../../../common/model/report.ts';
import { ONE_SHOT_SETTINGS } from '../../../common/model/settings.ts';
import { type Address, isIPv6 } from '../../../common/model/socket.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  evaluateMemberQuorumState,
  isInQuorum,
} from './evaluate-member.ts';
import { listLoggedEndpoints } from './logged-endpoints.ts';

/** Returns a member's findings, in which a mismatched listener rests on what the other members dial. */
export function listFindingsWithDialedAddresses(
  member: EvaluatedMember,
  context: AnalysisContext,
): readonly Finding[] {
  const own = member.report?.findings ?? [];
  const mismatch = findListenerMismatch(member, context);
  // The assumed addresses do not justify a suspicion, because the members may use a second network.
  const kept = own.filter(
    (finding) => !isMismatch(finding) || (mismatch === null && finding.certainty === 'confirmed'),
  );
  return mismatch === null ? kept : [mismatch, ...kept];
}

function isMismatch({ code }: Finding): boolean {
  return code === 'listener-address-mismatch';
}

function findListenerMismatch(member: EvaluatedMember, context: AnalysisContext): Finding | null {
  const resolved = context.members.flatMap(({ probe, publishedAddresses = [] }) => [
    ...publishedAddresses,
    ...(probe?.peers.entries ?? []).flatMap(({ addresses }) => addresses),
  ]);
  // A client that has a choice uses only one address of a name, so its attempts explain only a failure.
  const attempted = isInQuorum(member) === true ? [] : listAttemptedAddresses(context);
  const mismatch = findMismatchAt([...resolved, ...attempted], attempted, member, context);
  if (mismatch !== null || resolved.length === 0) return mismatch;
  const preferred = findMismatchAt(attempted, attempted, member, context);
  return (
    preferred && {
      ...preferred,
      cause:
        "The members' names resolve to several addresses, and the servers dial one on which this server does not listen. A JVM does so with -Djava.net.preferIPv6Addresses=true.",
    }
  );
}

/** Evaluates the member as if its peers dialed only the `known` addresses and their families. */
function findMismatchAt(
  known: readonly Address[],
  attempted: readonly Address[],
  member: EvaluatedMember,
  { members, profile }: AnalysisContext,
): Finding | null {
  if (known.length === 0 || member.report === null) return null;
  const names = inferDnsAnswers(members, known);
  const reads = member.reads.map((read) => ({
    ...read,
    observation: { ...read.observation, names },
  }));
  const { report } = evaluateMemberQuorumState(
    { ...member, reads, ensemble: listPodsAsMembers(member, members) },
    {
      ...ONE_SHOT_SETTINGS,
      profile,
      ensemble: member.ensemble,
      podName: member.name,
      identity: UNKNOWN_POD,
      service: { from: 'none' },
      mesh: member.report.mesh.kind,
      serverUids: [],
      leaderServes: null,
    },
  );
  const finding = report?.findings.find(isMismatch);
  if (finding === undefined) return null;
  // The sidecars can list the default network while the servers use a second one.
  const isAttempted = [...names.values()].some(({ addresses }) =>
    addresses.some((address) => attempted.includes(address)),
  );
  return finding.certainty === 'confirmed' || isAttempted ? finding : null;
}

/**
 * Selects the addresses of each pod that its peers dial. One Service publishes all pods, so an address
 * family that is known for one pod applies to the others. An address on a second network must be known itself.
 */
function inferDnsAnswers(
  members: readonly EvaluatedMember[],
  known: readonly Address[],
): DnsAnswers {
  const published = members.flatMap(({ addresses }) =>
    addresses.filter((one) => known.includes(one)),
  );
  const families = new Set(published.map(isIPv6));
  return new Map(
    members.map(({ name, addresses: primary, report }) => {
      const addresses = (report?.member.addresses ?? primary).filter((address) =>
        primary.includes(address) ? families.has(isIPv6(address)) : known.includes(address),
      );
      return [name, { kind: 'published', addresses, atMs: 0 }];
    }),
  );
}

/** The pods stand for the members if only their number is known, as when some voters run elsewhere. */
function listPodsAsMembers(
  { ensemble }: EvaluatedMember,
  members: readonly EvaluatedMember[],
): EvaluatedMember['ensemble'] {
  if (ensemble.kind === 'members') return ensemble;
  return {
    kind: 'members',
    members: members.map(({ name }) => ({ name, literal: false, observer: false })),
  };
}

/** Lists the addresses at which the servers have dialed a peer port, according to their sockets and logs. */
function listAttemptedAddresses({ members, profile }: AnalysisContext): Address[] {
  const ports = listPeerPorts(profile);
  return members.flatMap(({ addresses, reads, log }) => {
    const connected = reads.flatMap(({ table }) => table.connections).map(({ remote }) => remote);
    const logged = listLoggedEndpoints([
      ...(log?.match?.lines ?? []),
      ...(log?.unrecognized ?? []),
      ...(log?.tail ?? []),
    ]);
    // A server also logs the address that it has bound.
    return [...connected, ...logged]
      .filter(({ address, port }) => ports.includes(port) && !addresses.includes(address))
      .map(({ address }) => address);
  });
}
