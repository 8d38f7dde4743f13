/** Records the files of one real server, and damages copies of them. An earlier copy stands for a survivor that is behind. */
import assert from 'node:assert/strict';
import { mkdtemp, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { run } from '../../../../support/programs.ts';
import { randomNumbers } from '../../../../support/random.ts';
import { createEnsemble } from '../../harness/ensemble.ts';
import { getMember, type Member } from '../../harness/members.ts';
import { runInPod, type System, waitUntil } from '../../harness/system.ts';
import { getWorkspace } from '../../harness/workspace.ts';
import { etcd } from '../../systems/etcd/etcd.ts';
import { defineRedisCluster } from '../../systems/redis/redis.ts';
import { defineZooKeeper } from '../../systems/zookeeper/zookeeper.ts';
import { listPrintedSteps, runComparison } from './comparisons.ts';
import { createZnodes } from './znodes.ts';

const SEED = 142;
const POSITIONS_PER_KIND = 4;
export const BLOCK_BYTES = 512;

/** All names have the same length, so none contains another. */
export const WRITES = Array.from({ length: 300 }, (_, index) => `write-${1000 + index}`);
export const getName = (index: number): string => WRITES.at(index) ?? assert.fail();

/** The number of writes in each copy. */
export const STAGES = { farBehind: 100, oneBehind: WRITES.length - 1, current: WRITES.length };
export type Stages = Record<keyof typeof STAGES, string>;

type Damage = (content: Buffer, offset: number, random: () => number) => Buffer;

export function overwrite(content: Buffer, offset: number, bytes: ArrayLike<number>): Buffer {
  content.set(Uint8Array.from(bytes).subarray(0, content.length - offset), offset);
  return content;
}

const flipBit: Damage = (content, offset, random) =>
  overwrite(content, offset, [content.readUInt8(offset) ^ (1 << Math.floor(random() * 8))]);

const DAMAGE: Readonly<Record<string, Damage>> = {
  'a flipped bit': flipBit,
  'a block of random bytes': (content, offset, random) =>
    overwrite(
      content,
      offset,
      Array.from({ length: BLOCK_BYTES }, () => random() * 256),
    ),
  'a block of zeros': (content, offset) => overwrite(content, offset, Buffer.alloc(BLOCK_BYTES)),
  'a truncation': (content, offset) => content.subarray(0, offset),
};

export async function copyFolder(source: string): Promise<string> {
  const copy = await mkdtemp(join(getWorkspace().directory, 'files-'));
  await run('cp', ['-r', `${source}/.`, copy]);
  return copy;
}

export async function listFiles(folder: string, pattern: RegExp): Promise<string[]> {
  const names = await readdir(folder, { recursive: true });
  return names.filter((name) => pattern.test(name)).map((name) => join(folder, name));
}

/** Returns a copy of the folder in which `change` has replaced the content of the only file that matches. */
export async function changeCopy(
  source: string,
  file: RegExp,
  change: (content: Buffer) => Buffer,
): Promise<string> {
  const copy = await copyFolder(source);
  const [path = assert.fail(`no file matches ${file}`), ...others] = await listFiles(copy, file);
  assert.deepEqual(others, []);
  await writeFile(path, change(await readFile(path)));
  return copy;
}

export function damageName(source: string, file: RegExp, name: string): Promise<string> {
  return changeCopy(source, file, (content) => overwrite(content, content.indexOf(name), [0x58]));
}

export async function listMissingWrites(
  folder: string,
  names: readonly string[],
): Promise<string[]> {
  const logs = await Promise.all((await listFiles(folder, /^log\./)).map((path) => readFile(path)));
  return names.filter((name) => !logs.some((content) => content.includes(name)));
}

interface Recording {
  readonly system: System;
  /** The folder that the step asks the reader to copy, relative to the member's directory. */
  readonly folder: string;
  readonly write: (member: Member, names: readonly string[]) => Promise<void>;
}

/** Starts one server, and copies its files after each stage of the writes. */
export async function recordStages({ system, folder, write }: Recording): Promise<Stages> {
  const ensemble = await createEnsemble({ ...system, size: 1 });
  const member = getMember(ensemble, 0);
  let written = 0;
  const record = async (count: number): Promise<string> => {
    await write(member, WRITES.slice(written, count));
    written = count;
    return copyFolder(join(member.directory, folder));
  };
  try {
    await member.server.start();
    return {
      farBehind: await record(STAGES.farBehind),
      oneBehind: await record(STAGES.oneBehind),
      current: await record(STAGES.current),
    };
  } finally {
    await member.server.stop('SIGKILL');
    await ensemble.stop();
  }
}

export interface Subject extends Recording {
  readonly code: string;
  /** The file that has every write in order. */
  readonly log: RegExp;
  /** Further files that have the writes. */
  readonly otherFiles?: readonly RegExp[];
  /** True if the commands can add the later writes of a damaged copy to an intact one. */
  readonly joins?: true;
}

/** Adds a test for each kind of damage. Each runs the comparison up to sixteen times. */
export function testSeededDamage(subject: Subject, getStages: () => Stages): void {
  const { system, code, log, otherFiles = [] } = subject;
  const ifAhead = subject.joins ? 'join' : 'stop';
  const steps = listPrintedSteps(system.profile, code);
  for (const [index, [kind, damage]] of Object.entries(DAMAGE).entries()) {
    test(`no write is left behind after ${kind} at seeded positions`, async () => {
      const stages = getStages();
      const random = randomNumbers(SEED + index);
      let aheadCount = 0;
      for (const file of [log, ...otherFiles])
        for (let round = 0; round < POSITIONS_PER_KIND; round++) {
          let offset = 0;
          const damaged = await changeCopy(stages.current, file, (content) => {
            // Each position lies in another part of the file, without the padding at its end.
            const used = content.lastIndexOf('write-') + getName(0).length;
            offset = Math.floor((used * (round + random())) / POSITIONS_PER_KIND);
            return damage(content, offset, random);
          });
          const contents = await Promise.all(
            [log, ...otherFiles].map(async (one) =>
              readFile((await listFiles(damaged, one))[0] ?? ''),
            ),
          );
          for (const survivor of ['farBehind', 'oneBehind'] as const) {
            const lacking = WRITES.slice(STAGES[survivor]);
            if (!lacking.some((name) => contents.some((one) => one.includes(name)))) continue;
            aheadCount++;
            const { verdict, complete } = await runComparison(steps, {
              damaged: [damaged],
              intact: stages[survivor],
            });
            const place = `${file} at ${offset}, ${survivor}`;
            assert.ok(verdict === 'stop' || verdict === ifAhead, place);
            if (complete === undefined) continue;
            const kept = lacking.filter((name) => contents.some((one) => one.includes(name)));
            assert.deepEqual(
              await listMissingWrites(complete, [...WRITES.slice(0, STAGES[survivor]), ...kept]),
              [],
              place,
            );
          }
          await rm(damaged, { recursive: true });
        }
      assert.ok(aheadCount > 0);
    });
  }
}

async function runScript(member: Member, script: string, args: readonly string[]): Promise<void> {
  assert.notEqual(await runInPod(member, ['sh', '-ec', script, 'sh', ...args], 240), null);
}

export const REDIS: Subject = {
  system: {
    ...defineRedisCluster(0),
    prepare: ({ directory }) =>
      writeFile(
        join(directory, 'redis.conf'),
        `dir ${directory}\nappendonly yes\nappendfsync always\naof-timestamp-enabled yes\n`,
      ),
  },
  folder: 'appendonlydir',
  code: 'corrupt-append-only-file',
  log: /incr\.aof$/,
  // Every write changes the same key, so a list of the keys would show no difference.
  async write(member, names) {
    await waitUntil(
      'Redis serves',
      async () => (await runInPod(member, ['redis-cli', 'PING'])) === 'PONG\n',
    );
    await runScript(
      member,
      String.raw`printf 'SET key "\\x00\\xff\\n%s"\n' "$@" | redis-cli`,
      names,
    );
  },
};

export const ETCD_DATABASE = /snap\/db$/;

export const ETCD: Subject = {
  system: etcd,
  folder: 'data/member',
  code: 'corrupt-data',
  log: /\.wal$/,
  otherFiles: [ETCD_DATABASE],
  async write(member, names) {
    await waitUntil('etcd serves', () => etcd.isServing(member));
    await runScript(member, 'for name; do ETCDCTL_API=3 etcdctl put "$name" value; done', names);
    // A defragmentation commits the database first.
    await runScript(member, 'ETCDCTL_API=3 etcdctl defrag', []);
  },
};

export const ZOOKEEPER: Subject = {
  system: defineZooKeeper({ label: 'logs', server: { jvm: ['-Dzookeeper.preAllocSize=64'] } }),
  folder: 'data/version-2',
  code: 'corrupt-transaction-log',
  log: /^log\./,
  write: createZnodes,
  joins: true,
};
