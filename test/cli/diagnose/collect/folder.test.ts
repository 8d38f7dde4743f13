import assert from 'node:assert/strict';
import {
  mkdirSync,
  readFileSync,
  renameSync,
  rmSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
  createTempFolder,
  loadCapturedCluster,
  runDiagnose,
  runDiagnoseWith,
} from '../fake-cluster.ts';

/** Saves a healthy ensemble to a new folder. */
async function saveHealthyEnsemble(t: Parameters<typeof createTempFolder>[0]): Promise<string> {
  const folder = join(createTempFolder(t), 'saved');
  const { code } = await runDiagnose(loadCapturedCluster('none-basic', 'healthy', 'healthy'), [
    'statefulset/zookeeper',
    '--save',
    folder,
  ]);
  assert.equal(code, 0);
  return folder;
}

/** Each case damages a saved folder and gives the expected message. */
const DAMAGE: readonly (readonly [string, (folder: string) => void, RegExp])[] = [
  [
    'a pod is missing',
    (folder) => rmSync(join(folder, 'pods/zookeeper-1'), { recursive: true }),
    /^UNKNOWN {2}the folder is damaged: pods\/zookeeper-1\/read-1\/net\/tcp is missing/,
  ],
  [
    'a socket table is truncated',
    (folder) => truncateSync(join(folder, 'pods/zookeeper-1/read-2/net/tcp6'), 700),
    /^UNKNOWN {2}the folder is damaged: pods\/zookeeper-1\/read-2\/net\/tcp6 is truncated: it has 700 of \d+ bytes$/,
  ],
  [
    'a socket table is empty',
    (folder) => truncateSync(join(folder, 'pods/zookeeper-1/read-2/net/tcp'), 0),
    /net\/tcp is truncated: it has 0 of \d+ bytes$/,
  ],
  [
    'a socket table was modified',
    (folder) =>
      writeFileSync(join(folder, 'pods/zookeeper-2/read-1/net/tcp'), '\u0000x'.repeat(9_999)),
    /read-1\/net\/tcp was changed after it was saved$/,
  ],
  [
    'a socket table is a symbolic link to a device',
    (folder) => {
      const path = join(folder, 'pods/zookeeper-2/read-1/net/tcp');
      rmSync(path);
      symlinkSync('/dev/zero', path);
    },
    /read-1\/net\/tcp cannot be read \(the path contains a symbolic link that points outside the folder\)$/,
  ],
  [
    'a socket table is a symbolic link to a copy outside the folder',
    (folder) => {
      const path = join(folder, 'pods/zookeeper-2/read-1/net/tcp');
      renameSync(path, `${folder}-elsewhere`);
      symlinkSync(`${folder}-elsewhere`, path);
    },
    /read-1\/net\/tcp cannot be read \(the path contains a symbolic link that points outside the folder\)$/,
  ],
  [
    'the pods directory is a symbolic link to another folder',
    (folder) => {
      renameSync(join(folder, 'pods'), `${folder}-pods`);
      symlinkSync(`${folder}-pods`, join(folder, 'pods'));
    },
    /read-1\/net\/tcp cannot be read \(the path contains a symbolic link that points outside the folder\), and \d+ more faults$/,
  ],
  [
    'a socket table is huge',
    // A sparse file takes no disk space.
    (folder) => truncateSync(join(folder, 'pods/zookeeper-0/read-2/net/tcp'), 1_000_000_000_000),
    /read-2\/net\/tcp cannot be read \(.*1000000000000 bytes.*\)$/,
  ],
  [
    'a socket table is a folder',
    (folder) => {
      const path = join(folder, 'pods/zookeeper-0/read-1/net/tcp');
      rmSync(path);
      mkdirSync(path);
    },
    /read-1\/net\/tcp cannot be read/,
  ],
];

for (const [title, damage, line] of DAMAGE) {
  test(`a saved folder gets no verdict if ${title}`, async (t) => {
    const folder = await saveHealthyEnsemble(t);
    damage(folder);
    const { code, first, error } = await runDiagnoseWith(['--from', folder]);
    assert.match(first, line);
    assert.equal(code, 2);
    assert.equal(error, '');
  });
}

/** Each case replaces the content of `collection.json` and gives the expected error. */
const INDEXES: readonly (readonly [string, (text: string) => string, RegExp])[] = [
  [
    'is truncated',
    (text) => text.slice(0, text.length / 2),
    /is not valid JSON; the file may have been truncated or modified$/,
  ],
  ['is empty', () => '', /is not valid JSON/],
  [
    'has too many values',
    () => `[${'0,'.repeat(500_000)}0]`,
    /is too large to have been written by diagnose --save$/,
  ],
  [
    'has an unsupported schema version',
    (text) => text.replace('"schemaVersion": 1', '"schemaVersion": 9'),
    /was saved by another release: its schemaVersion is 9, and this release reads 1; use the release that saved it$/,
  ],
  [
    'has an invalid schema version',
    (text) => text.replace('"schemaVersion": 1', '"schemaVersion": "\\u001b[2J"'),
    /has an invalid format, at schemaVersion/,
  ],
  [
    'has a control character in a pod name',
    (text) => text.replace('"name": "zookeeper-0"', '"name": "zookeeper-0\\u0007"'),
    /at pods\.0\.facts\.name/,
  ],
  ['is an empty object', () => '{}', /has an invalid format/],
  [
    'has a path traversal in a pod name',
    (text) => text.replace('"name": "zookeeper-0"', '"name": "../../../etc"'),
    /at pods\.0\.facts\.name/,
  ],
  [
    'has duplicate pod names',
    (text) => text.replace('"name": "zookeeper-0"', '"name": "zookeeper-1"'),
    /at pods: pod names must be unique$/,
  ],
  [
    'names an unknown profile',
    (text) => text.replace('"name": "zookeeper",', '"name": "\\u001b[2Jx",'),
    /"\?\[2Jx" is not a built-in profile/,
  ],
];

