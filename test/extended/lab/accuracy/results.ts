import type { Report } from '../../../../src/common/model/report.ts';
import { groupFindingsByCause } from '../../../../src/common/problems/finding-groups.ts';
import { type CauseObservation, observeCause } from './causes/observation.ts';
import type { Sampler } from './sampler.ts';
import {
  drawTimeline,
  type Interval,
  measureReadyDelay,
  measureTimeUntil,
  scoreChecks,
  type WrongPeriods,
} from './score.ts';
import { type PhaseOptions, PROBES, type ProbeName } from './types.ts';

/** A phase as the lab recorded it. It ends after the recovery, if the scenario has one. */
export interface Phase extends PhaseOptions, Interval {
  readonly load: number;
}

export interface PhaseResult {
  readonly label: string;
  readonly rejectsWork: boolean;
  readonly load: number;
  readonly scores: Readonly<Record<string, WrongPeriods>>;
  /** Null if the phase has no victim. */
  readonly detection: Readonly<Record<ProbeName, Detection>> | null;
  /** Null unless the phase has a staged fault. */
  readonly cause: CauseObservation | null;
  /** For each other member whose writes were interrupted: how late its gated probe was ready again. */
  readonly readyDelaysSeconds: readonly number[];
  /** The distinct ways in which a report contradicted itself. */
  readonly contradictions: readonly string[];
  readonly timeline: string;
}

/** What one of the victim's probes reported. Times count from the start of the phase. */
export interface Detection {
  readonly unreadySeconds: number | null;
  /** The time until any finding fitted the fault. */
  readonly findingSeconds: number | null;
  /** The code of the first finding at the end of the fault. */
  readonly firstFinding: string | null;
  /** Null if the phase names no causes. */
  readonly fitsCause: boolean | null;
}

export interface StopResult {
  /** The label of the phase before the stop. */
  readonly after: string;
  readonly member: string;
  readonly outcome: 'refused' | 'writes-continued' | 'quorum-lost';
  readonly response: string;
}

export interface ScenarioResult {
  readonly system: string;
  readonly scenario: string;
  readonly phases: readonly PhaseResult[];
  readonly stops: readonly StopResult[];
  /** Why the scenario did not run to its end, or null if it did. */
  readonly error: string | null;
}

const LOST_QUORUM_CODES = new Set([
  'no-quorum',
  'leader-without-quorum',
  'cannot-join-leader',
  'isolated',
]);

export function scorePhase(
  phase: Phase,
  samplers: readonly Sampler[],
  codeBySentence: Readonly<Record<string, string>>,
): PhaseResult {
  const victim = samplers.find(({ member }) => member === phase.victim);
  const rejectsWork = phase.rejectsWork ?? false;
  const histories = rejectsWork
    ? samplers.map(({ checks }) => ({ checks, writes: [{ atMs: 0, value: true }] }))
    : samplers;
  const reports = samplers
    .flatMap((sampler) => Object.values(sampler.reports).flat())
    .filter(({ atMs }) => atMs >= phase.startMs && atMs < phase.endMs);
  const observed = samplers
    .toSorted((a, b) => Number(b === victim) - Number(a === victim))
    .map((one) => ({
      writes: one.writes,
      reports: one.reports.default,
      scrapes: one.defaultScrapes,
    }));
  const { endMs } = getFaultInterval(phase);
  return {
    label: phase.label ?? '',
    rejectsWork,
    load: phase.load,
    scores: scoreChecks(histories, phase),
    detection:
      victim === undefined
        ? null
        : {
            default: measureDetection(phase, victim, 'default'),
            gated: measureDetection(phase, victim, 'gated'),
          },
    cause: phase.staged ? observeCause(phase.staged, observed, endMs, codeBySentence) : null,
    readyDelaysSeconds: samplers
      .filter((sampler) => sampler !== victim)
      .flatMap((sampler) => measureReadyDelay(sampler, 'gated', getFaultInterval(phase)) ?? []),
    contradictions: [...new Set(reports.flatMap(({ value }) => findContradictions(value)))],
    timeline: drawPhase(phase, samplers),
  };
}

function findContradictions({
  ready,
  bootstrap,
  inQuorum,
  quorum,
  ensemble,
  findings,
}: Report): string[] {
  const codes = findings.map(({ code }) => code);
  const voters = ensemble?.inQuorum ?? null;
  // The summary is a lower bound, and a connected voter whose state is unknown can add a vote to it.
  const unknownVoters = ensemble?.voters.filter(({ state }) => state === 'unknown').length ?? 0;
  const isReady = ready && !bootstrap;
  const contradictions = {
    'ready, but not in the quorum': isReady && inQuorum === false,
    'ready, but a finding reports a lost quorum':
      isReady && codes.some((code) => LOST_QUORUM_CODES.has(code)),
    'ready, but the ensemble has no quorum': isReady && (ensemble?.spare ?? 0) < 0,
    'the vote count differs from the ensemble summary':
      inQuorum &&
      quorum.votes !== null &&
      voters !== null &&
      (quorum.votes < voters || quorum.votes > voters + unknownVoters),
  };
  return Object.entries(contradictions).flatMap(([text, applies]) => (applies ? text : []));
}

function getFaultInterval({ startMs, seconds }: Phase): Interval {
  return { startMs, endMs: startMs + seconds * 1000 };
}

function findLastReport(phase: Phase, sampler: Sampler, probe: ProbeName): Report | undefined {
  const { endMs } = getFaultInterval(phase);
  return sampler.reports[probe].findLast(({ atMs }) => atMs < endMs)?.value;
}

function measureDetection(phase: Phase, victim: Sampler, probe: ProbeName): Detection {
  const { causes } = phase;
  const interval = getFaultInterval(phase);
  const { first } = groupFindingsByCause(findLastReport(phase, victim, probe)?.findings ?? []);
  return {
    unreadySeconds: measureTimeUntil(victim.checks[probe] ?? [], interval, (ready) => !ready),
    findingSeconds: measureTimeUntil(victim.reports[probe], interval, ({ findings }) =>
      findings.some(({ code, severity }) => severity !== 'info' && causes?.includes(code)),
    ),
    firstFinding: first?.code ?? null,
    fitsCause: causes?.some((code) => code === first?.code) ?? null,
  };
}

function drawPhase(phase: Phase, samplers: readonly Sampler[]): string {
  const { label = '', startMs, seconds, victim, load } = phase;
  const lines = [
    `== ${label} at ${new Date(startMs).toISOString()} for ${seconds} s, victim ${victim?.pod.name ?? 'none'}, load ${load.toFixed(1)}`,
  ];
  for (const sampler of samplers) {
    for (const [name, samples] of Object.entries({ writes: sampler.writes, ...sampler.checks })) {
      const probe = PROBES.find((known) => known === name);
      const report = probe && findLastReport(phase, sampler, probe);
      const codes = report?.findings
        .filter(({ severity }) => severity !== 'info')
        .map(({ code }) => code);
      lines.push(
        [sampler.member.pod.name, name.padEnd(8), drawTimeline(samples, phase), report?.role, codes]
          .join(' ')
          .trimEnd(),
      );
    }
  }
  return lines.join('\n');
}
