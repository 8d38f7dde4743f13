/** Starts, kills and resumes the real qualification, whose checks are shell scripts here. */
import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import {
  appendFileSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { eventually } from '../../support/eventually.ts';
import { buildTestProgramArguments, waitForExit } from '../../support/programs.ts';
import { describeCommit } from './commit.ts';

const TIMEOUT_MS = 60_000;
/** Like the test node, the service leaves its session, and outlives the process that started it. */
const HANG = 'echo before the kill; setsid sleep 300 & echo $! >service; exec sleep 300';

function createCheckout(t: TestContext, scripts: Readonly<Record<string, string>> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-qualify-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const read = (name: string): string => readFileSync(join(folder, name), 'utf8');
  const write = (files: Readonly<Record<string, string>>): void => {
    for (const [name, content] of Object.entries(files)) writeFileSync(join(folder, name), content);
  };
  write({ a: 'true', b: 'true', c: 'true', commit: 'first', version: '1.0.0', ...scripts });
  const start = (...args: string[]) => {
    write({ events: '', service: '' });
    const argv = [...buildTestProgramArguments('extended/qualify/fake-run.ts'), folder, ...args];
    const env = { ...process.env, CI: 'true', QUORUM_CLUSTER_SETUPS: 'etcd' };
    const child = spawn(process.execPath, argv, { env });
    const ended = Promise.all([waitForExit(child), text(child.stdout), text(child.stderr)]).then(
      ([exit, out, error]) => ({ exit, out, error, events: read('events').trim().split('\n') }),
    );
    return { child, ended };
  };
  /** Starts a run, and returns when a script has started its service. */
  const startUntilHang = async () => {
    const started = start();
    const service = await eventually({
      what: 'the service has started',
      withinMs: TIMEOUT_MS,
      check: () => Number(read('service')) || null,
    });
    return { ...started, service };
  };
  return { folder, read, write, startUntilHang, run: (...args: string[]) => start(...args).ended };
}

/** A zombie has no command line. */
function isRunning(pid: number): boolean {
  return existsSync(`/proc/${pid}`) && readFileSync(`/proc/${pid}/cmdline`).length > 0;
}

const skip = process.platform !== 'linux' && 'the qualification needs Linux';

describe('the qualification', { skip, concurrency: 2 }, () => {
  it('ends only its own leftovers after SIGKILL, and continues with the killed check', async (t) => {
    const checkout = createCheckout(t, { b: HANG });
    const { child, ended, service } = await checkout.startUntilHang();
    const bystander = spawn('sleep', ['300']);
    t.after(() => bystander.kill());
    child.kill('SIGKILL');
    await ended;
    assert.ok(isRunning(service));
    appendFileSync(join(checkout.folder, 'journal.jsonl'), '{"event":"end');

    checkout.write({ b: 'echo after the kill', commit: 'second' });
    const { exit, out, events } = await checkout.run();
    assert.deepEqual([exit, events], [0, ['stop b', 'build', 'run b', 'run c']]);
    assert.deepEqual([isRunning(service), isRunning(bystander.pid ?? 0)], [false, true]);
    assert.match(out, /^\| a \| passed \| first \|.*\n\| b \| passed \| second \|/m);
    assert.equal(checkout.read('results/logs/b.1.log'), 'before the kill\n');
    assert.equal(checkout.read('results/logs/b.2.log'), 'after the kill\n');
  });

  it('records no failure for SIGTERM, and postpones a check that is interrupted twice', async (t) => {
    const checkout = createCheckout(t, { a: HANG });
    for (const log of ['a.1.log', 'a.2.log']) {
      const { child, ended, service } = await checkout.startUntilHang();
      child.kill('SIGTERM');
      const { exit, out } = await ended;
      assert.deepEqual([exit, isRunning(service)], [3, false]);
      assert.ok(out.includes(`| a | pending |  |  | Started without a result: logs/${log} |`), out);
    }
    checkout.write({ a: 'true' });
    assert.deepEqual((await checkout.run()).events, ['build', 'run b', 'run c', 'run a']);
  });

  it('refuses a second run in the same folder, and leaves the first one alone', async (t) => {
    const checkout = createCheckout(t, { a: HANG });
    const { child, ended, service } = await checkout.startUntilHang();
    const { exit, error } = await checkout.run();
    const wasRunning = isRunning(service);
    child.kill('SIGTERM');
    await ended;
    assert.deepEqual([exit, wasRunning], [2, true]);
    assert.match(error, /another qualification is using/);
  });

  it('repeats a check that could not run, but a failure or a pass only on request', async (t) => {
    const checkout = createCheckout(t, { b: 'false', c: 'exit 77' });
    assert.equal((await checkout.run()).exit, 1);
    checkout.write({ b: 'true', c: 'true', commit: 'fix' });
    const resumed = await checkout.run();
    assert.deepEqual([resumed.exit, resumed.events], [1, ['build', 'run c']]);
    const repaired = await checkout.run('--failed');
    assert.deepEqual([repaired.exit, repaired.events], [0, ['build', 'run b']]);
    assert.deepEqual((await checkout.run('--again', 'a', 'b')).events, ['build', 'run a']);
  });

  it('remembers a selection that it had no time to run again', async (t) => {
    const checkout = createCheckout(t);
    await checkout.run();
    checkout.write({ commit: 'fix' });
    assert.equal((await checkout.run('--again', '--minutes=1e-9', 'a', 'c')).exit, 3);
    assert.deepEqual((await checkout.run()).events, ['build', 'run a', 'run c']);
  });

  it('shows a commit that changed under a check, and passes on no variable that narrows a test', async (t) => {
    const { out, events } = await createCheckout(t, {
      a: 'printf second >commit',
      b: 'test -z "$CI$QUORUM_CLUSTER_SETUPS"',
    }).run();
    assert.deepEqual(events, ['build', 'run a', 'build', 'run b', 'run c']);
    assert.match(out, /^\| a \| passed \| first, changed to second \|.*\n\| b \| passed \|/m);
  });

  it('continues on another machine from the journal alone, which holds no output', async (t) => {
    const first = createCheckout(t, { a: 'echo private output', b: HANG });
    const { child, ended } = await first.startUntilHang();
    child.kill('SIGTERM');
    await ended;
    const journal = first.read('journal.jsonl');
    assert.doesNotMatch(journal, /private output/);
    assert.ok(!journal.includes(first.folder), journal);

    const { exit, events } = await createCheckout(t, { 'journal.jsonl': journal }).run();
    assert.deepEqual([exit, events], [0, ['build', 'run b', 'run c']]);
  });

  it('replaces the journal for a new release, but not for a table or a trial', async (t) => {
    const checkout = createCheckout(t);
    await checkout.run('a', 'b');
    const released = checkout.read('journal.jsonl');
    checkout.write({ version: '1.1.0' });
    assert.match((await checkout.run('--table')).out, /0 passed, 3 pending/);
    assert.equal((await checkout.run(`--results=${join(checkout.folder, 'trial')}`)).exit, 0);
    assert.equal(checkout.read('journal.jsonl'), released);

    assert.deepEqual((await checkout.run('a')).events, ['build', 'run a']);
    assert.doesNotMatch(checkout.read('journal.jsonl'), /1\.0\.0|"check":"b"/);
  });

  it('refuses a word that selects nothing', async (t) => {
    const { exit, error } = await createCheckout(t).run('a', 'typo');
    assert.equal(exit, 2);
    assert.match(error, /"typo"/);
  });
});

const lacksGit = spawnSync('git', ['--version']).error !== undefined && 'git is missing';

function createRepository(t: TestContext) {
  const { folder, write } = createCheckout(t);
  const git = (...args: string[]): string =>
    execFileSync('git', ['-c', 'user.name=test', '-c', 'user.email=test@example.com', ...args], {
      cwd: folder,
      encoding: 'utf8',
    });
  /** Commits all files, and returns the commit's short name. */
  const commitAll = (): string => {
    git('add', '.');
    git('commit', '--quiet', '--no-gpg-sign', '--message=change');
    return git('rev-parse', 'HEAD').slice(0, 8);
  };
  git('init', '--quiet');
  return {
    write,
    commitAll,
    describe: () => describeCommit(folder, join(folder, 'journal.jsonl')),
  };
}

it('each state of uncommitted changes has its own name', { skip: lacksGit }, (t) => {
  const repository = createRepository(t);
  const commit = repository.commitAll();
  const names = [{}, { a: 'changed' }, { added: 'one' }, { added: 'two' }].map((files) => {
    repository.write(files);
    return repository.describe();
  });
  assert.equal(names[0], commit);
  assert.equal(new Set(names).size, names.length);
});

it('a new, changed or committed journal leaves the name of the commit as it is', {
  skip: lacksGit,
}, (t) => {
  const repository = createRepository(t);
  const commit = repository.commitAll();
  for (const text of ['new', 'changed']) {
    repository.write({ 'journal.jsonl': text });
    assert.equal(repository.describe(), commit);
    repository.commitAll();
    assert.equal(repository.describe(), commit);
  }
  repository.write({ a: 'changed', 'journal.jsonl': 'again' });
  const fix = repository.commitAll();
  assert.equal(repository.describe(), fix);
});
