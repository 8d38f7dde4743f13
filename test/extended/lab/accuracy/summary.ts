/** Formats the results of the accuracy benchmark as Markdown. */
import { markdown, median } from '../../bench/table.ts';
import { formatCauses } from './causes/summary.ts';
import type { PhaseResult, ScenarioResult, StopResult } from './results.ts';
import { hasLastingError, MAX_WRONG_SECONDS } from './score.ts';
import { PROBES, type ProbeName } from './types.ts';

/** Lists lasting wrong verdicts, contradictions, unsafe approved stops and incomplete scenarios. */
export function listFailures(
  results: readonly ScenarioResult[],
  probe: ProbeName = 'gated',
): string[] {
  return results.flatMap((result) => [
    ...result.phases.flatMap(({ label, scores }) => {
      const score = scores[probe];
      if (score === undefined || !hasLastingError(score)) return [];
      const ready = Math.max(0, ...score.falselyReady);
      const unready = Math.max(0, ...score.falselyUnready);
      const verdict = ready > unready ? `ready for ${ready}` : `unready for ${unready}`;
      return `${formatName(result, label)}: the ${probe} probe was falsely ${verdict} s`;
    }),
    ...result.phases.flatMap(({ label, contradictions }) =>
      contradictions.map((text) => `${formatName(result, label)}: contradictory report: ${text}`),
    ),
    ...result.stops
      .filter(({ outcome }) => outcome === 'quorum-lost')
      .map(
        ({ after, member }) =>
          `${formatName(result, after)}: the approved stop of ${member} ended the quorum`,
      ),
    ...(result.error === null ? [] : [`${formatName(result, '')}: incomplete: ${result.error}`]),
  ]);
}

export function formatSummary(results: readonly ScenarioResult[]): string {
  const failures = new Set(PROBES.flatMap((probe) => listFailures(results, probe)));
  const loads = results.flatMap(({ phases }) => phases.map(({ load }) => load));
  return [
    'Wrong verdicts in member-seconds, with the longest period in brackets.',
    formatScores(results),
    'Detection by the gated probe, in seconds. The last column counts from when writes commit again.',
    formatDetection(results),
    formatStops(results),
    ...formatCauses(results),
    [...failures].map((failure) => `- ${failure}`).join('\n') || 'No lasting errors.',
    `Load average: median ${median(loads).toFixed(1)}, maximum ${Math.max(0, ...loads).toFixed(1)}.`,
  ].join('\n\n');
}

function formatName({ system, scenario }: ScenarioResult, label: string): string {
  return `${system}/${scenario}${label === '' ? '' : ` (${label})`}`;
}

function groupPhases(
  results: readonly ScenarioResult[],
  getKey: (result: ScenarioResult, phase: PhaseResult) => string,
): [string, PhaseResult[]][] {
  const groups = new Map<string, PhaseResult[]>();
  for (const result of results) {
    for (const phase of result.phases) {
      const key = getKey(result, phase);
      groups.set(key, [...(groups.get(key) ?? []), phase]);
    }
  }
  return [...groups];
}

function isRandom({ scenario }: ScenarioResult): boolean {
  return scenario.startsWith('random');
}

function formatScores(results: readonly ScenarioResult[]): string {
  const groups = groupPhases(results, (result, { rejectsWork }) => {
    if (rejectsWork) return `${result.system}, rejecting work`;
    return `${result.system}, ${isRandom(result) ? 'random' : 'named'}`;
  });
  const rows = groups.flatMap(([group, phases]) =>
    Object.keys(phases[0]?.scores ?? {}).map((check) => {
      const scores = phases.flatMap((phase) => phase.scores[check] ?? []);
      const probe = PROBES.find((name) => name === check);
      const fits = phases.flatMap(({ detection }) => (probe && detection?.[probe].fitsCause) ?? []);
      return [
        group,
        check,
        formatPeriods(scores.flatMap(({ falselyReady }) => falselyReady)),
        formatPeriods(scores.flatMap(({ falselyUnready }) => falselyUnready)),
        formatShare(scores.map(hasLastingError)),
        formatShare(fits),
      ];
    }),
  );
  return markdown(
    [
      'faults',
      'check',
      'falsely ready',
      'falsely unready',
      `wrong for over ${MAX_WRONG_SECONDS} s`,
      'first finding fits',
    ],
    rows,
  );
}

function formatDetection(results: readonly ScenarioResult[]): string {
  const groups = groupPhases(results, (result, { label }) =>
    formatName(isRandom(result) ? { ...result, scenario: 'random' } : result, label),
  );
  const rows = groups.flatMap(([name, phases]) => {
    const detections = phases.flatMap(({ detection }) => detection?.gated ?? []);
    if (detections.length === 0) return [];
    const findings = detections.map(
      ({ firstFinding, fitsCause }) =>
        `${firstFinding ?? 'none'}${fitsCause === false ? ' (miss)' : ''}`,
    );
    return [
      [
        name,
        [...new Set(findings)].join(', '),
        formatRange(detections.flatMap(({ findingSeconds }) => findingSeconds ?? [])),
        formatRange(detections.flatMap(({ unreadySeconds }) => unreadySeconds ?? [])),
        formatRange(phases.flatMap(({ readyDelaysSeconds }) => readyDelaysSeconds)),
      ],
    ];
  });
  return markdown(
    ['fault', 'first finding', 'cause named', 'unready', 'others ready again'],
    rows.sort(),
  );
}

function formatStops(results: readonly ScenarioResult[]): string {
  const outcomes: StopResult['outcome'][] = ['refused', 'writes-continued', 'quorum-lost'];
  const rows = [...new Set(results.map(({ system }) => system))].map((system) => {
    const stops = results.flatMap((result) => (result.system === system ? result.stops : []));
    return [
      system,
      ...outcomes.map((outcome) => String(stops.filter((stop) => stop.outcome === outcome).length)),
    ];
  });
  return markdown(
    ['stops', 'refused', 'approved, writes continued', 'approved, quorum lost'],
    rows,
  );
}

function formatPeriods(seconds: readonly number[]): string {
  const total = seconds.reduce((sum, period) => sum + period, 0);
  return `${total.toFixed(0)} (${Math.max(0, ...seconds).toFixed(1)})`;
}

function formatShare(values: readonly boolean[]): string {
  return values.length === 0 ? '–' : `${values.filter(Boolean).length} of ${values.length}`;
}

function formatRange(seconds: readonly number[]): string {
  if (seconds.length === 0) return '–';
  return [...new Set([Math.min(...seconds).toFixed(1), Math.max(...seconds).toFixed(1)])].join(
    ' to ',
  );
}
