/** Runs a handover against fake servers whose commands can fail. */
import type { HandoverDependencies } from '../../../../src/systems/shared/failover.ts';
import type { Fault } from '../../../systems/redis-sentinel/fake-sentinels.ts';

export const FAILURES: Readonly<Record<string, Fault>> = {
  rejection: () => '-NOPERM',
  'lost request': () => null,
  'lost reply'(_, execute) {
    execute();
    return null;
  },
};

/** The pod `db-N` listens on the Nth port, and each delay advances the clock by a second. */
export function createDependencies(ports: readonly number[]): HandoverDependencies {
  let nowMs = 0;
  return {
    ports: { primary: 6379, partner: 26379 },
    acceptedRisks: [],
    isInterrupted: () => false,
    clock: () => nowMs,
    delay() {
      nowMs += 1_000;
      return Promise.resolve();
    },
    openTarget: (pod) =>
      Promise.resolve({
        host: '127.0.0.1',
        port: ports[Number(pod.at(-1))] ?? 0,
        timeoutMs: 30_000,
        maxBytes: 65_536,
      }),
  };
}
