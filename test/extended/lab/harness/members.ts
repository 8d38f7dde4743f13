import assert from 'node:assert/strict';
import { mkdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../../support/programs.ts';
import type { Fabric, Pod } from './fabric.ts';
import { installRedirectRules, type MeshOptions } from './mesh.ts';
import { type RunningProcess, UIDS } from './processes.ts';
import { startProxy } from './proxy.ts';
import type { Place, System } from './system.ts';
import { getWorkspace } from './workspace.ts';

/** One container of a pod. It can be stopped and started again. */
export interface Container {
  /** Null while the process is not running. */
  readonly pid: number | null;
  start(): Promise<void>;
  /** Stops the process, if it is running, and waits for it to exit. */
  stop(signal?: NodeJS.Signals): Promise<void>;
  signal(name: NodeJS.Signals): void;
}

export interface Member extends Place {
  readonly server: Container;
  readonly agent: Container;
  /** Null without a mesh. */
  readonly proxy: Container | null;
  /** Returns the agent's log as JSON lines. */
  agentLog(): Promise<string>;
  /** The pod's tcp and tcp6 tables as the kernel prints them. */
  socketTables(): Promise<string>;
}

export interface MemberOptions {
  readonly mesh: MeshOptions | undefined;
  readonly startSidecar: (place: Place) => RunningProcess;
}

/** Writes the files of each pod's server and starts its mesh proxy. Servers and sidecars do not run yet. */
export function createMembers(
  system: System,
  fabric: Fabric,
  options: MemberOptions,
): Promise<Member[]> {
  return Promise.all(
    fabric.pods.map((pod) => {
      const directory = join(getWorkspace().directory, system.label, pod.name);
      return createMember(system, { directory, pod, fabric }, options);
    }),
  );
}

export function getMember(
  { members }: { readonly members: readonly Member[] },
  index: number,
): Member {
  return members[index] ?? assert.fail(`there is no member ${index}`);
}

/** Returns the sidecar arguments that list the members. By default they need no DNS lookups. */
export function buildMemberArguments(
  { observers = [] }: System,
  pods: readonly Pod[],
  getHost = ({ address }: Pod) => address,
): string[] {
  const nonVoters = pods.filter(({ index }) => observers.includes(index));
  return [
    `--members=${pods.map(getHost).join(',')}`,
    ...(nonVoters.length > 0 ? [`--observers=${nonVoters.map(getHost).join(',')}`] : []),
  ];
}

export function hasMemberList(args: readonly string[]): boolean {
  return args.some((argument) => /^--(?:members|ensemble-size|replicas)/.test(argument));
}

async function createMember(
  system: System,
  place: Place,
  { mesh, startSidecar }: MemberOptions,
): Promise<Member> {
  const { directory, pod, fabric } = place;
  await mkdir(directory, { recursive: true });
  await system.prepare(place);
  await run('chown', ['-R', `${UIDS.application}:${UIDS.application}`, directory]);
  let proxy: Container | null = null;
  if (mesh !== undefined) {
    const peers = fabric.pods.filter(({ index }) => index !== pod.index);
    proxy = createContainer(() => startProxy(directory, pod, peers, mesh));
    await proxy.start();
    await installRedirectRules(pod, mesh);
  }
  return {
    ...place,
    proxy,
    server: createContainer(async () => system.start(place)),
    agent: createContainer(async () => startSidecar(place)),
    agentLog: () => readFile(join(directory, 'agent.log'), 'utf8'),
    socketTables: () =>
      run('ip', ['netns', 'exec', pod.namespace, 'cat', '/proc/net/tcp', '/proc/net/tcp6']),
  };
}

function createContainer(launch: () => Promise<RunningProcess>): Container {
  let running: RunningProcess | null = null;
  return {
    get pid() {
      return running?.pid ?? null;
    },
    async start() {
      const started = await launch();
      running = started;
      void started.ended.then(() => {
        if (running === started) running = null;
      });
    },
    async stop(signal) {
      await running?.stop(signal);
      running = null;
    },
    signal(name) {
      running?.signal(name);
    },
  };
}
