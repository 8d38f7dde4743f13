/** Finds the causes that the servers' own status shows, and that their sockets cannot show. */

import {
  areRivalWriters,
  findRivalWriters,
  readWriterClaim,
  type WriterClaim,
} from '../../../../agent/quorum/local/rival-writers.ts';
import {
  ABANDONED_PRIMARY_CAUSE,
  classifyLoneWriter,
} from '../../../../agent/report/findings/multiple-writers.ts';
import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import {
  listShardReplacementSteps,
  RESTORE_LOST_SHARDS,
} from '../../../../systems/redis-cluster/lost-shards.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import {
  type AnalysisContext,
  type CauseContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  isInQuorum,
  isLeader,
} from '../evaluate-member.ts';
import { mayDiscardWrites } from '../ranking.ts';
import type { DiagnosedProblem } from '../schema.ts';

/**
 * Reports servers that should hold the same data, but each accept writes. The remedy does not choose
 * a side, because no server knows which writes the clients need.
 */
export function findSeveralWriters({ members }: AnalysisContext): DiagnosedProblem[] {
  const writers = findRivalWriters(members, getWriterClaim);
  const primaries = writers.filter(({ server, probe }) => server?.replication ?? probe?.dataServer);
  const standalones = writers.filter(({ server }) => server?.role === 'standalone');
  return [
    ...findSeveralPrimaries(primaries, members),
    ...findSeveralStandalones(standalones, members),
  ].slice(0, 1);
}

/** The sidecar speaks for a server that `diagnose` cannot log in to, and for one that is declared to run alone. */
function getWriterClaim({ server, probe }: EvaluatedMember): WriterClaim {
  const isUnread = server === null || server.replication?.role === 'unknown';
  return isUnread || probe?.quorum.size === 1 ? (probe ?? {}) : readWriterClaim(server);
}

function findSeveralPrimaries(
  rivals: readonly EvaluatedMember[],
  members: readonly EvaluatedMember[],
): DiagnosedProblem[] {
  const [claim] = rivals.map(getWriterClaim);
  if (claim === undefined) return [];
  const writers = rivals.filter((member) => areRivalWriters(claim, getWriterClaim(member)));
  const group = claim.primaryOf === undefined ? '' : ` of ${claim.primaryOf}`;
  const names = writers.map((member) => member.name);
  const withoutReplica = writers
    .filter(
      ({ server, probe }) => server?.replication?.problem || probe?.dataServer?.isSynced === false,
    )
    .map((member) => member.name);
  // The voters demote a returned primary within seconds, unless they have lost each other.
  // A sidecar reports two writers only after it has waited for that.
  const mayBeFailover = members.every(
    ({ server, sidecarFindings = [] }) =>
      server?.state !== 'not-serving' &&
      sidecarFindings.every(({ code }) => code !== 'multiple-writers'),
  );
  const likelyStray =
    withoutReplica.length === 0 || withoutReplica.length === names.length
      ? ''
      : ` No replica follows ${joinWithAnd(withoutReplica)}, so that is probably the side to give up.`;
  return [
    createDiagnosedProblem({
      code: 'split-brain',
      certainty: mayBeFailover ? 'suspected' : 'confirmed',
      members: names,
      headline: `${mayBeFailover ? 'Possible split' : 'Split'} brain: ${joinWithAnd(names)} each accept writes as the primary${group}; back up each one before you restart or demote it`,
      summary: `${joinWithAnd(names)} each report the role of the primary, so their data diverges with every write.${likelyStray}`,
      cause: mayBeFailover
        ? 'A failover leaves two primaries for some seconds. If this lasts, a server has started as a primary of its own.'
        : 'A server has started as a primary of its own, for example because it could not find the others.',
      steps: [
        ...(mayBeFailover
          ? [
              createStep(
                'check',
                'Run diagnose again after 30 s, and continue only if the result is the same.',
              ),
            ]
          : []),
        createStep(
          'back-up',
          'Stop all clients and back up the data of each primary. Restart no pod and reconnect no voter before that, because a demoted primary discards its data.',
          { pods: names },
        ),
        createStep(
          'force',
          'Then choose the primary to keep, make the others its replicas, and point every voter at it. Restore the other writes from the backups.',
        ),
      ],
      evidence: members.flatMap(describeReplication),
    }),
  ];
}

function describeReplication({ name, server, probe }: EvaluatedMember): string[] {
  const { role = probe?.dataServer?.role ?? 'unknown', problem } = server?.replication ?? {};
  if (role === 'unknown') return [];
  const voter = server?.reason ? `; its voter reports that ${server.reason}` : '';
  return [`${name}: the data server is a ${role}${problem ? ` and ${problem}` : ''}${voter}`];
}

/** If a leader has a quorum, the voter lists and the logs show which member has left its ensemble. */
function findSeveralStandalones(
  writers: readonly EvaluatedMember[],
  members: readonly EvaluatedMember[],
): DiagnosedProblem[] {
  const names = writers.map(({ name }) => name);
  if (names.length < 2 || members.some(isLeader)) return [];
  return [
    createDiagnosedProblem({
      code: 'split-brain',
      members: names,
      headline: `Split brain: ${joinWithAnd(names)} each run standalone and accept writes; back up each one before you join them`,
      summary: `${joinWithAnd(names)} do not replicate, so their data diverges with every write.`,
      cause: 'The configuration of these servers lists no other members.',
      steps: [
        createStep(
          'back-up',
          'Stop all clients and back up the data of each server. Do not correct the member list before that, because an election keeps the writes of only one server.',
          { pods: names },
        ),
        createStep(
          'follow-guide',
          'Then choose the server whose data you keep, and follow quorum-probe explain split-brain.',
        ),
      ],
      evidence: names.map((name) => `${name}: the server reports that it runs standalone`),
    }),
  ];
}

