import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { SENTINEL_FAILOVER } from '../../../src/systems/redis-sentinel/failover/failover.ts';
import type { HandoverDependencies } from '../../../src/systems/shared/failover.ts';
import { createDependencies, FAILURES } from '../../cli/rollout/handover/faults.ts';
import { answerWith, editReplies, type Fault, serveSentinels } from './fake-sentinels.ts';

const PODS = {
  primary: 'db-0',
  partner: 'db-0',
  replicas: ['db-1', 'db-2'],
  voters: ['db-0', 'db-1', 'db-2'],
};
const PAUSE = 'CLIENT PAUSE 20000 WRITE';
const FAILOVER = 'SENTINEL FAILOVER main';
const STEPS = [
  PAUSE,
  FAILOVER,
  'REPLICAOF',
  'CLIENT KILL TYPE normal',
  'CLIENT KILL TYPE pubsub',
  'CLIENT UNPAUSE',
  'CONFIG REWRITE',
];
const WITHOUT_CONFIG = answerWith(/CONFIG/, "-ERR unknown command 'CONFIG'");

function denyFailoverAbort(valkeyVersion: string): Fault {
  const setVersion = editReplies(/redis_version/, `valkey_version:${valkeyVersion}\r\n$&`);
  return (command, ...rest) =>
    command.endsWith('watcher FAILOVER ABORT') ? 'no permissions' : setVersion(command, ...rest);
}

async function handOver(
  t: TestContext,
  fault?: Fault,
  overrides: Partial<HandoverDependencies> = {},
) {
  const { ports, ...servers } = await serveSentinels(t, fault);
  const outcome = await SENTINEL_FAILOVER.run(PODS, {
    ...createDependencies(ports),
    ...overrides,
  });
  return { outcome, ...servers };
}

const HARMLESS: readonly [string, Fault | undefined, Partial<HandoverDependencies>?][] = [
  ['a healthy ensemble', undefined],
  ['a restricted login', answerWith(/^(?:ACL|CLIENT LIST|SENTINEL REPLICAS)/, '-NOPERM')],
  ['one replica without a priority', editReplies(/priority:100/, 'priority:0', 2)],
  ['a user without transactions', answerWith(/watcher (?:MULTI|EXEC|CONFIG)/, 'no permissions')],
  ['a user without FAILOVER on Valkey 9.0.1', denyFailoverAbort('9.0.1')],
  [
    'a new name for SLAVEOF that the sentinels know',
    answerWith(/SLAVEOF/, '-ERR unknown command'),
    { acceptedRisks: ['command-renamed'] },
  ],
];

for (const [setup, fault, overrides] of HARMLESS) {
  test(`a Sentinel failover keeps the master paused until it is a replica, with ${setup}`, async (t) => {
    const { outcome, changes } = await handOver(t, fault, overrides);
    assert.deepEqual([outcome, changes], [{ kind: 'moved' }, STEPS]);
  });
}

const OBSTACLES: readonly [string, Fault, RegExp][] = [
  ['CONFIG is disabled', WITHOUT_CONFIG, /refused.*CONFIG is disabled/],
  [
    "the sentinels' user lacks a permission",
    answerWith(/watcher CLIENT KILL/, 'no permissions'),
    /refused.*may not run CLIENT KILL/,
  ],
  [
    "the sentinels' user may not finish a transaction",
    answerWith(/watcher EXEC/, 'no permissions'),
    /refused.*may not run EXEC/,
  ],
  [
    "the sentinels' user lacks FAILOVER on Valkey 9.0.0",
    denyFailoverAbort('9.0.0'),
    /refused.*may not run FAILOVER ABORT/,
  ],
  [
    'the login may not demote the master',
    answerWith(/^ACL|^REPLICAOF/, '-NOPERM'),
    /refused.*REPLICAOF with NOPERM/,
  ],
  [
    'the sentinels have another password',
    answerWith(/^SENTINEL/, '-NOAUTH'),
    /refused.*one ACL user/,
  ],
  ['Redis is too old', editReplies(/7\.0\.15/, '6.0.20'), /refused.*6\.2 or later/],
  [
    'no replica has a priority',
    editReplies(/priority:100/, 'priority:0'),
    /refused.*replica-priority 0/,
  ],
  [
    'another sentinel has a short timeout',
    editReplies(/^30000$/, '1500', 2),
    /refused.*db-2.*SENTINEL SET main down-after-milliseconds 5000/,
  ],
  ['the failover-timeout is short', editReplies(/^180000$/, '500'), /refused.*failover-timeout/],
  ['a replica lags', editReplies(/offset=14/, 'offset=7'), /postponed.*lags/],
  [
    'the master has been demoted',
    editReplies(/role:master/, 'role:slave'),
    /postponed.*working master/,
  ],
  [
    'another sentinel is failing over',
    editReplies(/^master$/, 'master,failover_in_progress', 1),
    /postponed.*db-1 does not regard/,
  ],
  [
    'the master is failing over',
    editReplies(/no-failover/, 'waiting-for-sync'),
    /postponed.*FAILOVER command/,
  ],
  ['the sentinel is in TILT mode', editReplies(/tilt:0/, 'tilt:1'), /postponed.*TILT/],
  [
    'the sentinel reaches no replica',
    editReplies(/^slave$/, 's_down,slave'),
    /postponed.*reaches no replica/,
  ],
  ['a candidate reports a broken link', editReplies(/^ok$/, 'err'), /postponed.*could promote/],
  [
    'the master does not list a candidate',
    editReplies(/slave1:.*/, ''),
    /postponed.*could promote/,
  ],
  [
    'a candidate cannot save',
    editReplies(/sentinel_tilt:0/, 'rdb_last_bgsave_status:err', 1),
    /postponed.*db-1.*MISCONF/,
  ],
];

