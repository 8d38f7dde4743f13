import type { DnsAnswer } from '../../../src/model/names.ts';
import { getMissingSinceMs, selectAwaitedPod } from '../../../src/quorum/readiness.ts';
import { countMajority, getPodName, isDeleted, type Member } from './member.ts';
import { type NameServer, updateAnswer } from './names.ts';

/** The probe beside one member: what it sees, and what it answers the kubelet. */
export interface Probe {
  isReady(nowMs: number): boolean;
}

/** How long after the event a probe sees that its member has joined, and that a connection was closed. */
const JOINED_MS = 1000;
const CLOSED_MS = 500;
const DNS_INTERVAL_MS = 3000;

/** `noticesMs`: how long after a cut the probes on both sides see it. */
export function createProbe(
  self: Member,
  members: readonly Member[],
  dns: NameServer,
  detectionMs: number,
): Probe {
  const names = new Map<string, DnsAnswer>();
  let seen = false;
  let polledAtMs = Number.NEGATIVE_INFINITY;
  const pollDns = (nowMs: number): void => {
    if (nowMs - polledAtMs < DNS_INTERVAL_MS) return;
    polledAtMs = nowMs;
    for (const member of members) {
      const name = getPodName(member);
      names.set(name, updateAnswer(names.get(name), dns.resolve(member, nowMs), nowMs));
    }
  };
  return {
    isReady(nowMs) {
      if (self.pod === null || isDeleted(self) || nowMs < self.serverAtMs) return false;
      const lateMs = self.inQuorum ? JOINED_MS : self.fault === null ? CLOSED_MS : detectionMs;
      if (nowMs - self.changedAtMs >= lateMs) seen = self.inQuorum;
      if (seen) return true;
      pollDns(nowMs);
      if (names.get(getPodName(self))?.kind !== 'published') return false;
      const others = members
        .filter((member) => member !== self)
        .map((member) => {
          const name = getPodName(member);
          return {
            name,
            hasVote: true,
            goneSinceMs: getMissingSinceMs(names.get(name) ?? null, nowMs),
          };
        });
      return selectAwaitedPod(others, countMajority(members), nowMs) !== null;
    },
  };
}
