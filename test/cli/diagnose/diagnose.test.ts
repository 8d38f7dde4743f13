import assert from 'node:assert/strict';
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import * as z from 'zod';
import { diagnosisSchema } from '../../../src/cli/diagnose/analyze/schema.ts';
import { ADDRESSES, CAPTURES } from '../scan/captures.ts';
import {
  createFakeDependencies,
  createService,
  createStatefulSet,
  createTempFolder,
  type FakeCluster,
  loadCapturedCluster,
  pod,
  runDiagnose,
  runDiagnoseWith,
  withObjects,
  withPod,
} from './fake-cluster.ts';

const TARGET = 'statefulset/zookeeper';
const healthy = (): FakeCluster => loadCapturedCluster('none-basic', 'healthy', 'healthy');

/** The expected exit code and first line for each captured fault. */
const FAULTS: readonly (readonly [string, string, string, string, number, RegExp])[] = [
  ['a healthy ensemble', 'none-basic', 'healthy', 'healthy', 0, /^HEALTHY {2}3 of 3/],
  ['an ensemble behind a mesh', 'passthrough-basic', 'healthy', 'healthy', 0, /^HEALTHY {2}3 of 3/],
  [
    'a partitioned member',
    'none-cut-follower',
    'cut-8',
    'cut-late',
    1,
    /^NOT HEALTHY {2}2 of 3.*; zookeeper-0 is partitioned from both/,
  ],
  [
    'the first seconds of a network partition',
    'none-cut-follower',
    'cut-8',
    'cut-10',
    1,
    /^NOT HEALTHY .*; packets from zookeeper-2 do not reach zookeeper-0$/,
  ],
  ['a hung follower', 'none-hung', 'stopped-1', 'stopped-3', 1, /; zookeeper-0 is hung$/],
  [
    'a hung follower that the leader has dropped',
    'none-hung',
    'stopped-4',
    'stopped-6',
    1,
    /; zookeeper-0 is hung$/,
  ],
  [
    'two killed members',
    'none-basic',
    'two-down-3',
    'two-down-12',
    1,
    /^NOT HEALTHY {2}No quorum: .*; zookeeper-1 and zookeeper-2 are not running$/,
  ],
  [
    'a mesh that delivers to loopback',
    'loopback-podip',
    '6s',
    '16s',
    1,
    /^NOT HEALTHY {2}No quorum: .*; the mesh delivers peer traffic to loopback on zookeeper-0, zookeeper-1 and zookeeper-2$/,
  ],
];

for (const [title, scenario, first, second, code, line] of FAULTS) {
  test(`the first line is right for ${title}`, async () => {
    const result = await runDiagnose(loadCapturedCluster(scenario, first, second), [TARGET]);
    assert.match(result.first, line);
    assert.equal(result.code, code, result.out);
    assert.equal(result.error, '');
    const { out } = await runDiagnose(loadCapturedCluster(scenario, first, second), [
      TARGET,
      '--json',
    ]);
    const { health, ensemble } = diagnosisSchema.parse(JSON.parse(out));
    assert.equal(health, code === 0 ? 'healthy' : 'not-healthy');
    assert.equal(ensemble?.members.length, 3);
  });
}

test('behind a mesh the ends of connections are never compared', async () => {
  const captures: readonly (readonly [string, string, string])[] = [
    ['passthrough-idle', 'links-cut', 'links-cut'],
    ['passthrough-basic', 'healthy', 'follower-down-3s'],
    ['passthrough-basic', 'follower-down-3s', 'follower-back'],
    ['passthrough-basic', 'leader-down-1', 'leader-down-4'],
    ['loopback-podip', '6s', '16s'],
  ];
  for (const moment of captures) {
    const { out } = await runDiagnose(loadCapturedCluster(...moment), [TARGET, '--json']);
    const { mesh, paths, causes } = diagnosisSchema.parse(JSON.parse(out));
    assert.equal(mesh, 'istio-sidecar');
    for (const { kind, reason } of paths) {
      assert.equal(kind, 'unknown', moment.join(' '));
      assert.match(reason, /is behind a mesh proxy, which changes the addresses and ports/);
    }
    const compared = ['half-open', 'one-way-loss', 'partition'];
    assert.deepEqual(
      causes.filter(({ code }) => compared.includes(code)),
      [],
    );
  }
});

