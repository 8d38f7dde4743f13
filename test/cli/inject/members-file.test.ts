import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readInjectArguments } from '../../../src/cli/inject/arguments.ts';
import { injectIntoManifests } from '../../../src/cli/inject/inject.ts';
import { formatSet } from './small-set.ts';

const MOUNTS = { volumeMounts: [{ name: 'conf', mountPath: '/conf' }] };
const SCRATCH = { volumes: [{ name: 'conf', emptyDir: {} }] };

/** Returns the level and the text of the message about the file. */
function describeFile(pod: object): string {
  const { messages } = injectIntoManifests(
    formatSet(MOUNTS, pod),
    'standard input',
    readInjectArguments(['--on-delete', '--set=members-file=/conf/zoo.cfg'], '1.2.3'),
  );
  const message = messages.find(({ text }) => text.includes('the members file'));
  return message === undefined ? '' : `${message.level}: ${message.text}`;
}

test('a file that a container must write gets a note', () => {
  assert.match(describeFile(SCRATCH), /^note: .*waits for the file/);
  // The volume of a claim template is not listed in the pod.
  assert.match(describeFile({}), /^note: .*waits for the file/);
});

test('a file from a ConfigMap needs no advice', () => {
  const volumes = [{ name: 'conf', configMap: { name: 'zk' } }];
  assert.equal(describeFile({ volumes }), '');
});
