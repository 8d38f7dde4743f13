/** Reports what the test connections and the proxy's configuration show about new connections. */

import { createNameShortener } from '../../../../common/model/member-names.ts';
import type { Report } from '../../../../common/model/report.ts';
import { blocksStop, toCheckResult } from '../../../../common/model/stop-checks.ts';
import { getTestedPort } from '../../../../common/model/test-connection.ts';
import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { formatNameList } from '../../../../common/util/pure/lists.ts';
import {
  checkProxyConfiguration,
  formatMeshResources,
} from '../../../connections/proxy-configuration.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import { assignSeverity, type FindingWithoutSeverity } from '../finding.ts';
import { detectMeshMisconfigurations } from './config.ts';
import { getEnvoyStatus, PROXY_CONFIGURATION_EVIDENCE } from './loopback-delivery.ts';

export function describeMeshPaths(evaluation: Evaluation): Report['quorum']['meshPaths'] {
  const { envoy, meshTest, leaderPortTest } = evaluation.observation.queryResults;
  const { leaderPort, requestsTest } = leaderPortTest ?? {};
  if (!envoy && !meshTest && !leaderPort && !requestsTest) return undefined;
  return {
    ...describeConfiguration(evaluation),
    ...(leaderPort && { leaderPort }),
    ...(requestsTest && { requestsTest }),
  };
}

function describeConfiguration(evaluation: Evaluation): NonNullable<Report['quorum']['meshPaths']> {
  const { envoy, meshTest = null } = evaluation.observation.queryResults;
  const failedPeers = [...(meshTest?.failedPeers ?? [])];
  if (hasKnownFault(evaluation)) return { configuration: 'failed', failedPeers };
  // The peers would otherwise call a stop safe while this member repeats a failed test.
  if (meshTest?.hasUnconfirmedFailure)
    return { configuration: 'unknown', failedPeers, holdsStops: true };
  const { profile } = evaluation.settings;
  const outcome = checkProxyConfiguration(envoy?.answer, profile, meshTest !== null);
  return {
    configuration: toCheckResult(outcome),
    failedPeers,
    ...(blocksStop(outcome) && { holdsStops: true }),
  };
}

function hasKnownFault(evaluation: Evaluation): boolean {
  const findings = detectMeshMisconfigurations(evaluation).map(assignSeverity);
  return findings.some(({ severity }) => severity !== 'info');
}

/** Reports the paths on which test connections fail, unless the configuration already explains why. */
export function detectFailedMeshPaths(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { observation, settings, members, size, majority, quorumStatus } = evaluation;
  const failed = observation.queryResults.meshTest?.failedPeers ?? [];
  const port = getTestedPort(settings.profile);
  if (port === null || failed.length === 0 || hasKnownFault(evaluation)) return null;
  const path = `port ${port} of ${formatNameList(failed.map(createNameShortener(members)))}`;
  const resources = formatMeshResources(getEnvoyStatus(evaluation)?.ports.get(port));
  const details = {
    certainty: 'confirmed',
    evidence: [`repeated test connections to ${path} were closed or got no response`],
    cause: `A mesh resource or a network policy breaks this path.${resources === null ? '' : ` This pod's proxy applies ${resources} to the port.`}`,
    remedy: formatFindingRemedy('mesh-path-failed', { NOTE: resources && `such as ${resources}` }),
  } as const;
  const fault = `new connections through the mesh to ${path} fail`;
  if (quorumStatus.inQuorum.kind === 'out')
    return {
      ...details,
      code: 'mesh-refuses-peers',
      summary: `Members cannot connect because ${fault}.`,
    };
  // If this member still reaches a majority, the fault may be the peer's, whose restart must stay possible.
  const reachesMajority = size !== null && majority !== null && size - failed.length >= majority;
  return {
    ...details,
    code: reachesMajority ? 'mesh-path-failed' : 'quorum-at-risk',
    summary: `The quorum works, but ${fault}. The quorum can be lost at the next election or restart.`,
  };
}

export function detectFailedLeaderPath({
  observation,
  quorumStatus,
}: Evaluation): FindingWithoutSeverity | null {
  const { leaderPortTest, meshTest } = observation.queryResults;
  const port = quorumStatus.role === 'learner' ? quorumStatus.leader?.port : undefined;
  if (port === undefined || !leaderPortTest?.isConfirmed || meshTest?.failedPeers.length)
    return null;
  return {
    code: 'mesh-path-failed',
    certainty: 'confirmed',
    summary: `The quorum works, but new connections through the mesh to port ${port} of the leader fail. The quorum can be lost at the next election or restart.`,
    evidence: [
      `repeated test connections to port ${port} of the leader were closed or got no response`,
    ],
    cause: `An AuthorizationPolicy probably denies port ${port} or fails to allow it. A new policy can leave the open connections alone.`,
    remedy: `Allow port ${port} between all members (kubectl get authorizationpolicy -A). Restart no member until this finding has cleared.`,
  };
}

/** Warns in advance of the settings for which a stop would wait, because no test can verify them. */
export function detectUnverifiedMeshPath(evaluation: Evaluation): FindingWithoutSeverity | null {
  const { envoy, meshTest } = evaluation.observation.queryResults;
  if (meshTest?.failedPeers.length !== 0) return null;
  const outcome = checkProxyConfiguration(envoy?.answer, evaluation.settings.profile, true);
  if (!blocksStop(outcome) || hasKnownFault(evaluation)) return null;
  return {
    code: 'mesh-path-failed',
    certainty: 'suspected',
    summary: `New connections between the members may fail, because ${outcome.reason}.`,
    evidence: [
      `${PROXY_CONFIGURATION_EVIDENCE}: the port is not configured like the election port, whose test passes`,
    ],
    cause:
      'A mesh resource gives this port a route, a filter or a limit that is not known to work.',
    remedy:
      'Remove these settings. If you need them, apply them to the election port too, so that the test covers them.',
  };
}

/** Outside a mesh, only a request to stop starts these tests, because the servers log each of them. */
export function detectBlockedElectionPorts({
  observation,
  settings,
  members,
}: Evaluation): FindingWithoutSeverity | null {
  const { blockedElectionPorts: failed = [] } = observation.queryResults;
  if (failed.length === 0) return null;
  const path = `port ${getTestedPort(settings.profile)} of ${formatNameList(failed.map(createNameShortener(members)))}`;
  return {
    code: 'election-port-blocked',
    certainty: 'confirmed',
    summary: `New connections to ${path} fail, so the quorum can be lost at the next election.`,
    evidence: [`repeated test connections to ${path} were refused or got no response`],
    cause: 'A NetworkPolicy or a firewall blocks the election port.',
    remedy: formatFindingRemedy('election-port-blocked'),
  };
}
