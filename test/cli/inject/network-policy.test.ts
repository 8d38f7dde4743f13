import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parse, parseAllDocuments } from 'yaml';
import { formatMessages } from '../../../src/cli/inject/format-messages.ts';
import { readFixture, runInject } from './fixtures.ts';

const SET = readFixture('zookeeper/statefulset.yaml');
const MONITORING = '{namespaceSelector: {matchLabels: {team: monitoring}}}';

/** The spec of a NetworkPolicy, the directions in which it blocks peers, and whether it blocks scrapes. */
const CASES: readonly (readonly [
  spec: string,
  directions: readonly string[],
  blocksScrapes: boolean,
])[] = [
  ['podSelector: {}', ['Ingress'], true],
  ['policyTypes: [Ingress, Egress]', ['Ingress', 'Egress'], true],
  ['ingress: [{ports: [{port: 2181}, {port: 4888, protocol: UDP}]}]', ['Ingress'], true],
  ['ingress: [{}], egress: [{ports: [{port: 53}]}]', ['Egress'], false],
  [`ingress: [{from: [${MONITORING}]}]`, ['Ingress'], false],
  [
    'podSelector: {matchExpressions: [{key: app, operator: NotIn, values: [web]}]}',
    ['Ingress'],
    true,
  ],
  ['podSelector: {matchLabels: {app: web}}', [], false],
  ['ingress: [{ports: [{port: 2000, endPort: 5000}]}]', [], false],
  ['ingress: [{ports: [{port: quorum-probe}], from: [{podSelector: {}}]}]', [], false],
];

function listWarnings(text: string): string[] {
  return runInject(text, '--gate').report.filter((line) => line.includes('NetworkPolicy'));
}

for (const [spec, directions, blocksScrapes] of CASES) {
  test(`checks port 4888 against a NetworkPolicy with ${spec}`, () => {
    const text = `${SET}---\napiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: a}\nspec: {${spec}}\n`;
    const warnings = listWarnings(text).join('\n');
    assert.equal(warnings.includes('Prometheus'), blocksScrapes);
    const fix = /go-template='(.*)'/.exec(warnings)?.[1] ?? '{}';
    assert.deepEqual(JSON.parse(fix).spec?.policyTypes ?? [], directions);
    assert.deepEqual(listWarnings(`${text}---\n${fix}`), []);
  });
}

test('a rule that depends on unknown namespace labels or addresses is not called a block', () => {
  for (const [peer, finding] of [
    [MONITORING, /may block port 4888/],
    ['{ipBlock: {cidr: 10.0.0.0/8}}', /may block port 4888/],
    ['{podSelector: {matchLabels: {app: web}}}', /a blocks port 4888/],
  ] as const) {
    const text = `${SET}---\napiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: a}\nspec: {ingress: [{from: [${peer}]}]}\n`;
    assert.match(listWarnings(text).join('\n'), finding);
  }
});

test("the ZooKeeper example's NetworkPolicy causes no warning", () => {
  assert.deepEqual(listWarnings(`${SET}---\n${readFixture('zookeeper/networkpolicy.yaml')}`), []);
});

const MEMBERS = `apiVersion: v1
kind: Service
metadata: {name: zk}
spec: {clusterIP: None, selector: {app: zk}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: zk}
spec:
  replicas: 3
  serviceName: zk
  podManagementPolicy: Parallel
  selector: {matchLabels: {app: zk}}
  template:
    metadata: {labels: {app: zk}}
    spec:
      containers: [{name: zk, image: zookeeper, readinessProbe: {exec: {command: [ruok]}}}]
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: zk
spec:
  podSelector: {matchLabels: {app: zk}}
  policyTypes: [Ingress, Egress]
`;
const MONITOR = ['--statefulset=zk', '--ask=server,peers'];
const PROMETHEUS = '--prometheus-namespace=monitoring';
const SCRAPE_RULE = {
  from: [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'monitoring' } } }],
  ports: [{ port: 4888, protocol: 'TCP' }],
};

function parseObjects(text: string) {
  return parseAllDocuments(text).map((document) => document.toJS());
}

