import assert from 'node:assert/strict';
import { before } from 'node:test';
import { eventually } from '../support/eventually.ts';
import { type Breaker, startBreaker } from './breaker.ts';
import { clusterCase, seconds } from './case.ts';
import { type Ensemble, healthy, isReady, type Pod, podOf } from './ensemble.ts';
import { kubectlIn, startApi } from './kubernetes.ts';
import { makeNamespace } from './namespace.ts';
import { apply, renderExample } from './overlay.ts';
import { rollOutOf, watchedBy } from './roll-out.ts';
import { startTimeline, type Timeline } from './timeline.ts';

const PODS = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'];
const PATIENCE_MS = 240_000;
const SHOWN_MS = 60_000;
/** As long as the controller would have needed several times over to take a second member. */
const TEMPTED_MS = 15_000;

let ensemble: Ensemble;
let breaker: Breaker;
let timeline: Timeline;

before(async () => {
  const api = await startApi();
  ensemble = { namespace: await makeNamespace('gate'), api, pods: PODS };
  breaker = await startBreaker();
  timeline = startTimeline(ensemble);
});

const watched = (what: () => Promise<unknown>) => watchedBy(ensemble, timeline, what);
const rollOut = () => rollOutOf(ensemble.namespace, 'zookeeper');

async function remove(...pods: readonly string[]): Promise<void> {
  await kubectlIn(ensemble.namespace, ['delete', 'pod', '--wait=false', ...pods]);
}

const podsNow = (): Promise<readonly Pod[]> =>
  Promise.all(PODS.map((pod) => podOf(ensemble.namespace, pod)));

clusterCase('quick', 'the gated example starts one member after the other', async () => {
  const from = timeline.now();
  await apply(ensemble.namespace, await renderExample());
  await healthy(ensemble, PATIENCE_MS);
  return `healthy after ${seconds(timeline.now() - from)}`;
});

clusterCase('quick', 'a roll-out just after the last pod became ready', async () => {
  const { gap, away } = await watched(rollOut);
  assert.equal(away, 1, 'servers that were away at once');
  return `one member away at a time, ${gap}`;
});

clusterCase('quick', 'a roll-out while a member is cut off takes no second one', async () => {
  const { namespace } = ensemble;
  const { gap, away } = await watched(async () => {
    const heal = await breaker.cut(namespace, 'zookeeper-0', 'exceptDns');
    await timeline.when(timeline.now(), 'zookeeper-0', 'kubelet', false, SHOWN_MS);
    const uids = (await podsNow()).map(({ metadata }) => metadata.uid);
    await kubectlIn(namespace, ['rollout', 'restart', 'statefulset/zookeeper']);
    const status = ['rollout', 'status', 'statefulset/zookeeper', `--timeout=${TEMPTED_MS}ms`];
    await assert.rejects(kubectlIn(namespace, status), /timed out/);
    for (const [index, { metadata }] of (await podsNow()).entries()) {
      assert.deepEqual([metadata.uid, metadata.deletionTimestamp], [uids[index], undefined]);
    }
    await heal();
    await kubectlIn(namespace, ['rollout', 'status', 'statefulset/zookeeper', '--timeout=300s']);
  });
  assert.equal(away, 1, 'servers that were away at once');
  return `it waited until the repair, ${gap}`;
});

clusterCase('whole', 'a roll-out after a minute of health', async () => {
  await eventually({
    what: 'all pods have been ready for a minute',
    withinMs: PATIENCE_MS,
    ask: async () => {
      const since = (await podsNow()).map(
        ({ status }) => status.conditions?.find(({ type }) => type === 'Ready')?.lastTransitionTime,
      );
      return since.every((time) => Date.now() - Date.parse(time ?? '') > 60_000) ? true : null;
    },
  });
  const { gap, away } = await watched(rollOut);
  assert.equal(away, 1, 'servers that were away at once');
  return `one member away at a time, ${gap}`;
});

clusterCase('whole', 'five roll-outs in a row', async () => {
  const { gap, away } = await watched(async () => {
    for (let count = 0; count < 5; count += 1) await rollOut();
  });
  assert.equal(away, 1, 'servers that were away at once');
  return `one member away at a time, ${gap}`;
});

