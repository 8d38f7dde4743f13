import assert from 'node:assert/strict';
import {
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  symlinkSync,
  utimesSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type TestContext, test } from 'node:test';
import type { Ensemble } from '../../../../src/common/model/settings.ts';
import {
  readMembersFile,
  waitUntilFileStopsChanging,
  watchMembersFile,
} from '../../../../src/systems/zookeeper/members/members-file.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { makeFifo } from '../../../support/pipe.ts';

const TWO = 'server.1=zk-0:2888:3888\nserver.2=zk-1:2888:3888\n';
const THREE = `${TWO}server.3=zk-2:2888:3888\n`;

function writeZooCfg(t: TestContext, text: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-members-'));
  t.after(() => rmSync(folder, { recursive: true, force: true }));
  writeFileSync(join(folder, 'zoo.cfg'), text);
  return join(folder, 'zoo.cfg');
}

/** Watches the file with a fake clock. */
async function startWatcher(path: string, handleError: (reason: string) => void = assert.fail) {
  let nowMs = 0;
  const watch = await watchMembersFile(path, 'zk-0', {
    clock: () => nowMs,
    onError: handleError,
    profile: zookeeper,
    givenPorts: [],
  });
  return {
    members: () => countMembers(watch.ensemble()),
    ensemble: watch.ensemble,
    /** Polls for `ms`, by default once a second as the agent does. */
    async polls(ms: number, intervalMs = 1_000) {
      for (const endMs = nowMs + ms; nowMs < endMs; nowMs += intervalMs) await watch.poll();
      await watch.poll();
    },
  };
}

function replace(path: string, text: string): void {
  writeFileSync(`${path}.new`, text);
  renameSync(`${path}.new`, path);
}

function countMembers(ensemble: Ensemble): number {
  return ensemble.kind === 'members' ? ensemble.members.length : -1;
}

test('a replaced file is reloaded immediately, as in a mounted ConfigMap', async (t) => {
  const path = writeZooCfg(t, TWO);
  const watcher = await startWatcher(path);
  assert.equal(watcher.members(), 2);
  replace(path, THREE);
  await watcher.polls(0);
  assert.equal(watcher.members(), 3);
});

test('a deleted or invalid file is reported once, and the previous members stay', async (t) => {
  const path = writeZooCfg(t, TWO);
  const reportedErrors: string[] = [];
  const watcher = await startWatcher(path, (reason) => reportedErrors.push(reason));
  rmSync(path);
  await watcher.polls(3_000);
  assert.equal(reportedErrors.length, 1);
  assert.match(reportedErrors[0] ?? '', /ENOENT/);
  writeFileSync(path, 'nothing of that kind\n');
  await watcher.polls(60_000);
  assert.equal(reportedErrors.length, 2);
  assert.equal(watcher.members(), 2);
  replace(path, THREE);
  await watcher.polls(3_000);
  assert.equal(watcher.members(), 3);
});

test('a file that is rewritten in place is applied once it stops changing', async (t) => {
  const path = writeZooCfg(t, TWO);
  const watcher = await startWatcher(path);
  writeFileSync(path, '');
  await watcher.polls(1_000);
  writeFileSync(path, THREE);
  await watcher.polls(1_000);
  assert.equal(watcher.members(), 2);
  await watcher.polls(2_000);
  assert.equal(watcher.members(), 3);
});

test('a half-written file never becomes a smaller ensemble', async (t) => {
  const path = writeZooCfg(t, THREE);
  const reportedErrors: string[] = [];
  const watcher = await startWatcher(path, (reason) => reportedErrors.push(reason));
  for (const half of [TWO.slice(0, -1), TWO.slice(0, 23), 'server.1=zk-0:2888:38']) {
    writeFileSync(path, half);
    // Each poll rereads the file, so the hour after the watcher's delays passes in larger steps.
    await watcher.polls(60_000);
    await watcher.polls(3_600_000, 60_000);
    assert.equal(watcher.members(), 3, half);
  }
  assert.equal(reportedErrors.length, 3);
  assert.match(reportedErrors[0] ?? '', /half-written/);
  writeFileSync(path, THREE.replace('zk-2', 'zk-9'));
  await watcher.polls(12_000);
  assert.deepEqual(watcher.ensemble(), (await readMembersFile(path, 'zk-0')).ensemble);
});

test('a complete, smaller list is applied after ten seconds', async (t) => {
  const path = writeZooCfg(t, THREE);
  const watcher = await startWatcher(path);
  writeFileSync(path, TWO);
  await watcher.polls(9_000);
  assert.equal(watcher.members(), 3);
  await watcher.polls(2_000);
  assert.equal(watcher.members(), 2);
});

test('a replaced file is applied even without a final line break', async (t) => {
  const path = writeZooCfg(t, THREE);
  const watcher = await startWatcher(path);
  replace(path, TWO.slice(0, -1));
  await watcher.polls(11_000);
  assert.equal(watcher.members(), 2);
});

test('a list with unwatched ports is reported, and the previous members stay', async (t) => {
  const path = writeZooCfg(t, TWO);
  const reportedErrors: string[] = [];
  const watcher = await startWatcher(path, (reason) => reportedErrors.push(reason));
  replace(path, `${TWO}server.3=zk-2:2890:3888\n`);
  await watcher.polls(5_000);
  assert.equal(watcher.members(), 2);
  assert.equal(reportedErrors.length, 1);
  assert.match(
    reportedErrors[0] ?? '',
    /quorum port 2890 is not among the monitored ports.*restart the quorum-probe sidecar/,
  );
});

