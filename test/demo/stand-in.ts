import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { type ClientHandler, createMember, type Member, type Ports } from './member.ts';

export const ZOOKEEPER_PORTS: Ports = { client: 2181, quorum: 2888, election: 3888 };

/** An ensemble of stand-in members, which are connected like ZooKeeper servers. */
export interface StandIn {
  /** The members in the order of their addresses. IDs start at 1. */
  readonly members: readonly Member[];
  /** The member with the smallest ID, which always remains a follower. */
  readonly watched: Member;
  readonly ports: Ports;
  /** The leading member, or `null` between its loss and the next election. */
  leader(): Member | null;
  /** Stops the leader and resolves to it when the followers have noticed. */
  loseLeader(): Promise<Member>;
  /** Makes the running member with the largest ID the leader, and connects a client to each member. */
  elect(): Promise<Member>;
  /** Starts the lost members again, as learners. */
  restore(): Promise<void>;
  /** Closes all connections between the members, which keep running. */
  disconnectAll(): Promise<void>;
  /** Returns to a complete ensemble with a leader after any fault. */
  repair(): Promise<void>;
  close(): Promise<void>;
}

export interface StandInOptions {
  /** One loopback address for each member. */
  readonly addresses: readonly string[];
  readonly ports?: Ports;
  /** Each member's own client port. By default, all members use the one in `ports`. */
  readonly clientPorts?: readonly number[];
  /** Replaces the first member, for example with one that runs in its own process. */
  readonly watched?: Member;
  /** Answers the clients. Without it, the client ports never respond. */
  readonly handleClient?: ClientHandler;
}

/** Starts all members, links every pair and elects the largest id. */
export async function startStandIn(options: StandInOptions): Promise<StandIn> {
  const ports = options.ports ?? ZOOKEEPER_PORTS;
  const getClientPort = (index: number) => options.clientPorts?.[index] ?? ports.client;
  const members = options.addresses.map((address, index) =>
    index === 0 && options.watched
      ? options.watched
      : createMember(
          index + 1,
          address,
          { ...ports, client: getClientPort(index) },
          options.handleClient,
        ),
  );
  const [watched] = members;
  if (watched === undefined) throw new Error('a stand-in needs at least one address');
  const majority = Math.floor(members.length / 2) + 1;
  const up = new Set<Member>();
  const clients = new Set<Socket>();
  let leading: Member | null = null;

  async function bringUp(member: Member): Promise<void> {
    await member.start();
    for (const peer of up) {
      if (member.id > peer.id) await member.dialElection(peer);
      else await peer.dialElection(member);
    }
    up.add(member);
  }

  async function connectClient(member: Member): Promise<void> {
    const client = connect({ host: member.address, port: getClientPort(member.id - 1) });
    clients.add(client);
    client.on('error', () => client.destroy());
    client.on('close', () => clients.delete(client));
    client.resume();
    await once(client, 'connect');
  }

  async function follow(learner: Member, leader: Member): Promise<void> {
    await learner.follow(leader);
    await connectClient(learner);
  }

  async function elect(): Promise<Member> {
    const leader = [...up].sort((a, b) => b.id - a.id)[0];
    if (leader === undefined || up.size < majority) {
      throw new Error(`${up.size} of ${members.length} members are up: no majority to elect`);
    }
    await leader.lead();
    await connectClient(leader);
    for (const learner of up) if (learner !== leader) await follow(learner, leader);
    leading = leader;
    return leader;
  }

  async function restore(): Promise<void> {
    for (const member of members.filter((each) => !up.has(each))) {
      await bringUp(member);
      if (leading !== null) await follow(member, leading);
    }
  }

  async function close(): Promise<void> {
    leading = null;
    for (const client of clients) client.destroy();
    await Promise.all(members.map((member) => member.stop()));
    up.clear();
  }

  try {
    for (const member of members) await bringUp(member);
    await elect();
  } catch (error) {
    await Promise.all(members.map((member) => member.stop()));
    throw error;
  }

  return {
    members,
    watched,
    ports,
    leader: () => leading,
    elect,
    close,
    async loseLeader() {
      const lost = leading;
      if (lost === null) throw new Error('there is no leader to lose: elect one first');
      leading = null;
      up.delete(lost);
      await lost.stop();
      await Promise.all([...up].map((member) => member.waitForLeaderLoss()));
      return lost;
    },
    restore,
    async disconnectAll() {
      leading = null;
      for (const member of up) await member.disconnect();
      up.clear();
    },
    async repair() {
      await restore();
      if (leading === null) await elect();
    },
  };
}
