import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  type FilterChains,
  readInboundListeners,
  readPortFilterChains,
} from '../../../../src/agent/evidence/mesh/listeners.ts';
import { parseBothSpellings, readEnvoyFixture } from './fixture.ts';

const readInboundChains = (dump: unknown): FilterChains | null =>
  readInboundListeners(dump)?.virtualInbound ?? null;
const readMtlsMode = (port: number, chains: FilterChains, meshCertificate = 'default') =>
  readPortFilterChains(port, chains, meshCertificate).mtls;

test("a port's chains determine its mTLS mode, in both key spellings", () => {
  for (const dump of parseBothSpellings('listeners')) {
    const chains = readInboundChains(dump);
    assert.ok(chains);
    assert.equal(readMtlsMode(2888, chains), 'strict');
    assert.equal(readMtlsMode(3888, chains), 'permissive');
    assert.equal(readMtlsMode(2181, chains), 'disable');
  }
});

test('a port without its own chains uses the catch-all chains', () => {
  const chains = readInboundChains(JSON.parse(readEnvoyFixture('listeners')));
  assert.ok(chains);
  assert.equal(readMtlsMode(2281, chains), 'permissive');
  const strict = chains.filter((chain) => {
    const text = JSON.stringify(chain);
    return text.includes('"virtualInbound"') ? text.includes('require_client') : true;
  });
  assert.equal(readMtlsMode(2281, strict), 'strict');
});

test('without any chain the mode is not known', () => {
  assert.equal(readMtlsMode(2888, []), 'unknown');
});

test('TLS without a client certificate is neither mutual nor plain', () => {
  const chain = {
    filter_chain_match: { destination_port: 2888 },
    transport_socket: { typed_config: { require_client_certificate: false } },
  };
  assert.equal(readMtlsMode(2888, [chain]), 'unknown');
});

function createTlsChain(name: string, required = true): object {
  const secrets = [{ name }];
  return {
    filter_chain_match: { destination_port: 2888 },
    transport_socket: {
      typed_config: {
        require_client_certificate: required,
        common_tls_context: { tls_certificate_sds_secret_configs: secrets },
      },
    },
  };
}

test("TLS with a certificate other than the mesh's does not count as mesh mTLS", () => {
  const own = 'file-cert:/etc/cert.pem~/etc/key.pem';
  for (const required of [true, false])
    assert.equal(readMtlsMode(2888, [createTlsChain(own, required)]), 'disable');
  assert.equal(readMtlsMode(2888, [createTlsChain('default')]), 'strict');
  assert.equal(readMtlsMode(2888, [createTlsChain('default'), createTlsChain(own)]), 'permissive');
  assert.equal(readMtlsMode(2888, [createTlsChain(own)], own), 'strict');
});

/** A listener that is bound to 2888 on the pod's own address. */
const createBoundListener = (more: object): object => ({
  name: '10.96.0.11_2888',
  active_state: {
    listener: {
      name: '10.96.0.11_2888',
      address: { socket_address: { address: '10.96.0.11', port_value: 2888 } },
      filter_chains: [{}],
      ...more,
    },
  },
});

test('a bound inbound listener is distinguished from outbound listeners', () => {
  const filters = (cluster: string): object => ({
    filter_chains: [{ filters: [{ typed_config: { cluster } }] }],
  });
  for (const [more, isInbound] of [
    [{ traffic_direction: 'INBOUND' }, true],
    [{}, true],
    [filters('inbound|2888||'), true],
    [filters('outbound|2888||zk.lab.svc.cluster.local'), false],
    [{ traffic_direction: 'OUTBOUND' }, false],
    [{ bind_to_port: false }, false],
    [{ address: { socket_address: { address: '127.0.0.1', port_value: 2888 } } }, false],
  ] as const) {
    const listeners = readInboundListeners({ configs: [createBoundListener(more)] });
    assert.equal(listeners?.byPort.has(2888), isInbound, JSON.stringify(more));
    assert.equal(listeners?.virtualInbound, null);
  }
});

test('the default chain applies if no other chain matches', () => {
  const chains = { filter_chains: [createTlsChain('default')], default_filter_chain: {} };
  const listener = { name: 'virtualInbound', ...chains };
  const read = readInboundChains({ configs: [{ active_state: { listener } }] });
  assert.ok(read);
  assert.equal(readMtlsMode(2888, read), 'strict');
  assert.equal(readMtlsMode(3888, read), 'disable');
});

test('only a well-formed name of a Sidecar is taken from the metadata', () => {
  const chain = (config: unknown) => ({
    filter_chain_match: { destination_port: 2888 },
    metadata: { filter_metadata: { istio: { config } } },
  });
  const prefix = '/apis/networking.istio.io/v1/namespaces';
  for (const [config, origin] of [
    [
      `${prefix}/lab/sidecar/zk.2`,
      { kind: 'sidecar', sidecar: { namespace: 'lab', name: 'zk.2' } },
    ],
    [`${prefix}/lab/sidecar/<b>`, { kind: 'no-sidecar' }],
    [`${prefix}/lab/virtual-service/zk`, { kind: 'no-sidecar' }],
    [7, { kind: 'no-sidecar' }],
  ] as const) {
    assert.deepEqual(readPortFilterChains(2888, [chain(config)], 'default').origin, origin);
    assert.deepEqual(readPortFilterChains(3888, [chain(config)], 'default').origin, {
      kind: 'unknown',
    });
  }
});

test('a full dump and a single-resource dump give the same listeners', () => {
  const dump = JSON.parse(readEnvoyFixture('listeners'));
  const whole = { configs: [{ dynamic_listeners: [{ name: 'x' }, ...dump.configs] }] };
  assert.deepEqual(readInboundChains(whole), readInboundChains(dump));
});

test('unrelated listeners yield no chains', () => {
  assert.equal(readInboundChains({ configs: [] }), null);
  const other = JSON.parse(
    readEnvoyFixture('listeners').replaceAll('"virtualInbound"', '"0.0.0.0_80"'),
  );
  assert.equal(readInboundChains(other), null);
});

test('arbitrary JSON never throws', async () => {
  await fc.assert(
    fc.property(fc.jsonValue(), (value) => {
      const listener = { name: 'virtualInbound', filter_chains: [value] };
      const chains = readInboundChains({ configs: [value, { active_state: { listener } }] });
      readMtlsMode(2888, chains ?? []);
    }),
  );
});