test('the short output is only the first line, and the JSON summary matches it', async () => {
  const cluster = loadCapturedCluster('none-basic', 'two-down-3', 'two-down-12');
  const short = await runDiagnose(cluster, [TARGET, '-o', 'short']);
  assert.equal(short.out, `${short.first}\n`);
  const { out } = await runDiagnose(cluster, [TARGET, '--json']);
  const parsed = diagnosisSchema.parse(JSON.parse(out));
  assert.equal(short.first, `NOT HEALTHY  ${parsed.summary}`);
});

test('the cluster flags are passed to every kubectl call', async () => {
  const { calls } = await runDiagnose(healthy(), [
    TARGET,
    '-n',
    'zk',
    '--context=prod',
    '--as=sre',
    '--as-group=a,b',
    '--kubeconfig',
    'x',
  ]);
  assert.ok(calls.length > 10);
  for (const line of calls) {
    assert.match(
      line,
      /--context=prod --kubeconfig=x --namespace=zk --as=sre --as-group=a --as-group=b/,
    );
  }
});

test('every form of target selects the whole StatefulSet', async () => {
  for (const args of [
    ['-l', 'app=zookeeper'],
    ['zookeeper-0', 'pod/zookeeper-1', 'zookeeper-2'],
    ['zookeeper-1'],
    ['statefulset', 'zookeeper'],
    ['pods', '-l', 'app=zookeeper'],
  ]) {
    const { code, first } = await runDiagnose(healthy(), args);
    assert.equal(code, 0, first);
  }
});

test('the health is unknown if a pod cannot be read', async () => {
  const forbidden =
    'Error from server (Forbidden): pods "zookeeper-1" is forbidden: User "x" cannot create resource "pods/exec"';
  const { code, first, out } = await runDiagnose(
    withPod(healthy(), 'zookeeper-1', { exec: forbidden }),
    [TARGET],
  );
  assert.equal(code, 2);
  assert.match(first, /^UNKNOWN .*; zookeeper-1 could not be read .*pods\/exec/);
  assert.match(
    out,
    /- zookeeper-1 could not be read: container zookeeper: pods "zookeeper-1" is forbidden/,
  );
});

test('another container is used if the first one has no cat', async () => {
  const two = {
    spec: {
      containers: [
        { name: 'zookeeper', image: 'zookeeper:3.9' },
        { name: 'metrics', image: 'exporter:1' },
      ],
    },
  };
  const pods = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'].map((name, at) =>
    pod(name, ADDRESSES[at] ?? '', two),
  );
  const cluster = withPod(withObjects(healthy(), { pods }), 'zookeeper-1', {
    containers: ['metrics'],
  });
  const { code, out } = await runDiagnose(cluster, [TARGET]);
  assert.equal(code, 0, out);
  assert.match(out, /zookeeper-1 .* metrics /);
});

test('a missing pod is reported as down', async () => {
  const cluster = loadCapturedCluster('none-basic', 'follower-down-3s', 'follower-down-3s');
  const pods = [1, 2].map((at) => pod(`zookeeper-${at}`, ADDRESSES[at] ?? ''));
  const { code, first } = await runDiagnose(withObjects(cluster, { pods }), [TARGET]);
  assert.equal(code, 1);
  assert.match(first, /; zookeeper-0 is not running$/);
});

test('the health is unknown without the ensemble size, which --ensemble-size provides', async () => {
  const forbidden = 'Error from server (Forbidden): statefulsets.apps "zookeeper" is forbidden';
  const cluster = withObjects(healthy(), { statefulset: forbidden });
  const unknown = await runDiagnose(cluster, [TARGET]);
  assert.equal(unknown.code, 2, unknown.out);
  assert.match(unknown.first, /^UNKNOWN .*the number of members is unknown; set --ensemble-size$/);
  assert.match(unknown.out, /- the StatefulSet cannot be read: .*forbidden/);
  const withSize = await runDiagnose(cluster, [TARGET, '--ensemble-size=3']);
  assert.equal(withSize.code, 0, withSize.out);
  const fewer = await runDiagnose(cluster, [TARGET, '--ensemble-size=5']);
  assert.notEqual(fewer.code, 0);
});

