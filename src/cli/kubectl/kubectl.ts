import { type ChildProcess, type ChildProcessByStdio, execFile, spawn } from 'node:child_process';
import type { Readable } from 'node:stream';
import { setTimeout as delay } from 'node:timers/promises';
import { createBoundedBuffer } from '../../common/io/bounded.ts';
import { limitConcurrency } from '../../common/util/concurrency.ts';
import { sanitizeLine } from '../../common/util/terminal.ts';
import { parseObjectList } from './objects.ts';

/** The reason why a kubectl call failed. */
export type KubectlFailure =
  | 'no-kubectl'
  | 'unauthenticated'
  | 'forbidden'
  | 'not-found'
  | 'conflict'
  | 'disruption-budget'
  | 'no-such-kind'
  | 'no-such-program'
  | 'no-container'
  | 'timeout'
  | 'aborted'
  | 'too-long'
  | 'failed';

interface Failed {
  readonly kind: 'failed';
  readonly why: KubectlFailure;
  /** The error message as one sanitized line. */
  readonly reason: string;
  /** The whole error output, if kubectl has exited by itself. It is not sanitized. */
  readonly stderr?: string;
  /** The standard output that kubectl produced before it failed. */
  readonly out: Buffer;
}

export type KubectlResult = { readonly kind: 'ok'; readonly out: Buffer } | Failed;

interface CallLimits {
  readonly timeoutMs: number;
  readonly maxBytes: number;
  /** The text to write to kubectl's standard input. */
  readonly input?: string;
  /** Ends the call as `aborted`. The reason of the abort becomes the error message. */
  readonly signal?: AbortSignal;
  /** Called when the call leaves the queue and kubectl starts. */
  readonly onStart?: () => void;
}

/** A local port that forwards to a pod until it is closed. */
export interface PortForward {
  readonly port: number;
  close(): void;
  /** Resolves to kubectl's error if it has exited or does so within the timeout, and otherwise to null. */
  waitForExit?(timeoutMs: number): Promise<string | null>;
}

/** Runs the user's kubectl against the selected cluster and namespace. */
export interface Kubectl {
  run(args: readonly string[], limits: CallLimits): Promise<KubectlResult>;
  /** Starts a port-forward. Resolves to an error message if it cannot be established. */
  forward(
    pod: string,
    port: number,
    timeoutMs: number,
    signal?: AbortSignal,
    /** A detached kubectl has a session of its own, so it has no terminal and gets no signal from one. */
    options?: { readonly isDetached: boolean },
  ): Promise<PortForward | string>;
  /** Kills all kubectl processes that are still running. Queued and later calls start no process. */
  end(): void;
}

/** The timeout and maximum output size for kubectl commands that print little output. */
export const DEFAULT_KUBECTL_LIMITS: CallLimits = { timeoutMs: 12_000, maxBytes: 65_536 };

/** The timeout and maximum output size for `kubectl get -o json`, whose output can be large. */
const OBJECT_LIMITS: CallLimits = { timeoutMs: 12_000, maxBytes: 32 * 1024 * 1024 };

export type KubectlGetFailure = Pick<Failed, 'why' | 'reason'>;

/**
 * Runs `kubectl get`. If only some of the named objects exist, it returns them together with the
 * failure.
 */
export async function getObjects<T>(
  kubectl: Kubectl,
  args: readonly string[],
  read: (objects: readonly unknown[]) => T[],
): Promise<{ readonly objects: T[]; readonly failure: KubectlGetFailure | null }> {
  const result = await kubectl.run(['get', ...args, '-o', 'json'], OBJECT_LIMITS);
  const all = parseObjectList(result.out);
  const unread =
    all === null
      ? ({ why: 'failed', reason: 'the output of kubectl is not valid JSON' } as const)
      : null;
  return { objects: read(all ?? []), failure: result.kind === 'failed' ? result : unread };
}

/**
 * Runs a `kubectl delete` command even if the user's kuberc makes deletions interactive. A kubectl before
 * 1.29 has no such preference, and rejects the flag before it sends a request. Turning kuberc off would
 * work everywhere, but would also disable its allowlist of credential plugins.
 */
export async function deleteWithoutPrompt(
  kubectl: Kubectl,
  args: readonly string[],
  limits: CallLimits,
): Promise<KubectlResult> {
  const result = await kubectl.run([...args, '--interactive=false'], limits);
  const lacksFlag =
    result.kind === 'failed' && result.stderr?.includes('unknown flag: --interactive') === true;
  return lacksFlag ? await kubectl.run(args, limits) : result;
}

