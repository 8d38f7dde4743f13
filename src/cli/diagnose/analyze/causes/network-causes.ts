import {
  describePartition,
  findPartialPartition,
  type PairReachability,
} from '../../../../agent/quorum/ensemble/partition.ts';
import { explainPartition } from '../../../../agent/report/findings/ensemble.ts';
import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { describeOtherMembers } from '../../../../common/util/terminal.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
} from '../evaluate-member.ts';
import type { DiagnosedProblem, NetworkPath } from '../schema.ts';

/**
 * Finds network partitions and packet loss between members. The members in `explained` are skipped,
 * because they are known to be down or hung and only appear to be partitioned.
 */
export function findNetworkFailureCauses(
  context: AnalysisContext,
  explained: ReadonlySet<string>,
): DiagnosedProblem[] {
  const { members, paths } = context;
  const names = members
    .filter(({ name, report }) => report !== null && !explained.has(name))
    .map(({ name }) => name);
  const between = paths.filter((path) => path.between.every((name) => names.includes(name)));
  const groups = findPartitionedGroups(names, between);
  const partial = findPartialPartitionCause(between, context);
  const reported = new Set([...groups.flatMap(({ lost }) => lost), ...partial.paths]);
  return [
    ...groups.map((group) => ({
      ...describePartitionedGroup(group),
      ...describeBlockedPort(group, members),
    })),
    ...partial.causes,
    ...between
      .filter((path) => LOSSY_PATH_KINDS.has(path.kind) && !reported.has(path))
      .map((path) => describeLossyPath(path, context)),
  ];
}

function describePartitionedGroup({
  members,
  others: rest,
  lost,
}: PartitionedGroup): DiagnosedProblem {
  const [groupNames, otherNames] = [joinWithAnd(members), describeOtherMembers(rest)];
  return createDiagnosedProblem({
    code: 'partition',
    certainty: lost.some(({ kind }) => kind === 'one-way') ? 'suspected' : 'confirmed',
    members: [...members],
    headline: `${groupNames} ${members.length === 1 ? 'is' : 'are'} partitioned from ${otherNames}`,
    summary: `No connection works between ${groupNames} and ${otherNames}, and sent data is not acknowledged.`,
    evidence: lost.flatMap(({ evidence }) => evidence),
    cause:
      'A network partition silently drops packets between the pods. Typical reasons are a NetworkPolicy, a disconnected node or a missing route.',
    steps: listCauseSteps('partition'),
  });
}

/**
 * Describes a partition in which only new connections to one port are lost, while connections on
 * another port are open and have nothing to retransmit. Returns null for any other partition.
 */
function describeBlockedPort(
  { members: inside, others }: PartitionedGroup,
  members: readonly EvaluatedMember[],
): Pick<DiagnosedProblem, 'headline' | 'summary' | 'cause' | 'steps'> | null {
  const listSockets = (from: readonly string[], to: readonly string[]) => {
    const addresses = members.flatMap((one) => (to.includes(one.name) ? one.addresses : []));
    return members
      .filter(({ name }) => from.includes(name))
      .flatMap(({ reads }) => reads.at(-1)?.table.connections ?? [])
      .filter(({ remote }) => addresses.includes(remote.address));
  };
  const sockets = [...listSockets(inside, others), ...listSockets(others, inside)];
  const attempts = sockets.filter(({ state }) => state === 'syn_sent');
  const open = sockets.filter(({ state }) => state !== 'syn_sent');
  const [port, otherPort] = new Set(attempts.map(({ remote }) => remote.port));
  const isOnlyPort = otherPort === undefined && open.every(({ retransmits }) => retransmits === 0);
  if (port === undefined || !isOnlyPort || !open.some(({ state }) => state === 'established'))
    return null;
  const between = `between ${joinWithAnd(inside)} and ${describeOtherMembers(others)}`;
  return {
    headline: `new connections to port ${port} are dropped ${between}`,
    summary: `Connection attempts to port ${port} ${between} get no answer, while their other connections are open.`,
    cause: `A NetworkPolicy or a firewall probably drops port ${port}. The open connections may be idle, so the whole path may be down too.`,
    steps: [
      createStep(
        'configure',
        `Allow port ${port} between the members in the NetworkPolicies and firewalls. If it is allowed, check the routes of the nodes.`,
        { topic: 'NetworkPolicy' },
      ),
    ],
  };
}

function describeLossyPath(path: NetworkPath, { members }: AnalysisContext): DiagnosedProblem {
  const { kind, between, lost, otherArrives, evidence } = path;
  const [a, b] = between;
  if (kind === 'half-open') {
    return createDiagnosedProblem({
      code: 'half-open',
      members: [a, b],
      headline: `a connection between ${a} and ${b} is half-open`,
      summary:
        'In two consecutive socket snapshots, one member has an ESTABLISHED connection that does not exist on the other member.',
      evidence,
      cause:
        'One of the two members restarted or closed the connection, but its FIN or RST was lost or dropped by a firewall.',
      steps: listCauseSteps('half-open'),
    });
  }
  if (lost === null) {
    return {
      ...describePartitionedGroup({ members: [a], others: [b], lost: [path] }),
      members: [a, b],
    };
  }
  const qualifier = otherArrives ? '' : 'it is unknown whether ';
  return createDiagnosedProblem({
    code: 'one-way-loss',
    certainty: otherArrives ? 'confirmed' : 'suspected',
    members: [a, b],
    headline: `packets from ${lost.from} do not reach ${lost.to}`,
    summary: `${lost.to} does not receive or acknowledge the data that ${lost.from} sends; ${qualifier}the other direction works.`,
    evidence,
    cause: 'The network silently drops the packets in one direction.',
    steps: hasLargeRetransmission(lost, members)
      ? [
          ...listCauseSteps('one-way-loss'),
          createStep(
            'check',
            `If new connections still open, only large packets may be lost. Test the path's MTU from ${lost.from} with ping -M do -s SIZE, and lower the MTU of the pod network if that fails.`,
          ),
        ]
      : listCauseSteps('one-way-loss'),
  });
}

