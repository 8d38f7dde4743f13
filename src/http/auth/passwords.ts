import { createHmac, randomBytes } from 'node:crypto';
import { Worker } from 'node:worker_threads';
import type { RequestHandler, Response } from 'express';

/** As long as a request's headers may be, and longer than any password. */
const LONGEST = 1_024;

/**
 * Lets in who gives a user's name and password (RFC 7617), by the users of the moment; everybody where there are
 * none. What is to be let in without must come before it.
 */
export function basicAuth(
  users: () => ReadonlyMap<string, string>,
  checks: PasswordChecks,
): RequestHandler {
  return async (request, response, next) => {
    const all = users();
    if (all.size === 0) {
      next();
      return;
    }
    const given = credentialsIn(request.headers.authorization);
    const from = request.socket.remoteAddress ?? '';
    const checked = given === null ? 'wrong' : await checks.check(given, all, from);
    if (response.destroyed) return;
    if (checked === 'right') next();
    else if (checked === 'wrong') unauthorized(response);
    else busy(response);
  };
}

function unauthorized(response: Response): void {
  response.status(401).set('WWW-Authenticate', 'Basic realm="quorum-probe", charset="UTF-8"');
  response.type('text/plain').send('a name and a password are required\n');
}

function busy(response: Response): void {
  response.status(503).set({ 'Retry-After': '1', Connection: 'close' }).type('text/plain');
  response.send('another password from your address is being checked; ask again in a second\n');
}

/** What an `Authorization` header says; `null` for another scheme and for what is none. */
function credentialsIn(header: string | undefined): Credentials | null {
  const [, encoded] = /^Basic +([A-Za-z0-9+/]+={0,2}) *$/i.exec(header ?? '') ?? [];
  if (encoded === undefined || encoded.length > LONGEST) return null;
  const text = Buffer.from(encoded, 'base64').toString('utf8');
  const colon = text.indexOf(':');
  return colon === -1 ? null : { user: text.slice(0, colon), password: text.slice(colon + 1) };
}

/** `busy`: another password from the same address is being checked. */
export type Checked = 'right' | 'wrong' | 'busy';

export interface Credentials {
  readonly user: string;
  readonly password: string;
}

/** Checks the passwords of requests; each costs work only the first time that it is given. */
export interface PasswordChecks {
  /** `from` is the client's address: each has one password at a time, so that no crowd of guesses goes before others. */
  check(given: Credentials, users: ReadonlyMap<string, string>, from: string): Promise<Checked>;
}

export interface CheckEdges {
  readonly verify: Verify;
  readonly nowMs: () => number;
  readonly pause: (ms: number) => Promise<void>;
  /** Is told of a check that failed by a fault of the probe. */
  readonly onError: (error: unknown) => void;
}

/** Right and wrong ones are kept apart, so that no guessing displaces what is right. */
const MOST_KEPT = 128;
/** After a wrong one the next waits for this many times as long as the check took: a fifth of a core at most. */
const RESTS = 4;

export function createPasswordChecks(edges: CheckEdges): PasswordChecks {
  const secret = randomBytes(32);
  const right = new Set<string>();
  const wrong = new Set<string>();
  /** What each address asks now. */
  const asking = new Map<string, { readonly key: string; readonly answer: Promise<Checked> }>();
  /** One is checked at a time: resolves when the last that came is done. */
  let turn: Promise<void> = Promise.resolve();

  async function checkInTurn(key: string, isRight: () => Promise<boolean>): Promise<Checked> {
    const before = turn;
    let endTurn = (): void => {};
    turn = new Promise((resolve) => {
      endTurn = resolve;
    });
    await before;
    const beganMs = edges.nowMs();
    try {
      const checked = right.has(key) || (await isRight()) ? 'right' : 'wrong';
      keep(checked === 'right' ? right : wrong, key);
      return checked;
    } catch (error) {
      edges.onError(error);
      return 'busy';
    } finally {
      if (right.has(key)) endTurn();
      else void edges.pause(RESTS * (edges.nowMs() - beganMs)).then(endTurn);
    }
  }

  return {
    async check({ user, password }, users, from) {
      const own = users.get(user);
      // Another's for a user who does not exist, so that both take as long.
      const hash = own ?? [...users.values()][0];
      if (hash === undefined) return 'wrong';
      const key = keyOf(secret, [user, own ?? '', password]);
      if (right.has(key)) return 'right';
      if (wrong.has(key)) return 'wrong';
      const before = asking.get(from);
      if (before !== undefined) return before.key === key ? await before.answer : 'busy';
      const answer = checkInTurn(
        key,
        async () => (await edges.verify(password, hash)) && own !== undefined,
      );
      asking.set(from, { key, answer });
      return await answer.finally(() => asking.delete(from));
    },
  };
}

/** Neither passwords nor what could be guessed from is kept. */
function keyOf(secret: Buffer, parts: readonly string[]): string {
  return createHmac('sha256', secret).update(JSON.stringify(parts)).digest('base64');
}

function keep(keys: Set<string>, key: string): void {
  keys.add(key);
  if (keys.size <= MOST_KEPT) return;
  for (const oldest of keys) {
    keys.delete(oldest);
    return;
  }
}

/** Whether a password is that of a bcrypt hash. Rejects where it cannot be found out. */
export type Verify = (password: string, hash: string) => Promise<boolean>;

const LIMITS = { maxOldGenerationSizeMb: 16, maxYoungGenerationSizeMb: 2, stackSizeMb: 1 };
const PROGRAM = new URL('./password-worker.js', import.meta.url);

/**
 * Checks a password in a thread of its own: bcrypt takes a tenth of a second of pure work, and would hold scans and
 * health for as long. Each is checked once, so that no thread is kept for the next.
 */
export function verifyInThread(password: string, hash: string): Promise<boolean> {
  const workerData = { password, hash };
  const thread = new Worker(PROGRAM, { workerData, resourceLimits: LIMITS, env: {}, execArgv: [] });
  return new Promise((resolve, reject) => {
    thread.once('message', (isRight: unknown) => resolve(isRight === true));
    thread.once('error', reject);
    thread.once('exit', () => reject(new Error('the thread ended without an answer')));
  });
}
