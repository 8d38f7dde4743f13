import { FINDING_CODES, type FindingCode, REDUCED_SEVERITIES } from '../../model/findings.ts';
import type { Finding } from '../../model/report.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';

/** A finding as a detector returns it, before the catalog assigns its severity. */
export interface FindingDraft {
  readonly code: FindingCode;
  /** Selects the code's entry in `REDUCED_SEVERITIES`. */
  readonly hasReducedSeverity?: boolean;
  readonly certainty: Finding['certainty'];
  readonly summary: string;
  readonly evidence: readonly string[];
  readonly cause: string;
  readonly remedy: string;
  /** Findings that name the cause more precisely. The first one that is present is listed before this one. */
  readonly explainedBy?: readonly FindingCode[];
}

export type Explanation = Pick<FindingDraft, 'cause' | 'remedy' | 'explainedBy'>;

/**
 * Returns the certainty of a finding that is based on a missing socket. It is only suspected if a
 * pasted listing may be incomplete, or if another user listens on a watched port, because the
 * server may have restarted as that user.
 */
export function getAbsenceCertainty({ sockets }: Evaluation): FindingDraft['certainty'] {
  const { coverage, foreign } = sockets;
  const isAssumed = coverage.kind === 'listing' && coverage.basis === 'assumed';
  const othersListen = foreign.some(({ state }) => state === 'listen');
  return isAssumed || othersListen ? 'suspected' : 'confirmed';
}

/** Checks an evaluation for one kind of fault. Returns `null` or an empty list if it is absent. */
export type Detector = (evaluation: Evaluation) => FindingDraft | readonly FindingDraft[] | null;

/** Assigns severities and sorts the findings in catalog order. */
export function finalizeFindings(drafts: readonly FindingDraft[]): Finding[] {
  return FINDING_CODES.flatMap(({ code, severity }) =>
    drafts
      .filter((draft) => draft.code === code)
      .map(({ hasReducedSeverity, certainty, summary, evidence, cause, remedy }) => ({
        code,
        certainty,
        summary,
        severity: hasReducedSeverity ? (REDUCED_SEVERITIES[code] ?? severity) : severity,
        evidence: [...evidence],
        cause,
        remedy,
      })),
  );
}

export const HUNG_SERVER_REMEDY =
  'Check this process for CPU throttling, garbage collection pauses and disk latency, and take a thread dump (kill -QUIT for a JVM). Restart it if it does not recover.';

/** The remedy if the probe cannot tell whether a silent peer or the network is at fault. */
export const SILENT_PEER_REMEDY =
  "Check the peer's pod first: whether it is running, CPU throttling, garbage collection and disk latency. Then check both nodes and any packet filter between them (NetworkPolicy, security group, CNI).";

/** The remedy if none of the peers responds. */
export const ISOLATED_POD_REMEDY =
  "Check this pod's own node, network interface and network policies first, because no peer responds. Then check whether the other members still have a quorum.";
