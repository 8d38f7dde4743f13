import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { buildProgram } from '../../support/built-program.ts';
import { waitForExit } from '../../support/programs.ts';
import { serveSentinels } from '../../systems/redis-sentinel/fake-sentinels.ts';
import { writeKubectl } from '../diagnose/kubectl-executable.ts';
import { buildCluster } from './fake-rollout.ts';

const built = buildProgram();
/** This kubectl fails if it leads a process group, as one does whose credential plugin needs the terminal. */
const NEEDS_TERMINAL = 'kill -0 -$$ 2>/dev/null && exit 1;';

for (const [signals, isOutputClosed, login] of [
  [['SIGINT', 'SIGINT', 'SIGQUIT', 'SIGTERM'], false, ''],
  [['SIGHUP', 'SIGHUP'], true, ''],
  [['SIGINT', 'SIGINT'], true, NEEDS_TERMINAL],
] as const) {
  test(`rollout completes a failover after ${signals.join(', ')}${login && ' if kubectl needs the terminal'}`, async (t) => {
    const pending = [...signals];
    // The sentinel reports the promotion only after the process group has received every signal.
    const servers = await serveSentinels(t, (command, execute, at) => {
      if (servers.state.master === 0 || !command.includes('GET-MASTER-ADDR') || at !== 0)
        return execute();
      const signal = pending.shift();
      if (signal === undefined || child.pid === undefined) return execute();
      if (isOutputClosed) for (const stream of [child.stdout, child.stderr]) stream.destroy();
      process.kill(-child.pid, signal);
      return [members[0]?.address ?? '', '6379'];
    });
    const members = servers.createMembers();
    const cases = members.map(
      ({ reads }, at) => `
  'exec zookeeper-${at}'*) cd '${reads?.[0]}/net' && cat tcp tcp6 snmp netstat ;;
  'port-forward pod/zookeeper-${at}'*) ${login} echo $$ >> "$DIR/pids"
    kill -0 -$$ 2>/dev/null && echo "detached $2" >> "$DIR/calls"
    echo 'Forwarding from 127.0.0.1:${servers.ports[at]} -> 1'; exec sleep 600 ;;`,
    );
    const { objects } = buildCluster({ listMembers: () => members });
    const kubectl = writeKubectl(t, { cases: cases.join(''), objects });
    const args = [
      'rollout',
      'sts/zookeeper',
      '--failover',
      '--yes',
      '--only=zookeeper-0',
      '--timeout=1m',
    ];
    const child = spawn(process.execPath, [built.path, ...args], {
      env: kubectl.environment,
      detached: true,
    });
    t.after(() => child.kill('SIGKILL'));
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', (text) => {
        output += text;
      });
    assert.equal(await waitForExit(child), 130, output);
    assert.deepEqual(servers.state, {
      master: 1,
      isPaused: false,
      isDemoted: true,
      isHarmed: false,
    });
    if (!isOutputClosed) assert.match(output, /first completes a failover.*interrupted/s);
    const calls = readFileSync(join(kubectl.folder, 'calls'), 'utf8');
    assert.doesNotMatch(calls, /^create --raw/m);
    assert.equal(calls.includes('detached pod/zookeeper-0'), login === '');
    await kubectl.assertNoChildRuns();
  });
}

test('rollout masks its password in the errors of the cluster', (t) => {
  const { folder, environment } = writeKubectl(t, {
    cases: "get*) echo 'error: s3cret-Value is wrong' >&2; exit 1 ;;",
  });
  const config = join(folder, 'login.yaml');
  writeFileSync(join(folder, 'password'), 's3cret-Value');
  writeFileSync(config, 'basic_auth: { username: default, password_file: password }');
  const { stderr } = built.run(
    ['rollout', 'sts/zookeeper', `--server-client-config=${config}`],
    environment,
  );
  assert.match(stderr, /\*\*\* is wrong/);
});

test('without a terminal, rollout prints its progress as lines, and --may-stop prints none', (t) => {
  const { environment } = writeKubectl(t, { cases: 'get*) exit 1 ;;' });
  const runRollout = (...args: string[]) =>
    built.run(['rollout', 'sts/zookeeper', ...args], environment).stderr;
  assert.match(runRollout(), /^quorum-probe: looking up \S+\n/);
  assert.doesNotMatch(runRollout('--may-stop=zookeeper-0'), /looking up/);
});
