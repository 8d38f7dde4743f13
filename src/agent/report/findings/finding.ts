import type { Finding } from '../../../common/model/report.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { type FindingCode, findFindingDefinition } from '../../../common/problems/findings.ts';
import type { MemberCause } from '../../../common/problems/outage-causes.ts';
import { describeRemedy } from '../../../common/problems/select-steps.ts';
import type { Steps } from '../../../common/problems/steps.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';

/**
 * A diagnosed problem with its evidence, cause and remedy. It has no severity yet, because the
 * severity is looked up later from `code`.
 */
export interface FindingWithoutSeverity {
  readonly code: FindingCode;
  /**
   * True if the problem is reported with a lower severity than usual, for example because the
   * server is still starting.
   */
  readonly hasReducedSeverity?: boolean;
  readonly certainty: Finding['certainty'];
  readonly summary: string;
  readonly evidence: readonly string[];
  readonly cause: string;
  readonly remedy: string;
  readonly steps?: Steps;
  /**
   * Replaces the usual sentence of the code for the page, and a finding that has this sentence as its usual one precedes
   * this one. Null means that the fault cannot explain an outage in this case.
   */
  readonly sentence?: { readonly id: MemberCause; readonly peers?: readonly string[] } | null;
  /** The names or addresses of the peers whose silence is the only evidence of this finding. */
  readonly unansweredPeers?: readonly string[];
}

export type CauseAndRemedy = Pick<
  FindingWithoutSeverity,
  'cause' | 'remedy' | 'steps' | 'sentence'
>;

/** Returns the fields of a finding whose remedy has several steps, from which `diagnose` selects by the ensemble's state. */
export function describeSteps(
  code: FindingCode,
  steps: Steps,
): Pick<FindingWithoutSeverity, 'remedy' | 'steps'> {
  return { remedy: describeRemedy(steps, code, 'unknown'), steps };
}

/**
 * Returns how certain it is that an unlisted socket does not exist. The result is only `suspected`
 * in two cases:
 * - The `ss` or `netstat` output may be incomplete.
 * - Another user listens on a monitored port, so the server may have restarted as that user.
 */
export function getCertaintyThatSocketIsAbsent({
  sockets,
}: Evaluation): FindingWithoutSeverity['certainty'] {
  const { coverage, foreign } = sockets;
  const isAssumed = coverage.kind === 'listing' && coverage.basis === 'assumed';
  const othersListen = foreign.some(({ state }) => state === 'listen');
  return isAssumed || othersListen ? 'suspected' : 'confirmed';
}

/**
 * A function that checks the result of a scan for one kind of fault. It returns `null` or an empty
 * list if it does not find the fault.
 */
export type ProblemDetector = (
  evaluation: Evaluation,
) => FindingWithoutSeverity | readonly FindingWithoutSeverity[] | null;

/** Gives a finding the severity that is defined for its code. */
export function assignSeverity(draft: FindingWithoutSeverity): Finding {
  const { code, hasReducedSeverity, certainty, summary, evidence, cause, remedy, steps } = draft;
  const { severity = 'warning', reducedSeverity = severity } = findFindingDefinition(code) ?? {};
  return {
    code,
    certainty,
    summary,
    severity: hasReducedSeverity ? reducedSeverity : severity,
    evidence: [...evidence],
    cause,
    remedy,
    ...(steps && { steps }),
  };
}

export const HUNG_SERVER_REMEDY = formatFindingRemedy('accept-queue-backlog');

/**
 * The advice for a peer that does not respond, if either the peer or the network could be at fault.
 */
export const SILENT_PEER_REMEDY = formatFindingRemedy('silent-peer');

/** The remedy if none of the peers responds. */
export const ISOLATED_POD_REMEDY =
  "Check this pod's own node, network interface and network policies first, because no peer responds. Then check whether the other members still have a quorum.";
