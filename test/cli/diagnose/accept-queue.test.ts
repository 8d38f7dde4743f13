import assert from 'node:assert/strict';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { createTempFolder, diagnoseAsJson, loadCapturedCluster, withPod } from './fake-cluster.ts';

/** Matches the listener on port 2181 up to the length of its accept queue. */
const CLIENT_LISTENER = /(:0885 0+:0000 0A [0-9A-F]{8}:)00000000/;

test('a connection that waits in only one snapshot of a serving server is no fault', async (t) => {
  const cluster = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const [empty = ''] = Object.values(cluster.pods).flatMap(({ reads }) => reads);
  const waiting = createTempFolder(t);
  cpSync(empty, waiting, { recursive: true });
  for (const file of ['net/tcp', 'net/tcp6']) {
    const text = readFileSync(join(waiting, file), 'utf8');
    writeFileSync(
      join(waiting, file),
      text.replace(CLIENT_LISTENER, (_, start) => `${start}00000001`),
    );
  }
  const diagnose = (...reads: string[]) =>
    diagnoseAsJson(withPod(cluster, 'zookeeper-0', { reads }));
  assert.deepEqual((await diagnose(empty, waiting)).codes, []);
  assert.deepEqual((await diagnose(waiting, waiting)).codes, ['accept-queue-backlog']);
});
