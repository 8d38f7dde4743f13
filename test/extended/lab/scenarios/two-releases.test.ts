import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { AGENT_PORT } from '../harness/agent.ts';
import { BOTH_SOURCES } from '../harness/both-sources.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

/** The port of the real probe behind each proxy that imitates another release. */
const BEHIND_PORT = 4889;
const RELEASES = new Map([
  [1, 'older'],
  [2, 'newer'],
]);
/** Findings that a report from another release must never cause. */
const NEVER = new Set(['duplicate-leader', 'member-list-mismatch', 'isolated']);
const SEEN_WITHIN_MS = 30_000;

const skip = BOTH_SOURCES
  ? 'the proxy for the other release needs the port of the second agent'
  : await checkRequirements(NEEDS.ensemble);

describe('a probe whose peers run an older and a newer release', { skip }, () => {
  let ensemble: Ensemble;
  const standIns: { stop(): Promise<void> }[] = [];

  before(async () => {
    ensemble = await createEnsemble(defineZooKeeper({ label: 'two-releases' }), {
      agentArguments: (pod) => [
        ...(RELEASES.has(pod.index) ? [`--listen=127.0.0.1:${BEHIND_PORT}`] : ['--ask=srvr,peers']),
      ],
    });
    const { pods } = ensemble.fabric;
    for (const pod of pods) {
      const release = RELEASES.get(pod.index);
      if (release === undefined) continue;
      const others = pods.filter((other) => other !== pod).map(({ address }) => address);
      const ports = [String(BEHIND_PORT), String(AGENT_PORT)];
      await new Promise<void>((resolve) => {
        standIns.push(
          startInFabric(
            pod,
            'extended/lab/harness/other-release.ts',
            [release, ...ports, ...others],
            () => resolve(),
          ),
        );
      });
    }
    await startTogether(ensemble);
  });
  after(async () => {
    for (const standIn of standIns) await standIn.stop();
    await ensemble.stop();
  });

  it('reads the fields that it knows, and reports no false finding during an election', async () => {
    const { watch } = ensemble;
    await waitUntilSettled(ensemble);
    const found = new Set<string>();
    const unsubscribe = watch.subscribe(() => {
      for (const { code } of watch.states[0]?.report?.findings ?? []) found.add(code);
    });
    await watch.until('the probe reports both peers as ready', SEEN_WITHIN_MS, ([state]) => {
      const peers = state?.report?.asked.peers ?? [];
      return peers.length === 2 && peers.every((peer) => peer.ready === true);
    });
    const findPeer = (pod: number) =>
      watch.states[0]?.report?.asked.peers?.find(
        ({ name }) => name === ensemble.fabric.pods[pod]?.address,
      );
    const [older, newer] = [findPeer(1), findPeer(2)];
    assert.ok(older?.role === 'leader' || older?.role === 'learner', `older is ${older?.role}`);
    assert.ok(newer?.role === 'leader' || newer?.role === 'unknown', `newer is ${newer?.role}`);

    const { leader } = groupByRole(ensemble);
    await leader.server.stop('SIGKILL');
    await watch.until('the other members have elected a leader', SEEN_WITHIN_MS, (states) =>
      states.some(({ report }, pod) => pod !== leader.pod.index && report?.role === 'leader'),
    );
    await leader.server.start();
    await waitUntilSettled(ensemble);
    unsubscribe();
    assert.deepEqual(
      [...found].filter((code) => NEVER.has(code)),
      [],
    );
  });
});
