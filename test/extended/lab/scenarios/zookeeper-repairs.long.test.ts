// Runs the whole repair of two damaged members. `comparisons.test.ts` has the other kinds of damage.
import assert from 'node:assert/strict';
import { readdir, readFile, rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { joinSentences } from '../../../../src/common/problems/steps.ts';
import { run } from '../../../support/programs.ts';
import { createEnsemble } from '../harness/ensemble.ts';
import { getMember, type Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';
import { compareCopies, listPrintedSteps, runComparison } from './shared/comparisons.ts';
import { waitForLoggedRemedy } from './shared/logged-remedy.ts';
import { createZnodes, listMissingZnodes } from './shared/znodes.ts';

const skip = await checkRequirements(NEEDS.ensemble);

const WRITES = Array.from({ length: 300 }, (_, index) => `write-${1000 + index}`);

const getFolder = ({ directory }: Member): string => join(directory, 'data/version-2');

async function listFiles(member: Member, kind: 'snapshot' | 'log'): Promise<string[]> {
  const names = await readdir(getFolder(member));
  return names.flatMap((name) =>
    name.startsWith(`${kind}.`) ? join(getFolder(member), name) : [],
  );
}

async function restart({ server }: Member): Promise<void> {
  await server.stop('SIGKILL');
  await server.start();
}

interface Incident {
  readonly code: string;
  readonly isSurvivorBehind: boolean;
  readonly snapCount: number;
  readonly damage: (member: Member) => Promise<void>;
}

/** Damages two members, and waits until their logs show it. The survivor was the first leader, so a new epoch follows its stop. */
async function stage(t: TestContext, { code, isSurvivorBehind, snapCount, damage }: Incident) {
  const jvm = [`-Dzookeeper.snapCount=${snapCount}`, '-Dzookeeper.preAllocSize=64'];
  const ensemble = await createEnsemble(defineZooKeeper({ label: code, server: { jvm } }));
  const { members } = ensemble;
  t.after(async () => {
    await Promise.all(members.map(({ server }) => server.stop('SIGKILL')));
    await ensemble.stop();
  });
  const damaged = [getMember(ensemble, 0), getMember(ensemble, 1)] as const;
  const survivor = getMember(ensemble, 2);
  await Promise.all([damaged[0], survivor].map(restart));
  await createZnodes(survivor, WRITES.slice(0, 1));
  await restart(damaged[1]);
  await createZnodes(damaged[1], WRITES.slice(1, 150));
  if (isSurvivorBehind) await survivor.server.stop('SIGKILL');
  await createZnodes(isSurvivorBehind ? damaged[0] : survivor, WRITES.slice(150));
  await Promise.all(damaged.map(({ server }) => server.stop('SIGKILL')));
  for (const member of damaged) await damage(member);
  await Promise.all((isSurvivorBehind ? members : damaged).map(restart));
  for (const member of damaged)
    await waitForLoggedRemedy(member, { profile: 'zookeeper', logName: 'zookeeper.log', code });
  const copies = { damaged: damaged.map(getFolder), intact: getFolder(survivor) };
  return { damaged, survivor, copies, steps: listPrintedSteps('zookeeper', code) };
}

async function damageLog(member: Member, name: string, length: number): Promise<void> {
  for (const path of await listFiles(member, 'log')) {
    const content = await readFile(path);
    const offset = content.indexOf(name);
    if (offset >= 0) await writeFile(path, content.fill('X', offset, offset + length));
  }
}

async function removeSnapshots(member: Member): Promise<void> {
  for (const path of await listFiles(member, 'snapshot')) await rm(path);
}

for (const incident of [
  { code: 'snapshot-missing', snapCount: 100, damage: removeSnapshots },
  {
    code: 'corrupt-transaction-log',
    snapCount: 100_000,
    // The server takes a destroyed block alone for the end of its log, so a wrong checksum precedes it.
    async damage(member: Member) {
      await damageLog(member, 'write-1050', 1);
      await damageLog(member, 'write-1080', 512);
    },
  },
]) {
  test(`${incident.code}: the joined folder restores every write beside a survivor that is behind`, {
    skip,
  }, async (t) => {
    const { damaged, survivor, copies, steps } = await stage(t, {
      ...incident,
      isSurvivorBehind: true,
    });
    const { verdict, output, complete = '' } = await runComparison(steps, copies);
    assert.equal(verdict, 'join', output);
    assert.match(joinSentences(steps), /After "join".*beside version-2 in the dataDir of db-0/);
    const [first, second] = damaged;
    await rename(getFolder(first), `${getFolder(first)}.backup`);
    await run('cp', ['-r', complete, getFolder(first)]);
    await run('chown', ['-R', `--reference=${getFolder(first)}.backup`, getFolder(first)]);
    await restart(first);
    for (const member of [first, survivor])
      assert.deepEqual(await listMissingZnodes(member, [...WRITES, 'unwritten']), ['unwritten']);
    await rename(getFolder(second), `${getFolder(second)}.backup`);
    await restart(second);
    assert.deepEqual(await listMissingZnodes(second, WRITES), []);
    for (const { directory } of [first, second, survivor])
      assert.doesNotMatch(
        await readFile(join(directory, 'zookeeper.log'), 'utf8'),
        /digest mismatch|Digests are not matching/,
      );
  });
}

test('two members with a damaged log copy every write from a survivor that is current', {
  skip,
}, async (t) => {
  const { damaged, copies, steps } = await stage(t, {
    code: 'corrupt-transaction-log',
    isSurvivorBehind: false,
    snapCount: 100_000,
    damage: (member) => damageLog(member, 'write-1200', 1),
  });
  assert.equal(await compareCopies(steps, copies), 'continue');
  assert.match(
    joinSentences(steps),
    /Move version-2 .* of db-0 to a backup folder.*Restart only db-0/,
  );
  for (const member of damaged) {
    await rename(getFolder(member), `${getFolder(member)}.backup`);
    await restart(member);
    assert.deepEqual(await listMissingZnodes(member, [...WRITES, 'unwritten']), ['unwritten']);
  }
});
