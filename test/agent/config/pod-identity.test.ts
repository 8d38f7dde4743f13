import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { parsePodIdentity } from '../../../src/agent/config/ensemble.ts';
import { isLocalPodService } from '../../../src/common/model/names.ts';

/** An /etc/hosts file written by the kubelet of Kubernetes 1.34. */
const HOSTS = `# Kubernetes-managed hosts file.
127.0.0.1\tlocalhost
::1\tlocalhost ip6-localhost ip6-loopback
fe00::0\tip6-localnet
fe00::0\tip6-mcastprefix
fe00::1\tip6-allnodes
fe00::2\tip6-allrouters
10.244.0.3\tnr-0.unpub.dnst.svc.cluster.local\tnr-0
`;

const KNOWN = {
  kind: 'known',
  pod: 'nr-0',
  service: 'unpub',
  namespace: 'dnst',
  domain: 'cluster.local',
} as const;

test("the kubelet's line names the pod's service, namespace and domain", () => {
  assert.deepEqual(parsePodIdentity(HOSTS, 'nr-0'), KNOWN);
  assert.deepEqual(parsePodIdentity(HOSTS, 'NR-0.unpub'), KNOWN);
});

test('reads the identity of a dual-stack pod', () => {
  const both = `${HOSTS}fd00::3\tnr-0.unpub.dnst.svc.cluster.local\tnr-0\n`;
  assert.deepEqual(parsePodIdentity(both, 'nr-0'), KNOWN);
});

const UNKNOWN: readonly (readonly [why: string, hosts: string, podName?: string])[] = [
  ['is on the host network', HOSTS.replace('hosts file.', 'hosts file (host network).')],
  ["has a hosts file that is not the kubelet's", HOSTS.split('\n').slice(1).join('\n')],
  ['has another name', HOSTS, 'nr-1'],
  ['has no subdomain', HOSTS.replace('nr-0.unpub.dnst.svc.cluster.local\t', '')],
  ['has a full name of another shape', HOSTS.replace('.svc.', '.pod.')],
  ['has lines that disagree', `${HOSTS}10.0.0.9\tnr-0.other.dnst.svc.cluster.local\tnr-0\n`],
  ['has an invalid host name', HOSTS.replace('unpub', 'un<b>pub')],
  ['has a name without an address', HOSTS.replace('10.244.0.3', 'ten.244.0.3')],
  ['has a full name that ends with svc', HOSTS.replace('.svc.cluster.local', '.svc')],
  ['has an empty hosts file', ''],
];

for (const [why, hosts, podName = 'nr-0'] of UNKNOWN) {
  test(`the identity is unknown for a pod that ${why}`, () => {
    assert.deepEqual(parsePodIdentity(hosts, podName), { kind: 'unknown' });
  });
}

test('ignores hostAliases entries', () => {
  const alias = '10.9.9.9\tnr-0.mine.dnst.svc.cluster.local\tnr-0\n';
  assert.deepEqual(
    parsePodIdentity(`${HOSTS}\n# Entries added by HostAliases.\n${alias}`, 'nr-0'),
    KNOWN,
  );
});

test('any hosts file gives either no identity or valid host names', async () => {
  const line = fc.oneof(
    fc.constantFrom(...HOSTS.split('\n')),
    fc.string({ unit: 'binary', maxLength: 60 }),
    fc.tuple(fc.ipV4(), fc.domain(), fc.string()).map((fields) => fields.join('\t')),
  );
  await fc.assert(
    fc.property(fc.array(line, { maxLength: 12 }), (lines) => {
      const text = ['# Kubernetes-managed hosts file.', ...lines].join('\n');
      const identity = parsePodIdentity(text, 'nr-0');
      if (identity.kind === 'unknown') return;
      assert.match(
        `${identity.pod}.${identity.service}.${identity.namespace}.${identity.domain}`,
        /^[a-z0-9_.-]+$/,
      );
      assert.ok(text.toLowerCase().includes(`nr-0.${identity.service}.${identity.namespace}.svc.`));
    }),
  );
});

test("recognizes the pod's own Service with or without namespace and domain", () => {
  for (const own of [
    'unpub',
    'unpub.dnst',
    'unpub.dnst.svc',
    'unpub.dnst.svc.cluster.local',
    'UNPUB.',
  ]) {
    assert.equal(isLocalPodService(own, KNOWN), true, own);
  }
  for (const other of ['un', 'unpub.default', 'unpub.dnst.svc.example.org', 'dnst', '']) {
    assert.equal(isLocalPodService(other, KNOWN), false, other);
  }
});
