import { FINDING_CODES, type FindingCode, REDUCED_SEVERITIES } from '../../model/findings.ts';
import type { Finding } from '../../model/report.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';

/** A diagnosed cause before its severity is added. */
export interface FindingDraft {
  readonly code: FindingCode;
  /** Which of the severities that the catalogue has for the code; left out where it has one. */
  readonly weight?: 'lesser';
  readonly certainty: Finding['certainty'];
  /** Names stand in lists, so that one sentence is right for one and for many. */
  readonly summary: string;
  readonly evidence: readonly string[];
  readonly cause: string;
  readonly remedy: string;
}

export type Explanation = Pick<FindingDraft, 'cause' | 'remedy'>;

/**
 * How certain it is that what was not read is not there. A listing is taken to show the watched ports
 * where nothing contradicts it, and that is an assumption. A listener of another owner than the server's
 * may be the server all the same, come back as another user.
 */
export function getAbsenceCertainty({ sockets }: Evaluation): FindingDraft['certainty'] {
  const { coverage, foreign } = sockets;
  const isAssumed = coverage.kind === 'listing' && coverage.basis === 'assumed';
  const othersListen = foreign.some(({ state }) => state === 'listen');
  return isAssumed || othersListen ? 'suspected' : 'confirmed';
}

/** Looks for one cause; `null` where the scene does not show it. */
export type Detector = (evaluation: Evaluation) => FindingDraft | readonly FindingDraft[] | null;

/** Diagnoses as findings of the report, in the catalogue's order. */
export function finalizeFindings(diagnoses: readonly FindingDraft[]): Finding[] {
  return FINDING_CODES.flatMap(({ code, severity }) =>
    diagnoses
      .filter((diagnosis) => diagnosis.code === code)
      .map(({ weight, certainty, summary, evidence, cause, remedy }) => ({
        ...{ code, certainty, summary },
        severity: weight === 'lesser' ? (REDUCED_SEVERITIES[code] ?? severity) : severity,
        evidence: [...evidence],
        ...{ cause, remedy },
      })),
  );
}

/** What to do where this member's own server stands still. */
export const HUNG_SERVER_REMEDY =
  'Check this process, not the network: CPU limit and throttling, garbage-collection log, disk latency, a thread dump (kill -QUIT for a JVM). Restart it if it does not recover.';

/** What to do where a peer is silent, and nothing shows whether it or the way to it is the reason. */
export const SILENT_PEER_REMEDY =
  "Check the peer's pod first (whether it runs, CPU throttling, garbage collection, disk), then its node and whatever filters packets between the two (network policy, security group, CNI).";
