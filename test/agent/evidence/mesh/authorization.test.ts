import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findPolicyDenial } from '../../../../src/agent/evidence/mesh/authorization.ts';
import type { OutboundTlsConfig } from '../../../../src/common/model/evidence.ts';
import { getField, getList } from '../../../../src/common/util/pure/json-fields.ts';
import { readLiveChains, readLiveListeners } from './live-listeners.ts';

const INFO = { namespace: 'data', serviceAccount: 'zk' };

for (const [denied, allowed] of [
  [2888, 3888],
  [3888, 2888],
] as const) {
  test(`a recorded DENY policy denies port ${denied} only`, () => {
    const chains = readLiveChains(`deny-${denied}`);
    const denial = findPolicyDenial(denied, chains, 'tls', INFO);
    assert.deepEqual(
      [denial?.action, denial?.certainty, denial?.policies[0]?.name, denial?.sparesHttp],
      ['DENY', 'confirmed', `deny-${denied}`, false],
    );
    assert.equal(findPolicyDenial(allowed, chains, 'tls', INFO), null);
    assert.equal(findPolicyDenial(denied, readLiveChains('quick-elections'), 'tls', INFO), null);
  });
}

const MUTUAL_TLS = readLiveChains('deny-2888')
  .map((chain) => getField(chain, 'transport_socket'))
  .find((socket) => socket !== undefined);

const ANY = { any: true };
const port = (number: number) => ({ destination_port: number });
const named = (matcher: object) => ({ authenticated: { principal_name: matcher } });
const matching = (regex: string) => named({ safe_regex: { regex } });
const ADDRESS = { direct_remote_ip: { address_prefix: '10.0.0.0', prefix_len: 8 } };

function buildPolicies(permission: object, principal: object = ANY, name = 'p') {
  return {
    [`ns[data]-policy[${name}]-rule[0]`]: {
      permissions: [{ and_rules: { rules: [{ or_rules: { rules: [permission] } }] } }],
      principals: [{ and_ids: { ids: [{ or_ids: { ids: [principal] } }] } }],
    },
  };
}
const allow = (...rule: Parameters<typeof buildPolicies>) => ({
  rules: { policies: buildPolicies(...rule) },
});
const deny = (...rule: Parameters<typeof buildPolicies>) => ({
  rules: { action: 'DENY', policies: buildPolicies(...rule) },
});

function buildChain(configs: readonly object[], hasTls = true) {
  return {
    filter_chain_match: { destination_port: 2888 },
    filters: configs.map((config) => ({
      name: 'envoy.filters.network.rbac',
      typed_config: config,
    })),
    ...(hasTls && { transport_socket: MUTUAL_TLS }),
  };
}

const ACCOUNT = 'spiffe://.+/ns/data/(.+/|)sa/';
const CASES: readonly (readonly [string, readonly object[], string | undefined])[] = [
  ['ALLOW of the port', [allow(port(2888))], undefined],
  ['ALLOW of another port', [allow(port(2181))], 'confirmed'],
  ['ALLOW of another port by address', [allow(port(2181), ADDRESS)], 'confirmed'],
  ['an allow-nothing policy', [allow({ not_rule: ANY }, { not_id: ANY })], 'confirmed'],
  ['ALLOW without rules', [{ rules: {} }], 'confirmed'],
  ['DENY with notPorts', [deny({ not_rule: port(2181) })], 'confirmed'],
  ['DENY with notPorts that list the port', [deny({ not_rule: port(2888) })], undefined],
  ['a range with the port', [deny({ destination_port_range: { end: 2889 } })], 'confirmed'],
  ['a range up to the port', [deny({ destination_port_range: { end: 2888 } })], undefined],
  ['a dry run', [{ shadow_rules: deny(ANY).rules }], undefined],
  ['AUDIT', [{ rules: { action: 'LOG', policies: buildPolicies(port(1)) } }], undefined],
  ['DENY before a matching ALLOW', [deny(port(2888)), allow(ANY)], 'confirmed'],
  ['an unknown DENY before a certain one', [deny(ANY, ADDRESS), allow(port(1))], 'confirmed'],
  ['ALLOW by address', [allow(ANY, ADDRESS)], 'suspected'],
  ['DENY by address', [deny(ANY, { not_id: ADDRESS })], 'suspected'],
  ['ALLOW of the namespace', [allow(ANY, matching('.*/ns/data/.*'))], undefined],
  ['ALLOW of a namespace prefix', [allow(ANY, matching('.*/ns/da.*/.*'))], undefined],
  ['ALLOW of another namespace', [allow(ANY, matching('.*/ns/dat/.*'))], 'confirmed'],
  ['DENY with notNamespaces', [deny(ANY, { not_id: matching('.*/ns/data/.*') })], undefined],
  ['ALLOW of the account', [allow(ANY, matching(`${ACCOUNT}zk(/.+)?`))], undefined],
  ['ALLOW of another account', [allow(ANY, matching(`${ACCOUNT}app(/.+)?`))], 'confirmed'],
  ['ALLOW of a principal suffix', [allow(ANY, matching('spiffe://.*/sa/zk'))], undefined],
  ['ALLOW of every principal', [allow(ANY, matching('.+'))], undefined],
  ['an unknown expression', [allow(ANY, matching('(a+)+b'))], 'suspected'],
  [
    'ALLOW of the principal',
    [allow(ANY, named({ exact: 'spiffe://cluster.local/ns/data/sa/zk' }))],
    undefined,
  ],
  [
    'ALLOW of another trust domain',
    [allow(ANY, named({ prefix: 'spiffe://other/' }))],
    'confirmed',
  ],
];