test('a file without members is rejected at startup', async (t) => {
  await assert.rejects(startWatcher(writeZooCfg(t, '')), /members file .*zoo\.cfg/);
});

test('a special or oversized file is reported in one line and does not block', async (t) => {
  const path = writeZooCfg(t, TWO);
  for (const [place, expected] of [
    [() => makeFifo(path), /zoo\.cfg is a pipe; expected a regular file/],
    [() => mkdirSync(path), /zoo\.cfg is a folder; expected a regular file/],
    [() => symlinkSync('/dev/zero', path), /zoo\.cfg is a device; expected a regular file/],
    [
      () => writeFileSync(path, THREE + '#'.repeat(2 << 20)),
      /has 2\d* bytes, which exceeds the limit of 1048576/,
    ],
  ] as const) {
    const reportedErrors: string[] = [];
    replace(path, TWO);
    const watcher = await startWatcher(path, (reason) => reportedErrors.push(reason));
    rmSync(path);
    place();
    await watcher.polls(3_000);
    assert.equal(reportedErrors.length, 1);
    assert.match(reportedErrors[0] ?? '', expected);
    assert.equal(watcher.members(), 2);
    await assert.rejects(startWatcher(path), expected);
    rmSync(path, { recursive: true });
  }
});

test('nested symbolic links are followed, as in a mounted ConfigMap', async (t) => {
  const path = writeZooCfg(t, TWO);
  const folder = dirname(path);
  mkdirSync(join(folder, '..v1'));
  renameSync(path, join(folder, '..v1', 'zoo.cfg'));
  symlinkSync('..v1', join(folder, '..data'));
  symlinkSync('..data/zoo.cfg', path);
  assert.equal((await startWatcher(path)).members(), 2);
});

test('start-up waits until the file has been unchanged for two seconds', async (t) => {
  const path = writeZooCfg(t, TWO);
  const writtenMs = 1_800_000_000_000;
  const times = (ms: number) => utimesSync(path, ms / 1_000, ms / 1_000);
  const waited = async (startMs: number, rewrites: number): Promise<number> => {
    let nowMs = startMs;
    let left = rewrites;
    times(writtenMs);
    await waitUntilFileStopsChanging(path, {
      wallMs: () => nowMs,
      async pause(ms) {
        nowMs += ms;
        if (left > 0) times(nowMs);
        left -= 1;
      },
    });
    return nowMs - startMs;
  };
  assert.equal(await waited(writtenMs + 2_000, 0), 0);
  assert.equal(await waited(writtenMs + 500, 0), 1_500);
  assert.equal(await waited(writtenMs, 1), 4_000);
  assert.equal(await waited(writtenMs, 99), 10_000);
  assert.equal(await waited(writtenMs - 3_600_000, 0), 0);
});

test('start-up does not wait for a missing file', async (t) => {
  const path = writeZooCfg(t, TWO);
  rmSync(path);
  await waitUntilFileStopsChanging(path, { wallMs: () => 0, pause: () => assert.fail() });
});

/** Writes a new dynamic file and points zoo.cfg at it, as ZooKeeper does. */
function reconfigure(path: string, version: string, servers: string, serverPath = path): void {
  writeFileSync(`${path}.dynamic.${version}`, servers.trimEnd());
  replace(path, `tickTime=1000\nsyncLimit=2\ndynamicConfigFile=${serverPath}.dynamic.${version}\n`);
}

for (const suffix of ['', '.dynamic.100000000']) {
  test(`zoo.cfg${suffix} follows each reconfiguration without a delay`, async (t) => {
    const path = writeZooCfg(t, '');
    reconfigure(path, '100000000', TWO);
    const watcher = await startWatcher(`${path}${suffix}`);
    assert.equal(watcher.members(), 2);
    reconfigure(path, '10000000a', THREE);
    await watcher.polls(0);
    assert.equal(watcher.members(), 3);
    reconfigure(path, '200000001', TWO);
    await watcher.polls(0);
    assert.equal(watcher.members(), 2);
  });
}

test('a dynamic file is found next to zoo.cfg if the server mounts the volume elsewhere', async (t) => {
  const path = writeZooCfg(t, '');
  reconfigure(path, '100000000', THREE, join(dirname(path), 'server-mount', 'zoo.cfg'));
  const { ensemble } = await readMembersFile(path, 'zk-0');
  assert.equal(ensemble.members.length, 3);
  assert.deepEqual(ensemble.heartbeat, { everyMs: 500, timeoutMs: 2_000 });
});

test('a missing dynamic file is reported once and applied when it appears', async (t) => {
  const path = writeZooCfg(t, TWO);
  const errors: string[] = [];
  const watcher = await startWatcher(path, (reason) => errors.push(reason));
  replace(path, 'dynamicConfigFile=members.cfg\n');
  await watcher.polls(5_000);
  assert.deepEqual([watcher.members(), errors.length], [2, 1]);
  replace(join(dirname(path), 'members.cfg'), THREE.replaceAll(':', '\\:'));
  await watcher.polls(0);
  assert.deepEqual([watcher.members(), errors.length], [3, 1]);
});
