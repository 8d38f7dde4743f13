/** Derives the replies of ZooKeeper and ClickHouse Keeper to four-letter words and client sessions. */
import {
  findUnreadableEvidence,
  hasFault,
  type Member,
  type Position,
  type Server,
  type World,
} from '../world/model.ts';
import { listWorking } from '../world/reach.ts';
import { commitTransactions } from '../world/transactions.ts';
import { GARBAGE } from './garbage.ts';

export interface ZooKeeperReplies {
  readonly protocol: 'zookeeper';
  readonly answerWord: (word: string) => string;
  /** The content of `/zookeeper/config`. */
  readonly configNode: string;
  /** Commits the transaction that opens or closes a session. Returns false if the server cannot commit. */
  readonly commitSession: () => boolean;
}

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';
/** `DataTree` logs the digest at each transaction whose zxid is a multiple of this number. */
const DIGEST_LOG_INTERVAL = 128;
/** A real server keeps 1,024 digests. The simulation keeps fewer, to save time. */
const DIGEST_LOG_LENGTH = 64;

/** `role` is null if the server does not serve clients. */
export function describeZooKeeper(
  world: World,
  member: Member,
  role: string | null,
  configNode: string,
): ZooKeeperReplies {
  function answerWord(word: string): string {
    const { server } = member;
    const failure = word === 'srvr' ? null : findUnreadableEvidence(world, 'digests', member);
    if (failure === 'garbage') return GARBAGE;
    if (failure === 'closed') return '';
    // The four-letter words need no login, but the server can be configured to reject them.
    const isRejected = findUnreadableEvidence(world, 'status', member) === 'rejected';
    if (isRejected || !world.digests.allowedWords.includes(word))
      return `${word} is not executed because it is not in the whitelist.\n`;
    if (server === null || role === null) return NOT_SERVING;
    // Under constant writes, no two requests see the same position.
    if (world.hasConstantWrites) commitTransactions(world, 1);
    if (word === 'mntr') return formatMetrics(world, server, role);
    return word === 'hash'
      ? formatDigestLog(world, member, server)
      : formatSrvr(world, member, server, role);
  }

  function commitSession(): boolean {
    if (role === 'standalone') return true;
    const canCommit = listWorking(world).includes(member);
    if (canCommit) commitTransactions(world, 1);
    return canCommit;
  }

  return { protocol: 'zookeeper', answerWord, configNode, commitSession };
}

function formatZxid({ epoch, counter }: Position): string {
  return epoch.toString(16) + counter.toString(16).padStart(8, '0');
}

function formatSrvr(world: World, member: Member, server: Server, role: string): string {
  const version =
    world.system.name === 'zookeeper'
      ? 'Zookeeper version: 3.9.3'
      : 'ClickHouse Keeper version: v25.8.1.1';
  const nodeCount = hasFault(world, 'diverged', member) ? 7 : 5;
  return `${version}\nLatency min/avg/max: 0/0.0/0\nReceived: 2\nSent: 1\nConnections: 1\nOutstanding: 0\nZxid: 0x${formatZxid(server.position)}\nMode: ${role}\nNode count: ${nodeCount}\n`;
}

/** The Prometheus metrics provider prints every value as a Java double. */
function formatMetrics({ digests }: World, { mismatchCount }: Server, role: string): string {
  const count = digests.printsDoubles ? `${mismatchCount}.0` : String(mismatchCount);
  return `zk_version\t3.9.3\nzk_server_state\t${role}\nzk_digest_mismatches_count\t${count}\n`;
}

/** The log is empty until the server has applied a transaction with a suitable zxid since its start. */
function formatDigestLog(world: World, member: Member, { position, appliedCount }: Server): string {
  const last = position.counter - (position.counter % DIGEST_LOG_INTERVAL);
  const difference = hasFault(world, 'diverged', member) ? 1 : 0;
  return Array.from({ length: DIGEST_LOG_LENGTH }, (_, age) => last - age * DIGEST_LOG_INTERVAL)
    .filter((counter) => counter > Math.max(0, position.counter - appliedCount))
    .reverse()
    .map((counter) => {
      const digest = world.digests.areEnabled ? 7_000_000_000 + 2 * counter + difference : 0;
      return `${formatZxid({ ...position, counter })}: ${digest}\n`;
    })
    .join('');
}
