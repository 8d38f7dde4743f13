// Runs the remedy for a corrupt commit log, as it is printed, with a damaged record on every replica.
import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { buildTestProgramCommand, run } from '../../../support/programs.ts';
import { createEnsemble } from '../harness/ensemble.ts';
import { getMember, type Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { type Place, waitUntil } from '../harness/system.ts';
import { fetchCassandra } from '../systems/cassandra/cassandra.ts';
import { CONSISTENCY, THREE_REPLICAS } from '../systems/cassandra/protocol.ts';
import { waitForLoggedRemedy } from './shared/logged-remedy.ts';

const skip = await checkRequirements(NEEDS.jvm);

const ROWS = Array.from({ length: 100 }, (_, index) => `row-${index}-written`);

/** The server then syncs each write before it acknowledges it. */
async function useBatchSync({ directory }: Place): Promise<void> {
  const path = join(directory, 'cassandra.yaml');
  const config = await readFile(path, 'utf8');
  await writeFile(path, config.replace(/periodic\ncommitlog_sync_period.*/, 'batch'));
}

async function damageRow({ directory }: Place, row: string): Promise<void> {
  const folder = join(directory, 'data/commitlog');
  for (const name of await readdir(folder)) {
    const segment = await readFile(join(folder, name));
    const offset = segment.indexOf(row);
    if (offset < 0) continue;
    segment.write('X', offset);
    return writeFile(join(folder, name), segment);
  }
  assert.fail(`no segment has ${row}`);
}

function query(
  { pod, fabric }: Member,
  consistency: number,
  ...statements: readonly string[]
): Promise<string> {
  const args = [pod.address, String(consistency), ...statements];
  const client = buildTestProgramCommand('extended/lab/systems/cassandra/query.ts', ...args);
  return run('ip', ['netns', 'exec', fabric.namespace, ...client]);
}

/** Repeats the statements until all three nodes have executed them. */
async function apply(member: Member, ...statements: readonly string[]): Promise<void> {
  await waitUntil(`${statements[0]}`, () =>
    query(member, CONSISTENCY.all, ...statements).then(() => true),
  );
}

test('the remedy for corrupt commit logs loses no write that a replica can still read', {
  skip,
}, async (t) => {
  const cassandra = await fetchCassandra(['commitlog_segment_size: 1MiB']);
  let jvmOptions: readonly string[] = [];
  const ensemble = await createEnsemble({
    ...cassandra,
    prepare: (place) => cassandra.prepare(place).then(() => useBatchSync(place)),
    start: (place) => cassandra.startWith(place, jvmOptions),
  });
  const { members } = ensemble;
  const first = getMember(ensemble, 0);
  const stopAll = () => Promise.all(members.map(({ server }) => server.stop('SIGKILL')));
  const startAll = () => Promise.all(members.map(({ server }) => server.start()));
  async function waitUntilServing(): Promise<void> {
    for (const member of members)
      await waitUntil('the node serves', () => cassandra.isServing(member));
  }
  t.after(() => stopAll().then(() => ensemble.stop()));

  await startAll();
  await waitUntilServing();
  await apply(
    first,
    `CREATE KEYSPACE IF NOT EXISTS k ${THREE_REPLICAS}`,
    'CREATE TABLE IF NOT EXISTS k.rows (name text PRIMARY KEY)',
    'CREATE TABLE IF NOT EXISTS k.filler (id int PRIMARY KEY, value text)',
  );
  await apply(first, ...ROWS.map((row) => `INSERT INTO k.rows (name) VALUES ('${row}')`));
  // Cassandra tolerates errors in its newest segment, so these writes start another one.
  const filler = `INSERT INTO k.filler (id, value) VALUES (1, '${'x'.repeat(100_000)}')`;
  await apply(first, ...Array.from({ length: 12 }, () => filler));
  await stopAll();
  for (const member of members) await damageRow(member, `row-${10 + member.pod.index}-written`);

  await first.server.start();
  const remedy = await waitForLoggedRemedy(first, {
    profile: 'cassandra',
    logName: 'cassandra.log',
    code: 'corrupt-commit-log',
  });
  await stopAll();
  const [, option = '', repair = ''] =
    /Back up the commitlog directory.* once with (-D\S+),.* Run nodetool (.+?) when/.exec(remedy) ??
    assert.fail(remedy);
  for (const { directory } of members)
    await run('cp', ['-a', join(directory, 'data/commitlog'), join(directory, 'backup')]);
  jvmOptions = [option];
  await startAll();
  await waitUntilServing();
  jvmOptions = [];
  for (const { server } of members) {
    await server.stop('SIGTERM');
    await server.start();
    await waitUntilServing();
  }
  await apply(first, "SELECT name FROM k.rows WHERE name = 'none'");
  await cassandra.runNodetool(first, repair);
  for (const member of members) {
    const count = await query(member, CONSISTENCY.one, 'SELECT count(*) FROM k.rows');
    assert.equal(Number(count), ROWS.length);
  }
});
