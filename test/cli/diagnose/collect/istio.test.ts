import assert from 'node:assert/strict';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { parsePods } from '../../../../src/cli/kubectl/objects.ts';
import { buildResponse } from '../../../agent/evidence/mesh/fake-admin.ts';
import {
  buildAdminResponses,
  formatProcTables,
  readIstioCaptures,
} from '../../../agent/report/istio-captures.ts';
import { CAPTURES } from '../../scan/captures.ts';
import {
  createDisruptionBudget,
  createService,
  createStatefulSet,
  createTempFolder,
  diagnoseAsJson,
  type FakeCluster,
  pod,
  type RecordedPod,
  runDiagnose,
  runDiagnoseWith,
  withObjects,
  withPod,
} from '../fake-cluster.ts';

const SERVER = { name: 'zookeeper', image: 'zookeeper:3.9' };
const PROXY = { name: 'istio-proxy', image: 'istio/proxyv2:1.31' };

/** The TCP counters of a healthy pod. */
const HEALTHY_COUNTERS = join(CAPTURES, 'none-basic/healthy/0/net');

/**
 * Loads a captured ensemble whose proxies respond either through a port-forward or through kubectl
 * exec.
 */
function loadIstioCluster(
  t: TestContext,
  situation: string,
  by: 'forward' | 'exec',
  excluded: Parameters<typeof buildAdminResponses>[1] = {},
): FakeCluster {
  const [capture] = readIstioCaptures(situation);
  const folder = createTempFolder(t);
  const members = capture?.members ?? [];
  return {
    objects: {
      statefulset: [createStatefulSet(members.length)],
      pods: members.map(({ name, address, listeners }) =>
        pod(name, address, {
          spec: { containers: [SERVER, ...(listeners === undefined ? [] : [PROXY])] },
        }),
      ),
      services: [createService()],
      poddisruptionbudgets: [createDisruptionBudget()],
    },
    pods: Object.fromEntries(
      members.map((member): [string, RecordedPod] => {
        const net = join(folder, member.name, 'net');
        mkdirSync(net, { recursive: true });
        const [tcp = '', tcp6 = ''] = formatProcTables(member);
        writeFileSync(join(net, 'tcp'), tcp);
        writeFileSync(join(net, 'tcp6'), tcp6);
        for (const file of ['snmp', 'netstat'])
          cpSync(join(HEALTHY_COUNTERS, file), join(net, file));
        const admin = (path: string): string => {
          const url = new URL(path, 'http://127.0.0.1');
          return JSON.stringify(buildResponse(url, buildAdminResponses(member, excluded)) ?? {});
        };
        const http = (request: string): string => {
          const body = admin(request.split(' ')[1] ?? '/');
          return `HTTP/1.1 200 OK\r\nContent-Length: ${Buffer.byteLength(body)}\r\nConnection: close\r\n\r\n${body}`;
        };
        const reads = [join(folder, member.name)];
        return [
          member.name,
          by === 'exec' ? { reads, admin } : { reads, forward: { 15000: http } },
        ];
      }),
    ),
  };
}

const TARGET = 'statefulset/zookeeper';

const RISK = 'NOT HEALTHY  3 of 3 voters are in a quorum that would not survive an election; ';
const LOST =
  'NOT HEALTHY  No quorum: too few voters are serving (the ensemble has 3 and needs 2); ';
const REFUSED = `${LOST}the service mesh rejects connections between members: `;
const BY_NAME = 'the name or the appProtocol of these Service ports';
const BY_RULE = 'DestinationRule zookeeper in namespace mesh applies to';

for (const [situation, first, excluded = {}] of [
  ['latent-loopback-delivery', `${RISK}the ingress of Sidecar zookeeper in namespace mesh sets`],
  ['latent-ports-named-http', `${RISK}${BY_NAME}`],
  ['latent-destinationrule-disable', `${RISK}${BY_RULE}`],
  [
    'strict-one-member-without-sidecar',
    'NOT HEALTHY  2 of 3 voters are in a quorum that would not survive an election; there is no Istio sidecar in zookeeper-2',
  ],
  ['loopback-delivery', `${LOST}the mesh delivers peer traffic to loopback on zookeeper-0`],
  ['ports-named-http', `${REFUSED}${BY_NAME}`],
  ['destinationrule-disable', `${REFUSED}${BY_RULE}`],
  [
    'excluded-inbound-only',
    `${REFUSED}the pods exclude these ports from the mesh for inbound traffic, but not for outbound traffic`,
    { inbound: '2888,3888,4888' },
  ],
  [
    'strict-one-member-without-sidecar-no-quorum',
    `${REFUSED}there is no Istio sidecar in zookeeper-2`,
  ],
  ['two-servers-down', `${LOST}zookeeper-0 and zookeeper-1 are not running`],
  ['healthy-strict', 'HEALTHY  3 of 3 voters in quorum; can tolerate one failure'],
] as const) {
  test(`the first line names the mesh fault: ${situation}`, async (t) => {
    const result = await runDiagnose(loadIstioCluster(t, situation, 'forward', excluded), [TARGET]);
    assert.ok(result.first.startsWith(first), result.first);
  });
}

