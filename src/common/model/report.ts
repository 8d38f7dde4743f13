import type * as z from 'zod';
// This import is type-only, because loading zod would add 3 MiB to the sidecar's heap.
import type { multiHostReportSchema, reportSchema } from './report-schema.ts';
import type { Immutable } from './vocabulary.ts';

export type Report = Immutable<z.infer<typeof reportSchema>>;
export type Check = Report['checks'][number];
export type CheckStatus = Check['status'];
export type Finding = Report['findings'][number];
export type ShutdownRequestStatus = Report['stopping'];
export type { Severity } from '../problems/severity.ts';
export type {
  MemberRole,
  PeerReachabilityState,
  ShutdownRequestState,
  Verdict,
} from './vocabulary.ts';
export type PortReport = Report['ports'][number];
export type PeerReport = Report['peers'][number];
export type InterfaceReport = Report['interfaces'][number];
export type NodeLoad = NonNullable<Report['node']>;
/** The subject and validity period of a server certificate. */
export type Certificate = NonNullable<Report['certificate']>;
export type ScanReport = Report['scan'];
/**
 * Describes netstat, ss or similar output that the user supplied: how many lines were parsed, and
 * for which ports the output is complete.
 */
export type SocketListingSummary = NonNullable<ScanReport['listing']>;
/** The report for one host, if the user supplied the netstat or ss output of several hosts. */
export type HostReport = Immutable<z.infer<typeof multiHostReportSchema>>['hosts'][number];
export type QueryResultsReport = Report['asked'];
export type KernelTcpCounters = Report['counters'];

/** The prefix of a health check's `reason` if the check passed only because it does not apply. */
export const NOT_APPLICABLE_REASON_PREFIX = 'not applicable';

/** Whether a check passes only because it does not apply. */
export function isCheckNotApplicable({ status, reason }: Check): boolean {
  return status === 'pass' && reason.startsWith(NOT_APPLICABLE_REASON_PREFIX);
}
