import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  detectProfileFromPods,
  findQuorumProbeSidecarPort,
} from '../../../../src/cli/diagnose/collect/detect-profile.ts';
import {
  parseConfigMaps,
  parseObjectList,
  parsePods,
} from '../../../../src/cli/kubectl/objects.ts';
import type { Profile } from '../../../../src/common/model/profile.ts';
import { PROFILES } from '../../../../src/systems/index.ts';
import { pod } from '../fake-cluster.ts';

const PROBE_ENV = 'QUORUM_PROBE_PROFILE';

function getProfile(name: string): Profile {
  return PROFILES.get(name) ?? assert.fail(name);
}

function findPort(containers: readonly object[], profile: string): number | null {
  const server = { name: 'server', image: 'any' };
  const text = JSON.stringify(
    pod('any-0', '10.0.0.1', { spec: { containers: [server, ...containers] } }),
  );
  const [read] = parsePods(parseObjectList(Buffer.from(text)) ?? []);
  return findQuorumProbeSidecarPort(read ?? assert.fail(text), getProfile(profile));
}

const createSidecar = (name: string, port: number, profile: string | null): object => ({
  name,
  image: 'quorum-probe:1',
  ports: [{ containerPort: port }],
  env: profile === null ? [] : [{ name: PROBE_ENV, value: profile }],
});

test('if a pod has two quorum-probe sidecars, the one that watches the diagnosed system is queried', () => {
  const both = [
    createSidecar('quorum-probe', 4888, 'nifi'),
    createSidecar('quorum-probe-zookeeper', 4889, 'zookeeper'),
  ];
  assert.equal(findPort(both, 'nifi'), 4888);
  assert.equal(findPort(both, 'zookeeper'), 4889);
  assert.equal(findPort(both, 'etcd'), null);
});

test('a sidecar without a profile matches any system, and a pod without a sidecar has no sidecar port', () => {
  assert.equal(findPort([createSidecar('quorum-probe', 4890, null)], 'etcd'), 4890);
  assert.equal(findPort([], 'etcd'), null);
});

test('configured ports take precedence over declared container ports', () => {
  const container = { name: 'zk', image: 'zookeeper:3.9', ports: [{ containerPort: 2181 }] };
  const volumes = [{ name: 'conf', configMap: { name: 'zk' } }];
  const pods = parsePods([pod('zk-0', '10.0.0.1', { spec: { containers: [container], volumes } })]);
  const data = { 'zoo.cfg': 'clientPort=12181\nserver.1=zk-0.zk:12888:13888\n' };
  const configMaps = parseConfigMaps([{ kind: 'ConfigMap', metadata: { name: 'zk' }, data }]);
  const known = detectProfileFromPods({
    pods,
    configMaps,
  });
  assert.equal(known.kind === 'known' && known.ports, 'client=12181,quorum=12888,election=13888');
});
