import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { createServer, isIP } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as z from 'zod';
import { diagnosisSchema } from '../../../src/cli/diagnose/analyze/schema.ts';
import type { DataCollectionDependencies } from '../../../src/cli/diagnose/collect/read-pod.ts';
import { diagnose } from '../../../src/cli/diagnose/diagnose.ts';
import {
  createKubectl,
  type KubectlResult,
  type PortForward,
  parseKubectlError,
} from '../../../src/cli/kubectl/kubectl.ts';
import { ADDRESSES, CAPTURES } from '../scan/captures.ts';

/** The data from which the fake kubectl responds. */
export interface FakeCluster {
  /** The objects by resource name. A string is the error that kubectl prints instead. */
  readonly objects: Readonly<Record<string, readonly unknown[] | string>>;
  readonly pods: Readonly<Record<string, RecordedPod>>;
  readonly raw?: Readonly<Record<string, string>>;
  /** The resources that RBAC allows, such as `pods/exec`. By default everything is allowed. */
  readonly permissions?: readonly string[];
  /** If true, RBAC forbids every request for all namespaces. */
  readonly isNamespaced?: boolean;
}

/** With `null`, the server accepts the request and never responds. */
type PortResponse = { readonly port: number } | string | null | ((request: string) => string);

export interface RecordedPod {
  /** One copy of /proc for each read. */
  readonly reads: readonly string[];
  /** The containers that have `cat`. By default, all containers except quorum-probe have it. */
  readonly containers?: readonly string[];
  /** If set, kubectl exec fails with this error. */
  readonly exec?: string;
  /** The contents of the container's cpu.stat. */
  readonly cpuStat?: string;
  /** The exit code of `getent`, which can depend on the name. By default, the image lacks that program. */
  readonly getentExitCode?: number | ((name: string) => number);
  /** Answers a test connection with the program's error, or with null if it works. By default, no program can make one. */
  readonly connect?: (test: {
    container: string;
    program: string;
    address: string;
    port: number;
  }) => string | null;
  readonly log?: string;
  readonly previousLog?: string;
  /** Returns the output of `pilot-agent request` for an admin path. */
  readonly admin?: (path: string) => string;
  /** The response on each forwarded port. If this is undefined, port-forwarding is forbidden. */
  readonly forward?: Readonly<Record<string, PortResponse>> | undefined;
}

const NAMES = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'] as const;

/** Creates a StatefulSet of three ZooKeeper pods whose two reads return the given captures. */
export function loadCapturedCluster(scenario: string, first: string, second: string): FakeCluster {
  return {
    objects: {
      statefulset: [createStatefulSet(NAMES.length)],
      pods: NAMES.map((name, at) => pod(name, ADDRESSES[at] ?? '')),
      services: [createService()],
      events: [],
      poddisruptionbudgets: [createDisruptionBudget()],
    },
    pods: Object.fromEntries(
      NAMES.map((name, at) => [
        name,
        {
          reads: [first, second].map((moment) => join(CAPTURES, scenario, moment, String(at))),
          forward: { 2181: readSrvrResponse(join(CAPTURES, scenario, second, String(at))) },
        },
      ]),
    ),
  };
}

function readSrvrResponse(folder: string): string {
  try {
    return readFileSync(join(folder, 'srvr'), 'utf8');
  } catch {
    return '';
  }
}

export function createStatefulSet(replicas: number): object {
  return {
    kind: 'StatefulSet',
    metadata: { name: 'zookeeper', namespace: 'zk' },
    spec: {
      replicas,
      serviceName: 'zookeeper-headless',
      selector: { matchLabels: { app: 'zookeeper' } },
    },
  };
}

export function pod(name: string, address: string, more: object = {}): object {
  return {
    kind: 'Pod',
    metadata: {
      name,
      namespace: 'zk',
      labels: { app: 'zookeeper' },
      ownerReferences: [{ kind: 'StatefulSet', name: 'zookeeper', controller: true }],
    },
    spec: {
      nodeName: 'node-a',
      containers: [{ name: 'zookeeper', image: 'docker.io/library/zookeeper:3.9' }],
    },
    status: {
      phase: 'Running',
      podIP: address,
      podIPs: [{ ip: address }],
      conditions: [{ type: 'Ready', status: 'True' }],
      containerStatuses: [{ name: 'zookeeper', restartCount: 0, state: { running: {} } }],
    },
    ...more,
  };
}