for (const rules of [
  '',
  '  ingress: []\n  egress:\n',
  '  ingress:\n  # Clients\n  - ports:\n    - port: 2181\n  egress: [{ports: [{port: 53}]}]\n',
  '  ingress: &rules\n    - ports: [{port: 2888}]\n  egress: *rules\n',
]) {
  test(`opens and closes the path between the sidecars in ${JSON.stringify(rules)}`, () => {
    const input = MEMBERS + rules;
    const { text, report } = runInject(input, ...MONITOR);
    const before = parseObjects(input)[2].spec;
    const peers = [{ podSelector: before.podSelector }];
    const ports = [{ port: 4888, protocol: 'TCP' }];
    assert.deepEqual(parseObjects(text)[2].spec, {
      ...before,
      ingress: [...(before.ingress ?? []), { from: peers, ports }],
      egress: [...(before.egress ?? []), { to: peers, ports }],
    });
    assert.match(report.join('\n'), /Prometheus/);
    assert.doesNotMatch(report.join('\n'), /cannot query/);
    assert.equal(runInject(text, ...MONITOR).text, text);
    assert.equal(runInject(text).text, runInject(input).text);
    assert.equal(runInject(text, '--remove').text, input);

    const scraped = runInject(text, ...MONITOR, PROMETHEUS);
    assert.deepEqual(parseObjects(scraped.text)[2].spec.ingress, [
      ...parseObjects(text)[2].spec.ingress,
      SCRAPE_RULE,
    ]);
    assert.doesNotMatch(scraped.report.join(), /Prometheus/);
    assert.equal(runInject(scraped.text, ...MONITOR, PROMETHEUS).text, scraped.text);
    assert.equal(runInject(scraped.text, '--remove').text, input);
  });
}

test('--remove keeps a rule that the user added later, also in a List', () => {
  const items = parseObjects(runInject(MEMBERS, ...MONITOR).text);
  const own = { ports: [{ port: 2181 }] };
  items[2].spec.ingress.push(own);
  const { text } = runInject(JSON.stringify({ kind: 'List', items }), '--remove');
  assert.deepEqual(parse(text).items[2].spec.ingress, [own]);
});

test('an ordinary chart needs fewer than ten lines of messages', () => {
  const chart = `${MEMBERS.replace('None,', 'None, publishNotReadyAddresses: true,').replace('zookeeper,', 'zookeeper, ports: [{name: client, containerPort: 2181}], volumeMounts: [{name: data, mountPath: /data}],')}---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: zk}
spec: {maxUnavailable: 1, selector: {matchLabels: {app: zk}}}
`;
  const { messages } = runInject(
    chart,
    ...MONITOR,
    '--on-delete',
    '--image=example.com/probe:0.6.0',
  );
  const output = formatMessages(messages, 100);
  assert.ok(output.trimEnd().split('\n').length < 10, output);
});

test('monitoring changes no Service, immutable field or readiness check', () => {
  const [service, { spec: before }] = parseObjects(MEMBERS);
  const [output, { spec }] = parseObjects(runInject(MEMBERS, ...MONITOR, '--on-delete').text);
  const { template, updateStrategy } = spec;
  assert.deepEqual(output, service);
  assert.deepEqual(spec, { ...before, template, updateStrategy });
  assert.deepEqual(template.spec.containers[0], before.template.spec.containers[0]);
  assert.equal(template.spec.containers[1].readinessProbe, undefined);
  assert.deepEqual(parseObjects(runInject(MEMBERS, ...MONITOR).text)[1].spec.template, template);
});

const OPEN = MEMBERS.slice(0, MEMBERS.lastIndexOf('---'));

function formatLivePolicy(name: string, spec: string): string {
  return `---\napiVersion: networking.k8s.io/v1\nkind: NetworkPolicy\nmetadata: {name: ${name}, uid: uid-${name}}\nspec: {${spec}}\n`;
}

const CHART_POLICY = formatLivePolicy(
  'quorum-probe',
  'podSelector: {matchLabels: {quorum-probe: observed}}, ingress: [{ports: [{port: 4888}]}]',
);

function generateNetworkPolicies(input: string) {
  return parseObjects(runInject(input, '--policy', ...MONITOR, PROMETHEUS).text).filter(
    ({ kind }) => kind === 'NetworkPolicy',
  );
}

test('pods that are open get no NetworkPolicy', () => {
  const input = OPEN + formatLivePolicy('web', 'podSelector: {matchLabels: {app: web}}');
  assert.deepEqual(generateNetworkPolicies(input), []);
  assert.equal(runInject(input, ...MONITOR, PROMETHEUS).text, runInject(input, ...MONITOR).text);
});

