import type { HttpStatusQuery } from '../../../common/model/profile.ts';
import {
  createServerStatus,
  type ServerMember,
  type ServerRole,
  type ServerStatus,
} from '../../../common/model/server-status.ts';
import { MAX_SERVER_MEMBERS } from '../../../common/model/vocabulary.ts';
import {
  type BacktrackingBudget,
  compileProfilePattern,
  type ProfilePattern,
} from '../../../common/util/profile-pattern.ts';
import { memoizeLast } from '../../../common/util/pure/collections.ts';
import { getField } from '../../../common/util/pure/json-fields.ts';
import { validateReportedMemberList } from '../../../systems/shared/status/adapter.ts';
import { extractHost } from '../../../systems/shared/status/hosts.ts';
import { isBuiltInStatusPattern } from './built-in-patterns.ts';

/**
 * The response to a status request. A profile refers to its parts with paths such as `health.code`
 * or `health.json.state`, where `health` is the name of the request.
 */
export interface HttpResponse {
  readonly code: number;
  readonly text: string;
  /** Undefined if the body is not JSON. */
  readonly json: unknown;
  /** True if the body exceeds the size limit, so that `text` is only its beginning. */
  readonly isTruncated?: boolean;
}

/**
 * The server's responses to the HTTP status requests, by the name that the profile gives each
 * request. A failed request has no entry.
 */
type HttpResponses = Readonly<Record<string, HttpResponse>>;

type StatusRule = HttpStatusQuery['rules'][number];
type StatusRequest = HttpStatusQuery['requests'][number];

const DENIED_CODES: readonly number[] = [401, 403];
const NO_CONTENT = 204;
const MAX_HOSTS_PER_MEMBER = 8;
/**
 * A response value is truncated to this length before a profile's regular expression is applied to
 * it, which limits the time that the match can take.
 */
export const MAX_MATCHED_LENGTH = 4_096;
/** The CPU time that backtracking patterns may use on one set of responses. */
const MAX_BACKTRACKING_MS = 100;

/** The compiled patterns by source. The profile's size limits the number of entries. */
const compiledPatterns = new Map<string, ProfilePattern>();

/**
 * Derives the server's state, role and member list from its HTTP responses, using the matching
 * rules in `query`. `code` is the HTTP status of the first response.
 */
export function deriveStatusFromHttpResponses(
  query: HttpStatusQuery,
  responses: HttpResponses,
  code: number,
): ServerStatus {
  const budget = { remainingMs: MAX_BACKTRACKING_MS };
  const rules = query.rules.filter(({ when }) => matchesAll(responses, when, budget));
  const { state = 'unknown', reason = `the server responded with HTTP status ${code}` } =
    rules.find((rule) => rule.state !== undefined) ?? {};
  const selfId = readId(responses, query.selfId);
  const leaderId = readId(responses, query.leaderId);
  const entries = readMembers(query, responses, selfId, budget);
  const clusterId = readId(responses, query.clusterId);
  const members = validateReportedMemberList(entries.map(({ member }) => member));
  const noQuorum = rules.find((rule) => rule.noQuorum !== undefined)?.noQuorum;
  const common = { clusterId, members, ...(noQuorum !== undefined && { noQuorum }) };
  // The role and the leader are read only from a server that is serving, because a server that has
  // lost its quorum can still report its previous leader.
  if (state !== 'serving') return createServerStatus(state, { ...common, reason });
  const leaderEntry = entries.find(({ id }) => id !== null && id === leaderId);
  const redundancy = readRedundancy(query, responses);
  const risks = rules.filter(({ stopRisk }) => stopRisk !== undefined);
  return createServerStatus(state, {
    ...describeRefusal(rules),
    ...(!rules.some((rule) => rule.refusal) && describeUnreadRefusal(query, responses, budget)),
    stopRisk: risks[0]?.stopRisk ?? null,
    ...(risks.length > 0 && risks.every(({ routine }) => routine) && { isStopRiskRoutine: true }),
    ...describeUnreadStopRisk(query, responses, budget),
    ...(redundancy !== undefined && { redundancy }),
    ...(query.members?.rejoinsWithoutVote && members === null && { areVotesUnread: true }),
    role: rules.find((rule) => rule.role !== undefined)?.role ?? deriveRole(selfId, leaderId),
    leader: extractHost(readValue(responses, query.leader)) ?? leaderEntry?.member.hosts[0] ?? null,
    ...readActiveVoters(query, responses),
    ...readInactivePeers(query, responses, entries),
    ...common,
  });
}

function describeRefusal(rules: readonly StatusRule[]): Pick<ServerStatus, 'warning' | 'refusal'> {
  const [refusal] = rules.flatMap((rule) => rule.refusal ?? []);
  const warning = rules.find((rule) => rule.warning !== undefined)?.warning ?? null;
  return { warning, ...(refusal && { refusal }) };
}

