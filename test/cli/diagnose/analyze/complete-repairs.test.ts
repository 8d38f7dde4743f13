// Release 0.9.0 saved these incidents, and its advice restarted the only copy or omitted a restart.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { formatDiagnosis } from '../../../../src/cli/diagnose/format.ts';
import { diagnoseSaved } from './saved-diagnosis.ts';

/** Returns each printed command without its namespace, after the number of its step. */
async function readPrintedCommands(t: TestContext, name: string): Promise<string[]> {
  const text = formatDiagnosis(await diagnoseSaved(t, name), { colour: false, width: 2_000 });
  let step = '';
  return text.split('\n').flatMap((line) => {
    step = /^ {2}(?:do)? +(\d+)\. /.exec(line)?.[1] ?? step;
    const command = /^ {15}(?:kubectl|quorum-probe) (.*)/.exec(line)?.[1]?.replace(/ -n \S+/g, '');
    return command === undefined
      ? []
      : `${step}: ${command.replace(/ --type.*"type":"(\w+)".*/, ' $1')}`;
  });
}

for (const name of ['etcd-two-volumes', 'etcd-template-edited']) {
  test(`in ${name}, OnDelete protects the only copy, and one empty member starts`, async (t) => {
    assert.deepEqual(await readPrintedCommands(t, name), [
      '3: patch statefulset/db OnDelete',
      '4: set env statefulset/db -c etcd ETCD_INITIAL_CLUSTER_STATE=existing',
      '6: delete pod db-0',
      '8: rollout statefulset/db --pod-login && kubectl patch statefulset/db RollingUpdate',
    ]);
    const { steps } = (await diagnoseSaved(t, name)).causes[0] ?? assert.fail();
    assert.deepEqual([steps[0]?.action, steps[0]?.pods], ['back-up', ['db-2']]);
  });
}

test('only one of two empty members that wait for each other is deleted', async (t) => {
  assert.deepEqual(await readPrintedCommands(t, 'etcd-both-waiting'), ['2: delete pod db-0']);
});

test('the pods that have loaded a wrong Secret are restarted after its correction', async (t) => {
  assert.deepEqual(
    await readPrintedCommands(t, 'sasl-secret-corrected'),
    ['zk-0', 'zk-1', 'zk-2'].map((pod) => `2: delete pod ${pod}`),
  );
});

test('a template that a GitOps tool owns is not edited with kubectl', async (t) => {
  const { causes } = await diagnoseSaved(t, 'etcd-two-volumes', undefined, (history) => ({
    ...history,
    set: history.set && { ...history.set, owner: { kind: 'gitops', name: 'Argo CD' } },
  }));
  assert.doesNotMatch(causes[0]?.commands?.join() ?? '', /set env/);
  assert.match(causes[0]?.remedy ?? '', /OnDelete, also in its source.*state to existing/);
});