export function createService(more: object = {}): object {
  return {
    kind: 'Service',
    metadata: { name: 'zookeeper-headless', namespace: 'zk' },
    spec: {
      clusterIP: 'None',
      publishNotReadyAddresses: true,
      selector: { app: 'zookeeper' },
      ...more,
    },
  };
}

export function createDisruptionBudget(): object {
  return {
    kind: 'PodDisruptionBudget',
    metadata: { name: 'zookeeper', namespace: 'zk' },
    spec: { maxUnavailable: 1, selector: { matchLabels: { app: 'zookeeper' } } },
  };
}

export interface DiagnoseResult {
  readonly code: number;
  readonly out: string;
  readonly error: string;
  /** The first line of the output. */
  readonly first: string;
  /** The kubectl calls, in order. */
  readonly calls: readonly string[];
}

/** Runs `diagnose` in this process with a fake kubectl and a fake clock. */
export async function runDiagnose(
  cluster: FakeCluster,
  args: readonly string[],
): Promise<DiagnoseResult> {
  const calls: string[] = [];
  const result = await runDiagnoseWith(args, (flags) =>
    createFakeDependencies(cluster, flags, calls),
  );
  return { ...result, calls };
}

/** Runs `diagnose` with the given dependencies. By default, kubectl is not installed. */
export async function runDiagnoseWith(
  args: readonly string[],
  createDependencies: (flags: readonly string[]) => DataCollectionDependencies = () =>
    createProcessDependencies('/nowhere/kubectl'),
  stopSignal: () => Promise<unknown> = () => new Promise(() => {}),
): Promise<Omit<DiagnoseResult, 'calls'>> {
  let out = '';
  let error = '';
  const code = await diagnose(args, {
    out: (text) => {
      out += text;
    },
    error: (text) => {
      error += text;
    },
    colour: false,
    width: 100,
    stopSignal,
    createDependencies,
  });
  return { code, out, error, first: out.split('\n')[0] ?? '' };
}

/** Creates dependencies that run `program` as kubectl. */
export function createProcessDependencies(
  program: string,
  flags: readonly string[] = [],
): DataCollectionDependencies {
  return {
    kubectl: createKubectl({ program, flags, concurrency: 12 }),
    clock: () => performance.now(),
    wallClock: () => new Date(),
    delay: () => Promise.resolve(),
    onProgress: () => {},
  };
}

export function createFakeDependencies(
  cluster: FakeCluster,
  flags: readonly string[],
  calls: string[],
): DataCollectionDependencies {
  let nowMs = 1_000;
  const reads = new Map<string, number>();
  const respond = (args: readonly string[]): KubectlResult => {
    calls.push([...args.slice(0, 1), ...flags, ...args.slice(1)].join(' '));
    nowMs += 1;
    const denial = checkPermission(cluster, args);
    if (denial !== null) return parseKubectlError(denial, 1, EMPTY_OUTPUT);
    if (args[0] === 'get') return fakeKubectlGet(cluster, args.slice(1));
    if (args[0] === 'logs') {
      const { log = '', previousLog = '' } = cluster.pods[args[1] ?? ''] ?? {};
      return { kind: 'ok', out: Buffer.from(args.includes('--previous') ? previousLog : log) };
    }
    if (args[0] === 'exec') return exec(cluster, args.slice(1), reads);
    return parseKubectlError(`error: unknown command "${args[0]}" for "kubectl"`, 1, EMPTY_OUTPUT);
  };
  return {
    kubectl: {
      run: (args) => Promise.resolve(respond(args)),
      forward: (pod, port) => {
        calls.push(['port-forward', ...flags, pod, port].join(' '));
        const denial = checkPermission(cluster, ['port-forward']);
        return denial === null ? forward(cluster, pod, port) : Promise.resolve(denial);
      },
      end: () => {},
    },
    clock: () => nowMs,
    wallClock: () => new Date(Date.UTC(2026, 10, 26) + nowMs),
    delay: (ms) => {
      nowMs += ms;
      return Promise.resolve();
    },
    onProgress: () => {},
  };
}

const EMPTY_OUTPUT = Buffer.alloc(0);

