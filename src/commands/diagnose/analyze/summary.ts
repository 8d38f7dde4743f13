import { type EnsembleDocument, formatEnsembleLine } from '../../../model/ensemble.ts';
import { joinWithAnd } from '../../../util/terminal.ts';
import type { Collection } from '../collect/collection.ts';
import { type EvaluatedMember, isDown } from './members.ts';
import type { Cause, Health } from './schema.ts';

/** What the first line is made of. */
interface SummaryInput extends Pick<Collection, 'damage' | 'size'> {
  readonly members: readonly EvaluatedMember[];
  /** `null` where no table could be judged. */
  readonly ensemble: EnsembleDocument | null;
  readonly causes: readonly Cause[];
  readonly health: Health;
}

/** The first line: the quorum, then the cause that explains it, or what is missing for an answer. */
export function summarizeDiagnosis(input: SummaryInput): string {
  const { damage, ensemble, causes, health } = input;
  const [damaged, ...more] = damage;
  if (damaged !== undefined) {
    return `${damaged}${more.length === 0 ? '' : `, and ${more.length} more ${more.length === 1 ? 'fault' : 'faults'}`}`;
  }
  if (ensemble === null) return summarizeWithoutSockets(input);
  const leading =
    health === 'healthy' ? [] : causes.filter(({ severity }) => severity !== 'info').slice(0, 2);
  // A second cause is worth its place in the first line only where it is of the same rank.
  const arePrimary = leading.every(({ code }) => OUTAGE_CODES.has(code));
  const parts = [
    leading.length > 0 || health === 'unknown'
      ? describeQuorum(ensemble, leading)
      : formatEnsembleLine(ensemble, Date.parse(ensemble.at)),
    ...leading.slice(0, arePrimary ? 2 : 1).map(({ headline }) => headline),
    ...(health === 'unknown' ? describeMissingData(input) : []),
  ];
  return parts.join('; ');
}

/** Causes by which a member no longer takes part, whatever its connections still show. */
const OUTAGE_CODES: ReadonlySet<string> = new Set([
  'member-down',
  'hung',
  'partition',
  'partial-partition',
  'one-way-loss',
]);

/** Causes by which their members are lost to all others. */
const MEMBER_LOST_CODES: ReadonlySet<string> = new Set(['member-down', 'hung', 'partition']);

/**
 * How the quorum stands. The servers notice a member that hangs or is cut off only after a while, and until then
 * count it: what they count is not what is left.
 */
function describeQuorum(ensemble: EnsembleDocument, leading: readonly Cause[]): string {
  const { summary, size, inQuorum, verdict, leaders, members, quorum } = ensemble;
  if (leading[0]?.code === 'quorum-at-risk') {
    return `${inQuorum} of ${size ?? '?'} voters are in a quorum that could not form anew`;
  }
  const primary = leading.filter(({ code }) => OUTAGE_CODES.has(code));
  if (primary.length === 0 || size === null || verdict === 'broken') return summary;
  const lost = new Set(
    primary.filter(({ code }) => MEMBER_LOST_CODES.has(code)).flatMap((cause) => cause.members),
  );
  const left = size - members.filter(({ name, voter }) => voter && lost.has(name)).length;
  if (quorum.majority !== null && left < quorum.majority) {
    return `No quorum can hold: ${left} of ${size} voters ${left === 1 ? 'is' : 'are'} left, and ${quorum.majority} are needed`;
  }
  const remaining = members.filter(({ name }) => !lost.has(name));
  const follow = remaining.some(({ report }) => report?.role === 'learner');
  const areSeen = remaining.every(({ report }) => report !== null);
  if (lost.size > 0 && follow && areSeen && leaders.every((name) => lost.has(name))) {
    return `${left} of ${size} voters are left and must elect a new leader`;
  }
  return inQuorum === size ? `all ${size} voters are still counted in the quorum` : summary;
}

function describeMissingData({ size, members }: SummaryInput): string[] {
  const unread = members.filter((one) => one.unread !== null);
  const isForbidden = unread.every(({ failure }) => failure === 'forbidden');
  const why = isForbidden ? `, as ${NO_EXEC}` : ` (${unread[0]?.unread})`;
  return [
    ...(unread.length === 0
      ? []
      : [`${joinWithAnd(unread.map(({ name }) => name))} could not be read${why}`]),
    ...(size.kind === 'unknown' ? ['the number of members is unknown; give --ensemble-size'] : []),
  ];
}

const NO_EXEC = 'kubectl exec is forbidden: ask for the right to create pods/exec';

/** What can be said where no table could be judged. */
function summarizeWithoutSockets({ members, causes }: SummaryInput): string {
  const [unread] = members.filter((one) => !isDown(one));
  if (unread === undefined) {
    const [first] = members.map(({ name, phase, troubles }) => [`${name}: ${phase}`, ...troubles]);
    return `No member runs; Kubernetes says of ${first?.join(', ')}`;
  }
  const why =
    unread.failure === 'forbidden'
      ? NO_EXEC
      : `${unread.name}: ${unread.unread ?? 'nothing listens'}`;
  const [cause] = causes.filter(({ severity }) => severity !== 'info');
  const reported = members.filter(({ probe }) => probe !== null);
  const inQuorum = reported.filter(({ probe }) => probe?.inQuorum === true).length;
  return [
    ...(reported.length === 0
      ? []
      : [`${inQuorum} of ${members.length} members are in the quorum by their own probes`]),
    ...(cause === undefined ? [] : [cause.headline]),
    `${cause === undefined && reported.length === 0 ? 'no member could be judged' : 'no socket table could be read'}: ${why}`,
  ].join('; ');
}