for (const [condition, fault, expected] of OBSTACLES) {
  test(`a Sentinel failover changes nothing if ${condition}`, async (t) => {
    const { outcome, changes } = await handOver(t, fault);
    assert.match(JSON.stringify(outcome), expected);
    assert.deepEqual(changes, []);
  });
}

for (const [name, failure] of Object.entries(FAILURES)) {
  test(`a ${name} at any command of a Sentinel failover never resumes the writes of a replaced master`, async (t) => {
    const failedCommands: string[] = [];
    for (let position = 0; failedCommands.length === position; position += 1) {
      let count = 0;
      const { outcome, state } = await handOver(t, (command, execute, at) => {
        if (count++ !== position) return execute();
        failedCommands.push(command);
        return failure(command, execute, at);
      });
      const command = failedCommands[position];
      const description = JSON.stringify({ command, outcome, state });
      assert.equal(state.isHarmed, false, description);
      assert.equal(outcome.kind === 'moved', state.isDemoted, description);
      if (state.isPaused && !state.isDemoted) assert.match(description, /stays paused/);
      if (name === 'lost reply' || (name === 'lost request' && command !== FAILOVER))
        assert.deepEqual([outcome.kind, state.isPaused], ['moved', false], description);
    }
    for (const step of STEPS)
      assert.ok(
        failedCommands.some((command) => command.startsWith(step)),
        step,
      );
  });
}

/** Applies the fault from the command after `trigger`. */
function startAfter(trigger: string, fault: Fault): Fault {
  let hasStarted = false;
  return (command, execute, at) => {
    if (hasStarted) return fault(command, execute, at);
    hasStarted = command === trigger;
    return execute();
  };
}

test('a Sentinel failover resumes the writes if a replica stalls during the pause', async (t) => {
  const { changes } = await handOver(t, startAfter(PAUSE, editReplies(/offset=14/, 'offset=7')));
  assert.deepEqual(changes, [PAUSE, 'CLIENT UNPAUSE']);
});

test('no second failover is requested if the sentinels have promoted a replica by themselves', async (t) => {
  const { ports, state, changes } = await serveSentinels(t, (command, execute) => {
    if (command === PAUSE) state.master = 1;
    return execute();
  });
  const outcome = await SENTINEL_FAILOVER.run(PODS, createDependencies(ports));
  assert.deepEqual(
    [outcome.kind, changes, state.isHarmed],
    ['moved', STEPS.filter((step) => step !== FAILOVER), false],
  );
});

test('a Sentinel failover is not requested if the pause could end before it', async (t) => {
  let nowMs = 0;
  const slow = startAfter(PAUSE, (_, execute) => {
    nowMs += 6_000;
    return execute();
  });
  assert.deepEqual((await handOver(t, slow, { clock: () => nowMs })).changes, [
    PAUSE,
    'CLIENT UNPAUSE',
  ]);
});

test('a Sentinel failover finishes if its sentinel becomes unreachable', async (t) => {
  const fault = startAfter(FAILOVER, (command, execute, at) =>
    at === 0 && command.startsWith('SENTINEL') ? null : execute(),
  );
  assert.deepEqual((await handOver(t, fault)).changes, STEPS);
});

test('an interruption keeps a Sentinel failover from starting', async (t) => {
  assert.deepEqual((await handOver(t, undefined, { isInterrupted: () => true })).changes, []);
});
