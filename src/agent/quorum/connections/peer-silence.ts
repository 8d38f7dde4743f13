/** Remembers when each peer stopped responding, because its sockets come and go while the server retries. */
import { getHeartbeatSettings } from './heartbeat.ts';
import { getPeerFacingSocket } from './peer-connections.ts';
import type { QuorumRuleInput } from './peer-table.ts';

interface PeerSilence {
  /** The latest time at which the peer is known to have sent data. */
  readonly heardMs: number;
  /** Since when packets to the peer have been lost, or null if it responds. */
  readonly sinceMs: number | null;
  readonly seenMs: number;
}

/** The key is the member's name, or else the peer's address. */
export type PeerSilences = ReadonlyMap<string, PeerSilence>;

/** Servers wait up to a minute between two attempts, so this time covers two retries. */
const RETENTION_MS = 150_000;
const MAX_PEERS = 256;
/** A partition cuts off all peers at once, so none of them is heard this long after another has fallen silent. */
const SIMULTANEOUS_WITHIN_MS = 5_000;

export function updatePeerSilences(before: PeerSilences, input: QuorumRuleInput): PeerSilences {
  const { nowMs } = input.history;
  const timeoutMs = getHeartbeatSettings(input)?.heartbeat.timeoutMs ?? null;
  const retained = [...before].filter(([, { seenMs }]) => nowMs - seenMs <= RETENTION_MS);
  const silences = new Map(retained.slice(-MAX_PEERS));
  for (const peer of input.peerTable.rows) {
    const key = peer.member?.name ?? peer.address;
    // An address outside the member list may be the old one of a pod that has been replaced.
    const isPeer =
      input.members.length > 0
        ? peer.member !== undefined
        : peer.allLinks.some((link) => !input.peerTable.clientLinks.has(link));
    if (key === null || !isPeer) continue;
    const rows = peer.allLinks.flatMap((link) => getPeerFacingSocket(link) ?? []);
    const last = silences.get(key);
    // Without TCP statistics, only the server's timeout bounds the silence of a working connection.
    const maxAgeMs = peer.status === 'linked' ? timeoutMs : null;
    const agesMs = rows.flatMap(({ tcpInfo }) =>
      tcpInfo?.receivedBytes === 0 ? [] : ((tcpInfo ? tcpInfo.lastHeardMs : maxAgeMs) ?? []),
    );
    const heardMs = Math.max(
      last?.heardMs ?? Number.NEGATIVE_INFINITY,
      nowMs - Math.min(...agesMs),
    );
    const isLosing = rows.some(({ retransmits }) => retransmits > 0);
    const hasRecovered =
      heardMs > (last?.sinceMs ?? nowMs) ||
      (!isLosing && peer.allLinks.some(({ state }) => state === 'up'));
    const sinceMs = (hasRecovered ? null : last?.sinceMs) ?? (isLosing ? nowMs : null);
    silences.set(key, { heardMs, sinceMs, seenMs: nowMs });
  }
  return silences;
}

/** Returns the peer that fell silent last, if it still sent data well after all other silent ones had stopped. */
export function findPeerLostLast(silences: PeerSilences): { name: string; laterMs: number } | null {
  const [last, ...others] = [...silences].toSorted(([, a], [, b]) => b.heardMs - a.heardMs || 0);
  const earlierMs = others.flatMap(([, { sinceMs }]) => sinceMs ?? []);
  if (last === undefined || last[1].sinceMs === null || earlierMs.length === 0) return null;
  const laterMs = last[1].heardMs - Math.max(...earlierMs);
  return laterMs > SIMULTANEOUS_WITHIN_MS ? { name: last[0], laterMs } : null;
}
