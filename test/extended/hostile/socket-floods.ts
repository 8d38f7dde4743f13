import { isPeerPort, type Profile } from '../../../src/common/model/profile.ts';
import type { Socket } from '../../../src/common/model/socket.ts';
import { APP, listens, PEERS, POD, PROXY, row, unanswered } from '../../agent/connections/rows.ts';

/** The uid of another container in the pod that floods the socket table. */
const NEIGHBOUR = 2000;

/** A pattern of sockets that floods the table. */
export interface SocketFlood {
  readonly name: string;
  /** Generates `count` rows in addition to the server's listeners. */
  readonly rows: (profile: Profile, count: number) => readonly Socket[];
}

/** Generates the socket with the given index on a member-to-member port. */
type RowAt = (index: number, port: number) => Socket;

/** Returns distinct addresses that belong to no member. */
export function getNonMemberAddress(index: number): string {
  return `10.${100 + (index >> 16)}.${(index >> 8) & 255}.${index & 255}`;
}

/**
 * Returns a unique source endpoint for each index, and moves to the next address when the ports run
 * out.
 */
function from(address: (turn: number) => string, index: number): string {
  const ports = 60_000;
  return `${address(Math.floor(index / ports))}:${1024 + (index % ports)}`;
}

const pod = (): string => POD;
const out: RowAt = (index, port) => row(from(pod, index), `${PEERS[0]}:${port}`, NEIGHBOUR);
const into: RowAt = (index, port) =>
  row(
    `${POD}:${port}`,
    from(() => PEERS[0], index),
    NEIGHBOUR,
  );
const outAnywhere: RowAt = (index, port) =>
  row(from(pod, index), `${getNonMemberAddress(index)}:${port}`, NEIGHBOUR);
const inAnywhere: RowAt = (index, port) =>
  row(`${POD}:${port}`, `${getNonMemberAddress(index)}:30000`, NEIGHBOUR);

const SHAPES: Readonly<Record<string, RowAt>> = {
  'out to one peer': out,
  'in from one peer': into,
  'out to all addresses': outAnywhere,
  'in from all addresses': inAnywhere,
  'stalled out to one peer': (index, port) => unanswered(out(index, port), 5),
  'stalled in from one peer': (index, port) => unanswered(into(index, port), 5),
  'stalled out to all addresses': (index, port) => unanswered(outAnywhere(index, port), 5),
  'doubtful out to all addresses': (index, port) => unanswered(outAnywhere(index, port), 2),
  'attempts at one peer': (index, port) => attempt(out(index, port)),
  'attempts at all addresses': (index, port) => attempt(outAnywhere(index, port)),
  'closing with one peer': (index, port) => ({ ...out(index, port), state: 'close_wait' }),
  'unread from one peer': (index, port) => ({ ...into(index, port), rxQueueBytes: 1 + index }),
  'unread from all addresses': (index, port) => ({
    ...inAnywhere(index, port),
    rxQueueBytes: 1 + index,
  }),
  'waiting to be accepted': (index, port) => ({
    ...into(index, port),
    accepted: false,
    owner: { kind: 'unknown' },
  }),
  'on loopback': (index, port) =>
    row(
      from((turn) => `127.0.0.${1 + turn}`, index),
      `127.0.0.1:${port}`,
      NEIGHBOUR,
    ),
  'from the passthrough source': (index, port) =>
    row(
      `${POD}:${port}`,
      from(() => '127.0.0.6', index),
      NEIGHBOUR,
    ),
  TIME_WAIT: (index, port) => ({
    ...out(index, port),
    state: 'time_wait',
    timer: 'time-wait',
    accepted: false,
    owner: { kind: 'unknown' },
  }),
  'one local port to all addresses': (index, port) =>
    row(`${POD}:40000`, `${getNonMemberAddress(index)}:${port}`, NEIGHBOUR),
  'both ends on the port': (index, port) =>
    row(`${POD}:${port}`, `${getNonMemberAddress(index)}:${port}`, NEIGHBOUR),
  "from addresses that are not the pod's": (index, port) =>
    row(`${getNonMemberAddress(index)}:40000`, `${PEERS[0]}:${port}`, NEIGHBOUR),
  'all of it in turn': (index, port) =>
    [
      out(index, port),
      unanswered(inAnywhere(index, port), 1 + (index % 6)),
      attempt(outAnywhere(index, port)),
      { ...into(index, port), rxQueueBytes: 1 + (index % 99) },
    ][index % 4] ?? out(index, port),
};

