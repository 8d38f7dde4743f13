import type { DnsAnswer } from '../../../src/model/names.ts';
import type { Member } from './member.ts';

/** The cluster's DNS: it knows the pods of the headless service a second late, and keeps its answers for a while. */
export interface NameServer {
  /** `failing`: it answers SERVFAIL, or nobody does. */
  failing: boolean;
  /** What it says of a member's name. */
  resolve(member: Member, nowMs: number): 'published' | 'unpublished' | 'failed';
}

const LATE_MS = 1000;
const TTL_MS = 5000;

/** `deniedMs`: how long it keeps that there is no such name. */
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

/** The next answer for a name, as the probe's own watch of names keeps it. */
export function updateAnswer(
  before: DnsAnswer | undefined,
  response: ReturnType<NameServer['resolve']>,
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
