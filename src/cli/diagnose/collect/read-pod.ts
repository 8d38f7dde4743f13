import { randomBytes } from 'node:crypto';
import { createProcNetTcpParser } from '../../../agent/sockets/proc.ts';
import type { WatchedPorts } from '../../../agent/sockets/table.ts';
import type { SocketTable } from '../../../common/model/socket.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import {
  DEFAULT_KUBECTL_LIMITS,
  getObjects,
  type Kubectl,
  type KubectlFailure,
  type KubectlResult,
} from '../../kubectl/kubectl.ts';
import { type PodObject, parsePods } from '../../kubectl/objects.ts';
import { isQuorumProbeContainer, listLongRunningContainers } from '../../kubectl/pods.ts';
import { type PodProcSnapshot, PROC_FILES, type ProcFile } from './collection.ts';
import type { KubeletRequests, KubeletTimeouts } from './kubelet-requests.ts';
import { summarizePodStatus } from './pod-details.ts';

/**
 * The timeout and output limit for reading a pod's /proc files with `kubectl exec`. The limits are
 * generous because a table of 100,000 sockets takes 15 MB and a busy node reads it slowly.
 */
const READ_LIMITS = { timeoutMs: 15_000, maxBytes: 64 * 1024 * 1024 };

/** The kubectl client and the clocks. Tests replace them. */
export interface DataCollectionDependencies {
  readonly kubectl: Kubectl;
  /** A monotonic clock in milliseconds. */
  readonly clock: () => number;
  readonly wallClock: () => Date;
  readonly delay: (ms: number) => Promise<void>;
  /** Receives progress messages for the user. */
  readonly onProgress: (text: string) => void;
  /** Lets tests shorten the wait for a kubelet that does not answer. */
  readonly kubeletTimeouts?: KubeletTimeouts;
}

/**
 * A container in which `kubectl exec` can read the pod's /proc files, and the program that prints
 * them there.
 */
export interface ProcFileExecTarget {
  readonly container: string;
  readonly program: 'cat' | 'node';
}

/** The path of Node.js in the quorum-probe image, which has neither a shell nor `cat`. */
const NODE = '/nodejs/bin/node';

/** Emulates `cat`: it streams each file and exits with 1 if a file is missing. */
const CAT_IN_NODE = `const fs = require('fs'), piece = Buffer.alloc(65536);
let code = 0;
for (const path of process.argv.slice(1)) {
  try {
    const file = fs.openSync(path);
    for (let got; (got = fs.readSync(file, piece, 0, piece.length, null)) > 0;)
      for (let sent = 0; sent < got;) sent += fs.writeSync(1, piece, sent, got - sent);
  } catch { code = 1; }
}
process.exit(code);`;

/**
 * The flags for the Node.js process that prints /proc files in the quorum-probe container. That
 * process shares the container's memory limit with the running sidecar, so its heap must stay
 * small.
 */
const SMALL_HEAP_FLAGS = ['--max-old-space-size=16', '--max-semi-space-size=1'];

/** Runs the script that follows it. */
export const NODE_COMMAND = [NODE, ...SMALL_HEAP_FLAGS, '-e'];

const CAT_COMMANDS: Readonly<Record<ProcFileExecTarget['program'], readonly string[]>> = {
  cat: ['cat'],
  node: [...NODE_COMMAND, CAT_IN_NODE],
};

/**
 * Returns true if the pod's phase is Running or any of its containers is running. A pod stays
 * Pending until all its containers have started, so the server can already run in a Pending pod.
 */
export function isPodRunning(pod: PodObject | undefined): pod is PodObject {
  const containers = pod?.status.containerStatuses ?? [];
  return pod?.status.phase === 'Running' || containers.some(({ state }) => state?.running);
}

/** Pod phases that mean that the server is down, unless a container reports that it is running. */
const NOT_RUNNING_PHASES: ReadonlySet<string> = new Set(['Pending', 'Failed', 'Succeeded']);

/** Returns a function that reads the pod's socket tables each time it is called. */
export async function createPodSocketReader(
  dependencies: DataCollectionDependencies,
  kubelets: KubeletRequests,
  pod: PodObject | undefined,
  debugImage: string | null,
): Promise<() => Promise<PodProcSnapshot>> {
  const alwaysFail = (why: 'not-running' | 'unreadable', reason: string) => () =>
    Promise.resolve<PodProcSnapshot>({ kind: 'failed', why, reason });
  if (pod === undefined) return alwaysFail('not-running', 'the pod does not exist');
  const { name, phase, troubles } = summarizePodStatus(pod);
  if (!isPodRunning(pod)) {
    const why = NOT_RUNNING_PHASES.has(phase) ? 'not-running' : 'unreadable';
    return alwaysFail(why, `the pod's status is ${[phase, ...troubles].join(', ')}`);
  }
  const inPod = { ...dependencies, kubectl: kubelets.getClient(pod) };
  if (debugImage === null) return () => readPod(inPod, name, listReaders(pod));
  const lost = await kubelets.check(pod);
  if (lost !== null) return alwaysFail('unreadable', lost);
  const added = await startDebugContainer(dependencies, pod, debugImage);
  return typeof added === 'string'
    ? alwaysFail('unreadable', added)
    : () => readPod(inPod, name, [added]);
}