clusterCase('whole', 'a roll-out that is begun anew before it has ended', async () => {
  const { gap, away } = await watched(async () => {
    const { namespace } = ensemble;
    const [, , last] = await podsNow();
    await kubectlIn(namespace, ['rollout', 'restart', 'statefulset/zookeeper']);
    await eventually({
      what: 'zookeeper-2 has been replaced',
      withinMs: SHOWN_MS,
      ask: async () => {
        const pod = await podOf(namespace, 'zookeeper-2');
        return pod.metadata.uid !== last?.metadata.uid && isReady(pod) ? true : null;
      },
    });
    await rollOut();
  });
  assert.equal(away, 1, 'servers that were away at once');
  return `one member away at a time, ${gap}`;
});

/** Breaks zookeeper-0, deletes zookeeper-2, and waits until two of three serve, with nobody's help. */
async function withoutFirst(breaks: () => Promise<() => Promise<void>>): Promise<string> {
  const { namespace } = ensemble;
  await healthy(ensemble, PATIENCE_MS);
  const mend = await breaks();
  let back: number;
  try {
    await timeline.when(timeline.now(), 'zookeeper-0', 'kubelet', false, SHOWN_MS);
    const from = timeline.now();
    await remove('zookeeper-2');
    await timeline.when(from, 'zookeeper-2', 'probe', false, PATIENCE_MS);
    back = await timeline.when(from, 'zookeeper-2', 'endpoints', true, PATIENCE_MS);
    assert.ok(isReady(await podOf(namespace, 'zookeeper-1')));
  } finally {
    await mend();
    // ZooKeeper writes to the address that zookeeper-2 had before, until the kernel gives up after a quarter of an hour.
    await remove('zookeeper-0');
  }
  return `zookeeper-2 and the quorum were back after ${seconds(back)}`;
}

clusterCase('whole', 'zookeeper-0 is cut off from all but DNS, then zookeeper-2 deleted', () =>
  withoutFirst(() => breaker.cut(ensemble.namespace, 'zookeeper-0', 'exceptDns')),
);

clusterCase('whole', 'the server of zookeeper-0 hangs, then zookeeper-2 is deleted', () =>
  withoutFirst(async () => {
    await breaker.signal(ensemble.namespace, 'zookeeper-0', 'zookeeper', 'STOP');
    return () => breaker.signal(ensemble.namespace, 'zookeeper-0', 'zookeeper', 'CONT');
  }),
);

clusterCase('whole', 'a template with which no server starts, corrected', async () => {
  const { namespace } = ensemble;
  await healthy(ensemble, PATIENCE_MS);
  const { gap, away } = await watched(async () => {
    const [, , last] = await podsNow();
    const wrong = { name: 'zookeeper', env: [{ name: 'JVMFLAGS', value: '-XX:NoSuchFlag' }] };
    const template = { spec: { containers: [wrong] } };
    const patch = JSON.stringify({ spec: { template } });
    await kubectlIn(namespace, ['patch', 'statefulset', 'zookeeper', `--patch=${patch}`]);
    await eventually({
      what: 'the server of zookeeper-2 ends again and again',
      withinMs: SHOWN_MS,
      ask: async () => {
        const { metadata, status } = await podOf(namespace, 'zookeeper-2');
        const server = status.containerStatuses?.find(({ name }) => name === 'zookeeper');
        return metadata.uid !== last?.metadata.uid && (server?.restartCount ?? 0) > 0 ? true : null;
      },
    });
    await kubectlIn(namespace, ['rollout', 'undo', 'statefulset/zookeeper']);
    await remove('zookeeper-2');
    await kubectlIn(namespace, ['rollout', 'status', 'statefulset/zookeeper', '--timeout=300s']);
  });
  assert.equal(away, 1, 'servers that were away at once');
  return `the roll-out went on, ${gap}`;
});

clusterCase('whole', 'all pods are deleted', async () => {
  await healthy(ensemble, PATIENCE_MS);
  return `healthy again without a hand, ${(await watched(() => remove(...PODS))).gap}`;
});

clusterCase('whole', 'two of three pods are deleted at once', async () => {
  await healthy(ensemble, PATIENCE_MS);
  const two = () => remove('zookeeper-0', 'zookeeper-1');
  return `healthy again without a hand, ${(await watched(two)).gap}`;
});
