// Runs the repair for two members that have lost their snapshots, beside a survivor that is behind.
import assert from 'node:assert/strict';
import { readdir, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { run } from '../../support/programs.ts';
import { getReachableAddress } from '../harness/client.ts';
import { startEnsemble } from '../harness/ensemble.ts';
import { getMember, type Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { waitUntil } from '../harness/system.ts';
import { encodeCreate, encodeGetData } from '../systems/zookeeper/jute.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';
import { openSession, type Session } from '../systems/zookeeper/zookeeper-client.ts';
import { waitForLoggedRemedy } from './shared/logged-remedy.ts';

const skip = await checkRequirements(NEEDS.ensemble);

const PATHS = Array.from({ length: 400 }, (_, index) => `/write-${index}`);
const NODE_EXISTS = -110;

/** Repeats the requests until one session has completed them, because an election ends a session. */
function useSession(member: Member, use: (session: Session) => Promise<void>): Promise<void> {
  return waitUntil(`${member.pod.name} serves`, async () => {
    const session = await openSession(getReachableAddress(member), PORTS.client, 10_000);
    await use(session).finally(() => session.close());
    return true;
  });
}

function write(member: Member, paths: readonly string[]): Promise<void> {
  return useSession(member, async (session) => {
    for (const path of paths)
      assert.ok([0, NODE_EXISTS].includes(await session.request((xid) => encodeCreate(xid, path))));
  });
}

/** Lists the snapshots or the logs by the zxid in their names, oldest first. */
async function listFiles({ directory }: Member, kind: 'snapshot' | 'log') {
  const folder = join(directory, 'data/version-2');
  return (await readdir(folder))
    .filter((name) => name.startsWith(`${kind}.`))
    .map((name) => ({ folder, path: join(folder, name), zxid: BigInt(`0x${name.split('.')[1]}`) }))
    .sort((a, b) => Number(a.zxid - b.zxid));
}

/** Leaves the survivor behind, and deletes the snapshots of the others. A small snapCount gives each several logs. */
async function loseSnapshots(t: TestContext, label: string) {
  const ensemble = await startEnsemble(
    defineZooKeeper({ label, server: { jvm: ['-Dzookeeper.snapCount=50'] } }),
  );
  t.after(() => ensemble.stop());
  const damaged = [getMember(ensemble, 0), getMember(ensemble, 1)] as const;
  const survivor = getMember(ensemble, 2);
  await write(survivor, PATHS.slice(0, 150));
  await survivor.server.stop('SIGKILL');
  await write(damaged[0], PATHS.slice(150));
  await Promise.all(damaged.map(({ server }) => server.stop('SIGKILL')));
  for (const member of damaged)
    for (const { path } of await listFiles(member, 'snapshot')) await rm(path);
  await Promise.all(ensemble.members.map(({ server }) => server.start()));
  const logged = { profile: 'zookeeper', logName: 'zookeeper.log', code: 'snapshot-missing' };
  const [remedy = ''] = await Promise.all(damaged.map((one) => waitForLoggedRemedy(one, logged)));
  assert.match(remedy, /oldest log file.*is not higher than.*copy that snapshot.*start them/);
  const snapshot = (await listFiles(survivor, 'snapshot')).at(-1) ?? assert.fail();
  const continuesSnapshot = async (member: Member): Promise<boolean> =>
    ((await listFiles(member, 'log'))[0] ?? assert.fail()).zxid <= snapshot.zxid;
  return { damaged, survivor, snapshot, continuesSnapshot };
}

test('the snapshot of a survivor that is behind restores every write', { skip }, async (t) => {
  const { damaged, survivor, snapshot, continuesSnapshot } = await loseSnapshots(t, 'snapshots');
  for (const member of damaged) {
    assert.ok(await continuesSnapshot(member));
    await run('cp', ['-p', snapshot.path, join(member.directory, 'data/version-2')]);
    await member.server.stop('SIGKILL');
    await member.server.start();
  }
  for (const member of [...damaged, survivor]) {
    const missing = new Set(PATHS);
    await useSession(member, async (session) => {
      for (const path of PATHS)
        if ((await session.request((xid) => encodeGetData(xid, path))) === 0) missing.delete(path);
    });
    assert.deepEqual([...missing], [], member.pod.name);
  }
});

test('the snapshot is not copied to a member whose logs begin after it', { skip }, async (t) => {
  const { damaged, continuesSnapshot } = await loseSnapshots(t, 'snapshots-purged');
  for (const { path } of (await listFiles(damaged[0], 'log')).slice(0, -1)) await rm(path);
  assert.equal(await continuesSnapshot(damaged[0]), false);
});
