import assert from 'node:assert/strict';
import { test } from 'node:test';
import { envoyResponseSchema } from '../../../../src/common/model/evidence-schema.ts';
import { getField, getList } from '../../../../src/common/util/pure/json-fields.ts';
import { queryCapturedEnvoy, readIstioCaptures } from '../../report/istio-captures.ts';
import { readEnvoyFixture } from './fixture.ts';
import { type PathVariation, PERMISSIVE, queryRecordedPath } from './recorded-paths.ts';

const replace = (before: string | RegExp, after: string): PathVariation => ({
  edits: [[before, after]],
});

function useInboundListener(fixture: string): PathVariation {
  const [config] = getList(JSON.parse(readEnvoyFixture(`istio-1.31/${fixture}`)), 'configs');
  return { resources: { virtualInbound: getField(config, 'active_state', 'listener') } };
}

function addOtherEnsembles(pods: number): PathVariation {
  const listeners = Array.from({ length: pods }, (_, at) => {
    const address = `10.9.${at >> 8}.${at & 255}`;
    const filter = { typed_config: { cluster: 'outbound|2888||zk.other.svc.cluster.local' } };
    return [
      `${address}_2888`,
      {
        address: { socket_address: { address, port_value: 2888 } },
        traffic_direction: 'OUTBOUND',
        filter_chains: [{ filters: [filter] }],
      },
    ];
  });
  return { resources: Object.fromEntries(listeners) };
}

const ISTIO_FILTERS: PathVariation = {
  edits: [
    ['"filters":[', '$&{"name":"istio.metadata_exchange"},{"name":"istio.stats"},'],
    ['"type":"ORIGINAL_DST",', '$&"filters":[{"name":"istio.metadata_exchange"}],'],
  ],
};

for (const [title, recording, variation] of [
  ['STRICT mode', 'healthy', {}],
  ['PERMISSIVE mode', 'healthy', PERMISSIVE],
  ["the filters of Istio's own proxy", 'healthy', ISTIO_FILTERS],
  ['protocol detection', 'healthy', useInboundListener('quick-elections')],
  ['TCP keepalive', 'keepalive', {}],
  ['narrow egress in PERMISSIVE mode', 'narrow-egress', PERMISSIVE],
  [
    'excluded ports',
    'tls-simple',
    { traffic: { excludeInboundPorts: '2888,3888', excludeOutboundPorts: '2888,3888' } },
  ],
] as const) {
  test(`both paths are complete and alike with ${title}`, async (t) => {
    const { quorum, election } = await queryRecordedPath(t, recording, variation);
    assert.deepEqual([quorum.isPathComplete, election.isPathComplete], [true, true]);
    assert.match(quorum.pathDigest ?? '', /^[0-9a-f]{8}$/);
    assert.equal(quorum.pathDigest, election.pathDigest);
  });
}

test('the paths of every member in the healthy captures are complete and alike', async (t) => {
  for (const { members } of ['healthy-strict', 'healthy-permissive'].flatMap(readIstioCaptures)) {
    for (const member of members) {
      const { answer } = (await queryCapturedEnvoy(t, member)).envoy;
      assert.ok(answer.kind === 'answered');
      assert.equal(answer.ports.get(2888)?.isPathComplete, true);
      assert.equal(answer.ports.get(2888)?.pathDigest, answer.ports.get(3888)?.pathDigest);
    }
  }
});

