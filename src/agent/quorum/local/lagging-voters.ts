/**
 * In some systems only the leader knows which voters are still catching up. Its sidecar gives those
 * peers the status `syncing`, and their own sidecars read that status from the leader's report.
 */
import { getFirstDnsLabel } from '../../../common/model/member-names.ts';
import { doFollowersFetch } from '../../../common/model/profile.ts';
import type { PeerReport } from '../../../common/model/report.ts';
import type { Address } from '../../../common/model/socket.ts';
import type { QuorumEvaluationInput } from '../input.ts';

/** Returns the addresses of hosts that the local server's status names. */
export function resolveReportedHosts(
  hosts: readonly string[],
  { observation, members }: Pick<QuorumEvaluationInput, 'observation' | 'members'>,
): Address[] {
  return hosts.flatMap((host) => {
    const resolved = observation.names.get(host)?.addresses ?? [];
    // The CLI cannot resolve the cluster's DNS names, so a host also matches by its pod name.
    const samePod = members.filter(({ name }) => getFirstDnsLabel(name) === getFirstDnsLabel(host));
    const byName = samePod.length === 1 ? samePod.flatMap(({ addresses }) => addresses) : [];
    return [host, ...resolved, ...byName];
  });
}

/** Returns true if the sidecar of the leader reports that the local member is still syncing. */
export function isSyncingAccordingToLeader(input: QuorumEvaluationInput): boolean {
  return hasStatusInLeaderReport(input, 'syncing');
}

/**
 * Returns true if the local member fetches from a leader whose sidecar has not yet reported it as
 * connected. The member's own server names a leader even while it is far behind.
 */
export function isAwaitingLeaderReport(input: QuorumEvaluationInput): boolean {
  const { settings, observation } = input;
  const fetches = doFollowersFetch(settings.profile.quorum);
  return (
    fetches && observation.queryResults.peers !== null && !hasStatusInLeaderReport(input, 'linked')
  );
}

function hasStatusInLeaderReport(
  { observation, sockets }: QuorumEvaluationInput,
  wanted: PeerReport['status'],
): boolean {
  return [...(observation.queryResults.peers?.answer.answers.values() ?? [])].some(
    (response) =>
      response.kind === 'answered' &&
      response.report.schema === 'same' &&
      response.report.leads === true &&
      response.report.peers.entries.some(
        ({ status, addresses }) =>
          status === wanted && addresses.some((one) => sockets.podAddresses.includes(one)),
      ),
  );
}
