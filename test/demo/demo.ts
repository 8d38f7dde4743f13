/**
 * `npm run demo`: a stand-in ensemble on loopback addresses, each member with its probe, and a leader that
 * is lost and replaced, so that readiness is seen to change.
 */
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { type Agent, startAgent } from './agent.ts';
import type { Member } from './member.ts';
import { type DemoNetwork, findDemoNetwork, findPort } from './network.ts';
import { type DemoOptions, HELP, parseOptions } from './options.ts';
import { type StandIn, startStandIn, ZOOKEEPER_PORTS } from './stand-in.ts';
import { type Pace, type Stage, tellOnce } from './story.ts';

const SLOW: Pace = { healthyMs: 8_000, lookingMs: 6_000, recoveredMs: 4_000, settleMs: 3_000 };
const QUICK: Pace = { healthyMs: 300, lookingMs: 300, recoveredMs: 0, settleMs: 1_000 };

process.exitCode = await run(process.argv.slice(2));

/** Resolves to the exit code: 0 as asked for, 1 the agent did not follow, 2 the demo cannot run. */
async function run(args: readonly string[]): Promise<number> {
  try {
    const options = parseOptions(args);
    if (options.help) {
      process.stdout.write(`${HELP}\n`);
      return 0;
    }
    refuseWhereImpossible(options.program);
    return await play(options);
  } catch (error) {
    process.stderr.write(`demo: ${error instanceof Error ? error.message : String(error)}\n`);
    return 2;
  }
}

function refuseWhereImpossible(program: string): void {
  if (process.platform !== 'linux') {
    throw new Error(
      `needs Linux, whose /proc/net/tcp the agent reads; this is ${process.platform}`,
    );
  }
  if (!existsSync(program)) {
    throw new Error(`there is no ${program}: run "npm ci" or "npm run build" first`);
  }
}

async function play(options: DemoOptions): Promise<number> {
  const pace = options.once ? QUICK : SLOW;
  const place = await placeFor(options);
  const standIn = await startStandIn(place);
  const port = await findPort(options.listenPort, place.addresses);
  const agents = new Map(
    standIn.members.map((member): [Member, Agent] => [
      member,
      startAgent({
        program: options.program,
        addresses: place.addresses,
        watched: member,
        asksPeers: true,
        ports: place.ports,
        listen: `${member.address}:${port}`,
        settleMs: pace.settleMs,
      }),
    ]),
  );
  const agent = agents.get(standIn.watched);
  if (agent === undefined) throw new Error('the watched member is not one of the ensemble');
  const stop = new AbortController();
  const stopped = once(stop.signal, 'abort');
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(name, () => stop.abort());
  // Nobody reads on, as after `| head`: the probes must not outlive it.
  process.stdout.on('error', () => stop.abort());

  introduce(standIn, agent);
  const stage = { standIn, agent, pace, say: speaker(), signal: stop.signal };
  try {
    return await Promise.race([
      tell(stage, options.once),
      stopped.then(() => (options.once ? 1 : 0)),
      ...[...agents].map(async ([{ name }, { exited }]) => {
        const code = await exited;
        if (!stop.signal.aborted) stage.say(`the probe of ${name} ended: ${code ?? 'a signal'}`);
        return 1;
      }),
    ]);
  } finally {
    stop.abort();
    await Promise.all([...agents.values()].map((each) => each.stop()));
    await standIn.close();
  }
}

function placeFor(options: DemoOptions): Promise<DemoNetwork> {
  if (options.ports === null) return findDemoNetwork(ZOOKEEPER_PORTS, 'replace');
  return findDemoNetwork(options.ports, 'refuse');
}

/** Resolves to the exit code once told, or as soon as the agent does not follow. */
async function tell(stage: Stage, justOnce: boolean): Promise<number> {
  let followed: boolean;
  do followed = await tellOnce(stage);
  while (followed && !justOnce);
  return followed ? 0 : 1;
}

function introduce(standIn: StandIn, agent: Agent): void {
  const { client, quorum, election } = standIn.ports;
  const rows = standIn.members.map((member) => {
    const role = member === standIn.leader() ? 'leader' : 'follower';
    return `  ${member.name}  ${member.address.padEnd(15)}  ${role}`;
  });
  const lines = [
    'Three stand-in members with real sockets where ZooKeeper has them, and a probe beside each:',
    ...rows,
    `  ports: client ${client}, quorum ${quorum}, election ${election}`,
    '',
    `Open ${agent.url}, the page of ${standIn.watched.name}, and watch it change. Ctrl-C stops.`,
    '',
  ];
  process.stdout.write(`${lines.join('\n')}\n`);
}

/** Writes lines with the seconds since now before them. */
function speaker(): (line: string) => void {
  const startedAt = performance.now();
  return (line) => {
    const seconds = ((performance.now() - startedAt) / 1_000).toFixed(1);
    process.stdout.write(`${seconds.padStart(6)} s  ${line}\n`);
  };
}