test('a mesh proxy is queried through kubectl exec if port-forwarding is forbidden', async (t) => {
  const cluster = loadIstioCluster(t, 'latent-ports-named-http', 'exec');
  const { first, calls, out } = await runDiagnose(cluster, [TARGET]);
  assert.ok(first.startsWith(`${RISK}${BY_NAME}`), first);
  const expectedCall = 'exec zookeeper-0 -c istio-proxy -- pilot-agent request GET server_info';
  assert.ok(calls.includes(expectedCall), calls.join('\n'));
  assert.doesNotMatch(out, /mesh proxy could not be queried/);
});

test('a saved folder includes the responses of the mesh proxies', async (t) => {
  const folder = join(createTempFolder(t), 'saved');
  const cluster = loadIstioCluster(t, 'latent-ports-named-http', 'exec');
  const live = await runDiagnose(cluster, [TARGET, '--json', '--save', folder]);
  const again = await runDiagnoseWith(['--from', folder, '--json']);
  assert.equal(again.out, live.out);
  assert.match(again.out, /"code": "quorum-at-risk"/);
});

const POLICIES = 'authorizationpolicies.security.istio.io';

function createResource(kind: string, namespace: string, name: string, spec: object) {
  return { kind, metadata: { name, namespace }, spec };
}

function loadOutage(t: TestContext, policies: FakeCluster['objects'][string]): FakeCluster {
  const select = (app: string) => ({ workloadSelector: { labels: { app } } });
  const log = 'WARN Connection broken for id 2, my id = 1\njava.io.EOFException\n';
  return withObjects(
    withPod(loadIstioCluster(t, 'ports-named-http', 'exec'), 'zookeeper-0', { log }),
    {
      [POLICIES]: policies,
      'sidecars.networking.istio.io': [
        createResource('Sidecar', 'zk', 'egress', select('zookeeper')),
        createResource('Sidecar', 'zk', 'web', select('web')),
        createResource('Sidecar', 'shop', 'default', {}),
      ],
      'destinationrules.networking.istio.io': [
        createResource('DestinationRule', 'istio-system', 'all', { host: '*.local' }),
        createResource('DestinationRule', 'zk', 'outside', { host: 'api.example.org' }),
      ],
    },
  );
}

test('an outage lists and saves the mesh resources that apply, and names no absent kind', async (t) => {
  const folder = join(createTempFolder(t), 'saved');
  const { causes } = await diagnoseAsJson(loadOutage(t, []), ['--save', folder]);
  const find = (wanted: string) => causes.find(({ code }) => code === wanted);
  assert.deepEqual(find('mesh-resources')?.evidence, [
    'DestinationRule istio-system/all',
    'Sidecar zk/egress',
  ]);
  assert.match(find('peer-closes-connections')?.remedy ?? '', /Check zk\/egress/);
  assert.match(find('no-quorum')?.cause ?? '', /service mesh/);
  assert.doesNotMatch(JSON.stringify(causes), /authorizationpolic/i);
  assert.deepEqual(
    JSON.parse((await runDiagnoseWith(['--from', folder, '--json'])).out).causes,
    causes,
  );
});

test('a forbidden kind is requested again in the namespace, and then listed as missing data', async (t) => {
  const { calls, gaps } = await diagnoseAsJson(
    loadOutage(t, 'Error from server (Forbidden): it is forbidden'),
  );
  assert.ok(calls.includes(`get ${POLICIES} -o json`));
  assert.match(gaps.join(), /\(AuthorizationPolicy\) cannot be listed/);
});

test('the diagnosis of a healthy ensemble lists no mesh resources', async (t) => {
  const { calls } = await diagnoseAsJson(loadIstioCluster(t, 'healthy-strict', 'exec'));
  assert.doesNotMatch(calls.join('\n'), /\.istio\.io|get namespaces/);
});

for (const [flags, isAtRisk] of [
  ['-b * -d 15090,2888,3888 -o 2888,3888', false],
  ['-b 2181 -d 15090 -o 2888,3888', false],
  ['-b * -d 15090,2888,3888', true],
  ['-b 2888,3888 -d 2888,3888 -o 2888,3888', true],
  ['-i 192.0.2.0/24 -b * -d 2888,3888', false],
  ['-i * -b * -d 15090', true],
] as const) {
  test(`the init container's arguments decide which ports pass the proxy: ${flags}`, async (t) => {
    const cluster = loadIstioCluster(t, 'latent-ports-named-http', 'exec');
    const initContainers = [{ name: 'istio-init', args: ['istio-iptables', ...flags.split(' ')] }];
    const pods = parsePods([...(cluster.objects['pods'] ?? [])]).map((one) => ({
      ...one,
      spec: { ...one.spec, initContainers },
    }));
    const { codes } = await diagnoseAsJson(withObjects(cluster, { pods }));
    assert.equal(codes.includes('quorum-at-risk'), isAtRisk);
  });
}
