/**
 * Evaluates AuthorizationPolicies as ztunnel does. The sources are `convertAuthorizationPolicy` in istiod's
 * ambient/authorization.go, and src/rbac.rs in ztunnel.
 */
import * as z from 'zod';
import { type Match, matchAll, matchAny, negate } from '../../common/util/pure/match.ts';
import { labelSelectorSchema, matchesLabelSelector } from './label-selector.ts';
import {
  matchAddress,
  matchIfListed,
  type PodConnection,
  type PolicyVerdict,
} from './policy-match.ts';

const values = z.array(z.coerce.string()).nullish();
const fields = z.record(z.string(), values).nullish();
const ruleSchema = z.object({
  from: z.array(z.object({ source: fields })).nullish(),
  to: z.array(z.object({ operation: fields })).nullish(),
  when: z.array(z.object({ key: z.string(), values, notValues: values })).nullish(),
});
const policySchema = z.object({
  kind: z.literal('AuthorizationPolicy'),
  metadata: z.object({
    name: z.string(),
    namespace: z.string(),
    annotations: z.record(z.string(), z.unknown()).nullish(),
  }),
  /** Null if the spec is not understood. */
  spec: z
    .object({
      selector: labelSelectorSchema,
      targetRef: z.unknown().optional(),
      targetRefs: z.array(z.unknown()).nullish(),
      action: z.string().nullish(),
      rules: z.array(ruleSchema).nullish(),
    })
    .default({})
    .nullable()
    .catch(null),
});
export type AuthorizationPolicy = z.infer<typeof policySchema>;

export interface MeshIdentity {
  readonly rootNamespace: string;
  readonly trustDomain: string;
}

const FIELD_BY_CONDITION_KEY: ReadonlyMap<string, string> = new Map([
  ['source.ip', 'ipblocks'],
  ['source.namespace', 'namespaces'],
  ['source.principal', 'principals'],
  ['destination.ip', 'destinationips'],
  ['destination.port', 'ports'],
]);
const L7_FIELD =
  /^(?:hosts|methods|paths|remoteipblocks|requestprincipals)$|^(?:request|remote|connection|experimental)\./;

/** Omits dry-run policies, which Istio does not enforce (istio#55414). */
export function parseAuthorizationPolicies(objects: readonly unknown[]): AuthorizationPolicy[] {
  return objects
    .flatMap((one) => policySchema.safeParse(one).data ?? [])
    .filter(
      ({ metadata }) => !/^(?:1|t|true)$/i.test(String(metadata.annotations?.['istio.io/dry-run'])),
    );
}

export function isForWaypoint({ spec }: AuthorizationPolicy): boolean {
  return Boolean(spec?.targetRef || spec?.targetRefs?.length);
}

export interface AuthorizationVerdict extends PolicyVerdict {
  readonly policies: readonly AuthorizationPolicy[];
  /** True if a DENY policy matches, so that no further ALLOW policy could change the result. */
  readonly isFinal: boolean;
}

/** A matching DENY policy wins. If ALLOW policies apply, one must match. ztunnel ignores AUDIT and CUSTOM. */
export function evaluateAuthorization(
  policies: readonly AuthorizationPolicy[],
  connection: PodConnection,
  mesh: MeshIdentity,
): AuthorizationVerdict {
  const applying = policies.filter(
    (policy) =>
      [connection.to.metadata.namespace, mesh.rootNamespace].includes(policy.metadata.namespace) &&
      selectsDestination(policy, connection),
  );
  const select = (action: string) => applying.filter((policy) => mayHaveAction(policy, action));
  const match = (policy: AuthorizationPolicy) => matchPolicy(policy, connection, mesh);
  const denying = select('DENY').filter((policy) => match(policy) === true);
  if (denying.length > 0) return { isAllowed: false, policies: denying, isFinal: true };
  const isAllowed = matchIfListed(select('ALLOW'), match);
  if (isAllowed !== true) return { isAllowed, policies: select('ALLOW'), isFinal: false };
  const unclear = select('DENY').filter((policy) => match(policy) === null);
  return { isAllowed: unclear.length === 0 ? true : null, policies: unclear, isFinal: false };
}

/** Returns true if the policy could allow the connection, provided that its namespace is Istio's root namespace. */
export function mayAllowFromRoot(
  policy: AuthorizationPolicy,
  connection: PodConnection,
  mesh: MeshIdentity,
): boolean {
  return (
    mayHaveAction(policy, 'ALLOW') &&
    selectsDestination(policy, connection) &&
    matchPolicy(policy, connection, mesh) !== false
  );
}