test('a missing RBAC permission for a related object is listed and does not change the verdict', async () => {
  const forbidden = (kind: string) =>
    `Error from server (Forbidden): ${kind} is forbidden: User "x"`;
  const { code, out } = await runDiagnose(
    withObjects(healthy(), {
      services: forbidden('services'),
      poddisruptionbudgets: forbidden('poddisruptionbudgets.policy'),
    }),
    [TARGET],
  );
  assert.equal(code, 0);
  assert.match(out, /^- services cannot be read: services is forbidden: User "x"$/m);
  assert.match(out, /^- poddisruptionbudgets cannot be read: .*forbidden/m);
});

for (const [limit, isTooWide] of [
  [{ maxUnavailable: 2 }, true],
  [{ maxUnavailable: '34%' }, true],
  [{ maxUnavailable: '33%' }, false],
  [{ minAvailable: 1 }, true],
  [{ minAvailable: '51%' }, false],
] as const) {
  test(`a PodDisruptionBudget with ${JSON.stringify(limit)} is ${isTooWide ? 'too wide' : 'safe'} for three voters`, async () => {
    const selector = { matchExpressions: [{ key: 'app', operator: 'In', values: ['zookeeper'] }] };
    const budget = {
      kind: 'PodDisruptionBudget',
      metadata: { name: 'zookeeper' },
      spec: { ...limit, selector },
    };
    const { out } = await runDiagnose(withObjects(healthy(), { poddisruptionbudgets: [budget] }), [
      TARGET,
    ]);
    assert.equal(out.includes('disruption-budget-too-wide'), isTooWide, out);
    assert.doesNotMatch(out, /no-disruption-budget/);
  });
}

test('configured names that match no pod explain a lost quorum', async () => {
  const alone = loadCapturedCluster('none-basic', 'two-down-12', 'two-down-12');
  // This capture shows a member that has no connection to any peer.
  const survivor = join(CAPTURES, 'none-basic/two-down-12/0');
  const names = { ZOO_SERVERS: 'server.1=zookeeper-0.zk-typo:2888:3888;2181' };
  const env = Object.entries(names).map(([name, value]) => ({ name, value }));
  const cluster = withObjects(alone, {
    statefulset: [createStatefulSet(1)],
    pods: [
      pod('zookeeper-0', '10.96.8.10', {
        spec: { containers: [{ name: 'zookeeper', image: 'zookeeper:3.9', env }] },
      }),
    ],
  });
  const { code, out } = await runDiagnose(withPod(cluster, 'zookeeper-0', { reads: [survivor] }), [
    TARGET,
    '--ensemble-size=3',
  ]);
  assert.equal(code, 1);
  assert.match(
    out,
    /zookeeper-0\.zk-typo: the StatefulSet's serviceName is zookeeper-headless, not zk-typo/,
  );
  assert.match(
    out,
    /^NOT HEALTHY .*; the server configuration lists zookeeper-0\.zk-typo, which matches no pod of this ensemble/,
  );
});

test('a Service that does not publish a member is reported', async () => {
  const slice = (addresses: readonly string[]) => ({
    kind: 'EndpointSlice',
    metadata: { name: 'x', labels: { 'kubernetes.io/service-name': 'zookeeper-headless' } },
    endpoints: [{ addresses }],
  });
  const two = withObjects(healthy(), { endpointslices: [slice(ADDRESSES.slice(0, 2))] });
  const { code, first, out } = await runDiagnose(two, [TARGET]);
  assert.match(out, /zookeeper-2: 10\.96\.7\.10 is not an endpoint of zookeeper-headless/);
  // The ensemble still works, so the first line does not mention the Service.
  assert.equal(code, 0);
  assert.match(
    first,
    /^HEALTHY {2}3 of 3 .*; warning: a restarted member may not rejoin.*zookeeper-2$/,
  );
  const all = withObjects(healthy(), { endpointslices: [slice(ADDRESSES)] });
  assert.doesNotMatch((await runDiagnose(all, [TARGET])).out, /is not an endpoint/);
});

