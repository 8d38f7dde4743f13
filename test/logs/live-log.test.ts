import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ADDRESSES } from '../commands/scan/captures.ts';
import {
  createTempFolder,
  loadCapturedCluster,
  pod,
  runDiagnose,
  runDiagnoseWith,
  withObjects,
  withPod,
} from '../inspection/fake-cluster.ts';

const CRASH_LOOP = {
  spec: { containers: [{ name: 'zookeeper', image: 'zookeeper:3.9' }] },
  status: {
    phase: 'Running',
    podIP: ADDRESSES[0],
    conditions: [{ type: 'Ready', status: 'False' }],
    containerStatuses: [
      {
        name: 'zookeeper',
        state: { waiting: { reason: 'CrashLoopBackOff' } },
        lastState: { terminated: { reason: 'Error', exitCode: 1 } },
      },
    ],
  },
};

test('diagnose quotes the unrecognized error of a crashed member, also from a saved folder', async (t) => {
  const pods = ADDRESSES.slice(0, 3).map((address, at) =>
    pod(`zookeeper-${at}`, address, at === 0 ? CRASH_LOOP : {}),
  );
  const captured = loadCapturedCluster('none-basic', 'follower-down-3s', 'follower-down-3s');
  const cluster = withPod(withObjects(captured, { pods }), 'zookeeper-0', {
    exec: 'error: container not found',
    previousLog:
      'ERROR Unexpected exception, exiting abnormally\njava.lang.IllegalStateException: odd\n',
  });
  const folder = createTempFolder(t);
  const live = await runDiagnose(cluster, ['statefulset/zookeeper', '--save', folder]);
  const saved = await runDiagnoseWith(['--from', folder]);
  for (const { out } of [live, saved]) {
    assert.match(out, /unrecognized-error.*IllegalStateException:\s+odd.*member-down/s);
  }
});