export function hasSourceCondition({ spec }: AuthorizationPolicy): boolean {
  return (spec?.rules ?? []).some(
    ({ from, when }) => from?.length || when?.some(({ key }) => key.startsWith('source.')),
  );
}

function selectsDestination(policy: AuthorizationPolicy, { to }: PodConnection): boolean {
  return (
    !isForWaypoint(policy) && matchesLabelSelector(policy.spec?.selector, to.metadata.labels ?? {})
  );
}

function mayHaveAction({ spec }: AuthorizationPolicy, action: string): boolean {
  return spec === null || (spec.action ?? 'ALLOW') === action;
}

interface Condition {
  readonly field: string;
  readonly isNegated: boolean;
  readonly values: readonly string[];
}

/** Returns a rule's clauses. All clauses must match, each with all conditions of any one alternative. */
function listClauses({ from, to, when }: z.infer<typeof ruleSchema>): Condition[][][] {
  const convert = (given: z.infer<typeof fields>): Condition[] =>
    Object.entries(given ?? {}).flatMap(([name, list]) =>
      list?.length
        ? {
            field: name.replace(/^not/, '').toLowerCase(),
            isNegated: name.startsWith('not'),
            values: list,
          }
        : [],
    );
  return [
    (from ?? []).map(({ source }) => convert(source)),
    (to ?? []).map(({ operation }) => convert(operation)),
    ...(when ?? []).map((condition) => {
      const field = FIELD_BY_CONDITION_KEY.get(condition.key) ?? condition.key;
      return [convert({ [field]: condition.values, [`not${field}`]: condition.notValues })];
    }),
  ];
}

function isL7({ field }: Condition): boolean {
  return L7_FIELD.test(field);
}

function hasOnlyL7Fields(alternative: readonly Condition[]): boolean {
  return alternative.length > 0 && alternative.every(isL7);
}

/**
 * istiod removes the L7 fields of a DENY rule, and ztunnel skips an alternative that is then empty.
 * Istio's own status message has claimed the opposite (istio#61166), so the result counts as unknown.
 */
export function deniesByL7FieldsAlone({ spec }: AuthorizationPolicy): boolean {
  return (
    spec?.action === 'DENY' && (spec.rules ?? []).flatMap(listClauses).flat().some(hasOnlyL7Fields)
  );
}

/** Istio omits a whole ALLOW rule that has an L7 field, and enforces a DENY rule without its L7 fields. */
function matchPolicy(
  { spec, metadata }: AuthorizationPolicy,
  connection: PodConnection,
  mesh: MeshIdentity,
): Match {
  if (spec === null) return null;
  const matchCondition = (condition: Condition): Match => {
    if (isL7(condition)) return true;
    const match = matchAny(
      condition.values.map((value) =>
        matchValue(condition.field, value, connection, mesh, metadata.namespace),
      ),
    );
    return condition.isNegated ? negate(match) : match;
  };
  const matchClause = (clause: Condition[][]): Match =>
    matchIfListed(clause, (conditions) =>
      hasOnlyL7Fields(conditions) ? null : matchAll(conditions.map(matchCondition)),
    );
  return matchAny(
    (spec.rules ?? [])
      .map(listClauses)
      .filter((clauses) => spec.action === 'DENY' || !clauses.flat(2).some(isL7))
      .map((clauses) => matchAll(clauses.map(matchClause))),
  );
}

function matchValue(
  field: string,
  value: string,
  { from, to, port }: PodConnection,
  { trustDomain }: MeshIdentity,
  policyNamespace: string,
): Match {
  const namespace = from.metadata.namespace ?? '';
  const account = String(from.spec['serviceAccountName'] ?? 'default');
  const isPrincipalIn = (domain = ''): boolean =>
    matchesWildcard(value, `${domain}/ns/${namespace}/sa/${account}`);
  switch (field) {
    case 'ports':
      return Number(value) === port;
    case 'namespaces':
      return matchesWildcard(value, namespace);
    case 'serviceaccounts':
      return (
        (value.includes('/') ? value : `${policyNamespace}/${value}`) === `${namespace}/${account}`
      );
    case 'principals':
      if (isPrincipalIn(trustDomain)) return true;
      // Another trust domain may be an alias, or the real one if the mesh configuration was not read.
      return isPrincipalIn(value.split('/')[0]) ? null : false;
    case 'ipblocks':
      return matchAddress(from.status.podIP, value);
    case 'destinationips':
      return matchAddress(to.status.podIP, value);
    default:
      return null;
  }
}

function matchesWildcard(pattern: string, text: string): boolean {
  if (pattern.startsWith('*')) return text.endsWith(pattern.slice(1));
  return pattern.endsWith('*') ? text.startsWith(pattern.slice(0, -1)) : text === pattern;
}
