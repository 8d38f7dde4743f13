import {
  findMissingPodBlockedByReadiness,
  INITIAL_MISSING_POD_STATE,
  updateMissingPodState,
} from '../../../../src/agent/quorum/readiness/missing-pod.ts';
import type { DnsAnswer } from '../../../../src/common/model/names.ts';
import type { PodManagementPolicy } from '../../../../src/common/model/settings.ts';
import { countMajority, getPodName, isDeleted, type Member } from './member.ts';
import { type NameServer, updateAnswer } from './names.ts';

/** A simulated probe. It sees its member's quorum with a delay and runs the real missing-pod rule. */
export interface Probe {
  isReady(nowMs: number): boolean;
}

const JOIN_DELAY_MS = 1000;
const CLOSE_DELAY_MS = 500;
const WAITING_DNS_INTERVAL_MS = 3000;
const IDLE_DNS_INTERVAL_MS = 30_000;

/** `detectionMs` is the time that the probe needs to detect a network partition. */
export function createProbe(
  self: Member,
  members: readonly Member[],
  dns: NameServer,
  {
    detectionMs,
    podManagementPolicy,
  }: { detectionMs: number; podManagementPolicy: PodManagementPolicy },
): Probe {
  const answers = new Map<Member, DnsAnswer>();
  const majority = countMajority(members);
  let inQuorum = false;
  let everInQuorum = false;
  let state = INITIAL_MISSING_POD_STATE;
  let polledAtMs = Number.NEGATIVE_INFINITY;

  function pollDns(nowMs: number): void {
    const isIdle = inQuorum && members.every((member) => member.inQuorum);
    if (nowMs - polledAtMs < (isIdle ? IDLE_DNS_INTERVAL_MS : WAITING_DNS_INTERVAL_MS)) return;
    polledAtMs = nowMs;
    for (const member of members) {
      answers.set(member, updateAnswer(answers.get(member), dns.resolve(member, nowMs), nowMs));
    }
  }

  function observeSibling(member: Member, nowMs: number) {
    const answer = answers.get(member) ?? null;
    const isRunning = member.pod !== null && !isDeleted(member) && nowMs >= member.serverAtMs;
    const isPartitioned =
      self.fault?.kind === 'partitioned' || member.fault?.kind === 'partitioned';
    const isReachable = isRunning && !isPartitioned && answer?.kind === 'published';
    return {
      name: getPodName(member),
      isVoter: true,
      dns: answer,
      isReachable,
      inQuorum: isReachable ? member.inQuorum : null,
    };
  }

  return {
    isReady(nowMs) {
      if (self.pod === null || isDeleted(self) || nowMs < self.serverAtMs) return false;
      const delayMs = self.inQuorum
        ? JOIN_DELAY_MS
        : self.fault === null
          ? CLOSE_DELAY_MS
          : detectionMs;
      if (nowMs - self.changedAtMs >= delayMs) inQuorum = self.inQuorum;
      everInQuorum ||= inQuorum;
      pollDns(nowMs);
      const siblings = members
        .filter((member) => member !== self)
        .map((member) => observeSibling(member, nowMs));
      const input = {
        name: getPodName(self),
        podManagementPolicy,
        siblings,
        majority,
        everInQuorum,
        nowMs,
      };
      state = updateMissingPodState(state, input, inQuorum);
      if (inQuorum) return true;
      return (
        answers.get(self)?.kind === 'published' &&
        findMissingPodBlockedByReadiness(input, state) !== null
      );
    },
  };
}
