import { parseArgs } from 'node:util';
import { BUILT_PROGRAM } from './agent.ts';
import type { Ports } from './member.ts';

import { SCENARIOS, type Scenario } from './scenarios.ts';

const SCENARIO_NAMES = SCENARIOS.map(({ name }) => name).join(', ');

export const HELP = `npm run demo -- [options]
  --scenario NAME      Show one scenario and stay there: ${SCENARIO_NAMES}.
                       By default, the demo plays all of them in a loop.
  --once               Play once without pauses. Exit with 0 if the sidecar detected every
                       fault and recovery, and with 1 if it did not.
  --timeout SECONDS    How long to wait for each detection (default 60).
  --ports LIST         Use client=PORT,quorum=PORT,election=PORT instead of ZooKeeper's ports.
                       The second and third members serve clients on the next free ports.
  --listen-port PORT   The sidecars' port (default 4888, or a free port if that is in use).
  --program FILE       The sidecar's main file (default dist/main.js).
  --help               Show this help.`;

export interface DemoOptions {
  readonly help: boolean;
  readonly once: boolean;
  /** `null` plays all scenarios. */
  readonly scenario: Scenario | null;
  readonly timeoutMs: number;
  /** `null` selects ZooKeeper's ports, or free ports if those are in use. */
  readonly ports: Ports | null;
  readonly listenPort: number;
  readonly program: string;
}

/** Parses the command line. Throws an error for the user if an option is unknown or invalid. */
export function parseOptions(args: readonly string[]): DemoOptions {
  const { values } = parseArgs({
    args: [...args],
    options: {
      once: { type: 'boolean', default: false },
      scenario: { type: 'string' },
      timeout: { type: 'string', default: '60' },
      ports: { type: 'string' },
      'listen-port': { type: 'string', default: '4888' },
      program: { type: 'string', default: BUILT_PROGRAM },
      help: { type: 'boolean', default: false },
    },
  });
  return {
    help: values.help,
    once: values.once,
    scenario: values.scenario === undefined ? null : findScenario(values.scenario),
    timeoutMs: parseTimeoutMs(values.timeout),
    ports: values.ports === undefined ? null : parsePorts(values.ports),
    listenPort: parsePort(values['listen-port']),
    program: values.program,
  };
}

function findScenario(name: string): Scenario {
  const scenario = SCENARIOS.find((candidate) => candidate.name === name);
  if (scenario === undefined)
    throw new Error(`unknown scenario "${name}"; choose one of ${SCENARIO_NAMES}`);
  return scenario;
}

function parseTimeoutMs(text: string): number {
  if (!(Number(text) > 0)) throw new Error(`--timeout expects a number of seconds, not "${text}"`);
  return Number(text) * 1_000;
}

function parsePorts(text: string): Ports {
  const given = new Map(text.split(',').map(splitPair));
  const client = given.get('client');
  const quorum = given.get('quorum');
  const election = given.get('election');
  if (
    client === undefined ||
    quorum === undefined ||
    election === undefined ||
    new Set(given.values()).size !== 3
  ) {
    throw new Error(`--ports expects client=PORT,quorum=PORT,election=PORT, not "${text}"`);
  }
  return {
    client: parsePort(client),
    quorum: parsePort(quorum),
    election: parsePort(election),
  };
}

function splitPair(part: string): [string, string] {
  const [role = '', port = ''] = part.split('=');
  return [role, port];
}

function parsePort(text: string): number {
  const port = Number(text);
  if (!Number.isInteger(port) || port < 1 || port > 65_535) {
    throw new Error(`"${text}" is not a port: give a number from 1 to 65535`);
  }
  return port;
}
