import type { DnsAnswer } from '../../../../src/common/model/names.ts';
import type { Member } from './member.ts';

/** Simulated cluster DNS, which publishes a pod after one second and caches its responses. */
export interface NameServer {
  /** While this is true, every query that is not cached fails. */
  failing: boolean;
  resolve(member: Member, nowMs: number): 'published' | 'unpublished' | 'failed';
}

const LATE_MS = 1000;
const TTL_MS = 5000;

/** `negativeTtlMs` is how long the server caches NXDOMAIN. */
export function createNameServer(negativeTtlMs: number): NameServer {
  const kept = new Map<Member, { answer: 'published' | 'unpublished'; untilMs: number }>();
  return {
    failing: false,
    resolve(member, nowMs) {
      const cached = kept.get(member);
      if (cached !== undefined && nowMs < cached.untilMs) return cached.answer;
      if (this.failing) return 'failed';
      const published = member.pod !== null && nowMs >= member.addressAtMs + LATE_MS;
      const answer = published ? 'published' : 'unpublished';
      kept.set(member, { answer, untilMs: nowMs + (published ? TTL_MS : negativeTtlMs) });
      return answer;
    },
  };
}

/** Updates a name's state in the same way as the probe's DNS poller. */
export function updateAnswer(
  before: DnsAnswer | undefined,
  response: DnsAnswer['kind'],
  atMs: number,
): DnsAnswer {
  const addresses = before?.addresses ?? [];
  switch (response) {
    case 'published':
      return { kind: 'published', addresses: ['10.244.0.1'], atMs };
    case 'unpublished': {
      const sinceMs = before?.kind === 'unpublished' ? before.sinceMs : atMs;
      return { kind: 'unpublished', addresses, atMs, sinceMs, deniedSinceMs: sinceMs };
    }
    case 'failed':
      return { kind: 'failed', addresses, atMs, reason: 'SERVFAIL' };
  }
}