/** Reports a member that accepts writes alone. The log of a standalone server shows that only until the lines of its start are gone. */
export function findLoneWriter({ members, podCauses }: CauseContext): DiagnosedProblem[] {
  const writers = members.filter((member) => {
    const { primary, primaryOf } = getWriterClaim(member);
    const situation = {
      size: members.length,
      isOutOfQuorum: isInQuorum(member) === false,
      hasHadPeers: typeof member.sidecarState?.lastHealthyFrom === 'string',
    };
    return (primary || primaryOf) && classifyLoneWriter(member.server, situation) !== null;
  });
  const [first] = writers;
  if (first === undefined || podCauses.some(mayDiscardWrites)) return [];
  const names = writers.map(({ name }) => name);
  const isStandalone = first.server?.role === 'standalone';
  const state = isStandalone ? 'runs standalone' : 'is a primary without a synced replica';
  return [
    createDiagnosedProblem({
      code: 'accepts-writes-alone',
      members: names,
      headline: `the server in ${joinWithAnd(names)} accepts writes alone; back it up before it joins the others`,
      summary: `The server in ${joinWithAnd(names)} ${state}, although it should be one of ${members.length} members.`,
      cause: isStandalone
        ? "The server's configuration lists no other member."
        : ABANDONED_PRIMARY_CAUSE,
      steps: [createStep('back-up', formatFindingRemedy('accepts-writes-alone'), { pods: names })],
      evidence: names.map((name) => `${name}: the server reports that it ${state}`),
    }),
  ];
}

/** Reports servers that hold no data and know no voter, because nobody has added them to a cluster. */
export function findUnassignedServers({ members }: AnalysisContext): DiagnosedProblem[] {
  const answering = members.filter(
    ({ server }) => (server?.replication?.role ?? 'unknown') !== 'unknown',
  );
  const unassigned = answering.filter(
    ({ server }) =>
      server?.replication?.role === 'unassigned' &&
      server.state === 'not-serving' &&
      server.members === null,
  );
  if (unassigned.length === 0) return [];
  const names = unassigned.map(({ name }) => name);
  const evidence = unassigned.map(({ name, server }) => `${name}: ${server?.reason}`);
  if (unassigned.length < answering.length) {
    return [
      createDiagnosedProblem({
        code: 'member-not-added',
        members: names,
        headline: `${joinWithAnd(names)} ${names.length === 1 ? 'belongs' : 'belong'} to no cluster`,
        summary: `The server in ${joinWithAnd(names)} owns no hash slot and knows no node that owns one, unlike the other servers.`,
        cause: 'The pod is new, or it has lost the file that stores its identity.',
        steps: listCauseSteps('member-not-added'),
        evidence,
        ...describeLostShards(unassigned, members),
      }),
    ];
  }
  return [
    createDiagnosedProblem({
      code: 'cluster-not-created',
      // A server that could not be read may belong to a cluster.
      certainty: answering.length === members.length ? 'confirmed' : 'suspected',
      members: names,
      headline: 'the cluster has not been created: no server owns a hash slot',
      summary: `The servers in ${joinWithAnd(names)} own no hash slot and know no node that owns one.`,
      cause:
        'The command or Job that creates the cluster has not succeeded, or every pod has lost its volume.',
      steps: listCauseSteps('cluster-not-created'),
      evidence,
    }),
  ];
}

/** Replaces the advice for a new server if the `empty` servers are all that remains of a shard. */
function describeLostShards(
  empty: readonly EvaluatedMember[],
  members: readonly EvaluatedMember[],
): Partial<DiagnosedProblem> {
  const others = members.filter((member) => !empty.includes(member));
  const count = countLostShards(others, members.length);
  if (count === 0) return {};
  const names = empty.map(({ name }) => name);
  const shards = count === 1 ? 'one shard' : `${count} shards`;
  // A server that is cut off counts as failed too, and the steps would then give its slots away.
  const isOnlyFault =
    count === 1 && others.every(({ server }) => server?.refusal === 'shard-unavailable');
  const replacement = listShardReplacementSteps(
    names,
    others.map(({ name }) => name),
  );
  return {
    headline: `no pod has a copy of ${shards}, and ${joinWithAnd(names)} ${names.length === 1 ? 'is' : 'are'} empty`,
    summary: `No copy of ${shards} remains in any pod. The server in ${joinWithAnd(names)} owns no hash slot and knows no node that owns one, and every other server holds another shard.`,
    cause: 'Every pod of a shard has lost its volume. A restart or a failover does not help.',
    steps: [...RESTORE_LOST_SHARDS, ...(isOnlyFault ? replacement : [])],
  };
}

/**
 * Counts the shards that every server in `holders` lists, but none of them holds. Returns 0 unless each of them has
 * named its own shard, and the cluster has no more nodes than there are pods, so that no copy can be elsewhere.
 */
function countLostShards(holders: readonly EvaluatedMember[], podCount: number): number {
  const held = new Set(holders.map(({ server }) => server?.replication?.group));
  const lists = holders.map(({ server }) => server?.members ?? []);
  if (held.has(undefined) || lists.some(({ length }) => length > podCount)) return 0;
  const listedCount = Math.min(...lists.map((nodes) => nodes.filter(({ voter }) => voter).length));
  return Math.max(0, listedCount - held.size);
}
