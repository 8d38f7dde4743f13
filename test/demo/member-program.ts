/** The child process of `forkMember`. It runs one stand-in follower on its parent's commands. */
import { readSync } from 'node:fs';
import { createMember } from './member.ts';
import type { MemberRequest } from './member-process.ts';

const NOT_SERVING = 'This ZooKeeper instance is not currently serving requests\n';
const FOLLOWER = `Zookeeper version: 3.9.3-stand-in, built on 2024-10-17 23:21 UTC
Latency min/avg/max: 0/0.0/0
Received: 1
Sent: 1
Connections: 1
Outstanding: 0
Zxid: 0x100000000
Mode: follower
Node count: 5
`;

const { id, address, ports } = JSON.parse(process.argv[2] ?? '');
const member = createMember(id, address, ports, (hasLeader) =>
  hasLeader ? FOLLOWER : NOT_SERVING,
);

process.on('message', async ({ method, peer }: MemberRequest) => {
  if (method === 'freeze') {
    // Unlike SIGSTOP, a blocking read also ends if the parent dies, so no frozen process remains.
    process.send?.(method, () => readSync(0, Buffer.alloc(1)));
  } else {
    await member[method](peer);
    process.send?.(method);
  }
});
process.on('disconnect', () => process.exit());
