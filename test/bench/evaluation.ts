import { IMAGE_FLAGS } from '../support/image-flags.ts';
import { buildTestProgramCommand, startProgram } from '../support/programs.ts';
import type { EvaluationCost } from './evaluation-rounds.ts';
import { formatMeasurement, markdown } from './table.ts';

/** TypeScript is compiled in the same process, which needs more memory than the image gives. */
const FLAGS = IMAGE_FLAGS.filter((flag) => !flag.startsWith('--max-old-space-size'));

/** Measures the evaluation of a flooded table for each profile, and returns a Markdown table. */
export async function benchEvaluation(rounds: number, every: number): Promise<string> {
  const few = await measureEvaluation(rounds, every, 'literal');
  const many = await measureEvaluation(rounds, every, 'thousands');
  return markdown(
    ['4,096 rows', 'usual CPU ms', 'longest CPU ms', 'with 5,000 members', 'longest by'],
    few.map(({ profile, crowd, cpuMs, usualCpuMs }, at) => [
      profile,
      formatMeasurement(usualCpuMs),
      formatMeasurement(cpuMs),
      formatMeasurement(many[at]?.cpuMs ?? Number.NaN),
      crowd,
    ]),
  );
}

async function measureEvaluation(
  rounds: number,
  every: number,
  membership: 'literal' | 'thousands',
): Promise<readonly EvaluationCost[]> {
  const [node = '', ...args] = buildTestProgramCommand(
    'bench/evaluation-rounds.ts',
    `${rounds}`,
    `${every}`,
    membership,
  );
  const worker = startProgram([node, ...FLAGS, ...args]);
  const result: EvaluationCost[] = JSON.parse(await worker.nextLine());
  await worker.stop();
  return result;
}
