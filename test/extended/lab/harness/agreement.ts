import { SYNC_LIMIT_TICKS, TICK_TIME_MS } from '../systems/zookeeper/zookeeper.ts';
import type { Ensemble } from './ensemble.ts';
import { isServing, type Mode } from './sample.ts';
import { describePod, type PodState } from './watch.ts';

/** Compares each `srvr` response with the latest report of the same member's agent. */
export interface Agreement {
  /** Call this at each fault and repair, so that ZooKeeper gets time to notice the change. */
  markDisruption(): void;
  /**
   * Returns the disagreements since the last call that lasted too long, each with its socket
   * tables.
   */
  takeDisagreements(): Promise<string[]>;
}

/** How much later than the agent a server may detect a fault. */
const SERVER_LAG_MS = TICK_TIME_MS * SYNC_LIMIT_TICKS + 2000;
/** How much later than the server the agent may detect a change, plus the polling interval. */
const AGENT_LAG_MS = 1500 + 500;
const SETTLE_MS = 5000;

/**
 * - `out-while-serving`: the server serves, but the agent reports another role or no quorum.
 * - `settling`: both agree on the quorum, but the agent is not ready yet.
 * - `ready-while-down` and `ready-while-hung`: the agent is ready, but the server does not serve.
 */
type Kind = 'out-while-serving' | 'settling' | 'ready-while-down' | 'ready-while-hung';

interface Episode {
  readonly kind: Kind;
  readonly since: number;
  reported: boolean;
}

export function watchAgreement(ensemble: Ensemble): Agreement {
  const episodes = new Map<number, Episode>();
  let disturbedAt = Date.now();
  let found: Promise<string>[] = [];

  ensemble.watch.subscribe((sample) => {
    if (sample.kind !== 'srvr') return;
    const { pod, at, mode } = sample;
    const state = ensemble.watch.states[pod];
    const kind = state === undefined ? null : compare(state, mode);
    const member = ensemble.members[pod];
    if (kind === null || state === undefined || member === undefined) {
      episodes.delete(pod);
      return;
    }
    const before = episodes.get(pod);
    const episode = before?.kind === kind ? before : { kind, since: at, reported: false };
    episodes.set(pod, episode);
    if (episode.reported || isTolerated(kind, at - episode.since, at - disturbedAt)) return;
    episode.reported = true;
    const what = `${kind} for ${at - episode.since} ms, ${at - disturbedAt} ms after a fault:\n${describePod(state, pod)}`;
    found.push(member.socketTables().then((tables) => `${what}\n${tables}`));
  });

  return {
    markDisruption() {
      disturbedAt = Date.now();
    },
    async takeDisagreements() {
      const taken = found;
      found = [];
      return Promise.all(taken);
    },
  };
}

function compare(state: PodState, mode: Mode): Kind | null {
  const { report, readyz } = state;
  // An agent that is dead or has not finished its first scan has no verdict to compare.
  if (report === null || report.scan.at === null || readyz === null || readyz === 0) return null;
  const ready = readyz === 200;
  if (isServing(mode)) {
    // The first leader cannot count its votes until the server has stated the members.
    if (report.role === 'leader' && report.quorum.size === null) return 'settling';
    if (report.role !== toRole(mode) || report.inQuorum !== true) return 'out-while-serving';
    return ready ? null : 'settling';
  }
  // A follower connects before it has synced, so the agent may report a quorum before the server
  // serves.
  if (!ready) return null;
  return mode === 'timeout' ? 'ready-while-hung' : 'ready-while-down';
}

function isTolerated(kind: Kind, lastedMs: number, sinceFaultMs: number): boolean {
  switch (kind) {
    case 'out-while-serving':
      return sinceFaultMs <= SERVER_LAG_MS || lastedMs <= AGENT_LAG_MS;
    case 'settling':
      return lastedMs <= SETTLE_MS + AGENT_LAG_MS;
    case 'ready-while-down':
      return lastedMs <= AGENT_LAG_MS;
    case 'ready-while-hung':
      // A hung process is out of its quorum only when its peers have given up on it.
      return lastedMs <= SERVER_LAG_MS + AGENT_LAG_MS;
  }
}

/**
 * Returns the role that corresponds to a server's mode. Sockets do not distinguish observers from
 * followers.
 */
function toRole(mode: Mode): string {
  if (mode === 'follower' || mode === 'observer') return 'learner';
  return mode;
}
