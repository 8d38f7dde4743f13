/** Reports the peers whose packets or heartbeats have stopped, after the sockets that showed it are gone. */
import type { Address } from '../../../common/model/socket.ts';
import { formatDuration } from '../../../common/util/pure/duration.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import type { PeerEnding } from '../../quorum/connections/peer-endings.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getPeerReport } from '../../quorum/local/peer-report.ts';
import { findMemberByAddress } from '../../quorum/members/resolve-members.ts';
import { formatPeer } from '../format.ts';
import { type FindingWithoutSeverity, ISOLATED_POD_REMEDY, SILENT_PEER_REMEDY } from './finding.ts';
import { appearsIsolated } from './peer-facts.ts';

/** Adds a finding for the silent peers that none of the `current` findings covers. */
export function addPastSilences(
  current: readonly FindingWithoutSeverity[],
  evaluation: Evaluation,
): readonly FindingWithoutSeverity[] {
  // A report has each code once, and the current evidence is better.
  if (evaluation.quorumStatus.role === 'absent' || current.some(isCurrentSilence)) return current;
  const shown = new Set(
    current.flatMap(({ code, unansweredPeers = [] }) =>
      code === 'peer-missing' ? [] : unansweredPeers,
    ),
  );
  const past = [...evaluation.peerEndings].filter(
    ([address, ending]) => !shown.has(address) && isPastSilence(address, ending, evaluation),
  );
  return past.length === 0 ? current : [...current, describePastSilences(past, evaluation)];
}

function isCurrentSilence({ code }: FindingWithoutSeverity): boolean {
  return code === 'silent-peer';
}

function isPastSilence(
  address: Address,
  { kind, seenMs }: PeerEnding,
  { members, observation }: Evaluation,
): boolean {
  // No other finding reports unanswered connections while their sockets exist.
  const isPast = (kind === 'packets-lost' || kind === 'silent') && seenMs < observation.nowMs;
  if (!isPast && kind !== 'unanswered') return false;
  // The peer's own sidecar has newer evidence.
  const report = getPeerReport(observation, findMemberByAddress(members, address)?.name ?? '');
  return report === null || (kind !== 'packets-lost' && report.fault === 'hung');
}

function summarize({ kind, lostPorts }: PeerEnding): string {
  if (kind === 'silent') return 'Heartbeats have stopped, without a closed connection, from';
  if (kind === 'unanswered')
    return 'New connections are accepted, but neither answered nor closed, by';
  const ports = lostPorts ? ` on port ${formatNameList(lostPorts.map(String))}` : '';
  return `The latest packets${ports} got no response from`;
}

function describePastSilences(
  past: readonly (readonly [Address, PeerEnding])[],
  evaluation: Evaluation,
): FindingWithoutSeverity {
  const peers = past.map(([address]) => address);
  const lost = past.flatMap(([address, { kind }]) => (kind === 'packets-lost' ? address : []));
  const isIsolated = appearsIsolated(evaluation);
  return {
    code: 'silent-peer',
    certainty: 'suspected',
    summary: [...Map.groupBy(past, ([, ending]) => summarize(ending))]
      .map(
        ([text, group]) =>
          `${text} ${formatNameList(group.map(([address]) => formatPeer(evaluation, address)))}.`,
      )
      .join(' '),
    evidence: truncateList(
      past.map(
        ([address, { sinceMs }]) =>
          `${formatPeer(evaluation, address)}: first seen ${formatDuration(evaluation.history.nowMs - sinceMs)} ago`,
      ),
    ),
    unansweredPeers: peers,
    cause: `${lost.length > 0 ? "A network partition or a policy drops the packets, or the peer's node has failed." : "Either a network partition separates the pods, or the peer's process is hung."} A server that stops closes its connections.`,
    remedy: isIsolated ? ISOLATED_POD_REMEDY : SILENT_PEER_REMEDY,
    ...(lost.length > 0 && {
      sentence: isIsolated ? { id: 'isolated' } : { id: 'packets-lost', peers: lost },
    }),
  };
}
