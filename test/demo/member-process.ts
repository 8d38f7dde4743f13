import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { buildTestProgramArguments } from '../support/programs.ts';
import type { ServerSettings } from './client-port.ts';
import type { Member } from './member.ts';

/** A stand-in member that runs in a child process, so that it can really hang. */
export interface FreezableMember extends Member {
  /** Blocks the process. The kernel keeps its connections open and queues incoming data. */
  freeze(): Promise<void>;
  unfreeze(): void;
}

export interface MemberRequest {
  readonly method: Exclude<keyof Member, 'id' | 'name' | 'address'> | 'freeze';
  readonly peer: Pick<Member, 'address'>;
}

export function forkMember(id: number, address: string, settings: ServerSettings): FreezableMember {
  const program = buildTestProgramArguments('demo/member-program.ts');
  const child = spawn(process.execPath, [...program, JSON.stringify({ id, address, settings })], {
    stdio: ['pipe', 'ignore', 'inherit', 'ipc'],
  });
  const exited = once(child, 'exit');

  /** Calls a method in the child. Calls must not overlap. */
  async function call(method: MemberRequest['method'], peer = { address }): Promise<void> {
    child.send({ method, peer } satisfies MemberRequest);
    const [response] = await Promise.race([once(child, 'message'), exited]);
    if (response !== method) throw new Error(`the process of zk-${id} exited unexpectedly`);
  }

  return {
    id,
    name: `zk-${id}`,
    address,
    start: () => call('start'),
    dialElection: (peer) => call('dialElection', peer),
    lead: () => call('lead'),
    follow: (leader) => call('follow', leader),
    waitForLeaderLoss: () => call('waitForLeaderLoss'),
    disconnect: () => call('disconnect'),
    freeze: () => call('freeze'),
    unfreeze: () => void child.stdin?.write('\n'),
    async stop() {
      child.kill('SIGKILL');
      await exited;
    },
  };
}
