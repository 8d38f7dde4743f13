/**
 * The accuracy benchmark injects faults into real ensembles and compares `/readyz` with the ground
 * truth: whether a write through the same member commits.
 */
import { spawn } from 'node:child_process';
import { existsSync, readFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import * as z from 'zod';
import { buildTestProgramCommand, waitForExit } from '../../../support/programs.ts';
import { stageCheckout } from '../harness/agent.ts';
import { checkRequirements } from '../harness/requirements.ts';
import { getWorkspace } from '../harness/workspace.ts';
import type { ScenarioResult } from './results.ts';
import type { ProbeBuild } from './sidecars.ts';
import { listFailures } from './summary.ts';
import { SYSTEMS } from './systems.ts';
import type { AccuracySystem } from './types.ts';

export interface AccuracyOptions {
  /** Each selector is `SYSTEM` or `SYSTEM/SCENARIO`. An empty list selects all scenarios. */
  readonly selectors: readonly string[];
  readonly seed: number;
  /** The number of faults in each random scenario. */
  readonly faultCount: number;
  /** The number of ensembles that run side by side. */
  readonly concurrency: number;
  /** The built checkout whose probe is measured. */
  readonly checkout: string;
  /** A built checkout whose sidecar without settings runs in the same pods, so that both see the same faults and load. */
  readonly otherCheckout: string | null;
  /** A directory in which to keep timelines, reports, logs and recorded metrics. */
  readonly keep: string | null;
}

export interface Job {
  readonly system: string;
  readonly scenario: string;
  readonly build: ProbeBuild;
  readonly seed: number;
  readonly faultCount: number;
  readonly output: string;
}

/** Returns the scenarios in the order of the selectors. Throws if a selector matches nothing. */
export function selectScenarios(
  selectors: readonly string[],
): { system: AccuracySystem; scenario: string }[] {
  const all = SYSTEMS.flatMap((system) =>
    Object.keys(system.scenarios).map((scenario) => ({
      system,
      scenario,
      id: `${system.name}/${scenario}`,
    })),
  );
  const selected = selectors.flatMap((selector) => {
    const matches = all.filter(({ system, id }) => selector === system.name || selector === id);
    if (matches.length > 0) return matches;
    throw new Error(
      `unknown scenario "${selector}"; choose from ${all.map(({ id }) => id).join(', ')}`,
    );
  });
  return selectors.length === 0 ? all : [...new Set(selected)];
}

/** Runs the selected scenarios and prints progress to standard error. */
export async function measureAccuracy(options: AccuracyOptions): Promise<ScenarioResult[]> {
  const { seed, faultCount, checkout, otherCheckout } = options;
  const selected = selectScenarios(options.selectors);
  const { directory } = getWorkspace();
  const build = {
    directory: await stageCheckout(resolve(checkout), join(directory, 'probe')),
    otherDirectory:
      otherCheckout && (await stageCheckout(resolve(otherCheckout), join(directory, 'other'))),
    gateArguments: readGateArguments(checkout),
    codeBySentence: await readSentenceCodes(checkout),
  };
  const obstacles = new Map<AccuracySystem, string | false>();
  for (const { system } of selected) {
    if (obstacles.has(system)) continue;
    const scenarios = selected.flatMap((one) => (one.system === system ? one.scenario : []));
    obstacles.set(system, await prepareSystem(system, scenarios));
  }

  const results: ScenarioResult[] = [];
  const queue = selected.entries();
  const work = async (): Promise<void> => {
    for (const [index, { system, scenario }] of queue) {
      const output = resolve(options.keep ?? join(directory, 'results'), system.name, scenario);
      const job = { system: system.name, scenario, build, seed, faultCount, output };
      const obstacle = obstacles.get(system);
      const result = obstacle ? createFailedResult(job, obstacle) : await runJob(job);
      results[index] = result;
      console.error(listFailures([result]).join('\n') || `${system.name}/${scenario}: ok`);
    }
  };
  await Promise.all(Array.from({ length: options.concurrency }, work));
  return results;
}

/** Returns why the system cannot be measured on this machine, or false if it can. */
async function prepareSystem(
  system: AccuracySystem,
  scenarios: readonly string[],
): Promise<string | false> {
  const missing = await checkRequirements(system.requirements);
  // Scenarios that need no download can still run, and the others report their own failure.
  if (!missing)
    await system.download?.(scenarios).catch((error) => console.error(`${system.name}: ${error}`));
  return missing;
}

function readGateArguments(checkout: string): string[] {
  const gate = readFileSync(join(checkout, 'deploy/components/gate/gate.yaml'), 'utf8');
  return [...gate.matchAll(/name: QUORUM_PROBE_(\w+)\s+value: "?([^"\s]+)/g)].map(
    ([, name = '', value]) => `--${name.toLowerCase().replaceAll('_', '-')}=${value}`,
  );
}

const sentenceModuleSchema = z.object({
  OUTAGE_SENTENCES: z.record(z.string(), z.object({ text: z.string() })),
});

/** The catalogue is part of the source. A release that has none exports no sentence either. */
async function readSentenceCodes(checkout: string): Promise<Record<string, string>> {
  const file = resolve(checkout, 'src/common/problems/outage-causes.ts');
  if (!existsSync(file)) return {};
  const { OUTAGE_SENTENCES } = sentenceModuleSchema.parse({ ...(await import(file)) });
  return Object.fromEntries(
    Object.entries(OUTAGE_SENTENCES).map(([code, { text }]) => [text, code]),
  );
}

async function runJob(job: Job): Promise<ScenarioResult> {
  const command = buildTestProgramCommand('extended/lab/accuracy/worker.ts', JSON.stringify(job));
  const code = await waitForExit(
    spawn('unshare', ['--net', ...command], { stdio: ['pipe', process.stderr, 'inherit'] }),
  );
  if (code !== 0) return createFailedResult(job, `the worker exited with ${code}`);
  return JSON.parse(readFileSync(join(job.output, 'result.json'), 'utf8'));
}

function createFailedResult({ system, scenario }: Job, error: string): ScenarioResult {
  return { system, scenario, phases: [], stops: [], error };
}
