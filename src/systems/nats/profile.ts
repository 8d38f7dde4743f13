import type { Profile } from '../../common/model/profile.ts';
import { DEFAULT_TROUBLESHOOTING_HINTS, definePort } from '../shared/profile.ts';
import type { System } from '../shared/system.ts';
import { NATS_GUIDES } from './guides.ts';

/**
 * Every two NATS servers share four route connections, all dialed by one side: a pool of three and
 * one for the system account (`DEFAULT_ROUTE_POOL_SIZE`, `addRoute`). The JetStream meta leader
 * sends a heartbeat every second (`hbInterval` in `server/raft.go`), and a follower starts an
 * election after 4 to 9 s of silence. In the lab, an isolated server reported itself unhealthy
 * after 11.7 s. Every connection attempt resolves the route's name again (`getRandomIP`).
 */
export const nats: Profile = {
  name: 'nats',
  title: 'NATS JetStream',
  ports: [
    definePort('client', [4222], 'client port', 'wildcard'),
    definePort('route', [6222], 'route port', 'wildcard', {
      links: { kind: 'pairwise', bothWays: false, perPair: { least: 1, usual: 4 } },
      heartbeat: { from: 'some-peer', everyMs: 1_000, timeoutMs: 12_000 },
    }),
  ],
  quorum: { kind: 'pairwise', port: 'route', voters: 'fixed' },
  dataCheck: 'none',
  advice: {
    listenEverywhere: 'cluster { listen: "0.0.0.0:6222" } in the server configuration',
    memberList: 'cluster.routes in the server configuration',
    ...DEFAULT_TROUBLESHOOTING_HINTS,
    resolvesNames: 'NATS resolves names again for each attempt to connect a route',
    givesUp: 'after 4 to 9 s without a heartbeat of the meta leader',
    recoveryGuide: NATS_GUIDES.rescue,
    replacementGuide: NATS_GUIDES.peers,
    withoutQuorum:
      'JetStream cannot create streams or store messages; core NATS keeps working between connected servers.',
    rolloutWithClientData:
      'The rollout does not wait for the replicas of streams, which have their own quorums. Replace one pod at a time with --only POD, and continue only if nats stream report shows that all replicas are current.',
  },
  status: {
    protocol: 'http',
    port: 8222,
    requests: [{ name: 'health', path: '/healthz?js-meta-only=true' }],
    rules: [
      { when: { 'health.json.status': 'ok' }, state: 'serving' },
      // Only errors about JetStream's cluster-wide (meta) Raft group count. Older NATS releases
      // ignore js-meta-only and also report a single unhealthy stream, which must not make the pod
      // unready.
      {
        when: { 'health.json.error': '.* meta (leader|layer).*' },
        state: 'not-serving',
        reason: 'JetStream has no metadata leader or is not in sync with it',
      },
      // A full disk shuts JetStream down while the routes stay connected. A server whose
      // configuration does not enable JetStream answers `ok` instead (`healthz` in `monitor.go`).
      {
        when: { 'health.json.error': 'JetStream not enabled.*' },
        state: 'not-serving',
        reason: 'JetStream has shut down, for example because its disk is full',
      },
    ],
  },
  ready:
    'the server is connected to a majority of the servers on the route port, and its client port is open',
  checkedAgainst: 'real servers, 2.15.1 built from its Go module',
};

export const NATS_SIDECAR: System['sidecar'] = {
  profile: nats,
  listening: [['client', 'route']],
  defaultUser: null,
  outageRemedies: {},
  exportedStatusQueries: [0x7abe53c2, 0x28d3c910],
};
