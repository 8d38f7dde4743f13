import assert from 'node:assert/strict';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { startTestFile } from './file-process.ts';

const options = {
  skip: process.platform !== 'linux' && 'only Linux shows the environment of a process in /proc',
  timeout: 60_000,
};

/** Like Prometheus in the lab, the server inherits the file's output, which stays open until it has exited. */
async function startFileWithServer() {
  const file = startTestFile(['sh', '-c', 'sleep 120 & echo started; wait'], {});
  await once(file.child.stdout, 'data');
  return file;
}

for (const signal of ['SIGTERM', 'SIGKILL'] as const) {
  test(`${signal} ends a file and its server, but no other file`, options, async () => {
    const [file, other] = await Promise.all([startFileWithServer(), startFileWithServer()]);
    file.child.kill(signal);
    assert.equal(await file.ended, signal);
    other.child.kill('SIGUSR2');
    assert.equal(await other.ended, 'SIGUSR2');
  });
}

test('a file that exits by itself keeps its exit code and its late output', options, async () => {
  const script = '(while kill -0 $$; do sleep 0.1; done; echo "$WORD") & exit 3';
  const { child, ended } = startTestFile(['sh', '-c', script], { WORD: 'late' });
  assert.deepEqual(await Promise.all([ended, text(child.stdout)]), [3, 'late\n']);
});