/**
 * Lists the containers in which to try reading /proc. The quorum-probe container comes last,
 * because it has no `cat` and starting Node.js uses more resources.
 */
function listReaders(pod: PodObject): ProcFileExecTarget[] {
  const readers = listLongRunningContainers(pod).map(
    (one): ProcFileExecTarget => ({
      container: one.name,
      program: isQuorumProbeContainer(one) ? 'node' : 'cat',
    }),
  );
  return readers.sort((a, b) => a.program.localeCompare(b.program));
}

/**
 * Reads a pod's /proc/net files with `kubectl exec`, and tries each container until one succeeds.
 * All containers of a pod share one network namespace, so they all show the same sockets.
 */
async function readPod(
  { kubectl, clock, wallClock }: DataCollectionDependencies,
  pod: string,
  readers: readonly ProcFileExecTarget[],
): Promise<PodProcSnapshot> {
  const reasons: string[] = [];
  const failures: (KubectlFailure | null)[] = [];
  for (const { container, program } of readers) {
    const startMs = clock();
    const files = PROC_FILES.map((file) => `/proc/${file}`);
    const command = ['exec', pod, '-c', container, '--', ...CAT_COMMANDS[program], ...files];
    const result = await kubectl.run(command, READ_LIMITS);
    const endMs = clock();
    if (result.kind === 'failed' && result.why === 'aborted')
      return { kind: 'failed', why: 'unreadable', reason: result.reason };
    const texts = splitFiles(result.out);
    if (isCompleteRead(result, texts)) {
      const at = wallClock().toISOString();
      return { kind: 'read', startMs, endMs, at, container, files: texts };
    }
    reasons.push(`container ${container}: ${describeReadFailure(result, program)}`);
    failures.push(result.kind === 'failed' ? result.why : null);
    // These failures affect the whole pod, so another container would fail in the same way.
    if (result.kind === 'failed' && ['forbidden', 'timeout', 'not-found'].includes(result.why))
      break;
  }
  const areGone = failures.length > 0 && failures.every((why) => why === 'no-container');
  const why = areGone ? 'not-running' : failures.includes('forbidden') ? 'forbidden' : 'unreadable';
  return { kind: 'failed', why, reason: reasons.join('; ') || 'no container is running' };
}

/**
 * Returns true if the output of `cat` contains the whole socket table. A nonzero exit code is
 * acceptable, because `cat` fails if one file is missing, such as `tcp6` without IPv6, but still
 * prints the other files.
 */
function isCompleteRead(result: KubectlResult, files: ReadonlyMap<ProcFile, Buffer>): boolean {
  if (!files.has('net/tcp')) return false;
  return result.kind === 'ok' || (result.why === 'failed' && files.has('net/snmp'));
}

function describeReadFailure(
  result: KubectlResult,
  program: ProcFileExecTarget['program'],
): string {
  if (result.kind === 'ok') return 'kubectl exec did not return the contents of /proc/net/tcp';
  return result.why === 'no-such-program' ? describeMissingProgram(program) : result.reason;
}

/** The text is part of the format of `collection.json`, so it must not be reworded. */
export function describeMissingProgram(program: ProcFileExecTarget['program']): string {
  return `executable ${program} not found`;
}

/** An ephemeral container cannot be removed, so it exits by itself after this time. */
const DEBUG_CONTAINER_LIFETIME_SECONDS = 600;
const DEBUG_CONTAINER_START_TIMEOUT_MS = 30_000;
const DEBUG_CONTAINER_POLL_INTERVAL_MS = 500;
const DEBUG_CONTAINER_PREFIX = 'quorum-probe-reader-';

/**
 * Adds an ephemeral container for reading /proc to a pod and waits until it runs, or reuses an
 * earlier one. Returns an error message on failure. If `image` is the quorum-probe image, which has
 * no `cat` or `sleep`, the container runs Node.js instead.
 */