/** Several rules can show one refusal through different requests, of which one must have been answered. */
function describeUnreadRefusal(
  { rules, requests }: HttpStatusQuery,
  responses: HttpResponses,
  budget: BacktrackingBudget,
): Pick<ServerStatus, 'unreadRefusal'> {
  const expected = requests.filter(({ when = {} }) => matchesAll(responses, when, budget));
  for (const [refusal, group] of Map.groupBy(rules, (rule) => rule.refusal)) {
    const fields = group.flatMap(({ when }) => Object.keys(when));
    const sources = expected.filter(({ name }) => fields.some((one) => one.startsWith(`${name}.`)));
    const [path] = sources[0]?.path.split('?') ?? [];
    const isRead = ({ name }: StatusRequest): boolean => isAnswered(responses, name, fields);
    if (refusal !== undefined && path !== undefined && !sources.some(isRead))
      return { unreadRefusal: `the server has not returned ${path}, which shows blocked writes` };
  }
  return {};
}

/** A server can send its full answer with an error status, which the JSON fields that the rules read then show. */
function isAnswered(responses: HttpResponses, name: string, fields: readonly string[]): boolean {
  const { code = 0, json, isTruncated } = responses[name] ?? {};
  const own = fields.filter((field) => field.startsWith(`${name}.json.`));
  if (code === NO_CONTENT) return true;
  if (code >= 200 && code < 300) return own.length > 0 ? json !== undefined : !isTruncated;
  if (fields.includes(`${name}.code`)) return code !== 0 && !DENIED_CODES.includes(code);
  return own.some((field) => readValue(responses, field) !== undefined);
}

/**
 * A rule that matches nothing shows that its result is absent only if the server has answered the request
 * that the rule reads. Some servers send their full answer with an error status.
 */
export function findUnreadRequest(
  { rules, requests }: HttpStatusQuery,
  responses: HttpResponses,
  result: 'stopRisk' | 'noQuorum',
  budget?: BacktrackingBudget,
): StatusRequest | undefined {
  const fields = rules.flatMap((rule) => (rule[result] ? Object.keys(rule.when) : []));
  return requests.find(({ name, when = {} }) => {
    const own = fields.filter((field) => field.startsWith(`${name}.`));
    if (own.length === 0 || !matchesAll(responses, when, budget)) return false;
    const { code = 0, json } = responses[name] ?? {};
    const isComplete = own.every((field) => readValue(responses, field) !== undefined);
    const isUnderstood = code >= 200 && code < 300 && json !== undefined;
    return DENIED_CODES.includes(code) || !(isComplete || isUnderstood);
  });
}

function describeUnreadStopRisk(
  query: HttpStatusQuery,
  responses: HttpResponses,
  budget: BacktrackingBudget,
): Pick<ServerStatus, 'unreadStopRisk' | 'isPermissionMissing'> {
  const unread = findUnreadRequest(query, responses, 'stopRisk', budget);
  if (unread === undefined) return {};
  const [path] = unread.path.split('?');
  return DENIED_CODES.includes(responses[unread.name]?.code ?? 0)
    ? {
        isPermissionMissing: true,
        unreadStopRisk: `the server has denied ${path}, which shows whether a stop is safe, so the user needs the privilege to read it`,
      }
    : { unreadStopRisk: `the server has not returned ${path}, which shows whether a stop is safe` };
}

function readRedundancy(
  { shards }: HttpStatusQuery,
  responses: HttpResponses,
): ServerStatus['redundancy'] {
  if (shards === undefined) return undefined;
  const health = readValue(responses, shards.health);
  if (health === 'red') return 'unavailable';
  if (health === 'yellow') return 'degraded';
  const primaries = readValue(responses, shards.primaries);
  const copies = readValue(responses, shards.copies);
  if (health !== 'green' || typeof primaries !== 'number' || typeof copies !== 'number')
    return undefined;
  // A shard that is configured without a replica is green too.
  if (copies < 2 * primaries) return 'unreplicated';
  const { replicas } = shards;
  if (replicas === undefined || primaries === 0) return 'replicated';
  // The totals are also high enough if one index has two replicas and another has none, so each index is checked.
  const indices = Object.values(readValue(responses, replicas.indices) ?? {});
  const counts = indices.map((index) => readValue(index, replicas.count));
  if (counts.includes(0)) return 'unreplicated';
  const isComplete = counts.length > 0 && counts.every((count) => typeof count === 'number');
  return isComplete ? 'replicated' : undefined;
}

function deriveRole(selfId: string | null, leaderId: string | null): ServerRole | null {
  if (selfId === null || leaderId === null) return null;
  return selfId === leaderId ? 'leader' : 'follower';
}

/**
 * Reads the cluster's member list from the status responses. Returns an empty list if any other
 * member has no usable address, because a partial list would give a wrong majority.
 */
