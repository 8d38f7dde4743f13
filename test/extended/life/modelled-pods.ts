/** Models the sockets, DNS answers and server statuses of three pods, and runs the sidecar's evaluation on them. */
import assert from 'node:assert/strict';
import { areForks } from '../../../src/agent/config/guess-system.ts';
import { STATE_BEFORE_FIRST_SCAN } from '../../../src/agent/quorum/state.ts';
import { assessMemberHealth } from '../../../src/agent/report/assess.ts';
import type { DnsAnswer } from '../../../src/common/model/names.ts';
import {
  getQuorumPort,
  holdsShards,
  isPeerPort,
  type PortSpec,
  type Profile,
} from '../../../src/common/model/profile.ts';
import type { Report } from '../../../src/common/model/report.ts';
import {
  createServerStatus,
  recordServerStatus,
  type ServerStatus,
  type TrackedServerStatus,
} from '../../../src/common/model/server-status.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { trackSystem } from '../../../src/serve/track-system.ts';
import { invoke } from '../../agent/config/invocation.ts';
import { buildTable, listens, row } from '../../agent/connections/rows.ts';
import { observe } from '../../agent/quorum/observation.ts';
import { addTraffic, type Clients, putBehindProxy } from './proxy.ts';
import { EXPORTER_PORT, listSettings, type Row, SECOND_SYSTEM, type State } from './table.ts';

const ADDRESSES = ['10.0.0.1', '10.0.0.2', '10.0.0.3'];
const SCAN_INTERVAL_MS = 5_000;
const HEALTHY_MS = 15_000;
/** This outlasts the minute after which a sidecar reports an outage. */
const STATE_MS = 80_000;
const OTHER_UID = 2_000;
const MAX_ROWS = 4_096;

/**
 * `starting` is a server that has started without a quorum, and `isolated` one that has lost it.
 * `rejected` is connected to the members, but belongs to another cluster.
 */
type Server = 'stopped' | 'starting' | 'isolated' | 'alone' | 'rejected' | 'joined';

interface Scene {
  /** Null stands for a pod that does not exist. The first pod leads. */
  readonly servers: readonly (Server | null)[];
  readonly wasHealthy?: true;
  readonly restartsSidecar?: true;
  readonly isLoginMissing?: true;
  readonly moves?: (spec: PortSpec) => boolean;
  readonly otherPort?: number;
  /** The pods have mesh proxies, and these clients. */
  readonly clients?: Clients;
}

const fill = (server: Server) => ADDRESSES.map(() => server);
const HEALTHY: Scene = { servers: fill('joined') };
const LOST: Scene = { servers: ['isolated', 'stopped', 'stopped'], wasHealthy: true };

const SCENES: Readonly<Record<State, Scene>> = {
  'never starts': { servers: fill('stopped') },
  'never starts beside an exporter': { servers: fill('stopped'), otherPort: EXPORTER_PORT },
  'starts cold behind the gate': { servers: ['starting', null, null] },
  healthy: HEALTHY,
  'healthy without any setting': HEALTHY,
  'healthy without the password': { ...HEALTHY, isLoginMissing: true },
  'loses the quorum': LOST,
  'loses the quorum, and the sidecar restarts': { ...LOST, restartsSidecar: true },
  'loses the quorum, and the pod is replaced': {
    ...LOST,
    servers: ['starting', 'stopped', 'stopped'],
    restartsSidecar: true,
  },
  'is alone although DNS lists other pods': { servers: fill('alone') },
  'has a member of another cluster': { servers: ['joined', 'joined', 'alone'], wasHealthy: true },
  'has another client port': { ...HEALTHY, moves: (spec) => !isPeerPort(spec) },
  'has another peer port': { ...HEALTHY, moves: isPeerPort },
  'shares the pod with a second system': {
    ...HEALTHY,
    wasHealthy: true,
    otherPort: SECOND_SYSTEM.port,
  },
};

export interface Life {
  /** The reports of the healthy ensemble, if the state follows one. */
  readonly before: readonly Report[] | null;
  readonly after: readonly Report[];
}

