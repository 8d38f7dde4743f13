/** Keeps a profile that was only guessed from being reported as a fact. */
import { isPeerPort, type PortSpec } from '../../common/model/profile.ts';
import type { Finding, Report } from '../../common/model/report.ts';
import { isReadable, type ServerStatus } from '../../common/model/server-status.ts';
import { formatFindingRemedy } from '../../common/problems/finding-remedies.ts';
import { formatNameList } from '../../common/util/pure/lists.ts';
import type { Evaluation } from '../quorum/evaluation.ts';
import { getListenerState } from '../quorum/local/in-quorum.ts';
import { getFreshServerStatus } from '../quorum/local/server-faults.ts';
import { listRequiredPorts } from '../quorum/members/resolve-members.ts';
import { assignSeverity } from './findings/finding.ts';
import { describeOtherPorts, isExporterPort, listOtherPorts } from './findings/other-ports.ts';
import { formatPortNumbersForRole } from './format.ts';

const NO_SERVER = 'no known server listens in this pod';

export function fitToRecognition(findings: Finding[], evaluation: Evaluation): Finding[] {
  const { recognition } = evaluation.settings;
  if (recognition?.kind === 'no-server') return describeMissingServer(recognition.otherPorts);
  return recognition?.kind === 'tentative' &&
    !isReadable(evaluation.observation.queryResults.server?.status)
    ? markAsSuspected(findings, evaluation, recognition.by)
    : findings;
}

/** Returns the only finding for a pod without a server. Any other would rest on the assumed profile. */
function describeMissingServer(otherPorts: readonly number[]): Finding[] {
  const ports = formatNameList(otherPorts.map(String));
  return [
    assignSeverity({
      code: 'client-port-closed',
      certainty: otherPorts.length === 0 ? 'confirmed' : 'suspected',
      summary: `No known server listens in this pod.${otherPorts.length === 0 ? '' : ` The only open ports are usually those of exporters: ${ports}.`}`,
      evidence: ['no listening socket on a port of a supported system'],
      cause: 'The server process is not running, has not started yet, or uses other ports.',
      remedy: `${formatFindingRemedy('client-port-closed')} That option also needs --profile NAME.`,
    }),
  ];
}

/** Removes the assumed profile's ports from the checks of a pod without a server. */
export function generalizeChecks(report: Report): Report {
  const checks = report.checks.map((check) =>
    check.name === 'scan' ? check : { ...check, reason: NO_SERVER },
  );
  return { ...report, checks };
}

/** Says in each fault that it depends on the guess. */
function markAsSuspected(
  findings: readonly Finding[],
  { settings }: Evaluation,
  by: string,
): Finding[] {
  const note = `quorum-probe assumes ${settings.profile.title} only because ${by}; if that is wrong, set --profile.`;
  return findings.map((finding) =>
    finding.severity === 'critical'
      ? { ...finding, certainty: 'suspected', cause: `${finding.cause} ${note}` }
      : finding,
  );
}

/**
 * Says why the server may work although a port of its profile is closed, or returns null. A closed port alone is no
 * sign of that, because many servers open a port only in a quorum.
 */
export function explainUnusedPort(evaluation: Evaluation): string | null {
  const { quorumStatus, settings, observation, readiness } = evaluation;
  const { profile, recognition } = settings;
  if (recognition?.kind !== 'tentative' && recognition?.kind !== 'recognized') return null;
  if (quorumStatus.inQuorum.kind === 'in') return null;
  // A cold start needs this pod to be ready, whatever its ports are.
  if (readiness.kind === 'ready') return null;
  const status = getFreshServerStatus(observation)?.status;
  if (status?.state === 'not-serving') return null;
  const votersPort =
    recognition.kind === 'recognized' ? findClosedVotersPort(evaluation) : undefined;
  if (votersPort !== undefined)
    return `the server may be a member without a vote, because only its ${votersPort.title} ${formatPortNumbersForRole(evaluation, votersPort.role)} is closed; if it is, list the voters and this member in --members, and this member also in --observers`;
  if (quorumStatus.role === 'absent') return null;
  const spec =
    (status?.state === 'serving' ? findUnusedPeerPort(evaluation, status) : undefined) ??
    findReplacedPort(
      evaluation,
      recognition.kind === 'tentative' && !isReadable(status),
      recognition.extraPorts,
    );
  if (spec === undefined) return null;
  const stated = Object.entries(isPeerPort(spec) ? (status?.ports ?? {}) : {}).map(
    ([role, ports]) => `${role}=${ports.join('+')}`,
  );
  return `the server may work, but its ${spec.title} ${formatPortNumbersForRole(evaluation, spec.role)} is not in use; if it has another one, specify --profile ${profile.name} --ports ${stated.join() || `${spec.role}=PORT`}.${describeOtherPorts(evaluation)}`;
}

/** A server can be recognized without the port of the voters, as a broker of a separate pool is. */
function findClosedVotersPort({ settings, sockets, members }: Evaluation): PortSpec | undefined {
  if (
    sockets.listeners.length === 0 ||
    settings.profile.ports.some(({ listens }) => listens === 'every-member')
  )
    return undefined;
  return listRequiredPorts(settings.profile, members).find(
    (spec) => spec.listens === 'voters' && getListenerState(sockets, spec) === 'closed',
  );
}

/** Finds a peer port without any socket, which a server that works in an ensemble cannot have. */
function findUnusedPeerPort(evaluation: Evaluation, status: ServerStatus): PortSpec | undefined {
  const { settings, size } = evaluation;
  if (status.role === 'standalone' || status.noQuorum !== undefined || size === 1) return undefined;
  return settings.profile.ports.find(
    (spec) =>
      isPeerPort(spec) &&
      spec.listens !== 'optional' &&
      isUnused(evaluation, spec) &&
      // A server that states the profile's port has really lost the connection.
      !spec.ports.some((port) => status.ports?.[spec.role]?.includes(port)),
  );
}

/** Finds a closed port for which the server has opened one that the profile lacks. */
function findReplacedPort(
  evaluation: Evaluation,
  isOnlyGuessed: boolean,
  extraPorts: readonly number[],
): PortSpec | undefined {
  const { quorumStatus, settings, sockets, members, size } = evaluation;
  if (listOtherPorts(evaluation).every((port) => extraPorts.includes(port) || isExporterPort(port)))
    return undefined;
  return listRequiredPorts(settings.profile, members).find(
    (spec) =>
      getListenerState(sockets, spec) === 'closed' &&
      (isPeerPort(spec)
        ? isOnlyGuessed && size !== 1 && spec.closedWhile === undefined
        : quorumStatus.inQuorumByLinks.kind !== 'out'),
  );
}

function isUnused({ table }: Evaluation, { ports }: PortSpec): boolean {
  return ports.every((port) =>
    Object.values(table.ports.get(port)?.states ?? {}).every((count) => count === 0),
  );
}
