/** The child process of `forkMember`. It runs one stand-in follower on its parent's commands. */
import { readSync } from 'node:fs';
import { createClientHandler } from './client-port.ts';
import { createMember } from './member.ts';
import type { MemberRequest } from './member-process.ts';

const { id, address, settings } = JSON.parse(process.argv[2] ?? '');
const member = createMember(id, address, settings.ports, createClientHandler(settings));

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
