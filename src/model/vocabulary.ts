/**
 * Of the report. It grows when a field goes or changes its meaning, and not for further fields and words:
 * a probe of another release reads what it understands, and takes the rest for unknown.
 */
export const SCHEMA_VERSION = 1;

/** The report's closed lists. */
export const VERDICTS = ['healthy', 'degraded', 'broken', 'unknown'] as const;
export type Verdict = (typeof VERDICTS)[number];
export const MEMBER_ROLES = [
  'leader',
  'learner',
  'looking',
  'standalone',
  'absent',
  'member',
  'unknown',
] as const;
export type MemberRole = (typeof MEMBER_ROLES)[number];

/** A role as people say it: `learner` is the word of reports, for those without a vote too. */
export function formatRole(role: string): string {
  return role === 'learner' ? 'follower' : role;
}

export const CHECK_STATUSES = ['pass', 'warn', 'fail', 'unknown'] as const;
export const SEVERITIES = ['info', 'warning', 'critical'] as const;
export type Severity = (typeof SEVERITIES)[number];
/** Whether the answer to a member that is to stop is still held, or was given: the member is going. */
export const STOP_STATES = ['held', 'going'] as const;
export type StopState = (typeof STOP_STATES)[number];
/**
 * Whether what a member sends to another one is answered; of what is not, the strongest sign. `answered`: by the
 * other's probe just now, or data came in from it within seconds.
 */
export const REACHES = [
  'answered',
  'connection-unanswered',
  'data-unanswered',
  'probe-unanswered',
  'unknown',
] as const;
export type Reach = (typeof REACHES)[number];

export const SERVER_MODES = ['leader', 'follower', 'observer', 'standalone', 'read-only'] as const;

/** `disable` is said of the mesh's own TLS: the user's, on a Sidecar's ingress, may still be there. */
export const MTLS_MODES = ['strict', 'permissive', 'disable', 'not-captured', 'unknown'] as const;

/** The four settings that make Istiod deliver to loopback, as it did before 1.10. */
export const LOOPBACK_CAUSES = [
  'istio-before-1.10',
  'inbound-passthrough-disabled',
  'inbound-traffic-policy-localhost',
  'sidecar-default-endpoint',
] as const;

/** A type that a schema gives, as a value that nobody changes. */
export type Immutable<Value> =
  Value extends ReadonlyMap<infer Key, infer Item>
    ? ReadonlyMap<Key, Immutable<Item>>
    : { readonly [Key in keyof Value]: Immutable<Value[Key]> };
