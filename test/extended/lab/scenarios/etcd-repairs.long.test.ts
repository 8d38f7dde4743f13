// Runs the whole repair of members with a damaged log. `comparisons.test.ts` has the other kinds of damage.
import assert from 'node:assert/strict';
import { readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { hasAction } from '../../../../src/common/problems/steps.ts';
import { PRESENT } from '../../../common/problems/remedy-catalogue.ts';
import { createEnsemble } from '../harness/ensemble.ts';
import { getMember, type Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { runInPod, waitUntil } from '../harness/system.ts';
import { etcd, startEtcd } from '../systems/etcd/etcd.ts';
import { compareCopies, listPrintedSteps } from './shared/comparisons.ts';
import { waitForLoggedRemedy } from './shared/logged-remedy.ts';

const skip = await checkRequirements(NEEDS.etcd);

const CODE = 'corrupt-data';
const WRITES = Array.from({ length: 40 }, (_, index) => `write-${1000 + index}`);
let ensembleCount = 0;

function etcdctl(member: Member, args: string): Promise<string | null> {
  return runInPod(member, ['sh', '-c', `ETCDCTL_API=3 etcdctl ${args}`], 30);
}

/** Repeats a command, because etcd rejects it during an election, and for five seconds after a member has connected. */
function repeat(member: Member, args: string): Promise<void> {
  return waitUntil(`etcd accepts ${args}`, async () => (await etcdctl(member, args)) !== null);
}

async function write(member: Member, names: readonly string[]): Promise<void> {
  for (const name of names) await repeat(member, `put ${name} value`);
}

/** Starts the servers, and writes the first half of the keys. Later starts have the initial cluster state `existing`. */
async function startServers(t: TestContext, size: number) {
  let flags: string[] = [];
  const label = `repair-${ensembleCount++}`;
  const ensemble = await createEnsemble({
    ...etcd,
    label,
    size,
    start: (place) => startEtcd(place, { flags }),
  });
  t.after(async () => {
    await Promise.all(ensemble.members.map(({ server }) => server.stop('SIGKILL')));
    await ensemble.stop();
  });
  await Promise.all(ensemble.members.map(({ server }) => server.start()));
  for (const member of ensemble.members) await write(member, WRITES.slice(0, 1));
  await write(getMember(ensemble, 2), WRITES.slice(1, 20));
  flags = ['--initial-cluster-state=existing'];
  return {
    first: getMember(ensemble, 0),
    second: getMember(ensemble, 1),
    survivor: getMember(ensemble, 2),
  };
}

const getFolder = ({ directory }: Member): string => join(directory, 'data/member');

async function damageLogs(...members: Member[]): Promise<void> {
  await Promise.all(members.map(({ server }) => server.stop('SIGKILL')));
  for (const member of members) {
    const folder = join(getFolder(member), 'wal');
    const path = join(folder, (await readdir(folder)).find((name) => name.endsWith('.wal')) ?? '');
    const content = await readFile(path);
    const offset = content.indexOf('write-1010');
    await writeFile(path, content.fill('X', offset, offset + 1));
    await member.server.start();
    await waitForLoggedRemedy(member, { profile: 'etcd', logName: 'etcd.log', code: CODE });
  }
}

async function remove(member: Member, working: Member): Promise<void> {
  const list = (await etcdctl(working, 'member list')) ?? assert.fail();
  const line = list.split('\n').find((one) => one.includes(`//${member.pod.address}:`));
  await repeat(working, `member remove ${line?.split(',')[0]}`);
}

const formatAddition = ({ pod }: Member): string =>
  `member add ${pod.name} --peer-urls=http://${pod.address}:2380`;

async function startEmpty(member: Member, expected: readonly string[]): Promise<void> {
  await member.server.stop('SIGKILL');
  await rename(join(member.directory, 'data'), join(member.directory, 'data.backup'));
  await member.server.start();
  await repeat(member, 'endpoint health');
  const keys = await etcdctl(member, 'get --prefix --keys-only write-');
  assert.deepEqual(keys?.split('\n').filter(Boolean), expected);
}

test('two members with a damaged log copy every write from a survivor that is current', {
  skip,
}, async (t) => {
  const { first, second, survivor } = await startServers(t, 3);
  await write(survivor, WRITES.slice(20));
  await damageLogs(first, second);
  const copies = { damaged: [first, second].map(getFolder), intact: getFolder(survivor) };
  assert.equal(await compareCopies(listPrintedSteps('etcd', CODE), copies), 'continue');
  await startEmpty(first, WRITES);
  await remove(second, survivor);
  await repeat(survivor, formatAddition(second));
  await startEmpty(second, WRITES);
});

test('no member is emptied beside a survivor that is behind', { skip }, async (t) => {
  const { first, second, survivor } = await startServers(t, 3);
  await survivor.server.stop('SIGKILL');
  await write(first, WRITES.slice(20, 21));
  await damageLogs(first, second);
  await survivor.server.start();
  const copies = { damaged: [first, second].map(getFolder), intact: getFolder(survivor) };
  assert.equal(await compareCopies(listPrintedSteps('etcd', CODE), copies), 'stop');
});

test('a member of five can be registered again only while all others work', { skip }, async (t) => {
  const { first, second, survivor } = await startServers(t, 5);
  await second.server.stop('SIGKILL');
  await damageLogs(first);
  const state = { ...PRESENT, affected: ['db-0'], withoutData: ['db-0'] };
  assert.ok(!hasAction(listPrintedSteps('etcd', CODE, { ...state, stopped: ['db-1'] }), 'force'));
  assert.ok(hasAction(listPrintedSteps('etcd', CODE, state), 'force'));

  await remove(first, survivor);
  assert.match(
    (await etcdctl(survivor, `${formatAddition(first)} 2>&1 || true`)) ?? '',
    /unhealthy cluster/,
  );
  await second.server.start();
  await repeat(survivor, formatAddition(first));
  await startEmpty(first, WRITES.slice(0, 20));
});
