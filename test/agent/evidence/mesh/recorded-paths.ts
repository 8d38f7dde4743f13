import assert from 'node:assert/strict';
import {
  type EnvoyAdminQueryOptions,
  queryEnvoy,
} from '../../../../src/agent/evidence/mesh/admin.ts';
import { PROXY_REQUEST_LIMITS } from '../../../../src/common/io/bounded.ts';
import { getField } from '../../../../src/common/util/pure/json-fields.ts';
import { startFakeAdmin, type TestCleanup } from './fake-admin.ts';
import { readEnvoyFixture } from './fixture.ts';

type Resources = Readonly<Record<string, unknown>>;

/**
 * The listeners and clusters of a ZooKeeper member in Istio 1.31, with STRICT mutual TLS and the
 * EnvoyFilter for quick elections. Each recording lists its differences from `healthy`, with null
 * for a removed resource. The outbound cluster of `tls-mutual` was still waiting for its certificate.
 */
const RECORDINGS: Readonly<Record<string, Resources>> = JSON.parse(
  readEnvoyFixture('istio-1.31/paths'),
);

export interface PathVariation {
  /** Replacements in the JSON text of the resources. */
  readonly edits?: readonly (readonly [string | RegExp, string])[];
  readonly resources?: Resources;
  /** The pod's annotations, without the prefix `traffic.sidecar.istio.io/`. */
  readonly traffic?: Readonly<Record<string, string>>;
  readonly options?: Partial<EnvoyAdminQueryOptions>;
}

/** Serves a recording and queries it with the real Envoy collector. */
export async function queryRecordedPath(
  t: TestCleanup,
  recording: string,
  { edits = [], resources, traffic = {}, options }: PathVariation = {},
) {
  assert.ok(recording in RECORDINGS);
  let text = JSON.stringify({ ...RECORDINGS['healthy'], ...RECORDINGS[recording], ...resources });
  for (const [before, after] of edits) {
    const edited = text.replaceAll(before, after);
    assert.ok(edited !== text, `the recording does not contain ${before}`);
    text = edited;
  }
  const select = (field: string) =>
    Object.entries<unknown>(JSON.parse(text)).filter(
      ([, value]) => getField(value, field) !== undefined,
    );
  const annotations = Object.entries(traffic).map(([name, value]) => [
    `traffic.sidecar.istio.io/${name}`,
    value,
  ]);
  const port = await startFakeAdmin(t, {
    serverInfo: {
      node: {
        id: 'sidecar~10.244.0.4~zookeeper-0.mesh~mesh.svc.cluster.local',
        metadata: {
          ISTIO_VERSION: '1.31.0',
          SERVICE_ACCOUNT: 'default',
          ANNOTATIONS: Object.fromEntries(annotations),
        },
      },
    },
    listeners: {
      configs: select('address').map(([name, listener]) => ({ name, active_state: { listener } })),
    },
    clusters: { configs: select('type').map(([, cluster]) => ({ cluster })) },
  });
  const answer = await queryEnvoy({
    watchedPorts: [2888, 3888],
    ...PROXY_REQUEST_LIMITS,
    port,
    ...options,
  });
  assert.ok(answer.kind === 'answered');
  const [quorum, election] = answer.ports.values();
  assert.ok(quorum !== undefined && election !== undefined);
  return { answer, quorum, election };
}

/** Adds the chains for plain text that Istio generates in PERMISSIVE mode. */
export const PERMISSIVE: PathVariation = {
  edits: [
    [
      /\{"filter_chain_match":\{"destination_port":([23]888),/g,
      '$&"transport_protocol":"raw_buffer"},"filters":[{"name":"envoy.filters.network.tcp_proxy","typed_config":{"cluster":"inbound|$1||"}}]},$&',
    ],
  ],
};
