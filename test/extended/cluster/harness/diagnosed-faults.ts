import { eventually } from '../../../support/eventually.ts';
import { HEALTHY, START_MS, waitForFirstLine, waitForHealthyDiagnosis } from './diagnosing.ts';
import { getPod, listContainerStatuses } from './ensemble.ts';
import type { FaultInjector } from './fault-injector.ts';
import { deletePods } from './pod-deletion.ts';

/** The ZooKeeper ensemble into which a fault is injected. */
export interface FaultTarget {
  readonly namespace: string;
  readonly injector: FaultInjector;
}

const MEMBERS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
/** The kubelet waits for 10 s, then 20 s, 40 s, … before it starts a container again. */
const KILLED_MS = 420_000;

/** Waits until diagnose calls the ensemble healthy. */
export function waitUntilHealthy({ namespace }: FaultTarget): Promise<string> {
  return waitForFirstLine(namespace, { line: HEALTHY, code: 0, withinMs: START_MS });
}

/**
 * Each function injects a fault, waits for the expected first line, repairs the fault and returns a
 * summary.
 */
export const FAULTS: readonly (readonly [string, (target: FaultTarget) => Promise<string>])[] = [
  ['a partitioned member', partitionMember],
  ['the direction that loses packets', dropOneDirection],
  ['a server that hangs', freezeServer],
  ['two servers that are killed, while they are down', killTwoServers],
];

async function partitionMember(target: FaultTarget): Promise<string> {
  const { namespace, injector } = target;
  const heal = await injector.isolate(namespace, 'zookeeper-2');
  const line = /2 of 3 voters .*zookeeper-2 is partitioned from both/;
  const shown = await waitForFirstLine(namespace, { line, code: 1 });
  await heal();
  await waitUntilHealthy(target);
  return shown;
}

async function dropOneDirection(target: FaultTarget): Promise<string> {
  const { namespace, injector } = target;
  const { ensemble } = await waitForHealthyDiagnosis(namespace);
  const [leader = ''] = ensemble?.leaders ?? [];
  const follower = MEMBERS.find((pod) => pod !== leader) ?? '';
  const heal = await injector.dropPackets(namespace, leader, follower);
  const line = new RegExp(`packets from ${leader} do not reach ${follower}`);
  const shown = await waitForFirstLine(namespace, { line, code: 1 });
  await heal();
  await waitUntilHealthy(target);
  return shown;
}

async function freezeServer(target: FaultTarget): Promise<string> {
  const { namespace, injector } = target;
  await injector.signal(namespace, 'zookeeper-1', 'zookeeper', 'STOP');
  const shown = await waitForFirstLine(namespace, { line: /zookeeper-1 is hung/, code: 1 });
  await injector.signal(namespace, 'zookeeper-1', 'zookeeper', 'CONT');
  await waitUntilHealthy(target);
  return shown;
}

async function killTwoServers(target: FaultTarget): Promise<string> {
  const { namespace, injector } = target;
  const victims = ['zookeeper-0', 'zookeeper-1'];
  const getServerState = async (pod: string) => {
    const all = listContainerStatuses(await getPod(namespace, pod));
    return all.find(({ name }) => name === 'zookeeper')?.state;
  };
  // The restart backoff grows with each kill, until both servers stay down for a whole diagnosis.
  const first = () =>
    eventually({
      what: 'both servers are in CrashLoopBackOff',
      withinMs: KILLED_MS,
      async check() {
        const states = await Promise.all(victims.map(getServerState));
        for (const [at, state] of states.entries()) {
          const pod = victims[at] ?? '';
          // The container may have exited in the meantime.
          if (state?.running) await injector.kill(namespace, pod, 'zookeeper').catch(() => {});
        }
        return states.every((state) => state?.waiting?.reason === 'CrashLoopBackOff') || null;
      },
    });
  const line = /No quorum: .*; zookeeper-0 and zookeeper-1 are not running/;
  const shown = await waitForFirstLine(namespace, { line, code: 1, withinMs: KILLED_MS, first });
  // Recreating the pods resets the restart backoff.
  await deletePods(namespace, ...victims);
  await waitUntilHealthy(target);
  return shown;
}