test('a strict mTLS policy is reported if a member has no mesh sidecar', async () => {
  const sidecar = [
    { name: 'zookeeper', image: 'zookeeper:3.9' },
    { name: 'istio-proxy', image: 'istio/proxyv2:1.24' },
  ];
  const pods = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'].map((name, at) =>
    pod(name, ADDRESSES[at] ?? '', at === 0 ? {} : { spec: { containers: sidecar } }),
  );
  const strict = {
    kind: 'PeerAuthentication',
    metadata: { name: 'default' },
    spec: { mtls: { mode: 'STRICT' } },
  };
  const mixed = withObjects(healthy(), { pods, peerauthentications: [strict] });
  const { out } = await runDiagnose(mixed, [TARGET]);
  assert.match(out, /mesh requires mutual TLS, but there is no mesh sidecar in zookeeper-0/);
});

test('a pod without a running container is reported as down', async () => {
  const gone =
    'error: Internal error occurred: unable to upgrade connection: container not found ("zookeeper")';
  const cluster = loadCapturedCluster('none-basic', 'two-down-12', 'two-down-12');
  const both = withPod(withPod(cluster, 'zookeeper-1', { exec: gone }), 'zookeeper-2', {
    exec: gone,
  });
  const { code, first } = await runDiagnose(both, [TARGET]);
  assert.equal(code, 1);
  assert.match(first, /^NOT HEALTHY .*; zookeeper-1 and zookeeper-2 are not running$/);
});

test('a pod without any socket is reported as down', async (t) => {
  const empty = createTempFolder(t);
  mkdirSync(join(empty, 'net'));
  const heading = readFileSync(join(CAPTURES, 'none-basic/healthy/0/net/tcp'), 'utf8').split(
    '\n',
  )[0];
  writeFileSync(join(empty, 'net/tcp'), `${heading}\n`);
  cpSync(join(CAPTURES, 'none-basic/healthy/0/net/snmp'), join(empty, 'net/snmp'));
  const cluster = loadCapturedCluster('none-basic', 'follower-down-3s', 'follower-down-3s');
  const { code, first } = await runDiagnose(withPod(cluster, 'zookeeper-0', { reads: [empty] }), [
    TARGET,
  ]);
  assert.equal(code, 1);
  assert.match(first, /; zookeeper-0 is not running$/);
});

test('a missing headless Service is reported', async () => {
  const { out } = await runDiagnose(withObjects(healthy(), { services: [] }), [TARGET]);
  assert.match(out, /names do not resolve: there is no service zookeeper-headless/);
  const hiding = withObjects(healthy(), {
    services: [createService({ publishNotReadyAddresses: false })],
  });
  assert.match((await runDiagnose(hiding, [TARGET])).out, /service-hides-unready/);
});

test('a wrong --profile is reported instead of a verdict', async () => {
  const { code, first } = await runDiagnose(healthy(), [TARGET, '--profile=etcd']);
  assert.equal(code, 2);
  assert.match(first, /^UNKNOWN {2}no pod listens on the ports of etcd, .*--profile zookeeper$/);
});

test('a wrong profile is also reported if several systems use the open ports', async (t) => {
  const folder = createTempFolder(t);
  mkdirSync(join(folder, 'net'));
  const [heading] = readFileSync(join(CAPTURES, 'none-basic/healthy/0/net/tcp'), 'utf8').split(
    '\n',
  );
  const rows = ['23F0', '2454'].map(
    (port, at) =>
      `   ${at}: 00000000:${port} 00000000:0000 0A 00000000:00000000 00:00000000 00000000  1000        0 ${at + 1} 1 0000000000000000 100 0 0 10 0`,
  );
  writeFileSync(join(folder, 'net/tcp'), `${[heading, ...rows].join('\n')}\n`);
  cpSync(join(CAPTURES, 'none-basic/healthy/0/net/snmp'), join(folder, 'net/snmp'));
  const cluster = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'].reduce(
    (before, name) => withPod(before, name, { reads: [folder] }),
    healthy(),
  );
  const { code, first } = await runDiagnose(cluster, [TARGET]);
  assert.equal(code, 2);
  assert.match(
    first,
    /^UNKNOWN .*the ports of Elasticsearch are open; set --profile elasticsearch$/,
  );
});

