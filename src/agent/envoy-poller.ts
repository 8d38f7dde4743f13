import { PROXY_LIMITS } from '../collectors/bounded.ts';
import type { queryConnectFailures, queryEnvoy } from '../collectors/envoy/admin.ts';
import type {
  ConnectFailures,
  EnvoyPart,
  EnvoyResponse,
  TimedResponse,
} from '../model/evidence.ts';
import type { Address } from '../model/socket.ts';

/** How often the proxy is asked for all: 45 s after some changes of its configuration it ends the quorum. */
const CONFIG_INTERVAL_MS = 15_000;
/**
 * How often for failed connects, while it matters: the proxy forgets them about 5 s after. An answer
 * of this many bytes was filtered, and costs the proxy nothing.
 */
const FAILURE_POLL = { everyMs: 3_000, timeoutMs: 1_000, maxBytes: 65_536 };
/** How long an answer that was too long is not asked for again: a mesh shrinks slowly. */
const OVERSIZE_BACKOFF_MS = 1_800_000;
const PARTS: readonly EnvoyPart[] = ['listeners', 'clusters', 'peers'];

/** The two questions to a proxy's admin. */
export interface EnvoyQueries {
  readonly all: typeof queryEnvoy;
  readonly failures: typeof queryConnectFailures;
}

type EnvoyStatus = Extract<EnvoyResponse, { kind: 'answered' }>;

export interface EnvoyPollerDependencies {
  readonly clock: () => number;
  readonly queries: EnvoyQueries;
  /** The ports that the proxy may deliver to. */
  readonly watchedPorts: readonly number[];
  /** Those among them between members. */
  readonly peerPorts: readonly number[];
  /** Where the proxy's admin is; both families' loopback where no host is given. */
  readonly envoyAdmin: { readonly host: string | null; readonly port: number };
  /** Whether failed connects may explain what is seen now: they are asked for often then. */
  readonly needsConnectFailures: () => boolean;
  readonly onResponse: (asked: TimedResponse<EnvoyResponse>) => void;
  /** Is told how many more connects to an address have failed; 0 of one that the proxy shows. */
  readonly onFailedConnects: (address: Address, increase: number) => void;
}

/** As long as an answer that the proxy gave once may explain what is seen now. */
const RETENTION_MS = 600_000;
/** As many as one answer holds. */
const MAX_FAILURE_RECORDS = 256;

/** Of one peer and port the most failed connects that the proxy showed, those it showed last, and when. */
interface FailureRecord {
  readonly peak: ConnectFailures;
  readonly last: number;
  readonly atMs: number;
}

/** Asks the proxy once, for all or for failed connects alone, as is due; resolves to how soon to come again. */
export function createEnvoyPoller(dependencies: EnvoyPollerDependencies): () => Promise<number> {
  const { clock, queries, watchedPorts, peerPorts, envoyAdmin } = dependencies;
  const target = { watchedPorts, peerPorts, ...envoyAdmin };
  let last: TimedResponse<EnvoyResponse> | null = null;
  let allDueMs = clock();
  let failures: ReadonlyMap<string, FailureRecord> = new Map();
  /** When to ask again for what was too long. */
  const retryAtMs = new Map<EnvoyPart | 'often', number>();
  const isTooLong = (part: EnvoyPart | 'often'): boolean => clock() < (retryAtMs.get(part) ?? 0);

  function publish(answer: EnvoyResponse, atMs: number): void {
    last = { answer: answer.kind === 'failed' ? answer : mergeFailureHistory(answer), atMs };
    dependencies.onResponse(last);
  }

  async function pollAll(): Promise<void> {
    const skip = PARTS.filter(isTooLong);
    const answer = await queries.all({ ...target, ...PROXY_LIMITS, skip });
    const nowMs = clock();
    allDueMs = nowMs + CONFIG_INTERVAL_MS;
    // Another proxy, or one that starts, may have less to say.
    if (answer.kind === 'failed') retryAtMs.clear();
    else for (const part of answer.tooLong) retryAtMs.set(part, nowMs + OVERSIZE_BACKOFF_MS);
    publish(answer, nowMs);
  }

  async function pollFailures({ answer, atMs }: TimedResponse<EnvoyResponse>): Promise<void> {
    const { timeoutMs, maxBytes } = FAILURE_POLL;
    const reported = await queries.failures({ ...target, timeoutMs, maxBytes });
    if (reported.kind === 'too-long') retryAtMs.set('often', clock() + OVERSIZE_BACKOFF_MS);
    if (reported.kind !== 'shown' || answer.kind === 'failed') return;
    publish({ ...answer, connectFailures: reported.failures }, atMs);
  }

  /**
   * Adds an answer: the proxy forgets a headless service's peers within seconds, so that the highest
   * number stands until nothing was shown of the peer for ten minutes. The oldest go first.
   */
  function mergeFailureHistory(answer: EnvoyStatus): EnvoyStatus {
    const { connectFailures: reported } = answer;
    const nowMs = clock();
    const known = new Map([...failures].filter(([, { atMs }]) => nowMs - atMs < RETENTION_MS));
    // A peer that is not shown is forgotten there, and counted anew when it is shown again.
    const next = new Map(
      [...known].map(([key, record]) => [
        key,
        { ...record, last: reported === null ? record.last : 0 },
      ]),
    );
    for (const { address, port, failures: count } of reported ?? []) {
      const key = `${address} ${port}`;
      const { last: before = 0, peak } = known.get(key) ?? {};
      dependencies.onFailedConnects(address, count >= before ? count - before : count);
      next.delete(key);
      const highest = Math.max(count, peak?.failures ?? 0);
      next.set(key, { peak: { address, port, failures: highest }, last: count, atMs: nowMs });
    }
    failures = new Map([...next].slice(-MAX_FAILURE_RECORDS));
    if (reported === null && failures.size === 0) return answer;
    return { ...answer, connectFailures: [...failures.values()].map(({ peak }) => peak) };
  }

  return async () => {
    if (clock() >= allDueMs) await pollAll();
    else if (last?.answer.kind === 'answered' && !isTooLong('often') && !isTooLong('peers')) {
      if (dependencies.needsConnectFailures()) await pollFailures(last);
    }
    return Math.max(0, Math.min(FAILURE_POLL.everyMs, allDueMs - clock()));
  };
}