const SUBRESOURCES: Readonly<Record<string, string>> = {
  exec: 'pods/exec',
  logs: 'pods/log',
  debug: 'pods/ephemeralcontainers',
  'port-forward': 'pods/portforward',
};

/** Returns the API server's error if RBAC forbids the call. */
function checkPermission(
  { permissions, isNamespaced }: FakeCluster,
  [verb = '', kind = '', path]: readonly string[],
): string | null {
  if (isNamespaced && path === '--all-namespaces')
    return `Error from server (Forbidden): ${kind} is forbidden: User "sre" cannot list resource "${kind}" at the cluster scope`;
  const resource =
    SUBRESOURCES[verb] ?? (kind === '--raw' ? 'pods/proxy' : kind.replace(/s?$/, 's'));
  if (permissions === undefined || path === '/version' || permissions.includes(resource))
    return null;
  return `Error from server (Forbidden): ${resource} is forbidden: User "sre" cannot access resource "${resource}"`;
}

/** Emulates `kubectl get`. */
export function fakeKubectlGet(
  { objects, raw }: Pick<FakeCluster, 'objects' | 'raw'>,
  [kind = '', ...args]: readonly string[],
): KubectlResult {
  if (kind === '--raw') {
    const text = raw?.[args[0] ?? ''];
    return text === undefined
      ? parseKubectlError(
          'Error from server (NotFound): the server could not find it',
          1,
          EMPTY_OUTPUT,
        )
      : { kind: 'ok', out: Buffer.from(text) };
  }
  const names = args.filter(
    (arg, at) => !arg.startsWith('-') && !/^-[lo]$/.test(args[at - 1] ?? ''),
  );
  const found = objects[kind === 'pod' ? 'pods' : kind];
  if (typeof found === 'string') return parseKubectlError(found, 1, EMPTY_OUTPUT);
  if (found === undefined) {
    return parseKubectlError(
      `error: the server doesn't have a resource type "${kind}"`,
      1,
      EMPTY_OUTPUT,
    );
  }
  const items = names.length === 0 ? found : found.filter((one) => names.includes(getName(one)));
  const [first] = items;
  const json = Buffer.from(
    JSON.stringify(names.length === 1 && first !== undefined ? first : { kind: 'List', items }),
  );
  const missing = names.find((name) => !items.some((one) => getName(one) === name));
  if (missing === undefined) return { kind: 'ok', out: json };
  const notFound = `Error from server (NotFound): ${kind} "${missing}" not found`;
  return parseKubectlError(notFound, 1, items.length === 0 ? EMPTY_OUTPUT : json);
}

const namedObjectSchema = z.object({ metadata: z.object({ name: z.string() }) });

function getName(object: unknown): string {
  return namedObjectSchema.parse(object).metadata.name;
}

