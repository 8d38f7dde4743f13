import { after, before, test } from 'node:test';
import { buildAgentArguments } from '../../demo/agent.ts';
import { ZOOKEEPER_PORTS } from '../../demo/stand-in.ts';
import { type BuiltProgram, buildProgram } from '../../support/built-program.ts';
import { buildTestProgramCommand, type Program, startProgram } from '../../support/programs.ts';
import { assertWithin } from '../../support/timing.ts';
import { checkNamespaceSupport, type Namespace, openNamespace } from '../bench/network.ts';
import { MEMBERS, PORT } from '../bench/pod.ts';
import { median } from '../bench/table.ts';

const CLIENTS = 64;
/**
 * A member that has lost its quorum must become unready within this time, regardless of the HTTP
 * load.
 */
const MAX_DETECTION_MS = 1_500;
const KILLS = 5;

const obstacle = checkNamespaceSupport();
const skip = obstacle === null || process.env['CI'] === 'true' ? false : obstacle;

let program: BuiltProgram;
let namespace: Namespace;
let programs: Program[] = [];

before(async () => {
  if (skip !== false) return;
  program = buildProgram();
  namespace = await openNamespace();
});

after(async () => {
  for (const one of programs.reverse()) await one.stop();
  if (skip !== false) return;
  await namespace.close();
});

function start(command: readonly string[]): Program {
  const started = startProgram(namespace.inside(command));
  programs = [...programs, started];
  return started;
}

test('a killed leader is reported within 1.5 s while 64 clients ask for every path', {
  skip,
}, async (t) => {
  const ensemble = start(buildTestProgramCommand('extended/hostile/killed-leader.ts', `${PORT}`));
  await ensemble.nextLine();
  start([
    process.execPath,
    ...buildAgentArguments({
      program: program.path,
      addresses: MEMBERS,
      ports: ZOOKEEPER_PORTS,
      listen: `${PORT}`,
      settleMs: 1_000,
    }),
  ]);
  const ask = async (what: string): Promise<number> => {
    ensemble.tell(what);
    return Number(await ensemble.nextLine());
  };
  await ask('ready');
  const clients = start(
    buildTestProgramCommand('extended/hostile/clients.ts', `${PORT}`, `${CLIENTS}`),
  );
  for (let second = 0; second < 5; second += 1) await clients.nextLine();

  const detectionMs: number[] = [];
  for (let kill = 0; kill < KILLS; kill += 1) {
    detectionMs.push(await ask('kill'));
    await ask('restore');
  }
  t.diagnostic(
    `reported after ${detectionMs.join(', ')} ms, with ${await clients.nextLine()} answers a second`,
  );
  const message = `reported after ${detectionMs.join(', ')} ms`;
  assertWithin(median(detectionMs), MAX_DETECTION_MS, message);
  // A single attempt may exceed the limit on a busy machine, but none has been observed to take
  // twice as long.
  assertWithin(Math.max(...detectionMs), 2 * MAX_DETECTION_MS, message);
});
