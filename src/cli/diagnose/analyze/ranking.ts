/**
 * Ranks causes by their evidence: first a risk of losing data, then what is observed now, and then what was only
 * logged or inferred. `change-ranking.ts` adds the changes, of which those that only coincide in time come last.
 */

import { createStep } from '../../../common/problems/steps.ts';
import { hasRole, hasTrait } from '../problems/causes.ts';
import {
  type AnalysisContext,
  type EvaluatedMember,
  findLoggedSignature,
  getDataRole,
  isInQuorum,
  isMemberDown,
} from './evaluate-member.ts';
import type { DiagnosedProblem } from './schema.ts';

/** How the causes of a finder relate to the others. */
export type Layer =
  /** The cause names what must be corrected, and explains the effects on its members. */
  | 'origin'
  /** The cause is what the sockets or the status show about a member. */
  | 'effect'
  /** The cause concerns clients, replicas or Kubernetes objects, and neither explains nor follows another. */
  | 'separate'
  /** The cause is reported only if no origin or effect names a fault in a running member or in its own members. */
  | 'guess'
  /** The cause follows from any other. */
  | 'symptom'
  /** The problem does not explain the failure, and is listed last. */
  | 'aside';

export interface Candidate {
  readonly layer: Layer;
  readonly cause: DiagnosedProblem;
  /** Selects the causes that misread this one, and whose remedies would therefore be wrong. */
  readonly isMisreadAs?: ((other: DiagnosedProblem) => boolean) | undefined;
}

/** Returns true if a server has writes that a repair would discard. The profiles define the code of a standalone server. */
export function mayDiscardWrites({ code, severity, certainty }: DiagnosedProblem): boolean {
  const isStandalone = code === 'standalone-mode' && certainty === 'confirmed';
  return severity === 'critical' && (isStandalone || hasTrait(code, 'discards-writes'));
}

/** Returns true if data can be lost while the cause is left alone. A member whose state is unknown may commit. */
export function risksData(cause: DiagnosedProblem, { members }: AnalysisContext): boolean {
  const mayCommit = members.some(
    (one) => isInQuorum(one) !== false || getDataRole(one) === 'primary',
  );
  return mayDiscardWrites(cause) || (hasTrait(cause.code, 'risks-data') && mayCommit);
}

/** Among the causes that were only logged or inferred, one that keeps a member out precedes a warning. */
function getRank({ cause, layer }: Candidate, context: AnalysisContext): number {
  const { code, severity, certainty } = cause;
  if (risksData(cause, context)) return 0;
  const isFault =
    hasRole(code, 'cause') || (hasRole(code, 'last-step') && certainty === 'confirmed');
  const isObserved =
    layer === 'origin' || (isFault && (severity === 'critical' || explainsFailure(cause, context)));
  if (isObserved && !isOnlyLogged(cause, context)) return 1;
  return severity === 'critical' ? 2 : 3;
}

/**
 * Returns true if the cause explains why a server does not work, as an old address explains `server-not-serving`.
 * A member's report sorts its findings by severity, but moves such a cause ahead of the finding that it explains.
 */
function explainsFailure(cause: DiagnosedProblem, { members }: AnalysisContext): boolean {
  return members
    .flatMap(({ report, sidecarFindings = [] }) => [report?.findings ?? [], sidecarFindings])
    .some((findings) => {
      const index = findings.findIndex(({ code }) => code === cause.code);
      const failure = findings.findIndex(({ severity }) => severity === 'critical');
      return index >= 0 && index < failure && hasRole(findings[failure]?.code ?? '', 'state');
    });
}

/** Returns true for a known error that a server has logged about itself, and from which it has not recovered. */
export function isOwnError(cause: DiagnosedProblem, members: readonly EvaluatedMember[]): boolean {
  const { code, severity, certainty, follows } = cause;
  return (
    severity === 'critical' &&
    certainty === 'confirmed' &&
    !follows &&
    members.some((one) => cause.members.includes(one.name) && findLoggedSignature(one, code))
  );
}

/** Returns true if the cause is concluded from effects that the error would also have. */
function isInferredFrom(
  cause: DiagnosedProblem,
  error: DiagnosedProblem,
  context: AnalysisContext,
): boolean {
  const isInference = cause.certainty === 'suspected' || !hasRole(cause.code, 'cause');
  // Failed elections and broken syncs show in every member, whichever server has caused them.
  const isAboutEnsemble = hasTrait(cause.code, 'risks-data') && !risksData(cause, context);
  return isInference && !mayDiscardWrites(cause) && (isAboutEnsemble || shareMember(cause, error));
}

/** Moves the errors that the servers have logged themselves ahead of any inference about the same members. */
function putOwnErrorsFirst(sorted: readonly Candidate[], context: AnalysisContext): Candidate[] {
  const errors = sorted.filter(({ cause }) => isOwnError(cause, context.members));
  const withErrors = sorted.flatMap((one) => [
    ...errors.filter((error) => isInferredFrom(one.cause, error.cause, context)),
    one,
  ]);
  return [...new Set(withErrors)];
}

export function isUnrecognized({ code }: DiagnosedProblem): boolean {
  return code === 'unrecognized-error';
}