/** IPv6 requires every link to carry packets of this size, and IPv4 paths do so in practice. */
const MIN_PATH_MTU_BYTES = 1_280;

function hasLargeRetransmission(
  { from, to }: NonNullable<NetworkPath['lost']>,
  members: AnalysisContext['members'],
): boolean {
  const [sender, receiver] = [from, to].map((pod) => members.find(({ name }) => name === pod));
  return (sender?.reads.at(-1)?.table.connections ?? []).some(
    ({ remote, retransmits, txQueueBytes }) =>
      receiver?.addresses.includes(remote.address) &&
      retransmits > 0 &&
      txQueueBytes > MIN_PATH_MTU_BYTES,
  );
}

/** Members that a network partition separates from the others. */
interface PartitionedGroup {
  readonly members: readonly string[];
  readonly others: readonly string[];
  /** The network paths that cross the partition and lose packets. */
  readonly lost: readonly NetworkPath[];
}

const LOSSY_PATH_KINDS: ReadonlySet<NetworkPath['kind']> = new Set(['cut', 'one-way', 'half-open']);

/**
 * Returns the groups of members that a network partition separates from the largest group. Two
 * members are in the same group if their connection works or its state is unknown.
 *
 * A group is returned only if there is packet loss between it and another group. The caller reports
 * confirmed one-way packet loss separately.
 */
export function findPartitionedGroups(
  names: readonly string[],
  paths: readonly NetworkPath[],
): PartitionedGroup[] {
  const groups = groupConnectedMembers(names, paths);
  const [, ...rest] = [...groups].sort((a, b) => b.length - a.length);
  return rest.flatMap((members) => {
    const others = names.filter((name) => !members.includes(name));
    const lost = paths.filter(
      ({ kind, between }) =>
        LOSSY_PATH_KINDS.has(kind) && between.filter((name) => members.includes(name)).length === 1,
    );
    const isOneWay =
      lost.every(({ kind }) => kind === 'one-way') && lost.some(({ otherArrives }) => otherArrives);
    return lost.length === 0 || isOneWay ? [] : [{ members, others, lost }];
  });
}

function groupConnectedMembers(
  names: readonly string[],
  paths: readonly NetworkPath[],
): string[][] {
  let groups = names.map((name) => [name]);
  for (const { kind, between } of paths) {
    if (kind !== 'connected' && kind !== 'unknown') continue;
    const joined = groups.filter((group) => between.some((name) => group.includes(name)));
    if (joined.length < 2) continue;
    const whole = names.filter((name) => joined.some((group) => group.includes(name)));
    groups = [...groups.filter((group) => !joined.includes(group)), whole];
  }
  return groups;
}

const REACHABILITY: Readonly<Record<NetworkPath['kind'], PairReachability>> = {
  connected: 'reachable',
  cut: 'unreachable',
  'one-way': 'unreachable-by-one',
  'half-open': 'unknown',
  'not-connected': 'unknown',
  unknown: 'unknown',
};

/**
 * Finds a partial network partition, in which two members cannot reach each other although a third
 * member reaches both. Returns the problem to report and the affected pairs of members.
 */
export function findPartialPartitionCause(
  paths: readonly NetworkPath[],
  { profile, hasQuorum }: Pick<AnalysisContext, 'profile' | 'hasQuorum'>,
): { readonly causes: readonly DiagnosedProblem[]; readonly paths: readonly NetworkPath[] } {
  const pairs = paths.map(({ between, kind, otherArrives }) => ({
    between,
    reachability: otherArrives ? 'unknown' : REACHABILITY[kind],
  }));
  const partition = findPartialPartition(pairs);
  // Report a partial network partition only if some pair of members loses packets in both
  // directions (`cut`). The caller reports one-way packet loss separately.
  if (
    partition === null ||
    !partition.pairs.some(({ reachability }) => reachability === 'unreachable')
  ) {
    return { causes: [], paths: [] };
  }
  const cut = partition.pairs.map(({ between }) => between);
  const own = paths.filter(({ between }) => cut.includes(between));
  const description = describePartition(partition, (name) => name);
  return {
    paths: own,
    causes: [
      createDiagnosedProblem({
        code: 'partial-partition',
        severity: hasQuorum ? 'warning' : 'critical',
        certainty: partition.certainty,
        members: [...new Set(cut.flat())],
        headline: description,
        summary: `${description}.`,
        evidence: own.flatMap(({ evidence }) => evidence),
        cause: explainPartition(partition, profile, hasQuorum),
        steps: [
          createStep('check', formatFindingRemedy('partial-partition'), { topic: 'NetworkPolicy' }),
        ],
      }),
    ],
  };
}
