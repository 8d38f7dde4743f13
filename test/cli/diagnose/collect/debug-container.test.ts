import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type ProcFileExecTarget,
  startDebugContainer,
} from '../../../../src/cli/diagnose/collect/read-pod.ts';
import { type Kubectl, parseKubectlError } from '../../../../src/cli/kubectl/kubectl.ts';
import { parsePods } from '../../../../src/cli/kubectl/objects.ts';
import { pod } from '../fake-cluster.ts';

interface AddedContainer {
  readonly name: string;
  readonly image: string;
  readonly profile: string;
  readonly program: string;
}

/** The resulting state of an ephemeral container, or the error of kubectl debug. */
type GetContainerState = (added: AddedContainer) => object | string;

const RUNNING = { running: {} };
const TERMINATED = { terminated: { reason: 'StartError', exitCode: 128 } };
const CONFIG_ERROR = { waiting: { reason: 'CreateContainerConfigError' } };

/** Creates a fake pod that accepts ephemeral containers. */
function createFakePod(getState: GetContainerState) {
  const added: AddedContainer[] = [];
  let nowMs = 0;
  const getPod = (): object => {
    const ephemeralContainerStatuses = added.flatMap((one) => {
      const state = getState(one);
      return typeof state === 'string' ? [] : [{ name: one.name, state }];
    });
    return pod('zk-0', '10.0.0.1', { status: { ephemeralContainerStatuses } });
  };
  const kubectl: Kubectl = {
    async run([verb, ...args]) {
      if (verb === 'get') return { kind: 'ok', out: Buffer.from(JSON.stringify(getPod())) };
      const option = (name: string): string =>
        args.find((arg) => arg.startsWith(`--${name}=`))?.replace(/^.*?=/, '') ?? '';
      const one = {
        name: option('container'),
        image: option('image'),
        profile: option('profile'),
        program: args[args.indexOf('--') + 1] ?? '',
      };
      added.push(one);
      const state = getState(one);
      return typeof state === 'string'
        ? parseKubectlError(state, 1, Buffer.alloc(0))
        : { kind: 'ok', out: Buffer.alloc(0) };
    },
    forward: () => Promise.resolve('none'),
    end: () => {},
  };
  const dependencies = {
    kubectl,
    clock: () => nowMs,
    wallClock: () => new Date(nowMs),
    onProgress: () => {},
    delay: async (ms: number) => {
      nowMs += ms;
    },
  };
  const add = async (image: string): Promise<ProcFileExecTarget | string> => {
    const [known] = parsePods([getPod()]);
    return await startDebugContainer(dependencies, known ?? assert.fail(), image);
  };
  return { added, add };
}

test('a general-purpose image reads with cat, and its container is reused', async () => {
  const { added, add } = createFakePod(() => RUNNING);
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
    const { added, add } = createFakePod(() => RUNNING);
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
  const why = await createFakePod(() => TERMINATED).add('scratch');
  assert.equal(
    why,
    'cannot start an ephemeral container with image scratch: the container exited immediately; set --debug-image to an image that contains sleep and cat',
  );
});

test('an image that runs as root is retried with the baseline profile', async () => {
  const { added, add } = createFakePod(({ profile }) =>
    profile === 'baseline' ? RUNNING : CONFIG_ERROR,
  );
  assert.equal(typeof (await add('busybox')), 'object');
  assert.deepEqual(
    added.map(({ profile }) => profile),
    ['restricted', 'baseline'],
  );
});

test('a missing RBAC permission is reported once', async () => {
  const forbidden =
    'Error from server (Forbidden): pods "zk-0" is forbidden: User "x" cannot patch resource "pods/ephemeralcontainers"';
  const result = await createFakePod(() => forbidden).add('busybox');
  assert.equal(String(result).match(/cannot patch .*ephemeralcontainers/g)?.length, 1);
});

test('a failed image pull and a start timeout are reported', async () => {
  const pull = createFakePod(() => ({ waiting: { reason: 'ErrImagePull' } }));
  const pulled = await pull.add('nowhere/x');
  assert.match(String(pulled), /ErrImagePull/);
  const slow = createFakePod(() => ({ waiting: { reason: 'ContainerCreating' } }));
  const waited = await slow.add('busybox');
  assert.match(String(waited), /is not running after 30 s/);
});
