/** Tests before a stop that DNS has the peers' addresses, because the regular lookups of a healthy ensemble are 30 s apart. */
import { DNS_RETRY_MS, type DnsAnswers, isDnsOutage } from '../common/model/names.ts';
import { type CheckResult, SETTLE_MS } from '../common/model/stop-checks.ts';

interface DnsCheckDependencies {
  readonly clock: () => number;
  readonly schedule: (work: () => void, afterMs: number) => void;
  /** Lists the host names of the other members. */
  readonly listNames: () => readonly string[];
  readonly answers: () => DnsAnswers;
  /** Looks a name up, and resolves to true if it has an address. */
  readonly lookUp: (name: string) => Promise<boolean>;
  /** Resolves to false if the name's address may be an expired entry of a cache. */
  readonly isFromOrigin: (name: string) => Promise<boolean>;
}

export interface DnsCheck {
  /** Returns undefined if the other members are known only by their addresses. */
  readResult(): CheckResult | undefined;
  /** Repeats the lookups. Resolves when one of them has given a current address, or when waiting longer is of no use. */
  refresh(): Promise<void>;
}

/** Frequent requests must not cause a flood of queries. */
const MIN_INTERVAL_MS = 1_000;

export function createDnsCheck(dependencies: DnsCheckDependencies): DnsCheck {
  const { clock, schedule, listNames, answers, lookUp, isFromOrigin } = dependencies;
  /** When each name's latest test gave a current address. */
  const confirmedAtMs = new Map<string, number>();
  let startedAtMs = Number.NEGATIVE_INFINITY;
  let running: Promise<void> | null = null;

  async function testName(name: string): Promise<void> {
    if ((await lookUp(name)) && (await isFromOrigin(name)))
      return void confirmedAtMs.set(name, clock());
    confirmedAtMs.delete(name);
    throw new Error(`${name} has no current address`);
  }

  function isConfirmed(name: string): boolean {
    const ageMs = clock() - (confirmedAtMs.get(name) ?? Number.NEGATIVE_INFINITY);
    return ageMs <= SETTLE_MS && answers().get(name)?.kind === 'published';
  }

  return {
    readResult() {
      const names = listNames();
      if (names.length === 0) return undefined;
      if (isDnsOutage(names.map((name) => answers().get(name)))) return 'failed';
      return names.some(isConfirmed) ? 'passed' : 'unknown';
    },
    refresh() {
      if (running !== null || clock() - startedAtMs < MIN_INTERVAL_MS)
        return running ?? Promise.resolve();
      startedAtMs = clock();
      running = new Promise<void>((resolve) => {
        schedule(resolve, DNS_RETRY_MS);
        Promise.any(listNames().map(testName)).then(resolve, () => resolve());
      }).finally(() => {
        running = null;
      });
      return running;
    },
  };
}
