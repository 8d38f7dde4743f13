import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type ProcReader,
  startDebugContainer,
} from '../../../../src/commands/diagnose/collect/read-pod.ts';
import { type Kubectl, parseKubectlError } from '../../../../src/kubernetes/kubectl.ts';
import { selectPods } from '../../../../src/kubernetes/objects.ts';
import { pod } from '../fake-cluster.ts';

interface Added {
  readonly name: string;
  readonly image: string;
  readonly profile: string;
  readonly program: string;
}

/** The resulting state of an ephemeral container, or the error of kubectl debug. */
type Fate = (added: Added) => object | string;

const RUNNING = { running: {} };
const ENDED = { terminated: { reason: 'StartError', exitCode: 128 } };
const REFUSED = { waiting: { reason: 'CreateContainerConfigError' } };

/** Creates a fake pod that accepts ephemeral containers. */
function podWith(fate: Fate) {
  const added: Added[] = [];
  let nowMs = 0;
  const now = (): object => {
    const ephemeralContainerStatuses = added.flatMap((one) => {
      const state = fate(one);
      return typeof state === 'string' ? [] : [{ name: one.name, state }];
    });
    return pod('zk-0', '10.0.0.1', { status: { ephemeralContainerStatuses } });
  };
  const kubectl: Kubectl = {
    async run([verb, ...words]) {
      if (verb === 'get') return { kind: 'ok', out: Buffer.from(JSON.stringify(now())) };
      const option = (name: string): string =>
        words.find((word) => word.startsWith(`--${name}=`))?.replace(/^.*?=/, '') ?? '';
      const one = {
        name: option('container'),
        image: option('image'),
        profile: option('profile'),
        program: words[words.indexOf('--') + 1] ?? '',
      };
      added.push(one);
      const state = fate(one);
      return typeof state === 'string'
        ? parseKubectlError(state, 1, Buffer.alloc(0))
        : { kind: 'ok', out: Buffer.alloc(0) };
    },
    forward: () => Promise.resolve('none'),
    end: () => {},
  };
  const edges = {
    kubectl,
    clock: () => nowMs,
    wallClock: () => new Date(nowMs),
    onProgress: () => {},
    delay: async (ms: number) => {
      nowMs += ms;
    },
  };
  const add = async (image: string): Promise<ProcReader | string> => {
    const [known] = selectPods([now()]);
    return await startDebugContainer(edges, known ?? assert.fail(), image);
  };
  return { added, add };
}

test('a general-purpose image reads with cat, and its container is reused', async () => {
  const { added, add } = podWith(() => RUNNING);
  const first = await add('busybox');
  assert.equal(typeof first === 'object' && first.program, 'cat');
  assert.deepEqual(
    added.map(({ program, profile }) => [program, profile]),
    [['sleep', 'restricted']],
  );
  assert.deepEqual(await add('busybox'), first);
  assert.equal(added.length, 1);
});

test('the quorum-probe image reads with Node.js, regardless of its registry', async () => {
  for (const image of [
    'quorum-probe:1',
    'ghcr.io/a/quorum-probe',
    'localhost:5000/quorum-probe@sha256:00',
  ]) {
    const { added, add } = podWith(() => RUNNING);
    const first = await add(image);
    assert.equal(typeof first === 'object' && first.program, 'node');
    assert.deepEqual(
      added.map(({ program }) => program),
      ['/nodejs/bin/node'],
    );
    // The container's name records which program it uses.
    assert.deepEqual(await add('busybox'), first);
  }
});

test('the error for an image without sleep names the required programs', async () => {
  const why = await podWith(() => ENDED).add('scratch');
  assert.equal(
    why,
    'no ephemeral container of scratch could be started: it exited immediately; use an image that has sleep and cat',
  );
});

test('an image that runs as root is retried with the baseline profile', async () => {
  const { added, add } = podWith(({ profile }) => (profile === 'baseline' ? RUNNING : REFUSED));
  assert.equal(typeof (await add('busybox')), 'object');
  assert.deepEqual(
    added.map(({ profile }) => profile),
    ['restricted', 'baseline'],
  );
});

test('a missing RBAC permission is reported once', async () => {
  const words =
    'Error from server (Forbidden): pods "zk-0" is forbidden: User "x" cannot patch resource "pods/ephemeralcontainers"';
  const answer = await podWith(() => words).add('busybox');
  assert.equal(String(answer).match(/cannot patch .*ephemeralcontainers/g)?.length, 1);
});

test('a failed image pull and a start timeout are reported', async () => {
  const pull = podWith(() => ({ waiting: { reason: 'ErrImagePull' } }));
  const pulled = await pull.add('nowhere/x');
  assert.match(String(pulled), /ErrImagePull/);
  const slow = podWith(() => ({ waiting: { reason: 'ContainerCreating' } }));
  const waited = await slow.add('busybox');
  assert.match(String(waited), /is not running after 30 s/);
});