test('an unknown system is an error that suggests --profile', async () => {
  const pods = [
    pod('zookeeper-0', '10.0.0.1', { spec: { containers: [{ name: 'a', image: 'b' }] } }),
  ];
  const { code, error, out } = await runDiagnose(
    withObjects(healthy(), { statefulset: [createStatefulSet(1)], pods }),
    [TARGET],
  );
  assert.equal(code, 2);
  assert.equal(out, '');
  assert.match(
    error,
    /^quorum-probe: cannot detect which system the pods run: .*; set --profile\n$/,
  );
});

test('--profile auto identifies the system by its listening ports', async () => {
  const cluster = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const unnamed = { containers: [{ name: 'zookeeper', image: 'registry.example.com/own:1' }] };
  const pods = ADDRESSES.slice(0, 3).map((address, at) =>
    pod(`zookeeper-${at}`, address, { spec: unnamed }),
  );
  const own = withObjects(cluster, { pods });
  assert.equal((await runDiagnose(own, [TARGET])).code, 2);
  const { code, out } = await runDiagnose(own, [TARGET, '--profile=auto', '--json']);
  assert.equal(code, 0, out);
  const diagnosis = diagnosisSchema.parse(JSON.parse(out));
  const by = 'ports 2181, 2888 and 3888 listen';
  assert.deepEqual(diagnosis.profile, { name: 'zookeeper', by });
});

test('--profile auto prefers the image name, and fails if no pod can be read', async () => {
  const { out } = await runDiagnose(healthy(), [TARGET, '--profile=auto', '--json']);
  assert.match(out, /image docker\.io\/library\/zookeeper:3\.9/);
  const pods = [
    pod('zookeeper-0', '10.0.0.1', { spec: { containers: [{ name: 'a', image: 'b' }] } }),
  ];
  const withoutSockets = withPod(
    withObjects(healthy(), { statefulset: [createStatefulSet(1)], pods }),
    'zookeeper-0',
    { reads: [] },
  );
  const { code, error } = await runDiagnose(withoutSockets, [TARGET, '--profile=auto']);
  assert.equal(code, 2);
  assert.match(
    error,
    /^quorum-probe: cannot detect which system the pods run: no pod's sockets can be read[^\n]*\n$/,
  );
});

test('a usage error prints one line and exits with code 2', async () => {
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [[], /needs a target: statefulset\/NAME/],
    [['deployment/x'], /"deployment\/x" is neither a StatefulSet nor a pod/],
    [['statefulset/x', '--wacth'], /unknown option "--wacth"; did you mean --watch\?/],
    [
      ['statefulset/x', 'statefulset/y'],
      /a StatefulSet cannot be diagnosed together with another target/,
    ],
    [['x', '-l', 'a=b'], /mutually exclusive/],
    [['x', '-o', 'yaml'], /--output: "yaml" is unknown; valid values are table, json, short/],
    [['--from', 'x', '--save', 'y'], /--save has no effect with --from/],
    [['--from', '/nowhere'], /cannot read collection\.json in ".*" \(ENOENT\)/],
    [['x', '--profile', 'zk'], /--profile: "zk" is not a built-in profile/],
    [['-n'], /--namespace needs a value; use --namespace=NAME/],
  ];
  for (const [args, line] of cases) {
    const { code, out, error } = await runDiagnoseWith(args);
    assert.equal(code, 2);
    assert.equal(out, '');
    assert.match(error, line);
    assert.equal(error.split('\n').length, 2);
  }
});

