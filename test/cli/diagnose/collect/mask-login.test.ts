import assert from 'node:assert/strict';
import { test } from 'node:test';
import { maskLogin } from '../../../../src/cli/diagnose/collect/mask-login.ts';
import { parseKubectlError } from '../../../../src/cli/kubectl/kubectl.ts';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  createFakeDependencies,
  loadCapturedCluster,
  pod,
  runDiagnoseWith,
  withObjects,
} from '../fake-cluster.ts';

const LOGIN = { tls: null, authorization: `Basic ${btoa('default:secret')}` };

test('a missing Secret is recognized although the password is the word secret', async () => {
  const cluster = withObjects(
    loadCapturedCluster('none-basic', 'follower-down-3s', 'follower-down-3s'),
    {
      pods: ADDRESSES.map((address, at) =>
        pod(`zookeeper-${at}`, address, at === 0 ? { status: { phase: 'Pending' } } : {}),
      ),
      events: [
        {
          kind: 'Event',
          type: 'Warning',
          reason: 'FailedMount',
          message: 'MountVolume.SetUp failed for volume "login" : secret "redis" not found',
          involvedObject: { kind: 'Pod', name: 'zookeeper-0' },
        },
      ],
    },
  );
  const { out } = await runDiagnoseWith(['statefulset/zookeeper', '--json'], (flags) => {
    const dependencies = createFakeDependencies(cluster, flags, []);
    return { ...dependencies, kubectl: maskLogin(dependencies.kubectl, LOGIN) };
  });
  const [{ summary, cause }] = JSON.parse(out).causes;
  assert.match(summary, /\*{3} "redis" not found/);
  assert.match(cause, /a Secret or one of their keys is missing/);
});

test("kubectl's whole error output is masked, because a rejection of a pod is quoted from it", async () => {
  const { kubectl } = createFakeDependencies({ objects: {}, pods: {} }, [], []);
  const failure = parseKubectlError('denied:\nPASSWORD is secret\n', 1, Buffer.alloc(0));
  const masked = maskLogin({ ...kubectl, run: () => Promise.resolve(failure) }, LOGIN);
  const result = await masked.run(['create'], { timeoutMs: 1, maxBytes: 1 });
  assert.equal(result.kind === 'failed' && result.stderr, 'denied:\nPASSWORD is ***\n');
});
