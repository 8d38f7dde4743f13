import type {
  IstioResourceName,
  OutboundTlsConfig,
  PolicyDenial,
} from '../../../common/model/evidence.ts';
import { MAX_NAMED_POLICIES } from '../../../common/model/evidence-schema.ts';
import { getField, getList, getString } from '../../../common/util/pure/json-fields.ts';
import { matchAny, negate } from '../../../common/util/pure/match.ts';
import type { EnvoyInfo } from './info.ts';
import { type FilterChains, isHttpChain, listPeerChains } from './listeners.ts';
import { type MemberConnection, matchPolicy } from './rbac-rules.ts';

type ChainDenial = Omit<PolicyDenial, 'sparesHttp'>;

/**
 * Evaluates the RBAC filters that Istio generates from AuthorizationPolicies for a connection from
 * another member to `port`. Returns null if the connection is allowed. The members share a pod
 * template, so they have this proxy's identity and send in the way that this proxy does.
 */
export function findPolicyDenial(
  port: number,
  listener: FilterChains,
  sending: OutboundTlsConfig['kind'],
  info: Pick<EnvoyInfo, 'namespace' | 'serviceAccount'>,
): PolicyDenial | null {
  const chains = listPeerChains(port, listener).filter(
    (chain) => sending === 'unknown' || (sending === 'tls') === terminatesTls(chain),
  );
  const evaluateChains = (selected: FilterChains): ChainDenial | null =>
    mergeAlternatives(
      selected.map((chain) => findChainDenial(chain, describeConnection(port, chain, info))),
    );
  const httpChains = chains.filter(isHttpChain);
  const tcpChains = chains.filter((chain) => !isHttpChain(chain));
  const forHttp = evaluateChains(httpChains);
  const denial = tcpChains.length === 0 ? forHttp : evaluateChains(tcpChains);
  if (denial === null) return null;
  // Istio omits an ALLOW rule with HTTP conditions from a TCP chain, and with it the policy's name.
  const keys = denial.action === 'ALLOW' ? listAllowPolicyKeys(listener) : [];
  return {
    ...denial,
    policies: denial.policies.length > 0 ? denial.policies : parsePolicyNames(keys),
    sparesHttp: httpChains.length > 0 && forHttp?.certainty !== 'confirmed',
  };
}

export function terminatesTls(chain: unknown): boolean {
  return getField(chain, 'transport_socket') !== undefined;
}

function describeConnection(
  port: number,
  chain: unknown,
  { namespace, serviceAccount }: Pick<EnvoyInfo, 'namespace' | 'serviceAccount'>,
): MemberConnection {
  if (!terminatesTls(chain)) return { port, identity: null };
  return { port, identity: { trustDomain: readTrustDomain(chain), namespace, serviceAccount } };
}

/**
 * Reads the mesh's trust domain from the names that a chain accepts in client certificates. Istio
 * lists the mesh's own domain before its aliases.
 */
export function readTrustDomain(chain: unknown): string | null {
  const prefix = getString(listSubjectAltNameMatchers(chain)[0], 'prefix');
  return /^spiffe:\/\/([^/]+)\/$/.exec(prefix ?? '')?.[1] ?? null;
}

/** Lists the matchers with which a chain or a cluster checks the other side's certificate. */
export function listSubjectAltNameMatchers(config: unknown): unknown[] {
  const validation = getField(
    getField(config, 'transport_socket', 'typed_config', 'common_tls_context'),
    'combined_validation_context',
    'default_validation_context',
  );
  return [
    ...getList(validation, 'match_subject_alt_names'),
    ...getList(validation, 'match_typed_subject_alt_names').map((one) => getField(one, 'matcher')),
  ];
}

/** Merges the results for the chains that a connection could use. Certainty needs all of them. */
function mergeAlternatives(denials: readonly (ChainDenial | null)[]): ChainDenial | null {
  const first = denials.find((denial) => denial !== null);
  if (first === undefined) return null;
  const isCertain = denials.every((denial) => denial?.certainty === 'confirmed');
  return { ...first, certainty: isCertain ? 'confirmed' : 'suspected' };
}