test('a separate policy is owned only by policies that isolate all its directions', () => {
  const ingress = formatLivePolicy('in', 'policyTypes: [Ingress]');
  for (const [policies, ...expected] of [
    [ingress + CHART_POLICY, 'Ingress: uid-in'],
    [ingress + formatLivePolicy('too', ''), 'Ingress: uid-in,uid-too'],
    [
      ingress + formatLivePolicy('both', 'policyTypes: [Ingress, Egress]'),
      'Ingress,Egress: uid-both',
    ],
    [
      ingress + formatLivePolicy('out', 'policyTypes: [Egress]'),
      'Ingress: uid-in',
      'Egress: uid-out',
    ],
  ]) {
    const output = generateNetworkPolicies(OPEN + policies);
    assert.deepEqual(
      output.map(
        ({ spec, metadata }) =>
          `${spec.policyTypes}: ${metadata.ownerReferences.map(({ uid }: { uid: string }) => uid)}`,
      ),
      expected,
    );
    assert.deepEqual(output[0].spec.ingress.at(-1), SCRAPE_RULE);
    const applied = output.map((one) => `---\n${JSON.stringify(one)}\n`).join('');
    assert.deepEqual(generateNetworkPolicies(OPEN + policies + applied), output);
  }
});

test('the policy for rendered manifests refers to no cluster', () => {
  assert.deepEqual(
    generateNetworkPolicies(MEMBERS).map(({ metadata }) => metadata),
    [{ name: 'zk-quorum-probe-peers' }],
  );
});

test('Prometheus gets a rule unless an existing one admits its namespace', () => {
  for (const [rule, count] of [
    ['{}', 0],
    ['{from: [{namespaceSelector: {}}]}', 0],
    ['{from: [{podSelector: {}}]}', 1],
  ] as const)
    assert.equal(
      generateNetworkPolicies(OPEN + formatLivePolicy('a', `ingress: [${rule}]`)).length,
      count,
      rule,
    );
});

test("warns if the monitoring chart's policy would isolate open pods", () => {
  for (const mode of [[], ['--policy']]) {
    assert.match(runInject(OPEN + CHART_POLICY, ...mode).report.join(), /will close all ports/);
    assert.doesNotMatch(
      runInject(MEMBERS + CHART_POLICY, ...mode).report.join(),
      /will close all ports/,
    );
  }
});

test('the printed policy selects no pod that its owner leaves open', () => {
  const shared = MEMBERS.replace(
    'podSelector: {matchLabels: {app: zk}}',
    'podSelector: {matchLabels: {quorum-probe: observed}}',
  );
  const other =
    'apiVersion: apps/v1\nkind: Deployment\nmetadata: {name: web}\nspec: {template: {metadata: {labels: {quorum-probe: observed}}}}\n';
  const { report } = runInject(
    `${shared}  ingress: [{ports: [{port: 2888}, {port: 3888}]}]\n---\n${other}`,
    ...MONITOR,
  );
  const printed =
    /go-template='(.*)'/.exec(report.join('\n'))?.[1] ?? assert.fail(report.join('\n'));
  // The running pods get the second label only when they are replaced.
  assert.deepEqual(JSON.parse(printed).spec.podSelector, {
    matchLabels: { app: 'zk', 'quorum-probe': 'observed' },
  });
});

const IN_MESH = 'sidecar.istio.io/inject: "true"';
const MERGED = 'prometheus.io/port: "4888"';
const AGENT_RULE = '  ingress: [{ports: [{port: 15020}]}]\n';

for (const [title, annotations, isDeclared, rules, expected] of [
  ['the port stays in the mesh', IN_MESH, true, '', /port 15020\. /],
  ['the mesh is unknown', MERGED, true, '', /port 15020 if it scrapes through Istio/],
  ['a rule allows that port', IN_MESH, true, AGENT_RULE, null],
  ['the port is excluded from the mesh', IN_MESH, false, '', null],
  ['nothing suggests a mesh', '', true, '', null],
] as const) {
  test(`the warning about Istio's metrics port, if ${title}`, () => {
    const input = (MEMBERS + rules)
      .replace(
        'metadata: {labels: {app: zk}}',
        `metadata: {labels: {app: zk}, annotations: {${annotations}}}`,
      )
      .replace('clusterIP: None', `clusterIP: None, ports: [{port: ${isDeclared ? 4888 : 2888}}]`);
    for (const mode of [[], ['--policy']]) {
      const report = runInject(input, ...MONITOR, PROMETHEUS, ...mode).report.join('\n');
      if (expected === null) assert.doesNotMatch(report, /15020/);
      else assert.match(report, expected);
    }
  });
}
