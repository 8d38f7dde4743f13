/**
 * `npm run demo` starts a stand-in ensemble on loopback addresses with a real probe for each member,
 * and then injects the faults in `scenarios.ts`.
 */
import { existsSync } from 'node:fs';
import { getErrorMessage } from '../../src/common/util/pure/errors.ts';
import { type Agent, startAgent } from './agent.ts';
import { createClientHandler, readClockMs } from './client-port.ts';
import type { Member } from './member.ts';
import { forkMember } from './member-process.ts';
import { findClientPorts, findDemoNetwork, findPort } from './network.ts';
import { type DemoOptions, HELP, parseOptions } from './options.ts';
import { createPlayer, DetectionError, type Player } from './player.ts';
import { SCENARIOS } from './scenarios.ts';
import { startStandIn, ZOOKEEPER_PORTS } from './stand-in.ts';
import { listenForKeys, printIntroduction } from './terminal.ts';

const ADMIN_PORT = 15_000;
/** A terminal in raw mode sends Ctrl-C as a character instead of a signal. */
const QUIT_KEYS = ['q', '\u0003'];

try {
  const options = parseOptions(process.argv.slice(2));
  if (options.help) process.stdout.write(`${HELP}\n`);
  else await runDemo(options);
} catch (error) {
  process.stderr.write(`demo: ${getErrorMessage(error)}\n`);
  process.exitCode = error instanceof DetectionError ? 1 : 2;
}

async function runDemo(options: DemoOptions): Promise<void> {
  checkRequirements(options.program);
  const network = await findDemoNetwork(
    options.ports ?? ZOOKEEPER_PORTS,
    options.ports === null ? 'replace' : 'refuse',
  );
  const port = await findPort(options.listenPort, network.addresses);
  const adminPort = await findPort(ADMIN_PORT, network.addresses);
  const clientPorts = await findClientPorts(network, [port, adminPort]);
  const settings = { ...network, startMs: readClockMs() };
  const watched = forkMember(1, network.addresses[0] ?? '', settings);
  const standIn = await startStandIn({
    ...network,
    clientPorts,
    watched,
    handleClient: createClientHandler(settings),
  });
  const startProbe = (member: Member) =>
    startAgent({
      ...network,
      ports: { ...network.ports, client: clientPorts[member.id - 1] ?? network.ports.client },
      program: options.program,
      watched: member,
      // The members share one network namespace, and therefore one proxy.
      envoyAdmin: `${watched.address}:${adminPort}`,
      listen: `${member.address}:${port}`,
    });
  const agent = startProbe(watched);
  const agents = [agent, ...standIn.members.slice(1).map(startProbe)];
  try {
    const playing = playUntilQuit(
      createPlayer({ standIn, watched, adminPort }, agent, options),
      agents,
      options,
    );
    printIntroduction(standIn);
    await playing;
  } finally {
    await Promise.all(agents.map(({ stop }) => stop()));
    await standIn.close();
  }
}

function checkRequirements(program: string): void {
  if (process.platform !== 'linux') {
    throw new Error(
      `the sidecar reads the socket table of Linux, but this system is ${process.platform}`,
    );
  }
  if (!existsSync(program)) {
    throw new Error(`there is no ${program}: run "npm ci" or "npm run build" first`);
  }
}

/** Runs the player until it finishes, the user quits or a probe exits. */
async function playUntilQuit(
  player: Player,
  agents: readonly Agent[],
  { once }: DemoOptions,
): Promise<void> {
  const stopping = new AbortController();
  stopping.signal.addEventListener('abort', player.stop);
  const quit = () =>
    stopping.abort(once ? new DetectionError('interrupted before the last scenario') : null);
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, quit);
  // A closed pipe, as in `npm run demo | head`, must also stop the sidecars.
  process.stdout.on('error', quit);
  for (const { url, exited } of agents) {
    void exited.then((code) =>
      stopping.abort(new DetectionError(`the sidecar at ${url} exited (${code ?? 'signal'})`)),
    );
  }
  const restoreTerminal = listenForKeys((key) => {
    const scenario = SCENARIOS[Number(key) - 1];
    if (QUIT_KEYS.includes(key)) quit();
    else if (scenario !== undefined || key === 'a') player.select(scenario ?? null);
  });
  await player.run().finally(restoreTerminal);
  if (stopping.signal.reason instanceof DetectionError) throw stopping.signal.reason;
}