test('--watch continues through a temporary API server outage until it is stopped', async () => {
  let rounds = 0;
  let stop: (() => void) | null = null;
  const stopped = new Promise<void>((resolve) => {
    stop = resolve;
  });
  const unreachable = withObjects(healthy(), {
    statefulset: 'Unable to connect to the server: EOF',
  });
  const result = await runDiagnoseWith(
    [TARGET, '--watch', '-o', 'short'],
    (flags) => {
      const here = createFakeDependencies(healthy(), flags, []);
      const gone = createFakeDependencies(unreachable, flags, []);
      return {
        ...here,
        kubectl: {
          ...here.kubectl,
          run: (args, limits) => (rounds === 1 ? gone : here).kubectl.run(args, limits),
        },
        async delay(ms) {
          await here.delay(ms);
          if (ms < 5_000) return;
          rounds += 1;
          if (rounds === 3) stop?.();
          if (rounds === 3) await new Promise(() => {});
        },
      };
    },
    () => stopped,
  );
  assert.equal(result.out.match(/HEALTHY/g)?.length, 2);
  assert.match(result.error, /Unable to connect to the server: EOF/);
  assert.equal(result.code, 0);
});

test('a missing kubectl is reported', async () => {
  const { code, error } = await runDiagnoseWith([TARGET]);
  assert.equal(code, 2);
  assert.match(error, /kubectl cannot be started \(ENOENT\); install kubectl/);
});

test('a saved folder gives the same diagnosis again, and contains the /proc snapshots for scan', async (t) => {
  const folder = join(createTempFolder(t), 'saved');
  const cluster = loadCapturedCluster('none-cut-follower', 'cut-8', 'cut-late');
  const live = await runDiagnose(cluster, [TARGET, '--save', folder]);
  assert.match(live.error, /saved the collected data in /);
  const again = await runDiagnoseWith(['--from', folder]);
  assert.equal(again.out, live.out);
  assert.equal(again.code, 1);
  assert.ok(existsSync(join(folder, 'pods/zookeeper-0/read-2/net/tcp6')));
  const twice = await runDiagnose(cluster, [TARGET, '--save', folder]);
  assert.equal(twice.code, 2);
  assert.match(twice.error, /is not empty; specify a new or empty folder/);
});

test('the pod status explains the outage if no server is running', async () => {
  const cluster = healthy();
  const pods = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'].map((name) =>
    pod(name, '', {
      status: {
        phase: 'Pending',
        containerStatuses: [
          { name: 'zookeeper', state: { waiting: { reason: 'ImagePullBackOff' } } },
        ],
      },
    }),
  );
  const { code, first, out } = await runDiagnose(withObjects(cluster, { pods }), [TARGET]);
  assert.equal(code, 1);
  assert.equal(
    first,
    'NOT HEALTHY  No quorum; zookeeper-0, zookeeper-1 and zookeeper-2: the image of container zookeeper cannot be pulled',
  );
  assert.match(out, /imagePullSecrets/);
});

test('an unreadable pod does not hide the pods that are down', async () => {
  const gone =
    'error: Internal error occurred: unable to upgrade connection: container not found ("zookeeper")';
  const two = withPod(withPod(healthy(), 'zookeeper-1', { exec: gone }), 'zookeeper-2', {
    exec: gone,
  });
  const { code, first } = await runDiagnose(withPod(two, 'zookeeper-0', { exec: 'error: EOF' }), [
    TARGET,
  ]);
  assert.equal(code, 1);
  assert.equal(
    first,
    'NOT HEALTHY  zookeeper-1 and zookeeper-2 are not running; no socket table could be read: zookeeper-0: container zookeeper: EOF; check that kubectl exec zookeeper-0 -- cat /proc/net/tcp works',
  );
});

test('the first line claims no quorum after the loss of the leader or of a majority', async () => {
  const cluster = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const { out } = await runDiagnose(cluster, [TARGET, '--json']);
  const [leader = ''] = diagnosisSchema.parse(JSON.parse(out)).ensemble?.leaders ?? [];
  const gone =
    'error: Internal error occurred: unable to upgrade connection: container not found ("zookeeper")';
  const without = await runDiagnose(withPod(cluster, leader, { exec: gone }), [TARGET]);
  assert.match(
    without.first,
    new RegExp(
      `^NOT HEALTHY {2}2 of 3 voters are left and must elect a new leader; ${leader} is not running$`,
    ),
  );
  const others = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'].filter((name) => name !== leader);
  const both = others.reduce((before, name) => withPod(before, name, { exec: gone }), cluster);
  const alone = await runDiagnose(both, [TARGET]);
  assert.match(
    alone.first,
    new RegExp(`^NOT HEALTHY {2}No quorum: .*; ${others.join(' and ')} are not running$`),
  );
});

