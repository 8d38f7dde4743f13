/** Tests before a stop that DNS answers, because the regular lookups of a healthy ensemble are 30 s apart. */
import { DNS_RETRY_MS, type DnsAnswers, isDnsOutage } from '../../model/names.ts';
import type { CheckResult } from '../../model/stop-checks.ts';
import { SETTLE_MS } from '../../quorum/stop/stop-facts.ts';

interface DnsCheckDependencies {
  readonly clock: () => number;
  readonly schedule: (work: () => void, afterMs: number) => void;
  /** Lists the host names of the other members. */
  readonly listNames: () => readonly string[];
  readonly answers: () => DnsAnswers;
  readonly getLastAnswerMs: (names: readonly string[]) => number;
  readonly awaitAnswer: (names: readonly string[]) => Promise<void>;
}

export interface DnsCheck {
  /** Returns undefined if the other members are known only by their addresses. */
  readResult(): CheckResult | undefined;
  /** Repeats the lookups. Resolves when one of them has an answer, or when waiting longer is of no use. */
  refresh(): Promise<void>;
}

export function createDnsCheck(dependencies: DnsCheckDependencies): DnsCheck {
  const { clock, schedule, listNames, answers, getLastAnswerMs, awaitAnswer } = dependencies;
  let running: Promise<void> | null = null;
  return {
    readResult() {
      const names = listNames();
      if (names.length === 0) return undefined;
      if (isDnsOutage(names.map((name) => answers().get(name)))) return 'failed';
      return clock() - getLastAnswerMs(names) <= SETTLE_MS ? 'passed' : 'unknown';
    },
    refresh() {
      running ??= new Promise<void>((resolve) => {
        schedule(resolve, DNS_RETRY_MS);
        void awaitAnswer(listNames()).then(resolve);
      }).finally(() => {
        running = null;
      });
      return running;
    },
  };
}
