/** The fields that define a finding of the sidecar or a cause of `diagnose`. */
import type { Severity } from './severity.ts';

/** How much a problem says about the origin of a failure. */
export type ProblemRole =
  /** The problem names what must be corrected. */
  | 'cause'
  /** The problem is the last step of a failure, whose origin may be in the log. */
  | 'last-step'
  /** The problem says that a member fails, but not why. */
  | 'state'
  /** The problem usually results from another one, and is displayed below it. */
  | 'symptom';

export type ProblemTrait =
  /** A server has writes that a repair would discard, so `diagnose` advises nothing but the backup. */
  | 'discards-writes'
  /** Data can be lost if the problem is left alone, so `diagnose` ranks it first. */
  | 'risks-data'
  /** No other member can reach the affected member. */
  | 'loses-member'
  /** Traffic between members stops, even if their connections are still established. */
  | 'stops-traffic'
  /** Only new connections may fail, so working connections cannot disprove the problem. */
  | 'breaks-new-connections'
  /** The problem also appears if a proxy accepts connections but does not deliver them. */
  | 'follows-mesh-fault'
  /** The problem can explain why members have lost their connections. */
  | 'network-fault'
  /** The problem has its reduced severity during a startup or an election. */
  | 'normal-in-election'
  /** An overloaded node can cause the problem. */
  | 'slowness'
  /** The running members are not affected, but a restarted member may stay out. */
  | 'rejoin-risk'
  /** A rolling restart can stop too many members at once. */
  | 'rollout-risk'
  /** The remedy moves or edits files on a member's volume. */
  | 'changes-files'
  /** The remedy deletes pods or lets missing ones start, so that members without a volume start without data. */
  | 'starts-new-pods'
  /** The problem names a change that preceded the failure, and not the fault itself. */
  | 'names-change'
  /** The note normally needs no action, so `diagnose` prints it without its remedy. */
  | 'needs-no-action';

export interface ProblemDefinition {
  /** The stable identifier, which is also the heading of the problem's section in RUNBOOK.md. */
  readonly code: string;
  /** The usual severity. A finder of `diagnose` sets another one if the impact differs. */
  readonly severity: Severity;
  /** The severity while a finding has little impact, for example during a normal election. */
  readonly reducedSeverity?: Severity;
  readonly role: ProblemRole;
  readonly traits?: readonly ProblemTrait[];
  /** For a remedy that restarts a member, the step that `diagnose` advises while the problem is only suspected. */
  readonly confirmation?: string;
}
