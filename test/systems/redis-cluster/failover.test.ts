import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { CLUSTER_FAILOVER } from '../../../src/systems/redis-cluster/failover/failover.ts';
import { serveRedis } from '../../agent/evidence/server/fake-servers.ts';
import { createDependencies, FAILURES } from '../../cli/rollout/handover/faults.ts';
import type { Fault } from '../redis-sentinel/fake-sentinels.ts';

const PODS = {
  primary: 'db-0',
  partner: 'db-3',
  replicas: ['db-3'],
  voters: ['db-0', 'db-1', 'db-2'],
};
const NODES = [
  'master - 0 0 1 connected 0-5460',
  'master - 0 0 2 connected 5461-10922',
  'master - 0 0 3 connected 10923-16383',
  'slave n0 0 0 1 connected',
];

/** Runs the failover once for each command that it sends, and makes only that command fail. */
async function failEachCommand(t: TestContext, failure: Fault, openSlot = '') {
  const runs: { command: string | undefined; kind: string; failovers: number }[] = [];
  let commands: string[] = [];
  let failovers = 0;

  function execute(command: string, self: number): string {
    if (command === 'CLUSTER FAILOVER') failovers += 1;
    const isMaster = self !== (failovers === 0 ? 3 : 0);
    if (command.startsWith('INFO'))
      return `redis_version:6.2.14\r\nrole:${isMaster ? 'master' : 'slave'}\r\nmaster_link_status:up\r\nmaster_repl_offset:14\r\nslave_repl_offset:14\r\n`;
    if (command === 'CLUSTER NODES')
      return NODES.map((state, at) => {
        const own = `myself,${state}${at === 1 ? openSlot : ''}`;
        return `n${at} 10.96.6.1${at}:6379@16379 ${at === self ? own : state}`;
      }).join('\n');
    return ['CLUSTER FAILOVER', 'CLIENT UNPAUSE'].includes(command) ? '+OK' : '-ERR';
  }

  const ports = await Promise.all(
    NODES.map((_, at) =>
      serveRedis(t, (command) =>
        commands.push(command) === runs.length + 1
          ? failure(command, () => execute(command, at), at)
          : execute(command, at),
      ),
    ),
  );
  do {
    commands = [];
    failovers = 0;
    const { kind } = await CLUSTER_FAILOVER.run(PODS, createDependencies(ports));
    runs.push({ command: commands[runs.length], kind, failovers });
  } while (commands.length >= runs.length);
  return runs;
}

for (const [name, failure] of Object.entries(FAILURES)) {
  test(`a ${name} at any command of a Cluster failover neither repeats it nor misreports it`, async (t) => {
    const runs = await failEachCommand(t, failure);
    for (const { command, kind, failovers } of runs) {
      assert.equal(failovers, kind === 'moved' ? 1 : 0, command);
      if (name === 'lost reply') assert.equal(kind, 'moved', command);
    }
    for (const step of ['CLUSTER NODES', 'CLUSTER FAILOVER', 'CLIENT UNPAUSE'])
      assert.ok(
        runs.some(({ command }) => command === step),
        step,
      );
  });

  test(`a ${name} at any command does not hide a slot that another master imports`, async (t) => {
    const runs = await failEachCommand(t, failure, ' [3168-<-n0]');
    assert.deepEqual(
      runs.filter(({ failovers }) => failovers > 0),
      [],
    );
    assert.equal(runs.at(-1)?.kind, 'refused');
  });
}
