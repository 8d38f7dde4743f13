/** Scores alerting rules on the recordings that the accuracy benchmark has kept, and prints Markdown. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { deployFolder } from '../../deploy/render.ts';
import { evaluateRules } from '../lab/accuracy/alerts/evaluate.ts';
import { loadRecording, RECORDING_FILE, type Recording } from '../lab/accuracy/alerts/recording.ts';
import { findOutages, scorePages } from '../lab/accuracy/alerts/score.ts';
import type { Target } from '../lab/accuracy/alerts/series.ts';
import { formatAlertTable, type StateResult } from '../lab/accuracy/alerts/summary.ts';

const USAGE = `usage: node test/extended/bench/score-alerts.ts DIR [OPTION...]
  DIR                          one system's folder below the --keep directory of the accuracy benchmark
  --rules TITLE=FILE           also score these rules on the sidecars' metrics
  --server-rules PROFILE=FILE  also score these rules on the metrics of that profile's servers`;

interface RuleSet {
  /** The rules for a server are named after its profile. */
  readonly name: string;
  readonly file: string;
  readonly target: Target;
}

try {
  console.log(scoreFolder());
} catch (error) {
  console.error(`${error instanceof Error ? error.message : error}\n\n${USAGE}`);
  process.exitCode = 2;
}

function scoreFolder(): string {
  const { values, positionals } = parseArgs({
    options: {
      rules: { type: 'string', multiple: true, default: [] },
      'server-rules': { type: 'string', multiple: true, default: [] },
    },
    allowPositionals: true,
  });
  const [folder] = positionals;
  if (folder === undefined || positionals.length > 1) throw new Error('name exactly one folder');
  const ruleSets: RuleSet[] = [
    { name: 'Shipped rules', file: join(deployFolder, 'prometheus/rules.yaml'), target: 'sidecar' },
    ...values.rules.map((argument) => parseRuleSet(argument, 'sidecar')),
    ...values['server-rules'].map((argument) => parseRuleSet(argument, 'server')),
  ];
  // An incomplete scenario has no recording. That is an error, because the totals would hide it.
  const states = readdirSync(folder)
    .sort()
    .map((name) => scoreState(name, loadRecording(join(folder, name, RECORDING_FILE)), ruleSets));
  if (states.length === 0) throw new Error(`${folder} contains no recordings`);
  const titles = ruleSets.map(({ name, target }) =>
    target === 'server' ? `Upstream: ${name}` : name,
  );
  return formatAlertTable(titles, states);
}

function parseRuleSet(argument: string, target: Target): RuleSet {
  const [, name, file] = /^([^=]+)=(.+)$/.exec(argument) ?? [];
  if (name === undefined || file === undefined)
    throw new Error(`"${argument}" must have the form NAME=FILE`);
  return { name, file, target };
}

function scoreState(name: string, recording: Recording, ruleSets: readonly RuleSet[]): StateResult {
  const outages = findOutages(recording);
  const scores = ruleSets.map((rules) =>
    appliesTo(rules, recording)
      ? scorePages(outages, evaluateRules(rules.file, recording, rules.target))
      : null,
  );
  return { name, outages, scores };
}

function appliesTo({ name, target }: RuleSet, { profile, members }: Recording): boolean {
  return (
    target === 'sidecar' ||
    (name === profile && members.some(({ scrapes }) => scrapes.server.length > 0))
  );
}
