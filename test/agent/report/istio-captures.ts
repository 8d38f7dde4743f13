import { readdirSync, readFileSync } from 'node:fs';
import { MESH_DETECTION_PORTS, MESH_REDIRECT_PORTS } from '../../../src/agent/connections/mesh.ts';
import { queryEnvoy } from '../../../src/agent/evidence/mesh/admin.ts';
import { createProcNetTcpParser } from '../../../src/agent/sockets/proc.ts';
import { groupPortsByPurpose } from '../../../src/agent/sockets/table.ts';
import { PROXY_REQUEST_LIMITS } from '../../../src/common/io/bounded.ts';
import { listPeerPorts } from '../../../src/common/model/profile.ts';
import type { SocketTable } from '../../../src/common/model/socket.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import {
  type FakeAdminResponses,
  startFakeAdmin,
  type TestCleanup,
} from '../evidence/mesh/fake-admin.ts';

export type { TestCleanup };

/** Socket tables and Envoy admin responses of three ZooKeeper members in Istio 1.31. */
const FIXTURES = new URL('../../fixtures/istio/', import.meta.url);

export const SITUATIONS: readonly string[] = readdirSync(FIXTURES).map((file) =>
  file.replace('.json', ''),
);

interface Recorded {
  readonly address: string;
  readonly says: string;
  readonly tcp: readonly string[];
  readonly tcp6: readonly string[];
  readonly listeners?: readonly unknown[];
  readonly clusters?: readonly unknown[];
  readonly statuses?: readonly unknown[];
}

export interface CapturedMember extends Recorded {
  readonly name: string;
}

export interface Moment {
  readonly atMs: number;
  readonly members: readonly CapturedMember[];
}

/** Reads the captures of a scenario in chronological order. Most scenarios have one. */
export function readIstioCaptures(situation: string): readonly Moment[] {
  const text = readFileSync(new URL(`${situation}.json`, FIXTURES), 'utf8');
  const seconds: Record<string, Record<string, Recorded>> = JSON.parse(text);
  return Object.entries(seconds).map(([second, members]) => ({
    atMs: Number(second) * 1_000,
    members: Object.entries(members).map(([name, member]) => ({ name, ...member })),
  }));
}

/**
 * Builds the member's Envoy admin responses. `excluded` lists the ports in its pod's annotations.
 */
export function buildAdminResponses(
  { name, address, listeners = [], clusters = [], statuses = [] }: CapturedMember,
  excluded: { readonly inbound?: string; readonly outbound?: string } = {},
): FakeAdminResponses {
  const { inbound = '4888', outbound = '' } = excluded;
  return {
    serverInfo: {
      version: '0/1.40.0/Clean/RELEASE/BoringSSL',
      node: {
        id: `sidecar~${address}~${name}.mesh~${findNamespace(clusters)}.svc.cluster.local`,
        metadata: {
          ISTIO_VERSION: '1.31.0',
          ANNOTATIONS: {
            'traffic.sidecar.istio.io/excludeInboundPorts': inbound,
            'traffic.sidecar.istio.io/excludeOutboundPorts': outbound,
          },
        },
      },
    },
    listeners: { configs: listeners },
    clusters: { configs: clusters },
    statuses: { cluster_statuses: statuses },
  };
}

function findNamespace(clusters: readonly unknown[]): string {
  return /zookeeper-headless\.([a-z-]+)\.svc/.exec(JSON.stringify(clusters))?.[1] ?? 'mesh';
}

/** Serves these responses and queries them with the real Envoy collector. */
export async function queryCapturedEnvoy(
  t: TestCleanup,
  ...given: Parameters<typeof buildAdminResponses>
) {
  const port = await startFakeAdmin(t, buildAdminResponses(...given));
  const watchedPorts = zookeeper.ports.flatMap((spec) => spec.ports);
  const question = {
    watchedPorts,
    peerPorts: listPeerPorts(zookeeper),
    ...PROXY_REQUEST_LIMITS,
    port,
  };
  return { envoy: { answer: await queryEnvoy(question), atMs: 0 } };
}

const UID = '  st tx_queue rx_queue tr tm->when retrnsmt   uid  timeout inode';
const HEADINGS = [
  `  sl  local_address rem_address ${UID}`,
  `  sl  local_address                         remote_address                       ${UID}`,
];

/** Formats the member's sockets as the contents of /proc/net/tcp and /proc/net/tcp6. */
export function formatProcTables({ tcp, tcp6 }: CapturedMember): readonly string[] {
  return [tcp, tcp6].map((rows, at) => `${[HEADINGS[at], ...rows].join('\n')}\n`);
}

export function parseCapturedTable(member: CapturedMember): SocketTable {
  const watched = groupPortsByPurpose(zookeeper, MESH_REDIRECT_PORTS, MESH_DETECTION_PORTS);
  const scanner = createProcNetTcpParser({ watched, rowCap: 4_096, littleEndian: true });
  for (const text of formatProcTables(member)) {
    scanner.push(Buffer.from(text));
    scanner.end();
  }
  return scanner.table();
}