export async function startDebugContainer(
  dependencies: DataCollectionDependencies,
  { metadata: { name: pod }, status }: PodObject,
  image: string,
): Promise<ProcFileExecTarget | string> {
  const before = (status.ephemeralContainerStatuses ?? []).find(
    ({ name, state }) => name.startsWith(DEBUG_CONTAINER_PREFIX) && state?.running,
  );
  if (before !== undefined) {
    return {
      container: before.name,
      program: before.name.startsWith(`${DEBUG_CONTAINER_PREFIX}node`) ? 'node' : 'cat',
    };
  }
  const isOwnImage = /(?:^|\/)quorum-probe(?:[:@]|$)/.test(image);
  const program = isOwnImage ? 'node' : 'cat';
  const idle = isOwnImage
    ? [...NODE_COMMAND, `setTimeout(() => {}, ${DEBUG_CONTAINER_LIFETIME_SECONDS * 1_000})`]
    : ['sleep', String(DEBUG_CONTAINER_LIFETIME_SECONDS)];
  const reasons = new Set<string>();
  // Try `kubectl debug --profile=restricted` first, because the restricted Pod Security level
  // admits nothing else. Fall back to `baseline`, which an image that runs as root needs.
  for (const profile of ['restricted', 'baseline']) {
    const container = `${DEBUG_CONTAINER_PREFIX}${program}-${randomBytes(3).toString('hex')}`;
    const options = [`--image=${image}`, `--container=${container}`, `--profile=${profile}`];
    const added = await dependencies.kubectl.run(
      ['debug', pod, ...options, '--attach=false', '--quiet', '--', ...idle],
      DEFAULT_KUBECTL_LIMITS,
    );
    const reason =
      added.kind === 'failed' ? added.reason : await waitForContainer(dependencies, pod, container);
    if (reason === null) return { container, program: program };
    reasons.add(reason);
  }
  return `cannot start an ephemeral container with image ${sanitizeLine(image)}: ${[...reasons].join('; ')}`;
}

/** Resolves to null when the container runs, or to an error message if it cannot start. */
async function waitForContainer(
  { kubectl, clock, delay }: DataCollectionDependencies,
  pod: string,
  container: string,
): Promise<string | null> {
  const endMs = clock() + DEBUG_CONTAINER_START_TIMEOUT_MS;
  for (;;) {
    const { objects } = await getObjects(kubectl, ['pod', pod], parsePods);
    const all = objects[0]?.status.ephemeralContainerStatuses ?? [];
    const state = all.find(({ name }) => name === container)?.state;
    if (state?.running) return null;
    if (state?.terminated)
      return 'the container exited immediately; set --debug-image to an image that contains sleep and cat';
    const reason = sanitizeLine(state?.waiting?.reason ?? 'no status');
    if (/Config|ErrImage|BackOff|InvalidImage/.test(reason)) return reason;
    if (clock() > endMs)
      return `the container is not running after ${DEBUG_CONTAINER_START_TIMEOUT_MS / 1000} s (${reason})`;
    await delay(DEBUG_CONTAINER_POLL_INTERVAL_MS);
  }
}

/**
 * The text with which each /proc file starts, used to split the output of a single `cat` into
 * files. See `net/ipv4/tcp_ipv4.c`, `net/ipv6/tcp_ipv6.c` and `net/ipv4/proc.c` in the Linux
 * source.
 */
const FILE_HEADERS: Readonly<Record<ProcFile, string>> = {
  'net/tcp': '  sl  local_address rem_address',
  'net/tcp6': '  sl  local_address                         remote_address',
  'net/snmp': 'Ip: Forwarding',
  'net/netstat': 'TcpExt: ',
  version: 'Linux version ',
};

/** Splits the concatenated output of `cat` at the file headers. */
function splitFiles(printed: Buffer): ReadonlyMap<ProcFile, Buffer> {
  const starts = PROC_FILES.map((file) => ({ file, at: printed.indexOf(FILE_HEADERS[file]) }))
    .filter(({ at }) => at >= 0)
    .sort((a, b) => a.at - b.at);
  return new Map(
    starts.map(({ file, at }, index) => [file, printed.subarray(at, starts[index + 1]?.at)]),
  );
}

/** The maximum number of peer connections that are kept for one pod. */
const MAX_PEER_SOCKETS = 4_096;

/** Parses a pod's /proc/net/tcp and /proc/net/tcp6 for the sockets on the ports in `watched`. */
export function parseSocketTable(
  files: ReadonlyMap<ProcFile, Buffer>,
  watched: WatchedPorts,
): SocketTable {
  const scanner = createProcNetTcpParser({ watched, rowCap: MAX_PEER_SOCKETS });
  for (const file of ['net/tcp', 'net/tcp6'] as const) {
    scanner.push(files.get(file) ?? Buffer.alloc(0));
    scanner.end();
  }
  return scanner.table();
}

/** Returns true if the kubelet did not answer. Saved folders record that only in the reason. */
export function isUnansweredRead(read: PodProcSnapshot): boolean {
  return (
    read.kind === 'failed' &&
    read.why === 'unreadable' &&
    /timed out|answered no request|has stopped reporting/.test(read.reason)
  );
}
