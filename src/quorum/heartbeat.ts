import { type Heartbeat, quorumPort } from '../model/profile.ts';
import type { JudgeSettings } from '../model/settings.ts';
import type { Address, Socket } from '../model/socket.ts';
import { rowsByPeer, rowsByPeerOn } from './links.ts';
import { memberAt } from './members.ts';
import type { Snapshot } from './stages.ts';

/** What is remembered of when a peer was heard; times are of the agent's steady clock. */
export interface Heard {
  /** When data last came from it. */
  readonly heardAtMs: number;
  /** Since when it missed no heartbeat; `null` once it was seen to keep one: of who never did, silence says nothing. */
  readonly steadySinceMs: number | null;
  /** Readings in a row that found it late. */
  readonly lateReadings: number;
}

/** One reading of the time since a peer's data last came. */
interface Age {
  readonly ageMs: number;
  readonly nowMs: number;
  /** Since when this process has run without a break: before it, silence may be its own. */
  readonly awakeSinceMs: number;
}

/**
 * Heartbeats in a row that prove one, and how many of them a peer is late by, and silent for a finding. The heartbeat is the
 * least: a φ-accrual detector (Hayashibara et al., 2004), which learns from the gaps alone, takes the first idle heartbeats
 * after ten minutes of load for a failure (`test/quorum/accrual.test.ts`).
 */
const PROVES = 5;
const LATE = 1.5;
const SILENT = 2.5;
const LEAST_SILENCE_MS = 1_000;
/** Silence alone withdraws readiness after this share of what the system itself bears. */
const BORNE_SHARE = 0.8;
/** Looks take their time: the moment at which data came is not known better. */
const MOMENT_MS = 200;

/** How a peer's silence is judged: by the figures of the profile, or of the members file. */
interface Patience {
  /** Silence from which it is a finding. */
  readonly findsAfterMs: number;
  /** Silence that withdraws readiness without any other sign. */
  readonly withdrawsAfterMs: number;
  /** The heartbeat that it is measured by. */
  readonly everyMs: number;
}

export function patienceOf({ everyMs, bearsMs }: Heartbeat): Patience {
  const bornMs = BORNE_SHARE * bearsMs;
  // A system may bear hardly more than two of its heartbeats.
  const findsAfterMs = Math.max(LEAST_SILENCE_MS, Math.min(SILENT * everyMs, bornMs));
  return { findsAfterMs, withdrawsAfterMs: Math.max(findsAfterMs, bornMs), everyMs };
}

/** How long a peer has been silent, as far as this process was awake to hear it. */
export function silentForMs({ ageMs, nowMs, awakeSinceMs }: Age): number {
  return Math.max(0, Math.min(ageMs, nowMs - awakeSinceMs));
}

/** Whether two readings have shown that a peer which kept its heartbeat before is silent for `silentMs`, long enough. */
export function isSilent(
  { steadySinceMs, lateReadings }: Heard,
  silentMs: number,
  { findsAfterMs }: Patience,
): boolean {
  return steadySinceMs === null && lateReadings >= 2 && silentMs >= findsAfterMs;
}

/** Whether more readings soon would tell of a silence. */
export function isFallingSilent({ steadySinceMs, lateReadings }: Heard): boolean {
  return steadySinceMs === null && lateReadings === 1;
}

/** What is remembered of a peer after one more reading; `before` is `null` for a new one. */
export function hear(before: Heard | null, age: Age, { everyMs }: Heartbeat): Heard {
  const { nowMs } = age;
  const cameMs = nowMs - age.ageMs;
  if (before === null) return { heardAtMs: cameMs, steadySinceMs: nowMs, lateReadings: 0 };
  // What was heard stays heard when the connection that it came by has ended.
  const heardAtMs = Math.max(cameMs, before.heardAtMs);
  const ageMs = nowMs - heardAtMs;
  // Whose connection ended while it spoke is gone for good; those that are left were not seen to speak.
  const hasLeft = cameMs < before.heardAtMs - MOMENT_MS && before.lateReadings === 0;
  const { steadySinceMs } = before;
  const isBroken = hasLeft || (steadySinceMs !== null && ageMs > LATE * everyMs);
  const sinceMs = isBroken ? nowMs : steadySinceMs;
  const isProven = sinceMs === null || nowMs - sinceMs >= PROVES * everyMs;
  const isLate = silentForMs({ ...age, ageMs }) >= LATE * everyMs;
  return {
    heardAtMs,
    steadySinceMs: isProven ? null : sinceMs,
    lateReadings: isLate ? before.lateReadings + 1 : 0,
  };
}