function readMembers(
  { members }: HttpStatusQuery,
  responses: HttpResponses,
  selfId: string | null,
  budget: BacktrackingBudget,
): readonly { readonly id: string | null; readonly member: ServerMember }[] {
  const list = readValue(responses, members?.list);
  if (members === undefined || !Array.isArray(list)) return [];
  const entries = list.map((entry: unknown) => {
    const id = readId(entry, members.id);
    const endpoints = [readValue(entry, members.address)].flat().slice(0, MAX_HOSTS_PER_MEMBER);
    const hosts = [...new Set(endpoints.flatMap((endpoint) => extractHost(endpoint) ?? []))];
    const voter =
      members.nonVoterWhen === undefined || !matchesAll(entry, members.nonVoterWhen, budget);
    return { id, member: { hosts, voter, self: id !== null && id === selfId } };
  });
  return entries.every(({ member }) => member.self || member.hosts.length > 0) ? entries : [];
}

/**
 * The server creates a peer's series with the first working connection, so a missing series counts as 0. A response
 * without any series proves nothing, because it may come from a release or a proxy that lacks the metric.
 */
function readInactivePeers(
  { members }: HttpStatusQuery,
  responses: HttpResponses,
  entries: ReturnType<typeof readMembers>,
): Pick<ServerStatus, 'inactivePeers'> {
  const metric = members?.activePeersMetric;
  const response = metric && responses[metric.request];
  if (metric === undefined || response?.code !== 200 || response.isTruncated) return {};
  const values = readPeerGauge(response, metric.name, metric.idLabel);
  if (values.size === 0 || !entries.some(({ member }) => member.self)) return {};
  const inactivePeers = entries
    .filter(({ id, member }) => id !== null && !member.self && (values.get(id) ?? 0) === 0)
    .flatMap(({ member }) => member.hosts.slice(0, 1));
  return inactivePeers.length === 0 ? {} : { inactivePeers };
}

/** A response is cached for many polls, and has thousands of lines. */
const readPeerGauge = memoizeLast(({ text }: HttpResponse, name: string, idLabel: string) => {
  const series = new RegExp(
    `^${name}\\{(?:.{0,200},)?${idLabel}="([\\da-f]{1,16})".{0,200}\\} (\\S+)$`,
    'gm',
  );
  return new Map(
    text
      .matchAll(series)
      .map(([, id, value]) => [BigInt(`0x${id}`).toString(), Number(value)] as const),
  );
});

/** A voter without an address stays in the list, because it still counts toward the majority's size. */
function readActiveVoters(
  { activeVoters }: HttpStatusQuery,
  responses: HttpResponses,
): Pick<ServerStatus, 'activeVoters' | 'knownMembers'> {
  if (activeVoters === undefined) return {};
  const ids = readValue(responses, activeVoters.ids);
  const nodes = readValue(responses, activeVoters.nodes);
  if (nodes === undefined || !Array.isArray(ids) || ids.length > MAX_SERVER_MEMBERS) return {};
  return {
    activeVoters: ids.map((id: unknown) =>
      typeof id === 'string'
        ? extractHost(readValue(getField(nodes, id), activeVoters.address))
        : null,
    ),
    knownMembers: Object.keys(nodes ?? {}).length,
  };
}

/**
 * Returns true if each regular expression matches the whole value at its path in `root`. Throws a
 * `PatternTimeoutError` if a custom pattern uses up the budget.
 */
export function matchesAll(
  root: unknown,
  patterns: Readonly<Record<string, string>>,
  budget: BacktrackingBudget = { remainingMs: MAX_BACKTRACKING_MS },
): boolean {
  return Object.entries(patterns).every(([path, source]) =>
    getPattern(source).test(readText(root, path).slice(0, MAX_MATCHED_LENGTH), budget),
  );
}

function getPattern(source: string): ProfilePattern {
  const pattern =
    compiledPatterns.get(source) ??
    compileProfilePattern(source, {
      matchesWhole: true,
      isBuiltIn: isBuiltInStatusPattern(source),
    });
  compiledPatterns.set(source, pattern);
  return pattern;
}

function readValue(root: unknown, path: string | undefined): unknown {
  return path === undefined ? undefined : getField(root, ...path.split('.'));
}

/**
 * Returns the value at `path` as text for pattern matching. A missing value or an object becomes
 * the empty string, and the items of a list are joined with commas.
 */
function readText(root: unknown, path: string | undefined): string {
  return [readValue(root, path)]
    .flat()
    .map((item) => (item === undefined || typeof item === 'object' ? '' : String(item)))
    .join(',');
}

/**
 * Returns the member or cluster ID at `path`, or null if it is missing or invalid. `_na_` counts as
 * missing, because Elasticsearch reports it for a cluster that has not formed yet.
 */
function readId(root: unknown, path: string | undefined): string | null {
  const text = readText(root, path);
  return /^[!-~]{1,128}$/.test(text) && text !== '_na_' ? text : null;
}
