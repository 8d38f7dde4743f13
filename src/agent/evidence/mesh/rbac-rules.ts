import {
  getField,
  getIntegerOrZero,
  getList,
  getNonNegativeInteger,
  getString,
} from '../../../common/util/pure/json-fields.ts';
import { type Match, matchAll, matchAny, negate } from '../../../common/util/pure/match.ts';

/** The parts of a workload's SPIFFE identity. A part is null if it is unknown. */
interface WorkloadIdentity {
  readonly trustDomain: string | null;
  readonly namespace: string | null;
  readonly serviceAccount: string | null;
}

/** A connection from another member, as Envoy's RBAC filter sees it. */
export interface MemberConnection {
  readonly port: number;
  /** Null for a connection without mutual TLS. */
  readonly identity: WorkloadIdentity | null;
}

/** Evaluates an `envoy.config.rbac.v3.Policy`, which Istio generates for each rule of a policy. */
export function matchPolicy(policy: unknown, connection: MemberConnection): Match {
  const matchList = (name: string): Match =>
    matchAny(getList(policy, name).map((rule) => matchRule(rule, connection, 0)));
  const hasCondition =
    (getField(policy, 'condition') ?? getField(policy, 'checked_condition')) !== undefined;
  return matchAll([matchList('permissions'), matchList('principals'), hasCondition ? null : true]);
}

/** Istio nests rules about four levels deep. The limit protects the stack from other input. */
const MAX_RULE_DEPTH = 16;

/** Evaluates a permission or a principal. They have the same structure under different names. */
function matchRule(rule: unknown, connection: MemberConnection, depth: number): Match {
  if (depth > MAX_RULE_DEPTH) return null;
  const matchInner = (inner: unknown): Match => matchRule(inner, connection, depth + 1);
  if (getField(rule, 'any') === true) return true;
  const all = getField(rule, 'and_rules', 'rules') ?? getField(rule, 'and_ids', 'ids');
  if (Array.isArray(all)) return matchAll(all.map(matchInner));
  const some = getField(rule, 'or_rules', 'rules') ?? getField(rule, 'or_ids', 'ids');
  if (Array.isArray(some)) return matchAny(some.map(matchInner));
  const negated = getField(rule, 'not_rule') ?? getField(rule, 'not_id');
  if (negated !== undefined) return negate(matchInner(negated));
  return matchPort(rule, connection.port) ?? matchPrincipal(rule, connection.identity);
}

function matchPort(rule: unknown, port: number): Match {
  const exact = getNonNegativeInteger(rule, 'destination_port');
  if (exact !== null) return exact === port;
  const range = getField(rule, 'destination_port_range');
  if (range === undefined) return null;
  const start = getIntegerOrZero(range, 'start');
  const end = getIntegerOrZero(range, 'end');
  // The range excludes its end.
  return start === null || end === null ? null : start <= port && port < end;
}

function matchPrincipal(rule: unknown, identity: WorkloadIdentity | null): Match {
  const authenticated = getField(rule, 'authenticated');
  const isPeerPrincipal = getString(rule, 'filter_state', 'key') === 'io.istio.peer_principal';
  if (authenticated === undefined && !isPeerPrincipal) return null;
  if (identity === null) return false;
  if (isPeerPrincipal)
    return matchIdentity(getField(rule, 'filter_state', 'string_match'), identity);
  const name = getField(authenticated, 'principal_name');
  return name === undefined ? true : matchIdentity(name, identity);
}

/** Evaluates an `envoy.type.matcher.v3.StringMatcher` for a SPIFFE identity. */
function matchIdentity(matcher: unknown, identity: WorkloadIdentity): Match {
  const regex = getString(matcher, 'safe_regex', 'regex');
  if (regex !== null) return matchIstioRegex(regex, identity);
  const uri = formatSpiffeUri(identity);
  if (uri === null || getField(matcher, 'ignore_case') === true) return null;
  const exact = getString(matcher, 'exact');
  if (exact !== null) return uri === exact;
  const prefix = getString(matcher, 'prefix');
  if (prefix !== null) return uri.startsWith(prefix);
  const suffix = getString(matcher, 'suffix');
  return suffix === null ? null : uri.endsWith(suffix);
}

function formatSpiffeUri({ trustDomain, namespace, serviceAccount }: WorkloadIdentity) {
  return trustDomain === null || namespace === null || serviceAccount === null
    ? null
    : `spiffe://${trustDomain}/ns/${namespace}/sa/${serviceAccount}`;
}

/**
 * The regular expressions that Istio generates for `namespaces`, `serviceAccounts` and `principals`
 * with a leading wildcard (`pilot/pkg/security/authz/model/generator.go`). They are recognized
 * instead of run, because an expression from outside could block the event loop.
 */
const NAMESPACE_REGEX = /^\.\*\/ns\/([a-z\d-]*)(?:(\.\*)([a-z\d-]*))?\/\.\*$/;
const SERVICE_ACCOUNT_REGEX =
  /^spiffe:\/\/\.\+\/ns\/([a-z\d-]+)\/\(\.\+\/\|\)sa\/((?:[a-z\d-]|\\\.)+)\(\/\.\+\)\?$/;
const SUFFIX_REGEX = /^spiffe:\/\/\.\*((?:[a-z\d/-]|\\\.)*)$/;
const MAX_REGEX_LENGTH = 1_024;

function matchIstioRegex(regex: string, identity: WorkloadIdentity): Match {
  if (regex === '.+') return true;
  const { namespace, serviceAccount } = identity;
  if (namespace === null || regex.length > MAX_REGEX_LENGTH) return null;
  const [, start, wildcard, end = ''] = NAMESPACE_REGEX.exec(regex) ?? [];
  if (start !== undefined) {
    return wildcard === undefined
      ? namespace === start
      : namespace.startsWith(start) && namespace.slice(start.length).endsWith(end);
  }
  const [, accountNamespace, account] = SERVICE_ACCOUNT_REGEX.exec(regex) ?? [];
  if (account !== undefined) {
    const isAccount = serviceAccount === null ? null : serviceAccount === unescapeDots(account);
    return matchAll([namespace === accountNamespace, isAccount]);
  }
  const [, suffix] = SUFFIX_REGEX.exec(regex) ?? [];
  return suffix === undefined ? null : matchIdentity({ suffix: unescapeDots(suffix) }, identity);
}

function unescapeDots(text: string): string {
  return text.replaceAll('\\.', '.');
}
