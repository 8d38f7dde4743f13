import assert from 'node:assert/strict';
import { join } from 'node:path';
import test from 'node:test';
import { parse } from 'yaml';
import { buildConnectRetryEnvoyFilter } from '../../src/agent/report/findings/mesh/remedies.ts';
import { readCommandBlocks } from '../extended/cluster/harness/manual.ts';
import { skipWithout, toolPath } from '../support/tools.ts';
import { deployFolder } from './render.ts';
import { run } from './tools.ts';

const skip = skipWithout('kubectl');

test("the guide's template renders the EnvoyFilter that inject suggests", { skip }, () => {
  const [command = ''] = readCommandBlocks('In an Istio mesh').flat();
  const [, format = ''] = / -o (\S+)/.exec(command) ?? [];
  const metadata = { name: 'shop-zookeeper', namespace: '2024' };
  const labels = { 'app.kubernetes.io/name': 'zookeeper', voter: 'true' };
  const output = run(toolPath('kubectl'), [
    'patch',
    '--local',
    '--type=merge',
    `--filename=${join(deployFolder, 'examples/zookeeper/statefulset.yaml')}`,
    `--patch=${JSON.stringify({ metadata, spec: { selector: { matchLabels: labels } } })}`,
    `--output=${format.replace('quorum-probe/deploy', deployFolder)}`,
  ]);
  assert.deepEqual(parse(output), buildConnectRetryEnvoyFilter([2888], { ...metadata, labels }));
});