interface KubectlOptions {
  /** The name or path of the kubectl executable. */
  readonly program: string;
  /** Flags that are added to every call, such as the context and the namespace. */
  readonly flags: readonly string[];
  /** The maximum number of calls that run at the same time. */
  readonly concurrency: number;
}

const MAX_STDERR_BYTES = 65_536;

export function createKubectl({ program, flags, concurrency }: KubectlOptions): Kubectl {
  const schedule = limitConcurrency(concurrency);
  const children = new Set<ChildProcess>();
  let hasEnded = false;
  const findAbortReason = (signal?: AbortSignal): string | null =>
    hasEnded ? 'the command has ended' : signal?.aborted ? String(signal.reason) : null;
  const track = (child: ChildProcess, signal?: AbortSignal): void => {
    const kill = (): void => killProcess(child);
    children.add(child);
    signal?.addEventListener('abort', kill);
    child.on('close', () => {
      children.delete(child);
      signal?.removeEventListener('abort', kill);
    });
  };
  const findAbort = (signal?: AbortSignal): Failed | null => {
    const reason = findAbortReason(signal);
    return reason === null
      ? null
      : { kind: 'failed', why: 'aborted', reason, out: Buffer.alloc(0) };
  };
  return {
    run: ([verb = '', ...args], limits) =>
      schedule(async () => {
        const { signal, onStart } = limits;
        const abort = findAbort(signal);
        if (abort !== null) return abort;
        onStart?.();
        const result = await runProcess(program, [verb, ...flags, ...args], limits, (child) =>
          track(child, signal),
        );
        // An abort closes the pipes, so even a successful call may have lost some of its output.
        return findAbort(signal) ?? result;
      }),
    async forward(pod, port, timeoutMs, signal, options) {
      const abortReason = findAbortReason(signal);
      if (abortReason !== null) return abortReason;
      const child = spawn(program, ['port-forward', ...flags, `pod/${pod}`, `:${port}`], {
        stdio: ['ignore', 'pipe', 'pipe'],
        detached: options?.isDetached === true,
      });
      track(child, signal);
      const result = await waitForPortForward(child, program, timeoutMs);
      return typeof result === 'string' ? (findAbortReason(signal) ?? result) : result;
    },
    end() {
      hasEnded = true;
      for (const child of children) killProcess(child);
    },
  };
}

/** Also closes the pipes, because a child of kubectl, such as a credential plugin, may hold them open. */
function killProcess(child: ChildProcess): void {
  child.kill('SIGKILL');
  child.stdout?.destroy();
  child.stderr?.destroy();
}

function runProcess(
  program: string,
  args: readonly string[],
  { timeoutMs: requestedMs, maxBytes, input }: CallLimits,
  track: (child: ChildProcess) => void,
): Promise<KubectlResult> {
  // Callers may pass what is left of a deadline. `execFile` throws on a fractional or negative
  // timeout, and treats zero as no timeout.
  const timeoutMs = Math.max(1, Math.ceil(requestedMs));
  const limits = { timeout: timeoutMs, maxBuffer: maxBytes, killSignal: 'SIGKILL' } as const;
  return new Promise((resolve) => {
    const child = execFile(
      program,
      args,
      { encoding: 'buffer', ...limits },
      (error, out, stderr) => {
        const fail = (why: KubectlFailure, reason: string): void =>
          resolve({ kind: 'failed', why, reason, out });
        if (error === null) resolve({ kind: 'ok', out });
        else if (error.code === 'ERR_CHILD_PROCESS_STDIO_MAXBUFFER') {
          fail('too-long', `the output of kubectl exceeds the limit of ${maxBytes} bytes`);
        } else if (typeof error.code === 'string') {
          fail(
            error.code === 'ENOENT' ? 'no-kubectl' : 'failed',
            describeSpawnError(program, error.code),
          );
        } else if (error.killed === true)
          fail('timeout', describeTimeout(timeoutMs, stderr.toString()));
        else resolve(parseKubectlError(stderr.toString(), error.code ?? null, out));
      },
    );
    // Ignore write errors such as EPIPE. If kubectl exits without reading its input, its exit
    // status already reports the failure.
    child.stdin?.on('error', () => {}).end(input);
    track(child);
  });
}

/**
 * Builds the error message for a kubectl command that timed out. The message includes kubectl's
 * standard error, because a credential plugin may have printed a login prompt there and waited for
 * input.
 */