function exec(
  { pods }: FakeCluster,
  [name = '', , container = '', , program = '', ...args]: readonly string[],
  reads: Map<string, number>,
): KubectlResult {
  const one = pods[name];
  if (one === undefined) {
    return parseKubectlError(
      `Error from server (NotFound): pods "${name}" not found`,
      1,
      EMPTY_OUTPUT,
    );
  }
  if (one.exec !== undefined) return parseKubectlError(one.exec, 1, EMPTY_OUTPUT);
  if (program === 'pilot-agent' && one.admin !== undefined) {
    return { kind: 'ok', out: Buffer.from(one.admin(args.at(-1) ?? '')) };
  }
  if (args.includes('getent')) {
    const { getentExitCode = 127 } = one;
    const code =
      typeof getentExitCode === 'number' ? getentExitCode : getentExitCode(args.at(-1) ?? '');
    return code === 0
      ? { kind: 'ok', out: EMPTY_OUTPUT }
      : parseKubectlError(`command terminated with exit code ${code}`, code, EMPTY_OUTPUT);
  }
  const [address = '', port] = args.slice(-2);
  if (isIP(address) !== 0) {
    if (!one.connect)
      return parseKubectlError(formatMissingProgramError(program), 126, EMPTY_OUTPUT);
    const error = one.connect({ container, program, address, port: Number(port) });
    return error === null
      ? { kind: 'ok', out: EMPTY_OUTPUT }
      : parseKubectlError(error, 1, EMPTY_OUTPUT);
  }
  const isProbe = container.startsWith('quorum-probe');
  const has = program === 'cat' ? (one.containers?.includes(container) ?? !isProbe) : isProbe;
  if (!has) return parseKubectlError(formatMissingProgramError(program), 126, EMPTY_OUTPUT);
  if (args.some((arg) => arg.endsWith('/cpu.stat')))
    return { kind: 'ok', out: Buffer.from(one.cpuStat ?? '') };
  const files = args.filter((arg) => arg.startsWith('/proc/'));
  const read = reads.get(name) ?? 0;
  reads.set(name, read + 1);
  const root = one.reads[Math.min(read, one.reads.length - 1)] ?? '';
  const texts = files.map((file) => tryReadFile(join(root, file.replace(/^\/proc\//, ''))));
  const out = Buffer.concat(texts.filter((text) => text !== null));
  // Like `cat`, print the files that exist, and fail if one is missing.
  return texts.includes(null)
    ? parseKubectlError(
        'cat: No such file or directory\ncommand terminated with exit code 1',
        1,
        out,
      )
    : { kind: 'ok', out };
}

function formatMissingProgramError(program: string): string {
  return `error: Internal error occurred: OCI runtime exec failed: exec failed: unable to start container process: exec: "${program}": executable file not found in $PATH: unknown`;
}

function tryReadFile(path: string): Buffer | null {
  try {
    return readFileSync(path);
  } catch {
    return null;
  }
}

async function forward(
  { pods }: FakeCluster,
  name: string,
  port: number,
): Promise<PortForward | string> {
  const responses = pods[name]?.forward;
  if (responses === undefined) return `pods "${name}" is forbidden: cannot create pods/portforward`;
  return await startFakeServer(responses[port]);
}

/** With a fixed response, the server denies the commands of the digest check, as ZooKeeper does by default. */
function respond(response: string | ((request: string) => string), request: string): string {
  if (typeof response !== 'string') return response(request);
  return /^(?:mntr|hash)\s*$/.test(request)
    ? `${request.trim()} is not executed because it is not in the whitelist.\n`
    : response;
}

function startFakeServer(response: PortResponse | undefined): Promise<PortForward> {
  // The test runs its own server for a protocol that keeps the connection open.
  if (typeof response === 'object' && response !== null)
    return Promise.resolve({ ...response, close: () => {} });
  return new Promise((resolve) => {
    const server = createServer((socket) => {
      socket.on('error', () => {});
      socket.once('data', (request) => {
        if (response === undefined) socket.destroy();
        else if (response !== null) socket.end(respond(response, request.toString('latin1')));
      });
    });
    server.listen(0, '127.0.0.1', () => {
      const address = server.address();
      const port = typeof address === 'object' ? (address?.port ?? 0) : 0;
      resolve({ port, close: () => server.close() });
    });
  });
}

/** Creates a folder that is deleted after the test. */
export function createTempFolder(t: { after(done: () => void): void }): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-diagnose-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  mkdirSync(folder, { recursive: true });
  return folder;
}

/** Returns the cluster with one pod's responses changed. */
export function withPod(
  cluster: FakeCluster,
  name: string,
  change: Partial<RecordedPod>,
): FakeCluster {
  return {
    ...cluster,
    pods: { ...cluster.pods, [name]: { reads: [], ...cluster.pods[name], ...change } },
  };
}

export function withObjects(cluster: FakeCluster, objects: FakeCluster['objects']): FakeCluster {
  return { ...cluster, objects: { ...cluster.objects, ...objects } };
}

/** Diagnoses the StatefulSet, and returns the validated JSON output with the exit code and the cause codes. */
export async function diagnoseAsJson(cluster: FakeCluster, args: readonly string[] = []) {
  const { out, error, code, calls } = await runDiagnose(cluster, [
    'statefulset/zookeeper',
    '--json',
    ...args,
  ]);
  if (out === '') throw new Error(error);
  const diagnosis = diagnosisSchema.parse(JSON.parse(out));
  const codes = diagnosis.causes
    .filter(({ severity }) => severity !== 'info')
    .map((cause) => cause.code);
  return { ...diagnosis, exitCode: code, codes, calls };
}

export const LOG_FIXTURES = join(import.meta.dirname, '../../fixtures/logs');

export function readLogFixture(name: string, profile = 'zookeeper'): string {
  return readFileSync(join(LOG_FIXTURES, profile, `${name}.txt`), 'utf8');
}
