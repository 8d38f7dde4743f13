import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readInjectArguments } from '../../../src/commands/inject/arguments.ts';
import { injectIntoManifests } from '../../../src/commands/inject/inject.ts';
import { formatSet } from './small-set.ts';

const MOUNTS = { volumeMounts: [{ name: 'conf', mountPath: '/conf' }] };
const SCRATCH = { volumes: [{ name: 'conf', emptyDir: {} }] };
const PREPARED = { ...SCRATCH, initContainers: [{ name: 'prepare', image: 'busybox', ...MOUNTS }] };
const NATIVE = '--native-sidecar';

/** Returns the level and the text of the message about the file, as a CLI of 0.7.0 prints it. */
function describeFile(pod: object, tag: string, ...args: string[]): string {
  const flags = ['--set=members-file=/conf/zoo.cfg', `--image=example.com/probe:${tag}`, ...args];
  const { messages } = injectIntoManifests(
    formatSet(MOUNTS, pod),
    'standard input',
    readInjectArguments(flags, '0.7.0'),
  );
  const message = messages.find(({ text }) => text.includes('the members file'));
  return message === undefined ? '' : `${message.level}: ${message.text}`;
}

test('a sidecar that waits for the file gets only a note', () => {
  assert.match(describeFile(SCRATCH, '0.7.0', NATIVE), /^note: .*waits for the file/);
  assert.match(describeFile(SCRATCH, '0.6.0', NATIVE, '--image-release=0.7.0'), /^note: /);
});

test('an older native sidecar is refused if nothing can write the file before it starts', () => {
  assert.throws(() => describeFile(SCRATCH, '0.6.0', NATIVE), /would never start.*--image-release/);
});

test('a sidecar that may exit without the file gets a warning', () => {
  assert.match(describeFile(SCRATCH, '0.6.0'), /^warning: .*keeps the pod unready/);
  for (const [pod, tag] of [
    [SCRATCH, 'latest'],
    [PREPARED, '0.6.0'],
    // The volume of a claim template is not listed in the pod.
    [{}, '0.6.0'],
  ] as const)
    assert.match(describeFile(pod, tag, NATIVE), /^warning: .*keeps the server from starting/);
});

test('a file from a ConfigMap needs no advice', () => {
  const volumes = [{ name: 'conf', configMap: { name: 'zk' } }];
  assert.equal(describeFile({ volumes }, '0.6.0', NATIVE), '');
});
