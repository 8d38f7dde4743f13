import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { runInject } from '../cli/inject/fixtures.ts';
import { resolveSources } from './kubelet-env.ts';

const MONITORING_MANIFESTS = new Map([
  ['inject', runInject(readDeployFile('examples/zookeeper/statefulset.yaml')).text],
  ...[
    'components/observe/container.yaml',
    'components/native-sidecar/container.yaml',
    'helm/zookeeper-values.yaml',
    'helm/extra-containers-values.yaml',
    'examples/nifi-embedded-zookeeper/zookeeper-probe.yaml',
    'examples/redis-with-sentinel/redis-probe.yaml',
  ].map((path): [string, string] => [path, readDeployFile(path)]),
]);

function readDeployFile(path: string): string {
  return readFileSync(`deploy/${path}`, 'utf8');
}

for (const [name, text] of MONITORING_MANIFESTS) {
  test(`${name} has the default sources, and leaves an ask list as it is`, async () => {
    const variables = text.matchAll(/name: (\w+_ASK)\n +value: "?([^"\n]*)/g);
    const env = Object.fromEntries([...variables].map(([, key = '', value]) => [key, value]));
    assert.equal(await resolveSources(env), 'server,envoy');
    assert.equal(await resolveSources(env, 'ask: [server, peers]'), 'server,peers');
    assert.equal(await resolveSources(env, '', { QUORUM_PROBE_ASK: 'none' }), '');
  });
}

test('QUORUM_PROBE_ASK replaces the list in a configuration file', async () => {
  assert.equal(await resolveSources({ QUORUM_PROBE_ASK: 'envoy' }, 'ask: [server]'), 'envoy');
});

test('job.yaml has the TTL with which a Flux Kustomization runs the Job again', () => {
  const documents = parseAllDocuments(readDeployFile('rollout-job/job.yaml'));
  const job = documents.find((document) => document.get('kind') === 'Job');
  assert.equal(job?.getIn(['spec', 'ttlSecondsAfterFinished']), 600);
});

test('the ZooKeeper example allows the commands that compare data', () => {
  const config = readDeployFile('examples/zookeeper/zoo.cfg');
  assert.match(config, /^4lw\.commands\.whitelist=srvr,mntr,hash$/m);
});
