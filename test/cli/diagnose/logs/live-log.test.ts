import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  createTempFolder,
  loadCapturedCluster,
  pod,
  readLogFixture,
  runDiagnose,
  runDiagnoseWith,
  withObjects,
  withPod,
} from '../fake-cluster.ts';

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

function createCrashedCluster(previousLog: string, moment = 'follower-down-3s') {
  const pods = ADDRESSES.slice(0, 3).map((address, at) =>
    pod(`zookeeper-${at}`, address, at === 0 ? CRASH_LOOP : {}),
  );
  const captured = loadCapturedCluster('none-basic', moment, moment);
  return withPod(withObjects(captured, { pods }), 'zookeeper-0', {
    exec: 'error: container not found',
    previousLog,
  });
}

test('diagnose quotes the unrecognized error of a crashed member, also from a saved folder', async (t) => {
  const cluster = createCrashedCluster(
    'ERROR Unexpected exception, exiting abnormally\njava.lang.IllegalStateException: odd\n',
  );
  const folder = createTempFolder(t);
  const live = await runDiagnose(cluster, ['statefulset/zookeeper', '--save', folder]);
  const saved = await runDiagnoseWith(['--from', folder]);
  for (const { out } of [live, saved]) {
    assert.match(out, /unrecognized-error.*IllegalStateException:\s+odd.*member-down/s);
  }
});

test('diagnose quotes a logged outage, but does not present it as the cause of a crash', async () => {
  const cluster = createCrashedCluster('INFO Notification time out: 60000\n');
  const { out } = await runDiagnose(cluster, ['statefulset/zookeeper']);
  assert.match(out, /cause unknown.*Notification time out/is);
  assert.doesNotMatch(out, /no-leader/);
});

for (const [code, log] of [
  [
    'jvm-option-refused',
    "Unrecognized VM option 'UseConcMarkSweepGC'\nError: Could not create the Java Virtual Machine.\nError: A fatal exception has occurred. Program will exit.\n",
  ],
  [
    'data-dirs-mixed-up',
    'ERROR Unable to access datadir, exiting abnormally\norg.apache.zookeeper.server.persistence.FileTxnSnapLog$SnapDirContentCheckException: Snapshot directory has log files.\nERROR Exiting JVM with code 3\n',
  ],
] as const) {
  test(`diagnose confirms ${code} from the log of a crashed member`, async () => {
    const { out } = await runDiagnose(createCrashedCluster(log), ['statefulset/zookeeper']);
    assert.match(out, new RegExp(`^${code} \\(critical(?!, suspected)`, 'm'));
  });
}

test('the headline quotes the error that ended a member instead of an earlier symptom', async () => {
  const cluster = createCrashedCluster(
    'WARN Failed to resolve address: zk-1\nFATAL The license has expired\n',
  );
  const { out } = await runDiagnose(cluster, ['statefulset/zookeeper']);
  assert.match(out, /^NOT HEALTHY.*The license has expired/);
  assert.doesNotMatch(out, /Cause unknown/);
});

for (const fixture of ['tls-hostname-mismatch.receiver', 'tls-peer-is-loopback']) {
  test(`a rejected peer outranks a stopped member: ${fixture}`, async () => {
    const cluster = [0, 1, 2].reduce(
      (result, at) =>
        withPod(result, `zookeeper-${at}`, { log: at === 0 ? '' : readLogFixture(fixture) }),
      createCrashedCluster('', 'two-down-12'),
    );
    const { first, out } = await runDiagnose(cluster, ['statefulset/zookeeper']);
    assert.match(first, /^NOT HEALTHY.*TLS host name verification fails/, out);
  });
}