test('the same collection error for several members is printed once', async () => {
  const forbidden =
    'Error from server (Forbidden): pods "NAME" is forbidden: User "x" cannot create resource "pods/exec"';
  const cluster = ['zookeeper-0', 'zookeeper-1', 'zookeeper-2'].reduce(
    (before, name) => withPod(before, name, { exec: forbidden.replace('NAME', name) }),
    healthy(),
  );
  const { out } = await runDiagnose(cluster, [TARGET]);
  assert.match(
    out.replace(/\s+/g, ' '),
    /- zookeeper-0 could not be read: .* \(also zookeeper-1 and zookeeper-2\)/,
  );
  assert.doesNotMatch(out, /^- zookeeper-1/m);
});

/**
 * Creates a healthy gated StatefulSet with extra `spec` fields on the given minor version of
 * Kubernetes.
 */
function createClusterWithQuorumReadiness(spec: object, minor: string): FakeCluster {
  const whole = healthy();
  const pods = whole.objects['pods'];
  assert.ok(Array.isArray(pods));
  const probe = { name: 'quorum-probe', readinessProbe: { httpGet: { path: '/readyz' } } };
  const { spec: own, ...set } = z
    .looseObject({ spec: z.looseObject({}) })
    .parse(createStatefulSet(3));
  return {
    ...withObjects(whole, {
      statefulset: [{ ...set, spec: { ...own, ...spec } }],
      pods: pods.map((one: unknown) => {
        const { spec: podSpec, ...rest } = z.looseObject({ spec: z.looseObject({}) }).parse(one);
        return { ...rest, spec: { ...podSpec, initContainers: [probe] } };
      }),
    }),
    raw: { '/version': JSON.stringify({ major: '1', minor }) },
  };
}

const PARALLEL = { podManagementPolicy: 'Parallel' };

test('a gated Parallel StatefulSet is critical from Kubernetes 1.37, and a warning before', async () => {
  const newer = await runDiagnose(createClusterWithQuorumReadiness(PARALLEL, '37+'), [TARGET]);
  assert.equal(newer.code, 1);
  assert.match(newer.first, /the next rollout of zookeeper can cause a quorum loss/);
  assert.match(newer.out, /"type":"OnDelete"/);
  const older = await runDiagnose(createClusterWithQuorumReadiness(PARALLEL, '34'), [TARGET]);
  assert.equal(older.code, 0);
  assert.match(older.out, /parallel-gated-set \(warning/);
});

test('a gated StatefulSet with OnDelete or OrderedReady has no rollout finding', async () => {
  const onDelete = { ...PARALLEL, updateStrategy: { type: 'OnDelete' } };
  for (const spec of [onDelete, { podManagementPolicy: 'OrderedReady' }]) {
    const { code, out } = await runDiagnose(createClusterWithQuorumReadiness(spec, '37'), [TARGET]);
    assert.equal(code, 0);
    assert.doesNotMatch(out, /rollout/);
  }
});

test('a maxUnavailable above 1 is reported', async () => {
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: 2 } };
  const { out } = await runDiagnose(createClusterWithQuorumReadiness({ updateStrategy }, '37'), [
    TARGET,
  ]);
  assert.match(out, /rollout of zookeeper may stop 2 members at once/);
});

test('a failed login is not mistaken for a wrong namespace or a missing permission', async () => {
  for (const statefulset of [
    'error: You must be logged in to the server (Unauthorized)',
    'Unable to connect to the server: getting credentials: exec: executable kubelogin not found',
  ]) {
    const { code, error } = await runDiagnose(withObjects(healthy(), { statefulset }), [TARGET]);
    assert.equal(code, 2);
    assert.match(error, /cannot log in/);
    assert.doesNotMatch(error, /NAMESPACE|RBAC/);
  }
});
