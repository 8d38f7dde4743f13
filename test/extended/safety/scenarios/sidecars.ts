/** Runs one sidecar in each started pod that has one, and connects it to the simulated network. */
import type { PeerReply, PortState, Product, Sidecar, SidecarEnvironment } from '../product.ts';
import { GARBAGE } from '../render/garbage.ts';
import { formatZooKeeperConfig } from '../render/objects.ts';
import { describeServer, getStatusPort, listMembersOf } from '../render/server-replies.ts';
import { listSockets } from '../render/sockets.ts';
import {
  findPartition,
  findUnreadableEvidence,
  hasFault,
  hasPodStarted,
  listLocalMembers,
  type Member,
  type Pod,
  type World,
} from '../world/model.ts';
import { hasElectionListener } from '../world/reach.ts';
import type { SidecarSettings } from './stop-plan.ts';

export interface RunningSidecar {
  readonly sidecar: Sidecar;
  readonly pod: Pod;
  readonly startedMs: number;
  /** What the simulation has delivered to this sidecar since it started. */
  readonly received: { peerReport: boolean; voterList: boolean };
}

export interface SidecarFleet {
  readonly running: ReadonlyMap<Member, RunningSidecar>;
  /** Starts and removes sidecars so that they match the pods. */
  followPods(): void;
  restart(member: Member): void;
}

const FAILED_PEER_REPLIES = {
  rejected: { kind: 'unauthorized' },
  garbage: { kind: 'body', text: GARBAGE },
  closed: { kind: 'reset' },
} as const;

export function createSidecarFleet(
  world: World,
  settings: SidecarSettings,
  product: Product,
  hasSidecar: (pod: Pod) => boolean = () => true,
): SidecarFleet {
  const running = new Map<Member, RunningSidecar>();
  // `inject` always copies `leaderServes=no`. The simulation omits it if the sidecar can detect it.
  const canDetectDedicatedLeader =
    settings.hasNetlink ||
    settings.hasMembersFile ||
    (settings.queries.peers &&
      !settings.isProbePortBlocked &&
      world.unreadable?.source !== 'reports');

  /** Returns the member at an address, or how a connection to that address fails. */
  function route(from: Member, address: string): Member | Member['absence'] {
    const to = world.members.find((member) => member.address === address);
    if (to === undefined) return 'no-route';
    if (findPartition(world, from, to)) return 'timeout';
    return to.pod === null ? to.absence : to;
  }

  function requestPeerView(from: Member, address: string): PeerReply {
    const to = settings.isProbePortBlocked ? 'timeout' : route(from, address);
    if (to === 'timeout') return { kind: to };
    const peer = typeof to === 'string' ? undefined : running.get(to);
    if (peer !== undefined && typeof to !== 'string') {
      const failure = findUnreadableEvidence(world, 'reports', to);
      if (failure !== null) return FAILED_PEER_REPLIES[failure];
      return { kind: 'body', text: peer.sidecar.readPeerView() };
    }
    // The local mesh proxy accepts every connection, and closes it if it cannot connect.
    if (world.hasMesh) return { kind: 'reset' };
    return { kind: typeof to === 'string' ? to : 'refused' };
  }

  function probePort(from: Member, address: string, port: 'client' | 'election'): PortState {
    const to = route(from, address);
    if (to === 'timeout') return 'silent';
    // A connection to the pod's own address passes neither the proxy nor a firewall.
    if (to === from) return hasElectionListener(world, from) ? 'open' : 'refused';
    const refused = world.hasMesh ? 'closed' : 'refused';
    if (typeof to === 'string') return to === 'no-route' && port === 'client' ? 'silent' : refused;
    if (port === 'client') return to.server === null ? refused : 'open';
    if (hasFault(world, 'election-port-dropped', to)) return 'silent';
    if (hasFault(world, 'election-port-rejected', to) || !hasElectionListener(world, to))
      return refused;
    // The check waits for the server to react to a byte, which a hung server never does.
    return hasFault(world, 'hang', to) ? 'silent' : 'open';
  }

  function start(member: Member, pod: Pod): void {
    const { list } = pod.revision;
    const received = { peerReport: false, voterList: false };
    const environment: SidecarEnvironment = {
      system: world.system.name,
      podName: member.name,
      address: member.address,
      members: listMembersOf(world, list).map(({ id, host }) => ({
        host,
        isObserver: list.observers.includes(id),
      })),
      // The configuration of a standalone server lists no members, so it is no members file.
      membersFile:
        settings.hasMembersFile && pod.revision.defect !== 'standalone'
          ? formatZooKeeperConfig(world, pod.revision)
          : null,
      queries: settings.queries,
      hasNetlink: settings.hasNetlink,
      leaderServes: world.doesLeaderServe || canDetectDedicatedLeader ? null : false,
      readClockMs: () => world.nowMs,
      listSockets: () => listSockets(world, member),
      listDnsRecords: () =>
        listMembersOf(world, list).map((one) => ({
          host: one.host,
          address: one.address,
          missingSinceMs: one.pod === null && !one.isExternal ? one.podGoneMs : null,
        })),
      describeServer() {
        const replies = describeServer(world, member, getStatusPort(world, member));
        received.voterList ||= replies.protocol === 'zookeeper' && replies.configNode !== '';
        return replies;
      },
      requestPeerView(address) {
        const reply = requestPeerView(member, address);
        const isVoter = world.members.some(
          (one) => one.address === address && list.voters.includes(one.id),
        );
        received.peerReport ||= reply.kind === 'body' && reply.text !== GARBAGE && isVoter;
        return reply;
      },
      probePort: (address, port) => probePort(member, address, port),
    };
    const sidecar = product.startSidecar(environment);
    running.set(member, { sidecar, pod, received, startedMs: world.nowMs });
  }

  return {
    running,
    followPods() {
      for (const member of listLocalMembers(world)) {
        const { pod } = member;
        if (running.get(member)?.pod !== pod) running.delete(member);
        if (pod !== null && hasSidecar(pod) && !running.has(member) && hasPodStarted(world, member))
          start(member, pod);
      }
    },
    restart(member) {
      if (member.pod !== null && running.has(member)) start(member, member.pod);
    },
  };
}
