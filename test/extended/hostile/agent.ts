import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import type { TestContext } from 'node:test';
import type { Socket } from '../../../src/common/model/socket.ts';
import { member, PEERS, POD, row } from '../../agent/connections/rows.ts';
import { createFakeProcDirectory } from '../../agent/loop/pod.ts';
import { followLog } from '../../support/agent-log.ts';
import type { BuiltProgram } from '../../support/built-program.ts';
import { waitForClose } from '../../support/closed.ts';
import { IMAGE_FLAGS } from '../../support/image-flags.ts';

const LEARNER = [...member(POD, 'other'), row(`${POD}:40000`, `${PEERS[0]}:2888`)];

/** The result of one health request over a new connection. */
export interface Probe {
  /** The HTTP status, or 0 if the response was incomplete. */
  readonly status: number;
  readonly tookMs: number;
}

/**
 * The compiled sidecar, which runs with the image's Node.js flags and monitors a healthy follower.
 */
export interface HostileAgent {
  readonly port: number;
  readonly healthPort: number;
  isRunning(): boolean;
  /** The peak resident memory so far. */
  peakBytes(): number;
  openFiles(): number;
  /** Sends one request over a new connection, as the kubelet does. */
  probe(path: string, port?: number): Promise<Probe>;
}

export interface Started {
  readonly rows?: readonly Socket[];
  readonly more?: readonly string[];
}

/** Starts the agent for the duration of the test, and resolves when it is ready. */
export async function startAgent(
  t: TestContext,
  program: BuiltProgram,
  { rows = LEARNER, more = [] }: Started = {},
): Promise<HostileAgent> {
  const { root } = createFakeProcDirectory(t, rows);
  const members = [POD, ...PEERS].join();
  const argv = ['serve', '--proc', root, '--members', members, '--pod-ip', POD, '--settle', '0s'];
  const listen = ['--listen', '127.0.0.1:0', '--listen-health', '127.0.0.1:0'];
  const child = spawn(
    process.execPath,
    [...IMAGE_FLAGS, program.path, ...argv, ...listen, ...more],
    {
      env: {},
      stdio: ['ignore', 'pipe', 'inherit'],
    },
  );
  t.after(() => child.kill('SIGKILL'));
  const { port, healthPort } = await followLog(child).watching();
  const file = (name: string) => readFileSync(`/proc/${child.pid}/${name}`, 'utf8');
  const agent: HostileAgent = {
    port,
    healthPort,
    isRunning: () => child.exitCode === null && child.signalCode === null,
    peakBytes: () => 1024 * Number(/VmHWM:\s*(\d+)/.exec(file('status'))?.[1]),
    openFiles: () => Number(/FDSize:\s*(\d+)/.exec(file('status'))?.[1]),
    probe: (path, to = port) => probe(to, path),
  };
  while ((await agent.probe('/readyz', healthPort)).status !== 200) {
    if (!agent.isRunning()) throw new Error('the agent ended before it was ready');
  }
  return agent;
}

async function probe(port: number, path: string): Promise<Probe> {
  const beganMs = performance.now();
  const socket = connect(port, '127.0.0.1');
  let text = '';
  socket.setEncoding('latin1').setTimeout(15_000, () => socket.destroy());
  socket.on('data', (chunk: string) => {
    text += chunk;
  });
  socket.write(`GET ${path} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
  await waitForClose(socket);
  const status = Number(/^HTTP\/1\.1 (\d{3})/.exec(text)?.[1] ?? 0);
  return { status, tookMs: performance.now() - beganMs };
}
