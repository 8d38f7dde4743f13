/** Runs one scenario in an empty network namespace. The only argument is a `Job` as JSON. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { RECORDING_FILE, saveRecording } from './alerts/recording.ts';
import type { Job } from './benchmark.ts';
import { RecordingLab } from './lab.ts';
import type { ScenarioResult } from './results.ts';
import { SYSTEMS } from './systems.ts';

const { system, scenario, build, seed, faultCount, output }: Job = JSON.parse(
  process.argv[2] ?? '',
);
const runScenario = SYSTEMS.find(({ name }) => name === system)?.scenarios[scenario];
assert.ok(runScenario, `there is no scenario ${system}/${scenario}`);

// The parent holds this pipe open, so the ensemble cannot outlive an interrupted benchmark.
process.stdin.on('end', () => process.exit(1)).resume();

const lab = new RecordingLab(build, seed, faultCount);
const error = await runScenario(lab).then(() => null, String);
const result: ScenarioResult = { system, scenario, error, ...(await lab.score()) };

mkdirSync(output, { recursive: true });
writeFileSync(join(output, 'result.json'), JSON.stringify(result));
writeFileSync(
  join(output, 'timeline.txt'),
  result.phases.map(({ timeline }) => `${timeline}\n`).join(''),
);
if (error === null) saveRecording(join(output, RECORDING_FILE), lab.buildRecording());
for (const { directory, pod } of lab.members) {
  for (const file of readdirSync(directory).filter((name) => /\.(?:log|jsonl)$/.test(name))) {
    cpSync(join(directory, file), join(output, pod.name, file));
  }
}
// Exiting stops the samplers, and the workspace then removes all processes and namespaces.
process.exit(0);
