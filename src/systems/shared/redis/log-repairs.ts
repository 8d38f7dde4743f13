/** The repairs of a Redis server whose files are damaged. */

import {
  createStep,
  type Step,
  type StepRequirement,
  type Steps,
  VOLUME_REPAIR_HINT,
} from '../../../common/problems/steps.ts';
import { defineRebuild } from '../logs/common.ts';
import { createComparison, JOIN_LINES } from '../logs/comparison.ts';
import { REDIS_GUIDES } from './guides.ts';

/** Redis ignores a restored dump.rdb if append-only files are enabled, and then starts without data. */
const RESTORE_DATA = `Do not start a master without its data, and do not just copy a dump.rdb into its volume, because Redis ignores that file while appendonly is on. Follow Redis' guide to persistence (${REDIS_GUIDES.persistence}).`;

const QUORUM_CHECK = 'CLUSTER INFO or SENTINEL CKQUORUM must say OK';

/** A master that restarts without its data makes its replicas discard theirs, so another member must be the master. */
function listResyncSteps(files: string, otherwise = ''): Step[] {
  return [
    createStep(
      'check',
      `Continue only if CLUSTER NODES or SENTINEL MASTER shows another running master of the data of {pod}, because an emptied master erases its replicas.${otherwise}`,
    ),
    createStep('discard-data', `Move ${files} of {pod} to a backup folder.`),
    VOLUME_REPAIR_HINT,
    createStep('restart', 'Restart only {pod}.'),
  ];
}

/** Nothing can read a damaged RDB file, so nothing shows whether a replica is current enough to be promoted. */
export const SNAPSHOT_REPAIR = defineRebuild({
  quorumCheck: QUORUM_CHECK,
  repair: listResyncSteps(
    'dump.rdb',
    ` If {pod} is still the master, back up its replicas, and promote none that may be behind. ${RESTORE_DATA}`,
  ),
  recovery: RESTORE_DATA,
});

/**
 * redis-check-aof stops at the damage, so these commands read the files as bytes. A replica logs the commands of its master
 * in the same order, so it has every write if it has the last ones. The files have no positions, and clients can repeat
 * a command. The last 20 commands must therefore occur only once in each copy.
 */
function compareLastCommands(copyDamagedFiles: string): Step {
  return createComparison({
    preparation: `${copyDamagedFiles} Copy those of every undamaged replica to intact/POD, or only those of the new master if a failover has happened. Run these commands in one shell beside those folders.`,
    functions: [
      `commands() { ls "$1"/*.aof | sort -V | xargs cat | grep -av '^#TS:'; }`,
      JOIN_LINES,
      'count() { join_lines | grep -aoFf aof.end | wc -l; }',
      `find_end() { grep -an '^[*][0-9]*.$' aof.own | tail -20 | awk -F: 'NR == 1 { first = $1 } END { print first; exit NR < 20 }'; }`,
      `read_end() { commands "$1" >aof.own && line=$(find_end) && tail -n +$line aof.own | join_lines >aof.end && [ $(sed '$d' aof.own | count) = 0 ] || fail "$1 does not end in 20 commands that occur only once."; }`,
      'is_contained() { read_end "$1" && found=$(commands "$2" | count) && { [ $found = 1 ] || fail "$2 has the last 20 commands of $1 $found times instead of once."; }; }',
    ],
    otherwise: `Promote and empty no member, keep the copies, and follow Redis' own procedure (${REDIS_GUIDES.corruptLog}). Its option --fix discards every write after the damage.`,
  });
}

/** Redis does not promote a replica that is too far behind, and a manual failover skips that check. */
function createFailoverStep(mode: 'FORCE' | 'TAKEOVER', requirement: StepRequirement): Step {
  const text = `If {pod} is still a master, run CLUSTER FAILOVER ${mode} on the replica that has every write.`;
  return createStep('force', text, { requires: [requirement] });
}

/** The steps that end the outage of a damaged master in Redis Cluster. */
export const PROMOTE_REPLICA: Steps = [
  compareLastCommands(
    'If {pod} was a master, copy its append-only files (the content of appendonlydir) to a local folder damaged/POD.',
  ),
  createFailoverStep('FORCE', 'quorum'),
  createFailoverStep('TAKEOVER', 'no-quorum'),
];

/**
 * The steps that end the outage of a damaged master with Sentinel. Sentinels learn of each other and of the replicas only
 * through the master, and most start scripts write their configuration anew. The master gets the files of a replica,
 * because a promotion by hand would have to restore every setting of every Sentinel.
 */
export const RESTORE_MASTER: Steps = [
  compareLastCommands(
    'If the master is among the damaged members, copy the append-only files (the content of appendonlydir) of {pods} to a local folder damaged/POD for each pod.',
  ),
  createStep(
    'discard-data',
    'If SENTINEL MASTER still names a damaged member, do not wait, because Sentinels that have restarted without their master cannot fail over. Copy the folder that has every write beside the appendonlydir of that member. In one command, rename appendonlydir to a backup and the copy to appendonlydir, because the master must never start empty. Then restart that pod, skip the next steps, and run diagnose again.',
  ),
];

export function defineAppendOnlyRepair(replaceMaster: Steps) {
  return defineRebuild({
    quorumCheck: QUORUM_CHECK,
    repair: [...replaceMaster, ...listResyncSteps('the append-only files')],
    recovery: `On the last master of the data, follow Redis' own procedure (${REDIS_GUIDES.corruptLog}). Its option --fix discards every write after the damage.`,
  });
}
