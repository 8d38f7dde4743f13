import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import type { TestEvent } from 'node:test/reporters';
import * as z from 'zod';
import {
  DEFAULT_PARTS,
  groupFilesByPart,
  mayNeedTools,
  PARTS,
  PURE,
  resolveTestPath,
  SCENARIOS,
} from './parts.ts';
import { filterSkips, formatSkips, report, summarize } from './report.ts';

test('a test file that no part lists belongs to the pure part', () => {
  const parts = groupFilesByPart([
    'new/thing.test.ts',
    'demo/new.test.ts',
    'agent/http/server.test.ts',
  ]);
  assert.deepEqual(parts.get(PURE), ['new/thing.test.ts']);
  assert.deepEqual(parts.get('demo'), ['demo/new.test.ts']);
  assert.deepEqual(parts.get('http'), ['agent/http/server.test.ts']);
});

test('every file that a part names exists, and each part has its files', () => {
  const parts = groupFilesByPart();
  for (const [name, { paths: holds }] of PARTS) {
    const files = parts.get(name) ?? [];
    for (const path of holds.filter((one) => one.endsWith('.test.ts'))) {
      assert.ok(files.includes(path), `${name} names ${path}`);
    }
  }
});

/** Lists the commands of the steps that .ci/run runs. */
function listCiCommands(): string[] {
  const [, names = ''] = /^steps=\((.*)\)$/m.exec(readFileSync('.ci/environment', 'utf8')) ?? [];
  const script = readFileSync('.ci/step', 'utf8');
  return names.split(' ').flatMap((name) => {
    const [, commands] = new RegExp(`^ +${name}\\)(.*?);;`, 'ms').exec(script) ?? [];
    assert.ok(commands !== undefined, `.ci/step has no step ${name}`);
    return commands.split('\n').map((command) => command.trim());
  });
}

test('every part has a script of its own', () => {
  const { scripts } = z
    .looseObject({ scripts: z.record(z.string(), z.string()) })
    .parse(JSON.parse(readFileSync('package.json', 'utf8')));
  for (const part of PARTS.keys()) assert.ok(scripts[`test:${part}`], part);
});

test('CI runs every part, and gives a network only to those that download', () => {
  const commands = listCiCommands();
  assert.ok(commands.includes('.ci/offline .ci/fresh npm test'));
  assert.ok(DEFAULT_PARTS.includes(PURE));
  for (const part of [...PARTS.keys()].filter((name) => name !== PURE)) {
    const command = commands.find((line) => line.split(/[ :]/).includes(part));
    assert.ok(command !== undefined, part);
    assert.equal(command.startsWith('.ci/offline '), !['image', 'cluster'].includes(part), part);
  }
});

test('the second run of the default parts includes each file that can skip a test', () => {
  for (const file of ['agent/http/tls.test.ts', 'demo/demo.test.ts', 'agent/sockets/live.test.ts'])
    assert.ok(mayNeedTools(file), file);
  assert.ok(!mayNeedTools('main.test.ts'));
});

for (const part of [PURE, SCENARIOS]) {
  test(`no test of the part ${part} needs a tool, because CI runs that part only without tools`, () => {
    const needingTools = groupFilesByPart()
      .get(part)
      ?.filter((file) =>
        /support\/(?:tools|isolated-network)\.ts/.test(readFileSync(resolveTestPath(file), 'utf8')),
      );
    assert.deepEqual(needingTools, []);
  });
}

test('a plain npm test covers the sidecar from the socket table to its endpoints', () => {
  const parts = groupFilesByPart();
  const files = DEFAULT_PARTS.flatMap((name) => parts.get(name) ?? []);
  for (const folder of ['sockets', 'connections', 'quorum', 'report', 'loop', 'http'])
    assert.ok(
      files.some((file) => file.startsWith(`agent/${folder}/`)),
      folder,
    );
  for (const file of ['agent/sockets/live.test.ts', 'serve/serve.test.ts'])
    assert.ok(files.includes(file), file);
});

test('files that share a process have no hook that would run for the tests of another file', () => {
  const parts = groupFilesByPart();
  const sharing = [...PARTS].filter(([, part]) => part.sharedBy !== undefined);
  for (const file of sharing.flatMap(([name]) => parts.get(name) ?? [])) {
    const hooks = /^(?:before|beforeEach|afterEach)\(/m.exec(
      readFileSync(resolveTestPath(file), 'utf8'),
    );
    assert.equal(hooks, null, file);
  }
});

const place = {
  nesting: 0,
  parentId: 0,
  testId: 1,
  tags: [],
  testNumber: 1,
  file: 'a.test.ts',
  line: 1,
  column: 1,
};

function started(name: string): TestEvent {
  return { type: 'test:start', data: { ...place, name } };
}

function passed(name: string, skip?: string): TestEvent {
  const details = { duration_ms: 1 };
  return {
    type: 'test:pass',
    data: { ...place, name, details, ...(skip === undefined ? {} : { skip }) },
  };
}

test('tests that are skipped for one reason are reported in one line', async () => {
  const skips = new Map<string, number>();
  const shown: TestEvent[] = [];
  async function* events(): AsyncGenerator<TestEvent> {
    yield* [started('runs'), passed('runs')];
    for (const name of ['one', 'two']) yield* [started(name), passed(name, 'no helm: fetch it')];
    yield* [started('last'), passed('last', 'no Chromium: install it')];
  }
  for await (const event of filterSkips(events(), skips)) shown.push(event);
  assert.deepEqual(shown, [started('runs'), passed('runs')]);
  assert.equal(
    formatSkips(skips),
    '2 tests skipped: no helm: fetch it\n1 test skipped: no Chromium: install it\n',
  );
});

test('a run prints each failure with its location and cause, and the totals', async () => {
  async function* events(): AsyncGenerator<TestEvent> {
    yield* [started('runs'), passed('runs'), started('breaks')];
    const error = Object.assign(new Error('1 test failed'), { cause: new Error('3 is not 4') });
    yield {
      type: 'test:fail',
      data: { ...place, name: 'breaks', details: { duration_ms: 1, error } },
    };
  }
  let text = '';
  for await (const part of summarize(events())) text += part;
  assert.match(text, /^FAILED breaks \(a\.test\.ts:1\)\n {2}Error: 3 is not 4\n/);
  assert.match(text, /\n1 tests passed and 1 failed in \d+ s\n {2}failed: breaks\n$/);
});

test('a run prints a failure whose cause has no prototype', async () => {
  async function* events(): AsyncGenerator<TestEvent> {
    const cause = Object.assign(Object.create(null), { message: '3 is not 4' });
    const error = Object.assign(new Error('1 test failed'), { cause });
    yield {
      type: 'test:fail',
      data: { ...place, name: 'breaks', details: { duration_ms: 1, error } },
    };
  }
  let text = '';
  for await (const part of summarize(events())) text += part;
  assert.match(text, /3 is not 4/);
});

test('a verbose run lists each test as text', async () => {
  async function* events(): AsyncGenerator<TestEvent> {
    const data = { ...place, name: 'works' };
    yield { type: 'test:start', data };
    yield { type: 'test:pass', data: { ...data, details: { duration_ms: 1 } } };
  }
  const parts = await Array.fromAsync(report(events(), true));
  assert.ok(parts.some((part) => typeof part === 'string' && part.includes('works')));
});
