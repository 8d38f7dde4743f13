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
  if ((kind !== 'packets-lost' && kind !== 'silent') || seenMs === observation.nowMs) return false;
  // The peer's own sidecar has newer evidence.
  const report = getPeerReport(observation, findMemberByAddress(members, address)?.name ?? '');
  return report === null || (kind === 'silent' && report.fault === 'hung');
}

function describePastSilences(
  past: readonly (readonly [Address, PeerEnding])[],
  evaluation: Evaluation,
): FindingWithoutSeverity {
  const peers = past.map(([address]) => address);
  const names = formatNameList(peers.map((address) => formatPeer(evaluation, address)));
  const lost = past.flatMap(([address, { kind }]) => (kind === 'packets-lost' ? address : []));
  const isIsolated = appearsIsolated(evaluation);
  return {
    code: 'silent-peer',
    certainty: 'suspected',
    summary: `${lost.length > 0 ? `Packets to ${names} got no response` : `The heartbeats of ${names} stopped`} without a closed connection, and nothing has arrived from there since.`,
    evidence: truncateList(
      past.map(
        ([address, { kind, sinceMs }]) =>
          `${formatPeer(evaluation, address)}: ${kind === 'silent' ? 'heartbeats stopped' : 'packets were first lost'} ${formatDuration(evaluation.history.nowMs - sinceMs)} ago`,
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
