// Runs the comparison that each repair prints on damaged copies of the files of one real server.
import assert from 'node:assert/strict';
import { appendFile, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { before, describe, test } from 'node:test';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { getWorkspace } from '../harness/workspace.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';
import { compareCopies, listPrintedSteps, runComparison } from './shared/comparisons.ts';
import {
  BLOCK_BYTES,
  changeCopy,
  copyFolder,
  damageName,
  ETCD,
  ETCD_DATABASE,
  getName,
  listFiles,
  listMissingWrites,
  overwrite,
  REDIS,
  recordStages,
  STAGES,
  type Stages,
  type Subject,
  testSeededDamage,
  WRITES,
  ZOOKEEPER,
} from './shared/damaged-copies.ts';
import { createZnodes } from './shared/znodes.ts';

const skip = await checkRequirements([
  ...new Set([NEEDS.ensemble, NEEDS.redis, NEEDS.etcd].flat()),
]);

interface Suite {
  getStages(): Stages;
  compare(damaged: string, intact: string): Promise<string>;
}

/** Adds the tests that every comparison must pass. */
function testComparison(subject: Subject): Suite {
  const { system, code, log } = subject;
  const ifAhead = subject.joins ? 'join' : 'stop';
  const steps = listPrintedSteps(system.profile, code);
  const compare = (damaged: string, intact: string) =>
    compareCopies(steps, { damaged: [damaged], intact });
  let stages: Stages;
  before(async () => {
    stages = await recordStages(subject);
  });

  test('the repair continues if the survivor is current or ahead', async () => {
    for (const stage of [stages.current, stages.farBehind])
      assert.equal(
        await compare(await damageName(stage, log, getName(50)), stages.current),
        'continue',
      );
  });

  test('no member is emptied if the damage precedes the last write of a survivor that is behind', async () => {
    const damaged = await damageName(stages.current, log, getName(50));
    for (const survivor of [stages.farBehind, stages.oneBehind])
      assert.equal(await compare(damaged, survivor), ifAhead);
  });

  test('the comparison covers every intact copy, and names the one with every write', async () => {
    const { current, oneBehind, farBehind } = stages;
    // The second case has an intact copy that is ahead of the damaged one.
    for (const [damaged, behind] of [
      [current, farBehind],
      [farBehind, oneBehind],
    ] as const) {
      const { verdict, output } = await runComparison(steps, {
        damaged: [damaged],
        intact: [behind, current],
      });
      assert.equal(verdict, 'continue');
      assert.match(output, /^intact\/db-2 has every write/m);
    }
  });

  test('no member is emptied if one of several copies is ahead, or if a copy is missing', async () => {
    const empty = await mkdtemp(join(getWorkspace().directory, 'empty-'));
    const several = { damaged: [stages.current, stages.farBehind], intact: stages.oneBehind };
    assert.equal(await compareCopies(steps, several), ifAhead);
    for (const copies of [
      { damaged: [], intact: stages.current },
      { damaged: [empty], intact: stages.current },
      { damaged: [stages.current], intact: empty },
    ])
      assert.equal(await compareCopies(steps, copies), 'stop', JSON.stringify(copies));
  });

  return { getStages: () => stages, compare };
}

describe('Redis', { skip }, () => {
  const { log } = REDIS;
  const { getStages, compare } = testComparison(REDIS);
  testSeededDamage(REDIS, getStages);

  test('the repair stops if the last commands repeat, so that they show no position', async () => {
    const addIncrements = (count: number) =>
      changeCopy(getStages().current, log, (content) =>
        Buffer.concat([content, Buffer.from('*2\r\n$4\r\nINCR\r\n$1\r\nc\r\n'.repeat(count))]),
      );
    for (const [own, kept] of [
      [10, 9],
      [21, 20],
      [100, 30],
    ] as const)
      assert.equal(await compare(await addIncrements(own), await addIncrements(kept)), 'stop');
  });

  test('the repair stops if too few commands follow the base file', async () => {
    const short = await changeCopy(getStages().current, log, (content) =>
      content.subarray(0, content.indexOf('*3', content.indexOf(getName(2)))),
    );
    assert.equal(await compare(short, getStages().current), 'stop');
  });

  test('the last commands are those of the file with the highest number', async () => {
    const { current, farBehind } = getStages();
    const read = async (folder: string) => readFile((await listFiles(folder, log))[0] ?? '');
    const [all, start] = [await read(current), await read(farBehind)];
    const damaged = await changeCopy(current, log, () => Buffer.alloc(0));
    await appendFile(join(damaged, 'appendonly.aof.9.incr.aof'), start);
    await appendFile(join(damaged, 'appendonly.aof.10.incr.aof'), all.subarray(start.length));
    assert.equal(await compare(damaged, farBehind), 'stop');
    assert.equal(await compare(damaged, current), 'continue');
  });
});

describe('etcd', { skip }, () => {
  const [log, database] = [ETCD.log, ETCD_DATABASE];
  const { getStages, compare } = testComparison(ETCD);

  test('the repair stops if only the log or only the database has the last write', async () => {
    const { current, oneBehind } = getStages();
    for (const file of [log, database]) {
      const earlier = await readFile((await listFiles(oneBehind, file))[0] ?? '');
      assert.equal(
        await compare(await changeCopy(current, file, () => earlier), oneBehind),
        'stop',
      );
    }
  });

  test('the repair stops if the header of the database is damaged', async () => {
    const { current } = getStages();
    const damaged = await changeCopy(current, database, (content) => content.fill(0, 0, 8192));
    assert.equal(await compare(damaged, current), 'stop');
  });
});

describe('ZooKeeper', { skip }, () => {
  const { log } = ZOOKEEPER;
  const { getStages, compare } = testComparison(ZOOKEEPER);
  const steps = listPrintedSteps('zookeeper', 'corrupt-transaction-log');

  test('a destroyed block that the survivor has intact is no reason to stop', async () => {
    const { current, farBehind } = getStages();
    const damaged = await changeCopy(current, log, (content) =>
      overwrite(content, content.indexOf(getName(50)), Buffer.alloc(BLOCK_BYTES, 0xff)),
    );
    assert.equal(await compare(damaged, current), 'continue');
    assert.equal(await compare(damaged, farBehind), 'join');
  });

  test('a damaged record that no other copy has is never joined', async () => {
    const { current, farBehind } = getStages();
    const damaged = await damageName(current, log, getName(200));
    const { verdict, output } = await runComparison(steps, {
      damaged: [damaged],
      intact: farBehind,
    });
    assert.equal(verdict, 'stop');
    assert.match(output, /damaged\/db-0 has the zxid 0x\w+, but intact\/db-1 ends at 0x/);
    const other = await damageName(current, log, getName(50));
    const joined = await runComparison(steps, { damaged: [damaged, other], intact: farBehind });
    assert.deepEqual(
      await listMissingWrites(joined.complete ?? assert.fail(joined.output), WRITES),
      [],
    );
  });

  test('the comparison says so if its tool cannot start', async () => {
    const { current } = getStages();
    const broken = '#!/bin/sh\necho java: not found >&2; exit 127\n';
    const { verdict, output } = await runComparison(
      steps,
      { damaged: [current], intact: current },
      broken,
    );
    assert.equal(verdict, 'stop');
    assert.match(output, /zkTxnLogToolkit.sh fails on .*java: not found/);
  });

  /** A record has a checksum, a length, a header of 32 bytes that includes the zxid, and the length of the path. */
  const findLength = (content: Buffer, name: string) => content.indexOf(`/${name}`) - 40;

  for (const [kind, length] of [
    ['zero', 0],
    ['beyond the end of the file', 500_000],
    ['negative', -2],
  ] as const) {
    test(`the repair stops at a record whose length is ${kind}`, async () => {
      const damaged = await changeCopy(getStages().current, log, (content) => {
        content.writeInt32BE(length, findLength(content, getName(200)));
        return content;
      });
      assert.equal(await compare(damaged, getStages().farBehind), 'stop');
      // The server also starts with such a log, so the survivor can have the same damage.
      assert.equal(await compare(getStages().farBehind, damaged), 'stop');
    });
  }

  test('the repair stops if the zxid of the last record is damaged', async () => {
    const damaged = await changeCopy(getStages().current, log, (content) => {
      const start = findLength(content, getName(-1));
      content.writeBigInt64BE(1n, start + 16);
      return content.fill(0, start + 4 + content.readInt32BE(start) + 1);
    });
    assert.equal(await compare(damaged, getStages().current), 'stop');
  });

  test('the repair stops if the name of a snapshot or of an empty log is ahead', async () => {
    const { current } = getStages();
    const header = (await readFile((await listFiles(current, log))[0] ?? '')).subarray(0, 16);
    for (const name of ['snapshot.1000', 'log.1000']) {
      const damaged = await copyFolder(current);
      await writeFile(join(damaged, name), header);
      assert.equal(await compare(damaged, current), 'stop', name);
    }
  });
});

describe('ZooKeeper without snapshots', { skip }, () => {
  const steps = listPrintedSteps('zookeeper', 'snapshot-missing');
  let stages: Stages;
  before(async () => {
    // The server starts a new log after 50 to 100 transactions.
    const jvm = ['-Dzookeeper.preAllocSize=64', '-Dzookeeper.snapCount=100'];
    const system = defineZooKeeper({ label: 'snapshots', server: { jvm } });
    stages = await recordStages({ system, folder: 'data/version-2', write: createZnodes });
  });

  /** Returns a copy without its snapshots, and without the log that has the write `lost`. */
  async function loseFiles(source: string, lost?: string): Promise<string> {
    const copy = await copyFolder(source);
    for (const path of await listFiles(copy, /./))
      if (/snapshot\.\w+$/.test(path) || (lost && (await readFile(path)).includes(lost)))
        await rm(path);
    return copy;
  }

  test('the joined folder gets the logs of the member that has every later write', async () => {
    const damaged = [await loseFiles(stages.oneBehind), await loseFiles(stages.current)];
    const { verdict, complete = '' } = await runComparison(steps, {
      damaged,
      intact: stages.farBehind,
    });
    assert.equal(verdict, 'join');
    assert.deepEqual(await listMissingWrites(complete, WRITES), []);
  });

  test('logs with a gap are not joined', async () => {
    for (const lost of [getName(STAGES.farBehind - 1), getName(180)]) {
      const damaged = [await loseFiles(stages.current, lost)];
      assert.equal(await compareCopies(steps, { damaged, intact: stages.farBehind }), 'stop', lost);
    }
  });

  test('a member whose logs have a gap may be emptied only beside a survivor that is current', async () => {
    const damaged = [await loseFiles(stages.current, getName(180))];
    assert.equal(await compareCopies(steps, { damaged, intact: stages.farBehind }), 'stop');
    assert.equal(await compareCopies(steps, { damaged, intact: stages.current }), 'continue');
  });
});