function describeTimeout(timeoutMs: number, stderr: string): string {
  const printed = sanitizeLine(stderr);
  return `kubectl timed out after ${timeoutMs / 1000} s${printed === '' ? '' : ` (kubectl printed: ${printed})`}`;
}

function describeSpawnError(program: string, code: string | undefined): string {
  return `${program} cannot be started (${code ?? 'unknown error'})`;
}

const LOGIN_ERROR =
  /getting credentials|\(Unauthorized\)|must be logged in|provide credentials|auth plugin has been removed|no Auth Provider/i;

const FORBIDDEN_ERROR = /\(Forbidden\)|is forbidden/i;

/** Returns true if the error message of a port-forward says that an RBAC permission is missing. */
export function isForbiddenReason(reason: string): boolean {
  return FORBIDDEN_ERROR.test(reason);
}

/** Classifies a failed kubectl call by its standard error output. */
export function parseKubectlError(stderr: string, code: number | null, out: Buffer): Failed {
  const lines = stderr.split('\n').filter((line) => line.trim() !== '');
  const messages = lines.filter(
    (line) => !/^(?:W|I)\d{4} |^Defaulted container|^command terminated with/.test(line),
  );
  // Prefer an authentication error to the last line of output, because kubectl prints several lines
  // of general advice after such an error.
  const line =
    messages.findLast((message) => LOGIN_ERROR.test(message)) ??
    messages.at(-1) ??
    lines.at(-1) ??
    `kubectl exited with ${code ?? 'a signal'}`;
  const reason = sanitizeLine(line.replace(/^(?:error|Error from server)(?: \(\w+\))?: /i, ''));
  const why = ERROR_PATTERNS.find(([, pattern]) => pattern.test(stderr))?.[0] ?? 'failed';
  return { kind: 'failed', why, reason, stderr, out };
}

/**
 * Patterns that classify kubectl's error output. The first match applies. Matching English text is
 * safe because kubectl and the API server print these errors in English in every locale.
 */
const ERROR_PATTERNS: readonly (readonly [KubectlFailure, RegExp])[] = [
  ['unauthenticated', LOGIN_ERROR],
  ['forbidden', FORBIDDEN_ERROR],
  ['conflict', /\(Conflict\)|the object has been modified/],
  ['disruption-budget', /violate the pod's disruption budget/],
  ['no-such-kind', /doesn't have a resource type|could not find the requested resource/i],
  ['no-container', /container not found|container .* is not running|current phase is/i],
  [
    'no-such-program',
    // Unlike runc, crun puts the program's name in the middle of the phrase.
    /executable file (?:\S+ )?not found|exec: "[^"]*": .*no such file|exit code 12[67]\b/i,
  ],
  ['not-found', /\(NotFound\)|\bnot found$/im],
];

/**
 * Waits until kubectl reports the local port that it chose, as in `Forwarding from 127.0.0.1:40123
 * -> 2181`.
 */
function waitForPortForward(
  child: ChildProcessByStdio<null, Readable, Readable>,
  program: string,
  timeoutMs: number,
): Promise<PortForward | string> {
  return new Promise((resolve) => {
    const [printed, stderr] = [
      createBoundedBuffer(MAX_STDERR_BYTES),
      createBoundedBuffer(MAX_STDERR_BYTES),
    ];
    const close = (): void => void child.kill('SIGKILL');
    const exit = new Promise<string>((resolveExit) =>
      child.on('close', (code) =>
        resolveExit(parseKubectlError(stderr.text(), code, Buffer.alloc(0)).reason),
      ),
    );
    const waitForExit = (waitMs: number): Promise<string | null> =>
      Promise.race([exit, delay(waitMs, null, { ref: false })]);
    const fail = (reason: string): void => {
      clearTimeout(deadline);
      close();
      resolve(reason);
    };
    const deadline = setTimeout(
      () => fail(`kubectl port-forward did not start within ${timeoutMs / 1000} s`),
      timeoutMs,
    );
    child.stdout.on('data', (chunk: Buffer) => {
      printed.add(chunk);
      const [, port] = /^Forwarding from 127\.0\.0\.1:(\d+) -> /m.exec(printed.text()) ?? [];
      if (port === undefined) return;
      clearTimeout(deadline);
      resolve({ port: Number(port), close, waitForExit });
    });
    child.stderr.on('data', (chunk: Buffer) => stderr.add(chunk));
    child.on('error', ({ code }: NodeJS.ErrnoException) => fail(describeSpawnError(program, code)));
    void exit.then(fail);
  });
}