export async function stageState(
  profile: Profile,
  system: Row,
  state: State,
  isBehindProxy: boolean,
): Promise<Life> {
  const isRejected = state === 'has a member of another cluster' && system.keepsStrangers;
  const scene: Scene = {
    ...SCENES[state],
    ...(isRejected && { servers: ['joined', 'joined', 'rejected'] }),
    ...(isBehindProxy && { clients: 'some vanished' }),
  };
  const healthy: Scene = { ...HEALTHY, ...(isBehindProxy && { clients: 'idle' }) };
  const pods = ADDRESSES.flatMap((_, index) => (scene.servers[index] === null ? [] : index));
  const start = () =>
    Promise.all(
      pods.map((index) => startSidecar(profile, system, listSettings(system, state), index)),
    );
  let sidecars = await start();
  const before = scene.wasHealthy ? sidecars.map((run) => run(healthy, HEALTHY_MS)) : null;
  if (scene.restartsSidecar) sidecars = await start();
  return { before, after: sidecars.map((run) => run(scene, STATE_MS)) };
}

function getPodName(index: number): string {
  return `db-${index}.db.lab.svc.cluster.local`;
}

/** Returns a function that scans a scene for some time, and returns the last report. */
async function startSidecar(profile: Profile, system: Row, argv: readonly string[], self: number) {
  const address = ADDRESSES[self] ?? '';
  const hosts = `# Kubernetes-managed hosts file.\n${address}\t${getPodName(self)}\tdb-${self}\n`;
  const command = await invoke({ argv, hostname: `db-${self}`, hosts });
  assert.ok(command.kind === 'serve');
  const { resolveForSystem } = command.settings;
  let { evaluation } = command.settings;
  let state = STATE_BEFORE_FIRST_SCAN;
  let server: TrackedServerStatus | null = null;
  let nowMs = 0;
  const track =
    resolveForSystem &&
    trackSystem({
      warn() {},
      switchTo(found, by) {
        ({ evaluation } = resolveForSystem(found, by));
        [state, server] = [STATE_BEFORE_FIRST_SCAN, null];
      },
    });
  return (scene: Scene, durationMs: number): Report => {
    const direct = listSockets(profile, system, scene, self);
    const rows = scene.clients ? putBehindProxy(direct, profile, address, scene.clients) : direct;
    let report: Report | undefined;
    for (const endMs = nowMs + durationMs; nowMs < endMs; nowMs += SCAN_INTERVAL_MS) {
      const settings = evaluation;
      const isAsked = settings.profile.name === profile.name || areForks(settings.profile, profile);
      const status = isAsked ? describeStatus(profile, system, scene, self) : null;
      server = status && recordServerStatus(server, status, nowMs);
      const names = resolveNames(scene, nowMs);
      const overrides = { nowMs, names, podAddresses: [address], queryResults: { server } };
      const table = buildTable(rows, MAX_ROWS, settings.profile);
      const scanned = addTraffic(table, nowMs);
      const observation = observe(scanned, overrides, settings.profile);
      const recognition = track?.(
        settings.profile,
        observation.table?.listeners ?? [],
        server?.status,
      );
      const assessment = assessMemberHealth(observation, state, { ...settings, recognition });
      if (settings === evaluation) state = assessment.state;
      report = assessment.report;
    }
    return report ?? assert.fail('nothing was scanned');
  };
}

function resolveNames(scene: Scene, atMs: number): Map<string, DnsAnswer> {
  return new Map(
    ADDRESSES.flatMap((_, index) =>
      [getPodName(index), `${getPodName(index)}.`, `db-${index}.db`].map(
        (name) => [name, lookUp(scene, index, atMs)] as const,
      ),
    ),
  );
}

function lookUp({ servers }: Scene, index: number, atMs: number): DnsAnswer {
  return servers[index] === null
    ? { kind: 'unpublished', addresses: [], atMs, sinceMs: 0, deniedSinceMs: 0 }
    : { kind: 'published', addresses: [ADDRESSES[index] ?? ''], atMs };
}

