import type { NameAnswer } from '../../../src/model/names.ts';
import { awaitedPod, goneSince } from '../../../src/quorum/readiness.ts';
import { isDeleted, type Member, majorityOf, nameOf } from './member.ts';
import { type NameServer, nextAnswer } from './names.ts';

/** The probe beside one member: what it sees, and what it answers the kubelet. */
export interface Probe {
  isReady(nowMs: number): boolean;
}

/** How long after the event a probe sees that its member has joined, and that a connection was closed. */
const JOINED_MS = 1000;
const CLOSED_MS = 500;
const LOOK_MS = 3000;

/** `noticesMs`: how long after a cut the probes on both sides see it. */
export function newProbe(
  self: Member,
  members: readonly Member[],
  dns: NameServer,
  noticesMs: number,
): Probe {
  const names = new Map<string, NameAnswer>();
  let seen = false;
  let lookedAtMs = Number.NEGATIVE_INFINITY;
  const look = (nowMs: number): void => {
    if (nowMs - lookedAtMs < LOOK_MS) return;
    lookedAtMs = nowMs;
    for (const member of members) {
      const name = nameOf(member);
      names.set(name, nextAnswer(names.get(name), dns.ask(member, nowMs), nowMs));
    }
  };
  return {
    isReady(nowMs) {
      if (self.pod === null || isDeleted(self) || nowMs < self.serverAtMs) return false;
      const lateMs = self.inQuorum ? JOINED_MS : self.fault === null ? CLOSED_MS : noticesMs;
      if (nowMs - self.changedAtMs >= lateMs) seen = self.inQuorum;
      if (seen) return true;
      look(nowMs);
      if (names.get(nameOf(self))?.kind !== 'published') return false;
      const others = members
        .filter((member) => member !== self)
        .map((member) => {
          const name = nameOf(member);
          return { name, hasVote: true, goneSinceMs: goneSince(names.get(name) ?? null, nowMs) };
        });
      return awaitedPod(others, majorityOf(members), nowMs) !== null;
    },
  };
}
