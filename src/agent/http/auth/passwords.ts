import { createHmac, randomBytes } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import type { RequestHandler, Response } from 'express';

/** Maximum length of the Base64-encoded user name and password. */
const MAX_CREDENTIAL_CHARS = 1_024;

/**
 * Creates middleware for HTTP Basic authentication (RFC 7617) against the current list of users. It
 * allows every request if the list is empty. Unauthenticated routes must be registered before it.
 */
export function createBasicAuth(
  users: () => ReadonlyMap<string, string>,
  checks: PasswordChecker,
): RequestHandler {
  return async (request, response, next) => {
    const all = users();
    if (all.size === 0) {
      next();
      return;
    }
    const credentials = parseCredentials(request.headers.authorization);
    const from = request.socket.remoteAddress ?? '';
    const checked = credentials === null ? 'wrong' : await checks.check(credentials, all, from);
    if (response.destroyed) return;
    if (checked === 'right') next();
    else if (checked === 'wrong') sendUnauthorized(response);
    else sendBusy(response);
  };
}

function sendUnauthorized(response: Response): void {
  response.status(401).set('WWW-Authenticate', 'Basic realm="quorum-probe", charset="UTF-8"');
  response.type('text/plain').send('a user name and a password are required\n');
}

function sendBusy(response: Response): void {
  response.status(503).set({ 'Retry-After': '1', Connection: 'close' }).type('text/plain');
  response.send(
    'another authentication attempt from your IP address is in progress; retry in one second\n',
  );
}

/** Parses an `Authorization` header. Returns `null` if it is missing, malformed or not Basic. */
function parseCredentials(header: string | undefined): Credentials | null {
  const [, encoded] = /^Basic +([A-Za-z0-9+/]+={0,2}) *$/i.exec(header ?? '') ?? [];
  if (encoded === undefined || encoded.length > MAX_CREDENTIAL_CHARS) return null;
  const text = Buffer.from(encoded, 'base64').toString('utf8');
  const colon = text.indexOf(':');
  return colon === -1 ? null : { user: text.slice(0, colon), password: text.slice(colon + 1) };
}

/**
 * The outcome of a password check. `busy` tells the client to retry, because another check from its
 * address is still running or an internal error occurred.
 */
type PasswordCheckResult = 'right' | 'wrong' | 'busy';

interface Credentials {
  readonly user: string;
  readonly password: string;
}

/** Checks passwords and caches the results, so that bcrypt runs only once for each password. */
interface PasswordChecker {
  /**
   * Checks the credentials against `users`, which maps user names to bcrypt hashes. `from` is the
   * client's IP address. Each address may have only one pending check, so that a client that
   * guesses passwords cannot starve other clients.
   */
  check(
    credentials: Credentials,
    users: ReadonlyMap<string, string>,
    from: string,
  ): Promise<PasswordCheckResult>;
}

interface PasswordCheckerDependencies {
  readonly verify: PasswordVerifier;
  readonly nowMs: () => number;
  readonly pause: (ms: number) => Promise<void>;
  /** Called if a check fails with an internal error. */
  readonly onError: (error: unknown) => void;
}

/**
 * The maximum number of entries in each of the two password caches. Correct and wrong passwords are
 * cached separately, so that a brute-force attack cannot evict the correct ones.
 */
const MAX_CACHED_RESULTS = 128;
/**
 * After a wrong password, the next check waits this multiple of the check's duration. This limits
 * guessing to 20% of a core.
 */
const BACKOFF_FACTOR = 4;

export function createPasswordChecker(dependencies: PasswordCheckerDependencies): PasswordChecker {
  const secret = randomBytes(32);
  const right = new Set<string>();
  const wrong = new Set<string>();
  /** The password check that is queued or running for each client IP address. */
  const pending = new Map<
    string,
    { readonly key: string; readonly answer: Promise<PasswordCheckResult> }
  >();
  /** Checks run one at a time. This promise resolves when the last queued check has finished. */
  let turn: Promise<void> = Promise.resolve();

  async function runQueuedCheck(
    key: string,
    isRight: () => Promise<boolean>,
  ): Promise<PasswordCheckResult> {
    const before = turn;
    let releaseQueue = (): void => {};
    turn = new Promise((resolve) => {
      releaseQueue = resolve;
    });
    await before;
    const beganMs = dependencies.nowMs();
    try {
      const checked = right.has(key) || (await isRight()) ? 'right' : 'wrong';
      addToCache(checked === 'right' ? right : wrong, key);
      return checked;
    } catch (error) {
      dependencies.onError(error);
      return 'busy';
    } finally {
      if (right.has(key)) releaseQueue();
      else
        void dependencies
          .pause(BACKOFF_FACTOR * (dependencies.nowMs() - beganMs))
          .then(releaseQueue);
    }
  }

  return {
    async check({ user, password }, users, from) {
      const own = users.get(user);
      // An unknown user is checked against another user's hash, so that timing does not reveal
      // which users exist.
      const hash = own ?? [...users.values()][0];
      if (hash === undefined) return 'wrong';
      const key = computeCacheKey(secret, [user, own ?? '', password]);
      if (right.has(key)) return 'right';
      if (wrong.has(key)) return 'wrong';
      const before = pending.get(from);
      if (before !== undefined) return before.key === key ? await before.answer : 'busy';
      const answer = runQueuedCheck(
        key,
        async () => (await dependencies.verify(password, hash)) && own !== undefined,
      );
      pending.set(from, { key, answer });
      return await answer.finally(() => pending.delete(from));
    },
  };
}

/**
 * The cache key is an HMAC with a random secret, so that the cache holds no passwords or plain
 * hashes.
 */
function computeCacheKey(secret: Buffer, parts: readonly string[]): string {
  return createHmac('sha256', secret).update(JSON.stringify(parts)).digest('base64');
}

function addToCache(keys: Set<string>, key: string): void {
  keys.add(key);
  if (keys.size <= MAX_CACHED_RESULTS) return;
  for (const oldest of keys) {
    keys.delete(oldest);
    return;
  }
}

/**
 * Resolves to whether the password matches the bcrypt hash. Rejects if the comparison could not
 * run.
 */
export type PasswordVerifier = (password: string, hash: string) => Promise<boolean>;

const WORKER_RESOURCE_LIMITS = {
  maxOldGenerationSizeMb: 16,
  maxYoungGenerationSizeMb: 2,
  stackSizeMb: 1,
};
const WORKER_SCRIPT = new URL('./password-worker.js', import.meta.url);

/**
 * Checks a password in a worker thread, because bcrypt would block scans and health checks for
 * about 100 ms. Results are cached, so the thread is not kept for reuse.
 */
export function verifyPasswordInWorkerThread(password: string, hash: string): Promise<boolean> {
  const workerData = { password, hash };
  const thread = new Worker(WORKER_SCRIPT, {
    workerData,
    resourceLimits: WORKER_RESOURCE_LIMITS,
    env: {},
    execArgv: [],
  });
  return new Promise((resolve, reject) => {
    thread.once('message', (isRight: unknown) => resolve(isRight === true));
    thread.once('error', reject);
    thread.once('exit', () =>
      reject(new Error('the worker thread that verifies passwords exited without a result')),
    );
  });
}