function attempt(one: Socket): Socket {
  return { ...unanswered(one, 1), state: 'syn_sent' };
}

/** Flood patterns that imitate the rows of a mesh proxy. */
const BEHIND_PROXY: Readonly<Record<string, RowAt>> = {
  'behind a proxy, out to one peer': out,
  'behind a proxy, out to all addresses': outAnywhere,
  'behind a proxy, in from all addresses': inAnywhere,
  'behind a proxy, from its own source': (index, port) =>
    row(
      `${POD}:${port}`,
      from(() => '127.0.0.6', index),
      APP,
    ),
  'behind a proxy, captured from all addresses': (index) =>
    row(`${POD}:15006`, `${getNonMemberAddress(index)}:30000`, PROXY),
  'behind a proxy, captured from the peer port': (index, port) =>
    unanswered(row(`${POD}:15006`, `${getNonMemberAddress(index % 7)}:${port}`, PROXY), index % 6),
  'behind a proxy, as far as the proxy': (index, port) =>
    index % 2 === 0
      ? row(from(pod, index), `${getNonMemberAddress(index)}:${port}`, APP)
      : row('127.0.0.1:15001', from(pod, index - 1), PROXY),
  'behind a proxy, of nobody': (index, port) => ({
    ...row(from(pod, index), `${getNonMemberAddress(index)}:${port}`, PROXY),
    owner: { kind: 'unknown' },
  }),
};

export const SOCKET_FLOODS: readonly SocketFlood[] = [
  ...Object.entries(SHAPES).flatMap(([name, rowAt]) => [
    { name, rows: combineWithListeners(listServerListeners, rowAt) },
    // If only the leader listens on the quorum port, followers are evaluated by different rules.
    { name: `${name}, as a learner`, rows: combineWithListeners(listLearnerListeners, rowAt) },
  ]),
  ...Object.entries(BEHIND_PROXY).map(([name, rowAt]) => ({
    name,
    rows: combineWithListeners(
      (profile) => [...listServerListeners(profile), ...PROXY_LISTENERS],
      rowAt,
    ),
  })),
  { name: 'listeners by the thousand', rows: thousandsOfListeners },
];

const PROXY_LISTENERS: readonly Socket[] = ['*:15001', '*:15006', '*:15020', '*:15021'].map(
  (local) => listens(local, PROXY),
);

function listServerListeners(profile: Profile): Socket[] {
  return profile.ports.flatMap(({ ports }) => ports.map((port) => listens(`*:${port}`)));
}

function listLearnerListeners(profile: Profile): Socket[] {
  return profile.ports
    .filter(({ listens: who }) => who !== 'leader')
    .flatMap(({ ports }) => ports.map((port) => listens(`*:${port}`)));
}

/** Alternates between the quorum port and the other peer ports. */
function listPeerPorts({ ports, quorum }: Profile): number[] {
  const peer = ports.filter(isPeerPort);
  const deciding = peer.filter(({ role }) => quorum.kind !== 'none' && role === quorum.port);
  return [...deciding, ...peer].flatMap((spec) => spec.ports.slice(0, 1));
}

function combineWithListeners(
  listeners: (profile: Profile) => readonly Socket[],
  rowAt: RowAt,
): SocketFlood['rows'] {
  return (profile, count) => {
    const [deciding = 1] = listPeerPorts(profile);
    return [
      ...listeners(profile),
      ...Array.from({ length: count }, (_, index) => rowAt(index, deciding)),
    ];
  };
}

/**
 * Generates many listeners. Another container can bind a monitored port on every loopback address,
 * or on any address with IP_FREEBIND.
 */
function thousandsOfListeners(profile: Profile, count: number): readonly Socket[] {
  const [deciding = 1] = listPeerPorts(profile);
  return [
    ...listServerListeners(profile),
    ...Array.from({ length: count }, (_, index) =>
      listens(
        `${index % 2 === 0 ? `127.1.${index >> 8}.${index & 255}` : getNonMemberAddress(index)}:${deciding}`,
        NEIGHBOUR,
      ),
    ),
  ];
}