for (const [title, configs, certainty] of CASES) {
  test(`the denial by ${title} is ${certainty ?? 'absent'}`, () => {
    assert.equal(findPolicyDenial(2888, [buildChain(configs)], 'tls', INFO)?.certainty, certainty);
  });
}

test('a principal is not evaluated if the service account is unknown', () => {
  const chain = buildChain([allow(ANY, named({ exact: 'spiffe://cluster.local/ns/data/sa/zk' }))]);
  const denial = findPolicyDenial(2888, [chain], 'tls', { ...INFO, serviceAccount: null });
  assert.equal(denial?.certainty, 'suspected');
});

test('members that send plain text have no identity', () => {
  const configs = [allow(ANY, matching('.*/ns/data/.*'))];
  const chains = [buildChain(configs), buildChain(configs, false)];
  const evaluate = (sending: OutboundTlsConfig['kind']) =>
    findPolicyDenial(2888, chains, sending, INFO)?.certainty;
  assert.deepEqual(
    [evaluate('tls'), evaluate('plain'), evaluate('unknown')],
    [undefined, 'confirmed', 'suspected'],
  );
});

test('an ALLOW policy with only HTTP rules denies TCP, and the HTTP chain names it', () => {
  const http = buildChain([allow({ url_path: { path: { exact: '/' } } }, ANY, 'web')]);
  const manager = {
    name: 'envoy.filters.network.http_connection_manager',
    typed_config: { http_filters: getList(http, 'filters') },
  };
  const chains = [{ ...http, filters: [manager] }, buildChain([{ rules: {} }])];
  assert.deepEqual(findPolicyDenial(2888, chains, 'tls', INFO), {
    action: 'ALLOW',
    certainty: 'confirmed',
    policies: [{ namespace: 'data', name: 'web' }],
    sparesHttp: true,
  });
});

/** The RBAC filters that istiod 1.31 generated for port 2888, with the namespace and the account renamed. */
const RECORDED_POLICIES = readLiveListeners('policies');

for (const [name, expected] of Object.entries({
  'allow-namespace': null,
  'allow-principal': null,
  'allow-account': null,
  'allow-any-principal': null,
  'deny-not-ns': null,
  'deny-notports': null,
  'allow-other-account': 'confirmed',
  'allow-other-namespace': 'confirmed',
  'allow-nothing': 'confirmed',
  // Istio drops the HTTP conditions of a DENY rule on a TCP port, so the rule matches everything.
  'deny-http': 'confirmed',
  'allow-ip': 'suspected',
})) {
  test(`a recorded policy is evaluated for the members' identity: ${name}`, () => {
    const configs = getList(RECORDED_POLICIES, name).map((config) => ({
      rules: getField(config, 'rules'),
    }));
    assert.equal(configs.length, 1);
    const denial = findPolicyDenial(2888, [buildChain(configs)], 'tls', INFO);
    assert.equal(denial?.certainty ?? null, expected);
  });
}
