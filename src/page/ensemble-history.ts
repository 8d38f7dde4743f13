/**
 * Records what the status page must remember about the other members: their pod names, and changes
 * of the leader and of their states. Like `timeline.ts`, it is loaded at startup.
 */
import type { EnsembleView } from '../common/model/ensemble.ts';
import { type EnsembleSnapshot, findDisplayedLeaders, getMemberState } from './member-states.ts';
import type { DisplayedVoterState } from './timeline.ts';

/** The page lists at most this many changes. */
export const MAX_CHANGES = 40;

/** A change in the ensemble. `at` is in ISO 8601, and members have their configured names. */
export type EnsembleChange =
  | {
      readonly kind: 'leader';
      readonly at: string;
      readonly from: string | null;
      readonly to: string;
    }
  | {
      readonly kind: 'member';
      readonly at: string;
      readonly name: string;
      readonly to: DisplayedVoterState;
    };

export interface EnsembleHistory {
  /** The pod name that each member's sidecar reported last. */
  readonly pods: ReadonlyMap<string, string>;
  /** The last known state of each peer. */
  readonly states: ReadonlyMap<string, DisplayedVoterState>;
  /** The last member that was the only leader. */
  readonly leader: string | null;
  /** The recent changes, oldest first. */
  readonly changes: readonly EnsembleChange[];
}

export const EMPTY_ENSEMBLE_HISTORY: EnsembleHistory = {
  pods: new Map(),
  states: new Map(),
  leader: null,
  changes: [],
};

/** Adds a report to the history. A state that becomes unknown is no change, because nothing shows one. */
export function recordEnsemble(
  history: EnsembleHistory,
  current: EnsembleSnapshot,
): EnsembleHistory {
  const { report, ensemble } = current;
  const { at } = report;
  const pods = new Map<string, string>();
  const states = new Map<string, DisplayedVoterState>();
  const changes = [...history.changes];
  for (const member of ensemble.members.filter(({ self }) => !self)) {
    const { name } = member;
    const pod = member.pod ?? history.pods.get(name);
    if (pod !== undefined) pods.set(name, pod);
    const before = history.states.get(name);
    const observed = getMemberState(report, member);
    const state = observed === 'unknown' ? before : observed;
    if (state === undefined) continue;
    states.set(name, state);
    if (before !== undefined && state !== before)
      changes.push({ kind: 'member', at, name, to: state });
  }
  const [first, second] = findDisplayedLeaders(current);
  const leader = first !== undefined && second === undefined ? first : history.leader;
  if (leader !== null && leader !== history.leader)
    changes.push({ kind: 'leader', at, from: history.leader, to: leader });
  return { pods, states, leader, changes: changes.slice(-MAX_CHANGES) };
}

/** Gives each member whose sidecar is silent the pod name that it reported last. */
export function restorePodNames(ensemble: EnsembleView, { pods }: EnsembleHistory): EnsembleView {
  const members = ensemble.members.map((member) => ({
    ...member,
    pod: member.pod ?? pods.get(member.name) ?? null,
  }));
  return { ...ensemble, members };
}
