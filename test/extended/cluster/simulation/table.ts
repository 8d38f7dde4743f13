/**
 * Runs every scenario against each gate design and prints a table. `--scenario` and `--gate` filter
 * by a part of the name. `--show=SEED` prints the events of one run.
 */
import { parseArgs } from 'node:util';
import { type Release, startController } from './controller.ts';
import { GATES } from './gates.ts';
import { formatOutcomes, simulateSeeds } from './outcomes.ts';
import { SCENARIOS } from './scenarios.ts';
import { simulate } from './world.ts';

const { values: options } = parseArgs({
  options: {
    release: { type: 'string', default: '1.37' },
    size: { type: 'string', default: '3' },
    runs: { type: 'string', default: '40' },
    scenario: { type: 'string', default: '' },
    gate: { type: 'string', default: '' },
    show: { type: 'string' },
  },
});
const release: Release = options.release === '1.34' ? '1.34' : '1.37';
const size = Number(options.size);
const runs = Number(options.runs);
const scenarios = SCENARIOS.filter(({ name }) => name.includes(options.scenario));
const gates = Object.entries(GATES).filter(([name]) => name.includes(options.gate));

const controller = startController(release);
const [scenario] = scenarios;
const [[, gate] = []] = gates;
if (options.show !== undefined && scenario !== undefined && gate !== undefined) {
  const { events } = scenario;
  const { log, ...outcome } = await simulate(
    { seed: Number(options.show), size, gate, events },
    controller,
  );
  console.log(`${log.join('\n')}\n`, outcome);
} else {
  console.log(
    `| ${size} members, ${release}, ${runs} runs | ${gates.map(([name]) => name).join(' | ')} |`,
  );
  console.log(`| --- |${' --- |'.repeat(gates.length)}`);
  // The runs are concurrent, because the round trip to the controller dominates their duration.
  const rows = await Promise.all(
    scenarios.map(async (each) => {
      const cells = gates.map(async ([, gate]) =>
        formatOutcomes(await simulateSeeds(each, { gate, size, runs }, controller)),
      );
      return `| ${each.name} | ${(await Promise.all(cells)).join(' | ')} |`;
    }),
  );
  console.log(rows.join('\n'));
}
await controller.stop();