for (const [title, recording, variation, kind] of [
  ['another client certificate', 'tls-mutual', {}, 'DestinationRule'],
  ['another server identity', 'wrong-identity', {}, 'DestinationRule'],
  ['a limit of one connection', 'connection-limit', {}, 'DestinationRule'],
  ['a route to another port', 'other-port', {}, 'VirtualService'],
  [
    'an unknown filter',
    'healthy',
    replace(/"destination_port":2888,[^}]*\},"filters":\[/g, '$&{"name":"other"},'),
    null,
  ],
  [
    'a short idle timeout',
    'healthy',
    replace('"cluster":"inbound|2888||"', '$&,"idle_timeout":"1s"'),
    null,
  ],
  [
    'an unknown cluster setting',
    'healthy',
    replace('"name":"inbound|2888||"', '$&,"other":1'),
    null,
  ],
  ['an inbound exclusion', 'healthy', { traffic: { excludeInboundPorts: '2888' } }, null],
  ['an outbound exclusion', 'healthy', { traffic: { excludeOutboundPorts: '2888' } }, null],
] as const) {
  test(`${title} makes only its own port incomplete, and changes the digest`, async (t) => {
    const { answer, quorum, election } = await queryRecordedPath(t, recording, variation);
    assert.deepEqual([quorum.isPathComplete, election.isPathComplete], [false, true]);
    assert.notEqual(quorum.pathDigest, election.pathDigest);
    assert.deepEqual(
      quorum.resources,
      kind === null ? undefined : [{ kind, namespace: 'mesh', name: recording }],
    );
    assert.deepEqual(envoyResponseSchema.parse({ ...answer, ports: [...answer.ports] }), answer);
  });
}

test('a denial makes the path incomplete and names the policy, but does not change the digest', async (t) => {
  const { quorum, election } = await queryRecordedPath(
    t,
    'healthy',
    useInboundListener('deny-2888'),
  );
  assert.deepEqual([quorum.isPathComplete, election.isPathComplete], [false, true]);
  assert.equal(quorum.resources?.[0]?.kind, 'AuthorizationPolicy');
  assert.equal(quorum.pathDigest, election.pathDigest);
});

test('the digest does not depend on the retries, the members or other ensembles', async (t) => {
  const expected = (await queryRecordedPath(t, 'healthy')).quorum.pathDigest;
  for (const variation of [
    replace(/,"max_connect_attempts":50,"backoff_options":\{[^}]*\}/g, ''),
    replace('10.244.0.5', '10.244.7.7'),
    { resources: { '10.244.0.5_2888': null } },
    addOtherEnsembles(3),
    { ...addOtherEnsembles(5_000), options: { peerAddresses: ['10.244.0.5'] } },
  ]) {
    const { quorum } = await queryRecordedPath(t, 'healthy', variation);
    assert.deepEqual([quorum.pathDigest, quorum.isPathComplete], [expected, true]);
  }
});

test('a part that was not read proves neither a complete path nor a missing route', async (t) => {
  for (const part of ['all-listeners', 'clusters'] as const) {
    const { quorum } = await queryRecordedPath(t, 'narrow-egress', { options: { skip: [part] } });
    assert.deepEqual([quorum.isPathComplete, quorum.pathDigest], [undefined, undefined]);
    assert.deepEqual(quorum.sending, { kind: 'unknown', rule: null });
    assert.equal(quorum.mtls, 'strict');
  }
});

test('address ranges decide whether outbound connections bypass the proxy', async (t) => {
  for (const [traffic, kind] of [
    [{ includeOutboundIPRanges: '10.96.0.0/12' }, 'past'],
    [{ includeOutboundIPRanges: '' }, 'past'],
    [{ includeOutboundIPRanges: '10.96.0.0/12, 10.244.0.0/16' }, 'tls'],
    [{ includeOutboundIPRanges: 'invalid' }, 'tls'],
    [{ includeOutboundIPRanges: '', includeOutboundPorts: '2888' }, 'tls'],
    [{ excludeOutboundIPRanges: '10.244.0.0/16', includeOutboundPorts: '2888' }, 'past'],
    [{ excludeOutboundIPRanges: 'fd00::/8,10.96.0.0/12' }, 'tls'],
  ] as const) {
    const { quorum } = await queryRecordedPath(t, 'healthy', { traffic });
    assert.equal(quorum.sending.kind, kind, JSON.stringify(traffic));
  }
});