for (const [title, change, line] of INDEXES) {
  test(`collection.json is rejected with a one-line error if it ${title}`, async (t) => {
    const folder = await saveHealthyEnsemble(t);
    const path = join(folder, 'collection.json');
    const before = readFileSync(path, 'utf8');
    const after = change(before);
    assert.notEqual(after, before);
    writeFileSync(path, after);
    const { code, out, error } = await runDiagnoseWith(['--from', folder]);
    assert.equal(code, 2);
    assert.equal(out, '');
    assert.match(error.trimEnd(), line);
    assert.equal(error.split('\n').length, 2);
  });
}

test('an index that is too large or outside the folder is refused', async (t) => {
  const folder = await saveHealthyEnsemble(t);
  const path = join(folder, 'collection.json');
  renameSync(path, `${folder}.json`);
  symlinkSync(`${folder}.json`, path);
  const elsewhere = await runDiagnoseWith(['--from', folder]);
  assert.match(
    elsewhere.error,
    /cannot read collection\.json in ".*" \(the path contains a symbolic link/,
  );
  rmSync(path);
  writeFileSync(path, '');
  truncateSync(path, 1_000_000_000_000);
  const huge = await runDiagnoseWith(['--from', folder]);
  assert.match(huge.error, /cannot read collection\.json in ".*" \(.*1000000000000 bytes/);
  for (const { code, out, error } of [elsewhere, huge]) {
    assert.equal(code, 2);
    assert.equal(out, '');
    assert.equal(error.split('\n').length, 2);
  }
});

test('a folder may be given by a symbolic link', async (t) => {
  const folder = await saveHealthyEnsemble(t);
  symlinkSync(folder, `${folder}-link`);
  const { code } = await runDiagnoseWith(['--from', `${folder}-link`]);
  assert.equal(code, 0);
});

test('a folder whose sockets do not match its profile gets no verdict', async (t) => {
  const folder = await saveHealthyEnsemble(t);
  const path = join(folder, 'collection.json');
  const text = readFileSync(path, 'utf8');
  writeFileSync(path, text.replace('"name": "zookeeper",', '"name": "etcd",'));
  const { code, first } = await runDiagnoseWith(['--from', folder]);
  assert.equal(code, 2);
  assert.match(first, /^UNKNOWN {2}no pod listens on the ports of etcd, .*--profile zookeeper$/);
});

test('control characters in the folder name are escaped', async (t) => {
  const { code, error } = await runDiagnoseWith([
    '--from',
    join(createTempFolder(t), '\u001b[2J\nx'),
  ]);
  assert.equal(code, 2);
  assert.match(error, /cannot read collection\.json in ".*\\u001b\[2J\\nx"/);
  assert.doesNotMatch(error.trimEnd(), /\p{C}/u);
});

test('an index that lacks one of the replicas is not healthy', async (t) => {
  const folder = await saveHealthyEnsemble(t);
  const path = join(folder, 'collection.json');
  const index: unknown = JSON.parse(readFileSync(path, 'utf8'));
  assert.ok(
    typeof index === 'object' && index !== null && 'pods' in index && Array.isArray(index.pods),
  );
  writeFileSync(path, JSON.stringify({ ...index, pods: index.pods.slice(0, 2) }));
  const { code } = await runDiagnoseWith(['--from', folder]);
  assert.equal(code, 2);
});

test('control characters in a saved folder do not reach the terminal', async (t) => {
  const folder = await saveHealthyEnsemble(t);
  const path = join(folder, 'collection.json');
  const text = readFileSync(path, 'utf8').replace(
    '"gaps": []',
    '"gaps": ["\\u001b[31mred\\u0007\\u202e"]',
  );
  writeFileSync(path, text);
  const { out } = await runDiagnoseWith(['--from', folder]);
  assert.match(out, /- \?\[31mred\?\?/);
  assert.doesNotMatch(out.replaceAll('\n', ''), /\p{C}/u);
});

test('any modified index gives either a diagnosis or a one-line error', async (t) => {
  const folder = await saveHealthyEnsemble(t);
  const path = join(folder, 'collection.json');
  const before = readFileSync(path, 'utf8');
  await fc.assert(
    fc.property(
      fc.nat(before.length),
      fc.nat(40),
      fc.oneof(fc.string(), fc.constantFrom('-1', 'null', '{}', '1e999', '"', '[')),
      async (at, length, put) => {
        writeFileSync(path, before.slice(0, at) + put + before.slice(at + length));
        const { code, out, error } = await runDiagnoseWith(['--from', folder, '-o', 'short']);
        assert.ok([0, 1, 2].includes(code));
        assert.equal(`${out}${error}`.split('\n').length, 2);
      },
    ),
    { numRuns: 60 },
  );
});
