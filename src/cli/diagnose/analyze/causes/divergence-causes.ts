/** Detects members that are in the quorum but hold different data. */

import {
  type DataOffset,
  type Divergence,
  findDivergence,
  groupDigestChecks,
} from '../../../../agent/quorum/ensemble/divergence.ts';
import {
  buildDivergenceFinding,
  describeDigestMismatch,
} from '../../../../agent/report/findings/divergence.ts';
import type { DataReading } from '../../../../common/model/data-readings.ts';
import { readDataReading } from '../../../../common/model/server-status.ts';
import { findMostFrequent } from '../../../../common/util/pure/collections.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import type { DataAgreement } from '../../../../hold/checks/stop-facts.ts';
import { readProblemSteps } from '../../problems/problem-steps.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  isInQuorum,
  isLeader,
} from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

/** A single reading can be off by the transactions that the server applied while it responded. */
const MAX_READING_ERROR = 2;

interface Comparison {
  readonly divergence: Divergence;
  readonly certainty: DiagnosedProblem['certainty'];
}

interface Mismatch {
  readonly name: string;
  readonly evidence: string;
  /** True if the server still reports the mismatch, and false if it has only logged it. */
  readonly isLasting: boolean;
}

function listServing(members: readonly EvaluatedMember[]): EvaluatedMember[] {
  return members.filter(
    ({ server }) => server?.state === 'serving' && server.role !== 'standalone',
  );
}

/** States what the inspection shows about the data, for the decision to evict a member. */
export function compareMemberData({ members }: AnalysisContext): DataAgreement {
  const serving = listServing(members);
  const compared = compareReadings(serving, members.length);
  if (compared !== null || listMismatches(serving).length > 0) {
    const minority = compared?.certainty === 'confirmed' ? compared.divergence.minority : [];
    return { kind: 'diverged', minority };
  }
  // The inspection's own sessions can move the position between the first readings. The last ones
  // follow those sessions, but one reading can be inconsistent, so another inspection must confirm it.
  const last = listOffsets(serving, ({ server }) => server && readDataReading(server));
  if (findDivergence(last, members.length) !== null) return { kind: 'pending' };
  const readings = serving.map(({ server }) => server && readDataReading(server));
  const areEqual =
    serving.length === members.filter((member) => isInQuorum(member) !== false).length &&
    readings.every((one) => one !== null && JSON.stringify(one) === JSON.stringify(readings[0]));
  return { kind: areEqual ? 'equal' : 'not-comparable' };
}

/** Lists the members that report that their data differs from the leader's. */
function listMismatches(serving: readonly EvaluatedMember[]): Mismatch[] {
  return serving.flatMap(({ name, server, divergenceLine }) => {
    if (server?.hasDigestMismatch)
      return { name, evidence: describeDigestMismatch(name), isLasting: true };
    return divergenceLine === null
      ? []
      : { name, evidence: `${name}: ${divergenceLine}`, isLasting: false };
  });
}

export function findDivergedData({ members, profile }: AnalysisContext): DiagnosedProblem[] {
  const serving = listServing(members);
  const mismatches = listMismatches(serving);
  const compared = compareReadings(serving, members.length);
  if (compared === null && mismatches.length === 0) return [];
  const { divergence, certainty }: Comparison = compared ?? {
    divergence: compareDigests(serving, members.length) ?? { minority: [], compared: [] },
    certainty: mismatches.some(({ isLasting }) => isLasting) ? 'confirmed' : 'suspected',
  };
  const isReported = mismatches.some(({ name }) => divergence.minority.includes(name));
  const { remedy, ...finding } = buildDivergenceFinding(
    divergence,
    isReported ? 'confirmed' : certainty,
    profile.advice,
  );
  const { minority } = divergence;
  const verb = finding.certainty === 'confirmed' ? 'differs' : 'may differ';
  return [
    createDiagnosedProblem({
      ...finding,
      steps: readProblemSteps({ ...finding, remedy }, profile.advice),
      members: minority.length > 0 ? minority : mismatches.map(({ name }) => name),
      headline:
        minority.length > 0
          ? `the data of ${joinWithAnd(minority)} ${verb} from that of the majority`
          : `the data ${verb} between the members`,
      evidence: [...finding.evidence, ...mismatches.map(({ evidence }) => evidence)],
    }),
  ];
}

/**
 * Finds the diverged members from each server's own comparison of its digest, a checksum of its data, with the leader's.
 * Counting the entries cannot find them while clients write, or if only the content of an entry differs.
 */
function compareDigests(
  serving: readonly EvaluatedMember[],
  memberCount: number,
): Divergence | null {
  const checks = serving.map((member) => ({
    name: member.name,
    isLeader: isLeader(member),
    hasDigestMismatch: member.server?.hasDigestMismatch,
    digestGap: member.server?.digestGap,
  }));
  return findDivergence([], memberCount, groupDigestChecks(checks));
}

/** A difference is confirmed if the first and the last status responses both show it. */
function compareReadings(serving: readonly EvaluatedMember[], memberCount: number) {
  const first = listOffsets(serving, ({ firstDataReading }) => firstDataReading);
  const divergence = findDivergence(first, memberCount);
  if (divergence === null) return null;
  const last = listOffsets(serving, ({ server }) => server && readDataReading(server));
  if (JSON.stringify(first) === JSON.stringify(last))
    return { divergence, certainty: 'confirmed' } as const;
  // The last reading is missing if the later status requests have failed.
  const isOnlyReading = last.length === 0;
  return isOnlyReading && first.some(({ offset }) => Math.abs(offset) > MAX_READING_ERROR)
    ? ({ divergence, certainty: 'suspected' } as const)
    : null;
}

/**
 * Compares the members that are at the most common position. An idle leader can be one transaction
 * ahead, so a member at another position is included if its count equals one of theirs.
 */
function listOffsets(
  members: readonly EvaluatedMember[],
  read: (member: EvaluatedMember) => DataReading | null,
): DataOffset[] {
  const readings = members.flatMap((member) => {
    const reading = read(member);
    return reading === null ? [] : [{ name: member.name, ...reading }];
  });
  const [position] = findMostFrequent(readings.map((reading) => reading.position));
  const counts = readings.filter((one) => one.position === position).map(({ entries }) => entries);
  return readings
    .filter(({ entries }) => counts.includes(entries))
    .map(({ name, entries }) => ({ name, offset: entries - (counts[0] ?? 0) }));
}
