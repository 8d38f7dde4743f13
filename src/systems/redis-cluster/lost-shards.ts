import { RETURN_VOLUMES } from '../../common/problems/rebuild.ts';
import { createStep, type Step } from '../../common/problems/steps.ts';
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import { REDIS_GUIDES } from '../shared/redis/guides.ts';

/** The steps for shards of which no pod has a copy. They discard nothing. */
export const RESTORE_LOST_SHARDS: readonly Step[] = [
  RETURN_VOLUMES,
  createStep(
    'follow-guide',
    `If only a backup has the lost keys, follow Redis' guides to persistence (${REDIS_GUIDES.persistence}) and to the cluster (${REDIS_GUIDES.cluster}).`,
  ),
];

/**
 * Lists the steps that give the slots of one lost shard to the `empty` pods. `--cluster add-node` and
 * `--cluster fix` both refuse to run while a failed master owns slots.
 */
export function listShardReplacementSteps(
  empty: readonly string[],
  others: readonly string[],
): Step[] {
  const [master = '', ...replicas] = empty;
  const [witness = ''] = others;
  const replicate = `On ${joinWithAnd(replicas)}, wait until CLUSTER NODES lists ${master}, and then run CLUSTER REPLICATE with the ID of ${master}.`;
  return [
    createStep(
      'compare',
      `Continue only if you accept the loss of all keys of this shard, if DBSIZE is 0 on ${joinWithAnd(empty)}, and if CLUSTER NODES on ${witness} shows only one failed master with slots.`,
      { pods: empty },
    ),
    createStep(
      'force',
      `On ${joinWithAnd(others)}, run CLUSTER FORGET with the IDs of that master and of its replicas. Finish within a minute, or the nodes learn those IDs from each other again.`,
      { pods: others },
    ),
    createStep(
      'configure',
      `On ${witness}, run CLUSTER MEET with the address and the client port of ${joinWithAnd(empty)}.`,
      { pods: [witness] },
    ),
    createStep(
      'force',
      `On ${master}, run CLUSTER ADDSLOTSRANGE with the slots that have no owner in CLUSTER NODES on ${witness}. Before Redis 7, use CLUSTER ADDSLOTS.`,
      { pods: [master] },
    ),
    ...(replicas.length === 0 ? [] : [createStep('force', replicate, { pods: replicas })]),
  ];
}
