import {
  type EnsembleStatusDocument,
  formatEnsembleHealthLine,
} from '../../../common/model/ensemble.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import type { CollectedEnsembleData } from '../collect/collection.ts';
import { hasTrait } from '../problems/causes.ts';
import { isChange } from './change-ranking.ts';
import { type EvaluatedMember, isMemberDown } from './evaluate-member.ts';
import { isConfirmedCause } from './observations.ts';
import { collectMembers, isWarningOrCritical } from './ranking.ts';
import {
  describeUncheckedWrites,
  isQuorumLossReported,
  listOutageReasons,
} from './reported-outages.ts';
import type { DiagnosedProblem, Health } from './schema.ts';
import { EXEC_FORBIDDEN, explainUnknownHealth, suggestHowToRead } from './unknown-health.ts';

interface SummaryInput extends Pick<CollectedEnsembleData, 'damage' | 'size'> {
  readonly members: readonly EvaluatedMember[];
  /** The combined quorum state of all members. Null if no member's sockets could be evaluated. */
  readonly ensemble: EnsembleStatusDocument | null;
  readonly causes: readonly DiagnosedProblem[];
  readonly health: Health;
  readonly hasRestartLoop: boolean;
  /** True if no server has said which members vote, so that no number of voters may be stated. */
  readonly areVotersAssumed: boolean;
}

/** The clauses of the first line of a diagnosis. */
export interface SummaryParts {
  readonly state: readonly string[];
  /** The headlines of the main problems. */
  readonly headlines: readonly string[];
  /** The missing data, and the warnings about a restart. */
  readonly caveats: readonly string[];
}

const UNREAD_VOTES =
  'this count assumes that every server votes, because the list of voters could not be read';

export function joinSummary({ state, headlines, caveats }: SummaryParts): string {
  return [...state, ...headlines, ...caveats].join('; ');
}

/**
 * Builds the first line of the `diagnose` output. The line gives the state of the quorum, followed
 * by the main cause of a failure or by the data that could not be collected, and by the
 * warnings that make a restart unsafe.
 */
export function summarizeDiagnosis(input: SummaryInput): SummaryParts {
  const { damage, ensemble, health } = input;
  const [damaged, ...more] = damage;
  if (damaged !== undefined) {
    const text = `${damaged}${more.length === 0 ? '' : `, and ${more.length} more ${more.length === 1 ? 'fault' : 'faults'}`}`;
    return { state: [text], headlines: [], caveats: [] };
  }
  const causes = health === 'healthy' ? [] : input.causes.filter(isWarningOrCritical);
  const headlines = selectHeadlines(causes);
  // Omit the usual "N of M voters in quorum" during a split brain, because each side has its own
  // quorum.
  if (causes[0]?.code === 'split-brain' || causes[0]?.code === 'multiple-writers') {
    const changes = causes.filter(isChange).map(({ headline }) => headline);
    return { state: [causes[0].headline], headlines: changes, caveats: [] };
  }
  const outages = describeOutages(input);
  if (ensemble === null) {
    const parts = summarizeWithoutSockets(input.members, headlines);
    const caveats = [...parts.caveats, ...describeUnreadLogs(input.members, causes)];
    return { ...parts, state: [...outages, ...parts.state], caveats };
  }
  return {
    state: [
      ...outages,
      causes.length > 0 || health === 'unknown'
        ? describeQuorum(ensemble, causes, input)
        : formatEnsembleHealthLine(ensemble, Date.parse(ensemble.at)),
    ],
    headlines,
    caveats: [
      ...describeUnreadLogs(input.members, causes),
      ...(input.members.some(({ server }) => server?.areVotesUnread) ? [UNREAD_VOTES] : []),
      ...(ensemble.verdict === 'broken' || outages.length > 0
        ? []
        : describeUncheckedWrites(input.members)),
      ...(health === 'unknown' ? explainUnknownHealth(input.members, input.size) : []),
      ...(ensemble.verdict === 'broken' ? [] : describeRestartRisks(input.causes, headlines)),
    ],
  };
}

/** An unread log may hold the cause, unless another source has already named one for its member. */
function describeUnreadLogs(
  members: readonly EvaluatedMember[],
  causes: readonly DiagnosedProblem[],
): string[] {
  const explained = collectMembers(causes.filter(isConfirmedCause));
  const names = members.flatMap(({ name, details }) =>
    details.isLogUnread && !explained.has(name) ? name : [],
  );
  return names.length === 0 ? [] : [`the logs of ${joinWithAnd(names)} are unread`];
}

/** Names the outages by the reasons of their pages, unless the count of the voters already shows them. */
function describeOutages({ members, ensemble }: SummaryInput): string[] {
  const reasons = listOutageReasons(members);
  const isLossUnseen = ensemble?.verdict !== 'broken' && isQuorumLossReported(members);
  return [
    ...(reasons.length > 0 ? [`Writes are failing (${reasons.join(', ')})`] : []),
    ...(isLossUnseen ? ['The sidecars report a lost quorum (no-majority)'] : []),
  ];
}