/** Only the first cause prints its commands, so an error without a remedy follows every fault that has one. */
function putRecognizedFirst(sorted: readonly Candidate[]): Candidate[] {
  const last = sorted.findLastIndex(
    ({ cause }) =>
      cause.severity === 'critical' &&
      cause.certainty === 'confirmed' &&
      hasRole(cause.code, 'cause'),
  );
  const displaced = sorted.slice(0, last + 1).filter(({ cause }) => isUnrecognized(cause));
  return sorted.flatMap((one, index) => {
    if (displaced.includes(one)) return [];
    return index === last ? [one, ...displaced] : one;
  });
}

/** The log of a stopped server gives the reason for an observed exit, but a running server may have recovered. */
function isOnlyLogged(cause: DiagnosedProblem, { members }: AnalysisContext): boolean {
  const affected = members.filter(({ name }) => cause.members.includes(name));
  const logged = affected.flatMap(({ name, log }) =>
    (log?.match?.lines ?? []).map((line) => `${name}: ${line}`),
  );
  const isQuoted = affected.some(({ log }) => log?.match?.signature.code === cause.code);
  const isInferred =
    cause.certainty === 'suspected' &&
    cause.evidence.length > 0 &&
    cause.evidence.every((row) => logged.includes(row));
  return (isQuoted || isInferred) && !affected.some(isMemberDown);
}

/** Returns the root causes, their symptoms and then everything else. With equal evidence, the given order decides. */
export function rankCauses(
  found: readonly Candidate[],
  context: AnalysisContext,
): DiagnosedProblem[] {
  const candidates = found
    .filter(
      (one, index) =>
        one.layer !== 'guess' ||
        !found.some((other, at) => refutesGuess(other, one, at < index, context)),
    )
    .map((one) => (risksData(one.cause, context) ? one : withdrawMisreading(one, found)));
  const possible = putRecognizedFirst(
    putOwnErrorsFirst(
      candidates.filter(isPossibleRoot).sort((a, b) => getRank(a, context) - getRank(b, context)),
      context,
    ),
  );
  const roots = possible.filter(
    (one, index) =>
      risksData(one.cause, context) || !isExplained(one, possible.slice(0, index), context),
  );
  const relevant = candidates.filter(({ layer }) => layer !== 'aside');
  const symptoms = relevant.filter((one) => !roots.includes(one));
  const hasLoggedSymptom = symptoms.some(({ cause }) => cause.follows);
  const asides = candidates.filter(
    ({ cause }) => !relevant.some((one) => one.cause.code === cause.code),
  );
  return [
    ...roots.map(({ cause }) => cause),
    ...symptoms.map(({ cause }) => ({
      ...cause,
      follows: roots.length > 0 || (hasLoggedSymptom && hasRole(cause.code, 'symptom')),
    })),
    ...asides.map(({ cause }) => cause),
  ];
}

function isPossibleRoot({ layer, cause }: Candidate): boolean {
  return layer !== 'symptom' && layer !== 'aside' && !cause.follows;
}

function refutesGuess(
  other: Candidate,
  guess: Candidate,
  isEarlier: boolean,
  { members }: AnalysisContext,
): boolean {
  if (other.layer === 'guess') return isEarlier;
  const { code, members: names } = other.cause;
  const isAboutStoppedMembers =
    names.length > 0 && members.filter(({ name }) => names.includes(name)).every(isMemberDown);
  const isElsewhere =
    isAboutStoppedMembers && (hasRole(code, 'state') || !shareMember(other.cause, guess.cause));
  return isPossibleRoot(other) && other.layer !== 'separate' && !isElsewhere;
}

/** An effect follows from the origins that rank above it, and a suspicion from a log yields to any such cause. */
function isExplained(
  { layer, cause }: Candidate,
  stronger: readonly Candidate[],
  context: AnalysisContext,
): boolean {
  const isDoubtful = cause.certainty === 'suspected' && isOnlyLogged(cause, context);
  if (layer !== 'effect' && !hasRole(cause.code, 'state') && !isDoubtful) return false;
  // A fault that waits for the next connection does not stop or freeze a server.
  const isLatent = ({ cause: { code, severity } }: Candidate): boolean =>
    severity === 'warning' &&
    (hasTrait(code, 'breaks-new-connections') || hasTrait(code, 'rejoin-risk'));
  const hasStopped = cause.code === 'hung' || cause.code === 'member-down';
  const explained = collectMembers(
    stronger
      .filter((one) => one.layer === 'origin' || one.layer === 'guess' || isDoubtful)
      .flatMap((one) => (hasStopped && isLatent(one) ? [] : one.cause)),
  );
  return cause.members.length > 0 && cause.members.every((name) => explained.has(name));
}

function withdrawMisreading(candidate: Candidate, all: readonly Candidate[]): Candidate {
  const origin = all.find((one) => one !== candidate && one.isMisreadAs?.(candidate.cause));
  return origin
    ? { ...candidate, cause: { ...deferRemedy(candidate.cause, origin.cause), follows: true } }
    : candidate;
}

export function deferRemedy(cause: DiagnosedProblem, { code }: DiagnosedProblem): DiagnosedProblem {
  return {
    ...cause,
    steps: [
      createStep(
        'check',
        `Resolve ${code} first. The usual remedy does not apply while that cause is present.`,
      ),
    ],
  };
}

export function shareMember(a: DiagnosedProblem, b: DiagnosedProblem): boolean {
  return a.members.some((name) => b.members.includes(name));
}

export function collectMembers(causes: readonly DiagnosedProblem[]): Set<string> {
  return new Set(causes.flatMap(({ members }) => members));
}

export function isWarningOrCritical({ severity }: DiagnosedProblem): boolean {
  return severity !== 'info';
}
