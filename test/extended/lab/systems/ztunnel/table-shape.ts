import { PORTS } from '../zookeeper/zookeeper.ts';
import { ZTUNNEL_PORTS } from './settings.ts';

const NAMED_PORTS: readonly number[] = [
  PORTS.quorum,
  PORTS.election,
  ...Object.values(ZTUNNEL_PORTS),
];
/** Matches an established or listening row, and captures its ends, its timer and its uid. */
const ROW = /^ *\d+: (\S+) (\S+) (?:01|0A) \S+ (\d\d):\S+ \S+ +(\d+) /gm;
const KEEPALIVE_TIMER = '02';

/**
 * Describes the sockets of ztunnel and of ZooKeeper's peer ports in a pod's /proc/net/tcp and tcp6. The descriptions
 * omit pod addresses and ephemeral ports, so that two ensembles can be compared.
 */
export function listSocketShapes(tables: string, podAddress: string): string[] {
  return [...tables.matchAll(ROW)].flatMap(([, local = '', remote = '', timer, uid]) => {
    const ends = [local, remote].map((end) => describeEnd(end, podAddress));
    if (ends.every((end) => end.endsWith(':*'))) return [];
    const owner = uid === '0' ? 'ztunnel' : 'server';
    return `${owner}: ${ends.join(' to ')}${timer === KEEPALIVE_TIMER ? ', keepalive' : ''}`;
  });
}

function describeEnd(end: string, podAddress: string): string {
  const [addressHex = '', portHex = ''] = end.split(':');
  const address = Buffer.from(addressHex.slice(-8), 'hex').reverse().join('.');
  const port = Number.parseInt(portHex, 16);
  const peerOrLiteral = address.startsWith('10.') ? 'peer' : address;
  const family = addressHex.length === 8 ? 'tcp' : 'tcp6';
  return `${family} ${address === podAddress ? 'pod' : peerOrLiteral}:${NAMED_PORTS.includes(port) ? port : '*'}`;
}
