// The refusals that protect data and writes, through the built program and a kubectl executable.
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { type TestContext, test } from 'node:test';
import type { Socket } from '../../../src/common/model/socket.ts';
import { listens } from '../../agent/connections/rows.ts';
import { serveTcp } from '../../agent/evidence/server/fake-servers.ts';
import { buildProgram } from '../../support/built-program.ts';
import { waitForExit } from '../../support/programs.ts';
import { startFakeZooKeeper } from '../../systems/zookeeper/status/fake-zookeeper.ts';
import { writeKubectl } from '../diagnose/kubectl-executable.ts';
import { buildCluster } from './fake-rollout.ts';
import { EPHEMERAL, listDeletedClaims, listMembers, PERSISTENT } from './stored-members.ts';

const built = buildProgram();

type Member = ReturnType<typeof listMembers>[number];

/** Resolves to the local ports that stand for the ports of a member's pod. */
type Forwarder = (member: Member, ordinal: number) => Promise<Record<number, number>>;

async function runRollout(
  t: TestContext,
  members: readonly Member[],
  args: readonly string[],
  {
    persistentvolumeclaims = [],
    forwardPorts,
  }: { persistentvolumeclaims?: object[]; forwardPorts?: Forwarder } = {},
) {
  const serveStatus: Forwarder = async ({ forward }) => ({
    2181: await serveTcp(t, (socket) => socket.once('data', () => socket.end(forward[2181]))),
  });
  const cases = await Promise.all(
    members.map(async (member, at) => {
      const forwards = Object.entries(await (forwardPorts ?? serveStatus)(member, at)).map(
        ([port, local]) => `
  'port-forward pod/zookeeper-${at} '*:${port}*)
    echo 'Forwarding from 127.0.0.1:${local} -> ${port}'; exec sleep 600 ;;`,
      );
      return `
  'exec zookeeper-${at}'*) cd '${member.reads[0]}/net' && cat tcp tcp6 snmp netstat ;;${forwards.join('')}`;
    }),
  );
  const { objects } = buildCluster({
    listMembers: () => members,
    objects: { persistentvolumeclaims },
  });
  const kubectl = writeKubectl(t, { cases: cases.join(''), objects });
  const child = spawn(
    process.execPath,
    [built.path, 'rollout', 'sts/zookeeper', '--timeout=20s', ...args],
    {
      env: kubectl.environment,
    },
  );
  t.after(() => child.kill('SIGKILL'));
  const [code, ...streams] = await Promise.all([
    waitForExit(child),
    text(child.stdout),
    text(child.stderr),
  ]);
  assert.doesNotMatch(readFileSync(join(kubectl.folder, 'calls'), 'utf8'), /^create --raw/m);
  return { code, output: streams.join('').replaceAll(/\s+/g, ' ') };
}

test('without a quorum, rollout evicts no pod whose data goes with it', async (t) => {
  const claimed = listMembers(t, PERSISTENT['a claim'], []);
  const [emptyDir, deleted, kept] = await Promise.all([
    runRollout(t, listMembers(t, EPHEMERAL['an emptyDir'], []), ['--yes']),
    runRollout(t, claimed, ['--yes'], { persistentvolumeclaims: listDeletedClaims(0, 1, 2) }),
    runRollout(t, claimed, ['--dry-run']),
  ]);
  assert.deepEqual([emptyDir.code, deleted.code, kept.code], [1, 1, 0]);
  assert.match(emptyDir.output, /last copy.*emptyDir.*--accept-risk=data-copy-missing/);
  assert.match(deleted.output, /last copy.*data-zookeeper-0 is being deleted/);
  assert.doesNotMatch(kept.output, /last copy|without data/);
});

test('in a mesh with slow elections, rollout does not start unless the leader stays', async (t) => {
  const ztunnel = [15001, 15006, 15008].map((port) => listens(`*:${port}`, 0));
  const members = listMembers(t, PERSISTENT['a claim'], [0, 1, 2], ztunnel);
  const [all, follower] = await Promise.all([
    runRollout(t, members, ['--yes']),
    runRollout(t, members, ['--dry-run', '--only=zookeeper-0']),
  ]);
  assert.match(all.output, /leader zookeeper-2 .*--accept-risk=slow-elections/);
  assert.deepEqual([all.code, follower.code], [1, 0], follower.output);
});

test("with ZooKeeper's default settings, a leader's stalled disk holds the stop of a follower", async (t) => {
  const mayStop = (isLogStalled: boolean, ...listeners: Socket[]) =>
    runRollout(
      t,
      listMembers(t, PERSISTENT['a claim'], [0, 1, 2], listeners),
      ['--may-stop=zookeeper-0'],
      {
        async forwardPorts(_, at) {
          const role = at === 2 ? { mode: 'leader', isLogStalled } : {};
          const { port, serveAdmin } = await startFakeZooKeeper(t, {
            allowList: ['srvr'],
            ...role,
          });
          return { 2181: port, 8080: await serveAdmin() };
        },
      },
    );
  const [stalled, healthy, foreign] = await Promise.all([
    mayStop(true, listens('*:8080')),
    mayStop(false, listens('*:8080')),
    mayStop(true, listens('*:8080', 4_242)),
  ]);
  assert.deepEqual(
    [stalled.code, healthy.code, foreign.code],
    [1, 0, 0],
    healthy.output + foreign.output,
  );
  assert.match(stalled.output, /may not stop.*zookeeper-2/);
  assert.doesNotMatch(healthy.output, /stalled disk/);
  assert.match(foreign.output, /Not checked:.*a stalled disk of zookeeper-1, zookeeper-2/);
});
