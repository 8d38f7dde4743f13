import { eventually } from '../support/eventually.ts';
import { HEALTHY, START_MS, waitForFirstLine, waitForHealthyDiagnosis } from './diagnosing.ts';
import { getPod, listContainerStatuses } from './ensemble.ts';
import type { FaultInjector } from './fault-injector.ts';
import { runKubectl } from './kubernetes.ts';

/** A ZooKeeper ensemble that is to be broken and diagnosed. */
export interface FaultTarget {
  readonly namespace: string;
  readonly breaker: FaultInjector;
}

const MEMBERS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
/** The kubelet waits for 10 s, then 20 s, 40 s, … before it starts a container again. */
const KILLED_MS = 420_000;

/** Waits until diagnose calls the ensemble healthy. */
export function waitUntilHealthy({ namespace }: FaultTarget): Promise<string> {
  return waitForFirstLine(namespace, { line: HEALTHY, code: 0, withinMs: START_MS });
}

/** Each breaks an ensemble, waits for the right first line, mends it, and gives what the table is to show. */
export const FAULTS: readonly (readonly [string, (target: FaultTarget) => Promise<string>])[] = [
  ['a member that is cut off', partitionMember],
  ['the direction that loses packets', dropOneDirection],
  ['a server that hangs', freezeServer],
  ['two servers that are killed, while they are down', killTwoServers],
];

async function partitionMember(target: FaultTarget): Promise<string> {
  const { namespace, breaker } = target;
  const heal = await breaker.isolate(namespace, 'zookeeper-2');
  const line = /2 of 3 voters .*zookeeper-2 is partitioned from both/;
  const shown = await waitForFirstLine(namespace, { line, code: 1 });
  await heal();
  await waitUntilHealthy(target);
  return shown;
}

async function dropOneDirection(target: FaultTarget): Promise<string> {
  const { namespace, breaker } = target;
  const { ensemble } = await waitForHealthyDiagnosis(namespace);
  const [leader = ''] = ensemble?.leaders ?? [];
  const follower = MEMBERS.find((pod) => pod !== leader) ?? '';
  const heal = await breaker.dropPackets(namespace, leader, follower);
  const line = new RegExp(`packets from ${leader} do not reach ${follower}`);
  const shown = await waitForFirstLine(namespace, { line, code: 1 });
  await heal();
  await waitUntilHealthy(target);
  return shown;
}

async function freezeServer(target: FaultTarget): Promise<string> {
  const { namespace, breaker } = target;
  await breaker.signal(namespace, 'zookeeper-1', 'zookeeper', 'STOP');
  const shown = await waitForFirstLine(namespace, { line: /zookeeper-1 is hung/, code: 1 });
  await breaker.signal(namespace, 'zookeeper-1', 'zookeeper', 'CONT');
  await waitUntilHealthy(target);
  return shown;
}

async function killTwoServers(target: FaultTarget): Promise<string> {
  const { namespace, breaker } = target;
  const victims = ['zookeeper-0', 'zookeeper-1'];
  const getServerState = async (pod: string) => {
    const all = listContainerStatuses(await getPod(namespace, pod));
    return all.find(({ name }) => name === 'zookeeper')?.state;
  };
  // The kubelet starts them again at once, and each time later: soon both are down for as long as a diagnosis takes.
  const first = () =>
    eventually({
      what: 'both wait to be started again',
      withinMs: KILLED_MS,
      async ask() {
        const states = await Promise.all(victims.map(getServerState));
        for (const [at, state] of states.entries()) {
          const pod = victims[at] ?? '';
          // It may have ended by itself meanwhile.
          if (state?.running) await breaker.kill(namespace, pod, 'zookeeper').catch(() => {});
        }
        return states.every((state) => state?.waiting?.reason === 'CrashLoopBackOff') || null;
      },
    });
  const line = /No quorum: .*; zookeeper-0 and zookeeper-1 are not running/;
  const shown = await waitForFirstLine(namespace, { line, code: 1, withinMs: KILLED_MS, first });
  // New pods do not wait.
  await runKubectl(namespace, ['delete', 'pod', ...victims]);
  await waitUntilHealthy(target);
  return shown;
}