/** A connection must pass every RBAC filter of its chain. */
function findChainDenial(chain: unknown, connection: MemberConnection): ChainDenial | null {
  const denials = listEnforcedRules(chain).flatMap(
    (rules) => findRulesDenial(rules, connection) ?? [],
  );
  return denials.find(({ certainty }) => certainty === 'confirmed') ?? denials[0] ?? null;
}

/** The rules of one RBAC filter. Each policy is listed with its key. */
interface EnforcedRules {
  readonly action: PolicyDenial['action'];
  readonly policies: readonly (readonly [string, unknown])[];
}

/**
 * Lists the rules that can deny a connection. Dry-run and CUSTOM policies are in `shadow_rules`,
 * and AUDIT policies have the action LOG, so they are left out.
 */
function listEnforcedRules(chain: unknown): EnforcedRules[] {
  return getList(chain, 'filters')
    .flatMap((filter) => [filter, ...getList(filter, 'typed_config', 'http_filters')])
    .filter(isEvaluatedRbacFilter)
    .flatMap((filter): EnforcedRules[] => {
      const rules = getField(filter, 'typed_config', 'rules');
      // Envoy omits the action ALLOW, because it is the default.
      const action = getString(rules, 'action') ?? 'ALLOW';
      if (rules === undefined || (action !== 'ALLOW' && action !== 'DENY')) return [];
      const policies = getField(rules, 'policies');
      const isMap = typeof policies === 'object' && policies !== null;
      return [{ action, policies: isMap ? Object.entries(policies) : [] }];
    });
}

function findRulesDenial(
  { action, policies }: EnforcedRules,
  connection: MemberConnection,
): ChainDenial | null {
  const results = policies.map(([key, policy]) => ({
    key,
    match: matchPolicy(policy, connection),
  }));
  const matched = matchAny(results.map(({ match }) => match));
  const isDenied = action === 'DENY' ? matched : negate(matched);
  if (isDenied === false) return null;
  const deciding = results.filter(({ match }) => match === matched);
  return {
    action,
    certainty: isDenied ? 'confirmed' : 'suspected',
    policies: parsePolicyNames(deciding.map(({ key }) => key)),
  };
}

/** Envoy ignores the `rules` of an RBAC filter that has a `matcher`, which Istio never generates. */
export function isEvaluatedRbacFilter(filter: unknown): boolean {
  return (
    getString(filter, 'name')?.endsWith('.rbac') === true &&
    getField(filter, 'typed_config', 'matcher') === undefined
  );
}

/** Lists the AuthorizationPolicies that the chains enforce, whatever their result is. */
export function listPolicyNames(chains: FilterChains): IstioResourceName[] {
  const rules = chains.flatMap(listEnforcedRules);
  return parsePolicyNames(rules.flatMap(({ policies }) => policies.map(([key]) => key)));
}

function listAllowPolicyKeys(listener: FilterChains): string[] {
  return listener
    .flatMap(listEnforcedRules)
    .flatMap(({ action, policies }) => (action === 'ALLOW' ? policies.map(([key]) => key) : []));
}

/** Parses keys such as `ns[data]-policy[deny-2888]-rule[0]` into distinct policy names. */
function parsePolicyNames(keys: readonly string[]): IstioResourceName[] {
  const names = new Map<string, IstioResourceName>();
  for (const key of keys.toSorted()) {
    const [, namespace, name] =
      /^ns\[([a-z\d-]{1,63})\]-policy\[([a-z\d.-]{1,253})\]-rule\[/.exec(key) ?? [];
    if (namespace !== undefined && name !== undefined)
      names.set(`${namespace}/${name}`, { namespace, name });
  }
  return [...names.values()].slice(0, MAX_NAMED_POLICIES);
}