/** What is remembered of the peers that are heard, by address; under `ANYONE` of all of them together. */
export type Hearing = ReadonlyMap<Address, Heard>;

/** The key of all peers together, where only some pairs of members speak at each heartbeat. */
const ANYONE = '*';

/** A sign, independent of silence, that a silent peer cannot be reached: own data, or the peer's probe, goes unanswered. */
type SecondSign = 'unacknowledged' | 'probe-silent';

/** A peer, or all of them, that was heard at each heartbeat and is heard no more. */
export interface Silence {
  readonly peers: readonly Address[];
  readonly silentMs: number;
  readonly patience: Patience;
  readonly second: SecondSign | null;
  /** Whether it lasts for so long, or has a second sign, that the links count as broken. */
  readonly withdraws: boolean;
}

/** The port role that carries the quorum and its heartbeat; `null` where silence there means nothing. */
function beatOf({ profile, ensemble }: JudgeSettings) {
  const port = quorumPort(profile);
  if (port === null || port.heartbeat === null) return null;
  // Only a system with such a rule has a file of members that sets it.
  const given =
    ensemble.kind === 'members' && profile.quorum.kind === 'hub' ? ensemble.heartbeat : undefined;
  return { role: port.role, heartbeat: { ...port.heartbeat, ...given } };
}

/**
 * Carries what is remembered of the peers to this scan. Nothing is, where one scan is all there is, or where
 * the table came without the time since data was last received.
 */
export function carryHearing(
  before: Hearing,
  { settings, observation, folded }: Snapshot,
): Hearing {
  const { nowMs, awakeSinceMs } = observation;
  const beat = beatOf(settings);
  if (beat === null || awakeSinceMs === null) return new Map();
  const { role, heartbeat } = beat;
  const ages = [...rowsByPeerOn(folded, role)].flatMap(([peer, rows]): [Address, number][] => {
    // What nobody accepted was not heard by the server: whoever gives one up that hangs dials it again and again.
    const held = rows.filter(({ accepted }) => accepted);
    const known = held.flatMap(({ vitals }) => vitals?.lastHeardMs ?? []);
    return known.length === 0 ? [] : [[peer, Math.min(...known)]];
  });
  const least = Math.min(...ages.map(([, ageMs]) => ageMs));
  const isTogether = heartbeat.from === 'some-peer' && ages.length > 0;
  return new Map(
    (isTogether ? [[ANYONE, least] as const] : ages).map(([peer, ageMs]) => [
      peer,
      hear(before.get(peer) ?? null, { ageMs, nowMs, awakeSinceMs }, heartbeat),
    ]),
  );
}

/** Every silence that two readings have shown. */
export function silencesOf(hearing: Hearing, seen: Snapshot): readonly Silence[] {
  const { nowMs, awakeSinceMs } = seen.observation;
  const beat = beatOf(seen.settings);
  if (beat === null || awakeSinceMs === null) return [];
  const patience = patienceOf(beat.heartbeat);
  return [...hearing].flatMap(([peer, heard]): Silence[] => {
    const silentMs = silentForMs({ ageMs: nowMs - heard.heardAtMs, nowMs, awakeSinceMs });
    if (!isSilent(heard, silentMs, patience)) return [];
    const isEveryones = peer === ANYONE;
    const peers = isEveryones ? [...rowsByPeerOn(seen.folded, beat.role).keys()] : [peer];
    // That one of them does not answer says nothing of the others.
    const second = isEveryones ? null : secondSign(peer, seen);
    const withdraws = second !== null || silentMs >= patience.withdrawsAfterMs;
    return [{ peers, silentMs, patience, second, withdraws }];
  });
}

function secondSign(peer: Address, { folded, members, observation }: Snapshot): SecondSign | null {
  // Own data was sent again, and is not acknowledged.
  const isUnacknowledged = ({ state, timer, txQueueBytes, retransmits }: Socket): boolean =>
    state === 'established' && timer === 'retransmit' && txQueueBytes > 0 && retransmits > 0;
  if (rowsByPeer(folded).get(peer)?.some(isUnacknowledged)) return 'unacknowledged';
  const name = memberAt(members, peer)?.name ?? '';
  const history = observation.asked.peers?.answer.history.get(name);
  return history !== undefined && history.silentSinceMs !== null ? 'probe-silent' : null;
}
