import { PROXY_LIMITS } from '../collectors/bounded.ts';
import type { askConnectFailures, askEnvoy } from '../collectors/envoy/admin.ts';
import type { Asked, ConnectFailures, EnvoyAnswer, EnvoyPart } from '../model/evidence.ts';
import type { Address } from '../model/socket.ts';

/** How often the proxy is asked for all: 45 s after some changes of its configuration it ends the quorum. */
const ALL_EVERY_MS = 15_000;
/**
 * How often for failed connects, while it matters: the proxy forgets them about 5 s after. An answer
 * of this many bytes was filtered, and costs the proxy nothing.
 */
const FAILURES = { everyMs: 3_000, timeoutMs: 1_000, maxBytes: 65_536 };
/** How long an answer that was too long is not asked for again: a mesh shrinks slowly. */
const TOO_LONG_MS = 1_800_000;
const PARTS: readonly EnvoyPart[] = ['listeners', 'clusters', 'peers'];

/** The two questions to a proxy's admin. */
export interface ProxyQuestions {
  readonly all: typeof askEnvoy;
  readonly failures: typeof askConnectFailures;
}

type Answered = Extract<EnvoyAnswer, { kind: 'answered' }>;

export interface ProxyAskingEdges {
  readonly clock: () => number;
  readonly questions: ProxyQuestions;
  /** The ports that the proxy may deliver to. */
  readonly watchedPorts: readonly number[];
  /** Those among them between members. */
  readonly peerPorts: readonly number[];
  /** Where the proxy's admin is; both families' loopback where no host is given. */
  readonly envoyAdmin: { readonly host: string | null; readonly port: number };
  /** Whether failed connects may explain what is seen now: they are asked for often then. */
  readonly failuresMatter: () => boolean;
  readonly take: (asked: Asked<EnvoyAnswer>) => void;
  /** Is told how many more connects to an address have failed; 0 of one that the proxy shows. */
  readonly onFailedConnects: (address: Address, more: number) => void;
}

/** As long as an answer that the proxy gave once may explain what is seen now. */
const KEPT_MS = 600_000;
/** As many as one answer holds. */
const MOST = 256;

/** Of one peer and port the most failed connects that the proxy showed, those it showed last, and when. */
interface Remembered {
  readonly most: ConnectFailures;
  readonly last: number;
  readonly atMs: number;
}

/** Asks the proxy once, for all or for failed connects alone, as is due; resolves to how soon to come again. */
export function createProxyAsking(edges: ProxyAskingEdges): () => Promise<number> {
  const { clock, questions, watchedPorts, peerPorts, envoyAdmin } = edges;
  const where = { watchedPorts, peerPorts, ...envoyAdmin };
  let last: Asked<EnvoyAnswer> | null = null;
  let allDueMs = clock();
  let failures: ReadonlyMap<string, Remembered> = new Map();
  /** When to ask again for what was too long. */
  const againAtMs = new Map<EnvoyPart | 'often', number>();
  const isTooLong = (part: EnvoyPart | 'often'): boolean => clock() < (againAtMs.get(part) ?? 0);

  function take(answer: EnvoyAnswer, atMs: number): void {
    last = { answer: answer.kind === 'failed' ? answer : remembering(answer), atMs };
    edges.take(last);
  }

  async function askAll(): Promise<void> {
    const leaveOut = PARTS.filter(isTooLong);
    const answer = await questions.all({ ...where, ...PROXY_LIMITS, leaveOut });
    const nowMs = clock();
    allDueMs = nowMs + ALL_EVERY_MS;
    // Another proxy, or one that starts, may have less to say.
    if (answer.kind === 'failed') againAtMs.clear();
    else for (const part of answer.tooLong) againAtMs.set(part, nowMs + TOO_LONG_MS);
    take(answer, nowMs);
  }

  async function askFailures({ answer, atMs }: Asked<EnvoyAnswer>): Promise<void> {
    const { timeoutMs, maxBytes } = FAILURES;
    const shown = await questions.failures({ ...where, timeoutMs, maxBytes });
    if (shown.kind === 'too-long') againAtMs.set('often', clock() + TOO_LONG_MS);
    if (shown.kind !== 'shown' || answer.kind === 'failed') return;
    take({ ...answer, connectFailures: shown.failures }, atMs);
  }

  /**
   * Adds an answer: the proxy forgets a headless service's peers within seconds, so that the highest
   * number stands until nothing was shown of the peer for ten minutes. The oldest go first.
   */
  function remembering(answer: Answered): Answered {
    const { connectFailures: shown } = answer;
    const nowMs = clock();
    const known = new Map([...failures].filter(([, { atMs }]) => nowMs - atMs < KEPT_MS));
    // A peer that is not shown is forgotten there, and counted anew when it is shown again.
    const next = new Map(
      [...known].map(([key, one]) => [key, { ...one, last: shown === null ? one.last : 0 }]),
    );
    for (const { address, port, failures: count } of shown ?? []) {
      const key = `${address} ${port}`;
      const { last: before = 0, most } = known.get(key) ?? {};
      edges.onFailedConnects(address, count >= before ? count - before : count);
      next.delete(key);
      const highest = Math.max(count, most?.failures ?? 0);
      next.set(key, { most: { address, port, failures: highest }, last: count, atMs: nowMs });
    }
    failures = new Map([...next].slice(-MOST));
    if (shown === null && failures.size === 0) return answer;
    return { ...answer, connectFailures: [...failures.values()].map(({ most }) => most) };
  }

  return async () => {
    if (clock() >= allDueMs) await askAll();
    else if (last?.answer.kind === 'answered' && !isTooLong('often') && !isTooLong('peers')) {
      if (edges.failuresMatter()) await askFailures(last);
    }
    return Math.max(0, Math.min(FAILURES.everyMs, allDueMs - clock()));
  };
}
