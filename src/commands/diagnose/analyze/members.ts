import type { AskedEvidence, MemberReport } from '../../../model/evidence.ts';
import type { Observation } from '../../../model/observation.ts';
import type { Profile } from '../../../model/profile.ts';
import { quorumPort } from '../../../model/profile.ts';
import type { Report } from '../../../model/report.ts';
import type { EvaluationSettings } from '../../../model/settings.ts';
import { formatFourTuple, type Socket } from '../../../model/socket.ts';
import { INITIAL_STATE } from '../../../quorum/state.ts';
import { assess } from '../../../report/assess.ts';
import type { PodFacts, ReadFailure, ResourceFinding } from '../collect/collection.ts';
import type { TimedSocketTable } from './paths.ts';
import type { Cause, NetworkPath } from './schema.ts';

/** One read of a member, ready to be judged. */
export interface ObservedRead extends TimedSocketTable {
  readonly observation: Observation;
}

/** Everything that was got from one member. */
export interface ObservedMember extends PodFacts {
  /** Why it was not read twice; `null` where it was. */
  readonly unread: string | null;
  /** Why not one read could be had, the same for both; `null` where one was. */
  readonly failure: ReadFailure | null;
  /** The container that it was read in. */
  readonly container: string | null;
  /** In their order; fewer than two where one could not be had. */
  readonly reads: readonly ObservedRead[];
  /** What the probe in the pod reports; `null` where there is none. */
  readonly probe: MemberReport | null;
}

/** A member with what was made of it. */
export interface EvaluatedMember extends ObservedMember {
  /** `null` where its tables were not read. */
  readonly report: Report | null;
}

/** Judges one member by the same function as one look at it, with the counters of the first read in mind. */
export function evaluateMember(
  member: ObservedMember,
  settings: EvaluationSettings,
  asked: Partial<AskedEvidence> = {},
): EvaluatedMember {
  const own = { ...settings, podName: member.name };
  let memory = INITIAL_STATE;
  let report: Report | null = null;
  for (const read of member.reads) {
    const observation = { ...read.observation, asked: { ...read.observation.asked, ...asked } };
    // What is carried is the counters: each read is judged by what it shows itself.
    const sample = { atMs: observation.nowMs, counters: observation.counters };
    const samples = memory.counterSamples.length === 0 ? [] : [...memory.counterSamples, sample];
    ({ state: memory, report } = assess(
      observation,
      { ...INITIAL_STATE, counterSamples: samples },
      own,
    ));
  }
  return { ...member, report };
}

/** Whether nothing of a member runs, by its sockets or by Kubernetes' own word. */
export function isDown({ report, failure }: EvaluatedMember): boolean {
  return report === null ? failure === 'not-running' : report.role === 'absent';
}

/** Rows that show a process which stands still; empty where nothing does. */
export function findHungSockets({ reads }: EvaluatedMember, profile: Profile): readonly Socket[] {
  const [first, second] = reads.map(({ table }) => table);
  if (!first || !second) return [];
  const before = new Map(
    [...first.listeners, ...first.connections].map((row) => [
      formatFourTuple(row),
      row.rxQueueBytes,
    ]),
  );
  // Something was unread or not accepted in both reads, and not less at the second.
  const isQueued = (row: Socket): boolean => {
    const level = before.get(formatFourTuple(row)) ?? 0;
    return level > 0 && row.rxQueueBytes >= level;
  };
  // More came and nothing was read, or the peer has given up and even that was not noticed.
  const isStale = (row: Socket): boolean =>
    row.state === 'close_wait' || row.rxQueueBytes > (before.get(formatFourTuple(row)) ?? 0);
  const watched = profile.ports.flatMap((spec) => spec.ports);
  // Their links always carry something while a member is in a quorum.
  const quorumPorts = quorumPort(profile)?.ports ?? [];
  const links = second.connections.filter(
    ({ state, local, remote }) =>
      (state === 'established' || state === 'close_wait') &&
      (quorumPorts.includes(local.port) || quorumPorts.includes(remote.port)),
  );
  const unread = links.filter(isQueued);
  const backlogs = second.listeners.filter(
    (row) => watched.includes(row.local.port) && isQueued(row),
  );
  const countPeers = (rows: readonly Socket[]) =>
    new Set(rows.map(({ remote }) => remote.address)).size;
  const readsFromNoPeer = unread.length > 0 && countPeers(unread) === countPeers(links);
  // Connections that wait may be others at the second read: alone they say nothing.
  return readsFromNoPeer && (backlogs.length > 0 || unread.some(isStale))
    ? [...backlogs, ...unread]
    : [];
}

/** What the causes are drawn from. */
export interface AnalysisContext {
  readonly members: readonly EvaluatedMember[];
  readonly paths: readonly NetworkPath[];
  readonly surroundings: readonly ResourceFinding[];
  readonly profile: Profile;
  /** Whether a majority is known to be together. */
  readonly hasQuorum: boolean;
}

/** A cause with what most have in common: it is critical and certain, unless it says otherwise. */
export function createCause(
  one: Omit<Cause, 'severity' | 'certainty' | 'follows'> & Partial<Cause>,
): Cause {
  return { severity: 'critical', certainty: 'confirmed', follows: false, ...one };
}