export function isRejoinRisk(cause: DiagnosedProblem): boolean {
  return isWarningOrCritical(cause) && hasTrait(cause.code, 'rejoin-risk');
}

/** Describes the problems that make a restart unsafe, except those that the line already names. */
function describeRestartRisks(
  causes: readonly DiagnosedProblem[],
  shown: readonly string[],
): string[] {
  return causes
    .filter((cause) => isWarningOrCritical(cause) && !shown.includes(cause.headline))
    .flatMap((cause) => {
      const { code, headline } = cause;
      if (isRejoinRisk(cause))
        return [`warning: a restarted member may not rejoin, because ${headline}`];
      return hasTrait(code, 'rollout-risk') ? [`warning: ${headline}`] : [];
    });
}

/**
 * Selects the problems for the first line of the `diagnose` output. The line normally names only
 * the top problem. If the top two problems are independent outages, the line names both. It also names
 * every change, and a confirmed cause that a change has displaced.
 */
function selectHeadlines(causes: readonly DiagnosedProblem[]): string[] {
  const leading = causes.slice(0, 2);
  const areOutages = leading.every(
    ({ code, follows }) => hasTrait(code, 'stops-traffic') && !follows,
  );
  const named = leading.slice(0, areOutages ? 2 : 1);
  const fault = causes.find((cause) => !isChange(cause));
  return causes
    .filter(
      (cause) =>
        named.includes(cause) || isChange(cause) || (cause === fault && isConfirmedCause(cause)),
    )
    .map(({ headline }) => headline);
}

/**
 * Describes how many voters remain in the quorum. Servers keep counting a hung or partitioned
 * member until a timeout expires, so this function subtracts such members.
 */
function describeQuorum(
  ensemble: EnsembleStatusDocument,
  causes: readonly DiagnosedProblem[],
  { health, areVotersAssumed, hasRestartLoop }: SummaryInput,
): string {
  const { summary, size, inQuorum, verdict, leaders, members, quorum } = ensemble;
  if (areVotersAssumed) return summary;
  // The usual summary promises that a member may fail, which an unknown result cannot support.
  if (health === 'unknown' && verdict === 'healthy' && size !== null && quorum.majority !== null)
    return `${inQuorum} of ${size} voters seem to be in the quorum`;
  if (causes[0]?.code === 'quorum-at-risk' && verdict !== 'broken') {
    return `${inQuorum} of ${size ?? '?'} voters are in a quorum that would not survive an election`;
  }
  // The margin counts only the votes, so it would promise too much while a copy of the data is missing.
  const withoutData = causes.find(({ code }) => code === 'data-server-down')?.members.length;
  if (withoutData !== undefined && size !== null && verdict !== 'broken')
    return `${inQuorum} of ${size} voters in quorum, but ${withoutData} of the data servers ${withoutData === 1 ? 'is' : 'are'} down`;
  const outages = causes.filter(({ code }) => hasTrait(code, 'stops-traffic'));
  // A member that is about to restart is no margin.
  if (outages.length === 0 && hasRestartLoop && verdict === 'healthy' && size !== null)
    return `${inQuorum} of ${size} voters are in the quorum at this moment`;
  if (outages.length === 0 || size === null || verdict === 'broken') return summary;
  const lost = new Set(
    outages.filter(({ code }) => hasTrait(code, 'loses-member')).flatMap((cause) => cause.members),
  );
  const left = size - members.filter(({ name, voter }) => voter && lost.has(name)).length;
  if (quorum.majority !== null && left < quorum.majority) {
    return `No quorum: ${left} of ${size} voters ${left === 1 ? 'is' : 'are'} left, and ${quorum.majority} are needed`;
  }
  const remaining = members.filter(({ name }) => !lost.has(name));
  const hasFollower = remaining.some(({ report }) => report?.role === 'learner');
  const areKnown = remaining.every(({ report }) => report !== null);
  if (lost.size > 0 && hasFollower && areKnown && leaders.every((name) => lost.has(name))) {
    return `${left} of ${size} voters are left and must elect a new leader`;
  }
  return inQuorum === size ? `all ${size} voters are still counted in the quorum` : summary;
}

function summarizeWithoutSockets(
  members: readonly EvaluatedMember[],
  headlines: readonly string[],
): SummaryParts {
  const running = members.find((member) => !isMemberDown(member));
  if (running === undefined) return { state: ['No quorum'], headlines, caveats: [] };
  const reason =
    running.failure === 'forbidden'
      ? EXEC_FORBIDDEN
      : `${running.name}: ${running.unread ?? 'no listening socket was found'}`;
  const inQuorum = members.filter(({ probe }) => probe?.inQuorum === true).length;
  return {
    state: members.some(({ probe }) => probe !== null)
      ? [
          `${inQuorum} of ${members.length} members are in the quorum according to their quorum-probe sidecars`,
        ]
      : [],
    headlines,
    caveats: [`no socket table could be read: ${reason}`, suggestHowToRead(running)],
  };
}