function listSockets(
  profile: Profile,
  { opensLate = [] }: Row,
  scene: Scene,
  self: number,
): Socket[] {
  const server = scene.servers[self];
  const others = scene.otherPort === undefined ? [] : [listens(`*:${scene.otherPort}`, OTHER_UID)];
  if (server === 'stopped') return others;
  const getPort = (spec: PortSpec) => (spec.ports[0] ?? 0) + (scene.moves?.(spec) ? 3 : 0);
  const leads = server === 'alone' || (server === 'joined' && self === 0);
  const listeners = profile.ports
    .filter(({ role }) => server !== 'starting' || !opensLate.includes(role))
    .filter((spec) => spec.listens !== 'leader' || leads)
    .map((spec) => listens(`*:${getPort(spec)}`));
  const own = ADDRESSES[self];
  const connections = profile.ports.flatMap((spec) =>
    ADDRESSES.flatMap((address, peer) => {
      if (peer === self || !isConnected(server) || !isConnected(scene.servers[peer])) return [];
      const port = getPort(spec);
      const count = 'perPair' in spec.links ? spec.links.perPair.usual : 0;
      return Array.from({ length: count }, (_, at) => 40_000 + 100 * peer + at).flatMap(
        (source) => [
          ...(dials(profile, spec, self, peer)
            ? [row(`${own}:${source}`, `${address}:${port}`)]
            : []),
          ...(dials(profile, spec, peer, self)
            ? [row(`${own}:${port}`, `${address}:${source}`)]
            : []),
        ],
      );
    }),
  );
  return [...listeners, ...connections, ...listDataConnections(profile, server, self), ...others];
}

function isConnected(server: Server | null | undefined): boolean {
  return server === 'joined' || server === 'rejected';
}

function dials({ quorum }: Profile, { links }: PortSpec, from: number, to: number): boolean {
  if (links.kind === 'pairwise') return links.bothWays || from > to;
  return quorum.kind === 'star' && quorum.dials === 'leader' ? from === 0 : to === 0;
}

/** A sentinel has two connections to each Redis server. */
function listDataConnections(
  { ports }: Profile,
  server: Scene['servers'][number] | undefined,
  self: number,
) {
  const port = ports.find(({ role }) => role === 'redis')?.ports[0];
  if (port === undefined || server !== 'joined') return [];
  return ADDRESSES.flatMap((address) =>
    [50_000, 50_001].map((source) => row(`${ADDRESSES[self]}:${source}`, `${address}:${port}`)),
  );
}

/** Returns null if the sidecar gets no answer from the server. */
function describeStatus(
  profile: Profile,
  system: Row,
  scene: Scene,
  self: number,
): ServerStatus | null {
  const server = scene.servers[self];
  const spec = profile.ports.find(({ role }) => role === profile.status?.port);
  const isClosed =
    spec !== undefined &&
    (scene.moves?.(spec) || (server === 'starting' && system.opensLate?.includes(spec.role)));
  if (system.status === undefined || server === 'stopped' || isClosed) return null;
  if (scene.isLoginMissing) return createServerStatus('unauthorized', { reason: 'no login' });
  if (server === 'starting' || server === 'isolated' || server === 'rejected')
    return createServerStatus('not-serving', {
      reason: 'the server has no leader',
      ...(holdsShards(profile.quorum) && { replication: { role: 'primary', problem: null } }),
    });
  const members = ADDRESSES.map((host, index) => ({
    hosts: [host],
    voter: true,
    self: index === self,
  }));
  const hasLeader = getQuorumPort(profile)?.links.kind === 'hub';
  const inactivePeers = ADDRESSES.filter((_, index) => scene.servers[index] === 'rejected');
  return createServerStatus('serving', {
    ...(inactivePeers.length > 0 && { inactivePeers }),
    ...(hasLeader && { role: server === 'alone' || self === 0 ? 'leader' : 'follower' }),
    ...(system.status === 'members' && {
      members: members.filter((member) => member.self || server !== 'alone'),
    }),
  });
}
