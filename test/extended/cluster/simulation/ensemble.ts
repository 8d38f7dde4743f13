import { canVote, countMajority, type Member } from './member.ts';

/** The ranges for the duration of an election and of a follower's connection to the new leader. */
const ELECTION_MS = [500, 4000] as const;
const FOLLOWING_MS = [0, 1000] as const;

/** Simulated servers, which elect a leader whenever a majority can vote. */
export interface Ensemble {
  /** Advances the servers to the given time and returns true if they have a quorum. */
  advance(nowMs: number): boolean;
}

export function createEnsemble(
  members: readonly Member[],
  between: (range: readonly [number, number]) => number,
): Ensemble {
  const majority = countMajority(members);
  let leader: Member | null = null;
  let electedAtMs = 0;
  return {
    advance(nowMs) {
      const able = members.filter((member) => canVote(member, nowMs));
      const possible = able.length >= majority;
      if (leader !== null && (!possible || !able.includes(leader))) leader = null;
      if (leader === null && (!possible || electedAtMs === 0)) {
        electedAtMs = nowMs + between(ELECTION_MS);
      }
      if (leader === null && nowMs >= electedAtMs) {
        leader = able.at(-1) ?? null;
        electedAtMs = 0;
        for (const member of able) {
          member.joinsAtMs = nowMs + (member === leader ? 0 : between(FOLLOWING_MS));
        }
      }
      let votes = 0;
      for (const member of members) {
        const follows = leader !== null && able.includes(member);
        if (!follows) member.joinsAtMs = 0;
        else if (member.joinsAtMs === 0) member.joinsAtMs = nowMs + between(ELECTION_MS);
        const inQuorum = follows && nowMs >= member.joinsAtMs;
        if (inQuorum !== member.inQuorum) {
          member.inQuorum = inQuorum;
          member.changedAtMs = nowMs;
        }
        if (inQuorum) votes += 1;
      }
      return votes >= majority;
    },
  };
}
