// With `leave_on_terminate`, a replaced Consul server serves for some seconds before it votes again.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { listens, row } from '../../agent/connections/rows.ts';
import { fileText } from '../../agent/sockets/kernel-text.ts';
import { type FakeMember, runRollout, writeProcFolder } from './fake-rollout.ts';

const LEADER = '10.96.6.12';
const FOLLOWERS = ['10.96.6.10', '10.96.6.11'];
const ADDRESSES = [...FOLLOWERS, LEADER];

function listServers(t: TestContext, nonVoter?: string, raftCode = 200): FakeMember[] {
  const servers = ADDRESSES.map((address, at) => ({
    Address: `${address}:8300`,
    Voter: `zookeeper-${at}` !== nonVoter,
  }));
  const respond = (code: number, body: unknown) =>
    `HTTP/1.1 ${code} \r\nconnection: close\r\n\r\n${JSON.stringify(code === 200 ? body : 'denied')}`;
  return ADDRESSES.map((address) => {
    const connections = [40000, 40001].flatMap((port) =>
      address === LEADER
        ? FOLLOWERS.map((peer) => row(`${LEADER}:${port}`, `${peer}:8300`))
        : [row(`${address}:8300`, `${LEADER}:${port}`)],
    );
    return {
      address,
      reads: [
        writeProcFolder(t, [
          fileText([listens('*:8300'), listens('*:8500'), ...connections]),
          fileText([]),
        ]),
      ],
      forward: {
        8500: (request) =>
          request.includes('/raft/')
            ? respond(raftCode, { Servers: servers })
            : respond(200, `${LEADER}:8300`),
      },
    };
  });
}

test('a rollout waits until a replaced Consul server votes again', async (t) => {
  const listMembers = (replaced: readonly string[]) => listServers(t, replaced.at(-1));
  assert.deepEqual(await runRollout({ listMembers }, ['--profile=consul']), {
    outcome: 'timeout',
    evicted: ['zookeeper-0'],
  });
  const { outcome, evicted } = await runRollout(
    { listMembers, listSettledMembers: () => listServers(t) },
    ['--profile=consul'],
  );
  assert.deepEqual([outcome, evicted.length], ['complete', 3]);
});

test("a denied list of Consul's voters is a check that was not made", async (t) => {
  const lines: string[] = [];
  const scenario = {
    listMembers: () => listServers(t, undefined, 403),
    print: (line: string) => lines.push(line),
  };
  const args = ['--profile=consul', '--only=zookeeper-0'];
  assert.deepEqual(await runRollout(scenario, args), { outcome: 'status-unreadable', evicted: [] });
  const accepted = await runRollout(scenario, [...args, '--accept-risk=status-unreadable']);
  assert.equal(accepted.outcome, 'complete');
  for (const expected of [
    /assumes that every server votes/,
    /operator:read/,
    /has not been tested with Consul/,
    /nothing changes for 30 s/,
    /status-unreadable: .*which members vote/,
  ])
    assert.match(lines.join('\n'), expected);
  assert.equal(
    (await runRollout(scenario, ['--profile=consul', '--may-stop=zookeeper-0'])).outcome,
    'status-unreadable',
  );
});
