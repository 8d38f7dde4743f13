// Resizes that leave the members with different voter lists.
import { waitForFirstLine } from '../harness/diagnosing.ts';
import { deployZooKeeper } from '../harness/plain-zookeeper.ts';
import { LAST_POD, startEnsemble, waitUntilServing } from './ensemble.ts';
import type { Faults } from './fault.ts';

/** Starts two members with the list of three, so that zookeeper-1 leads zookeeper-0. */
function startTwoOfThree(namespace: string): Promise<void> {
  return startEnsemble(namespace, { replicas: 2, voters: 3 });
}

/** Gives the template the list of four, and replaces the given pods. */
function growToFour(namespace: string, ...pods: readonly string[]): Promise<void> {
  return deployZooKeeper(namespace, { replicas: 4 }, ...pods);
}

export const RESIZE_FAULTS = {
  'resize-hangs': {
    async stage(namespace) {
      await startTwoOfThree(namespace);
      await growToFour(namespace);
      const line = /zookeeper-2 and zookeeper-3 cannot join/;
      await waitForFirstLine(namespace, { line, code: 1 });
    },
    code: 'voter-lists-differ',
  },
  'resize-leader-has-old-list': {
    async stage(namespace) {
      await startTwoOfThree(namespace);
      await startEnsemble(namespace);
      await growToFour(namespace);
      await waitUntilServing(namespace, 'zookeeper-3');
      await growToFour(namespace, LAST_POD);
      await waitUntilServing(namespace, LAST_POD);
      // The leader and zookeeper-2 keep the quorum of the old list, but are only half of the new list.
      await growToFour(namespace, 'zookeeper-0', 'zookeeper-3');
      const line = /zookeeper-0 and zookeeper-3 cannot join/;
      await waitForFirstLine(namespace, { line, code: 1 });
    },
    code: 'voter-lists-differ',
  },
  'scaled-below-voters': { stage: startTwoOfThree, code: 'scaled-below-voters' },
  'resize-risks-split-brain': {
    async stage(namespace) {
      await startTwoOfThree(namespace);
      await deployZooKeeper(namespace, { replicas: 4, voters: 5 });
    },
    code: 'split-brain-risk',
  },
  'resize-splits-brain': {
    async stage(namespace) {
      await startTwoOfThree(namespace);
      await deployZooKeeper(namespace, { replicas: 5 });
    },
    code: 'split-brain',
  },
} satisfies Faults;
