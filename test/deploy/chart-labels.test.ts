import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { promisify } from 'node:util';
import { parseAllDocuments } from 'yaml';
import { skipWithout, toolPath } from '../support/tools.ts';
import { deployFolder } from './render.ts';

const skip = skipWithout('helm');
const GROUP = 'monitoring.coreos.com/v1';

/** Renders the chart in the namespace `tools` against an API server with these Prometheus objects in `monitoring`. */
async function renderLabels(t: TestContext, specs: readonly object[], ...args: string[]) {
  const items = specs.map((spec) => ({
    apiVersion: GROUP,
    kind: 'Prometheus',
    metadata: { name: 'main', namespace: 'monitoring' },
    spec,
  }));
  const listResources = (groupVersion: string, ...resources: readonly [string, string][]) => ({
    kind: 'APIResourceList',
    groupVersion,
    resources: resources.map(([name, kind]) => ({
      name,
      kind,
      namespaced: kind !== 'Namespace',
      verbs: ['get', 'list'],
    })),
  });
  const bodies: Record<string, object> = {
    '/version': { major: '1', minor: '34', gitVersion: 'v1.34.0' },
    '/api': { kind: 'APIVersions', versions: ['v1'] },
    '/apis': {
      kind: 'APIGroupList',
      groups: [
        { name: 'monitoring.coreos.com', versions: [{ groupVersion: GROUP, version: 'v1' }] },
      ],
    },
    '/api/v1': listResources('v1', ['namespaces', 'Namespace']),
    '/api/v1/namespaces/tools': {
      apiVersion: 'v1',
      kind: 'Namespace',
      metadata: { name: 'tools', labels: { team: 'sre' } },
    },
    [`/apis/${GROUP}`]: listResources(
      GROUP,
      ['prometheuses', 'Prometheus'],
      ['podmonitors', 'PodMonitor'],
      ['prometheusrules', 'PrometheusRule'],
    ),
    [`/apis/${GROUP}/prometheuses`]: { apiVersion: GROUP, kind: 'PrometheusList', items },
  };
  const server = createServer(({ url = '' }, response) => {
    const body = bodies[url.replace(/\?.*/, '')];
    response
      .writeHead(body ? 200 : 404, { 'content-type': 'application/json' })
      .end(JSON.stringify(body ?? {}));
  }).listen(0, '127.0.0.1');
  t.after(() => server.close());
  await once(server, 'listening');
  const address = server.address();
  assert.ok(address !== null && typeof address === 'object');
  const { stdout } = await promisify(execFile)(
    toolPath('helm'),
    [
      ...[
        'template',
        'probe',
        join(deployFolder, 'chart'),
        '--namespace=tools',
        '--dry-run=server',
      ],
      `--kube-apiserver=http://127.0.0.1:${address.port}`,
      '--disable-openapi-validation',
      '--set=dashboard.enabled=false',
      ...args,
    ],
    { env: { ...process.env, KUBECONFIG: '/dev/null', KUBECACHEDIR: '/dev/null' } },
  );
  return Object.fromEntries(
    parseAllDocuments(stdout).map((document) => [
      document.get('kind'),
      document.toJS().metadata.labels,
    ]),
  );
}

const select = (selector: object, namespaces: object | null = {}) => ({
  podMonitorSelector: selector,
  ruleSelector: selector,
  ...(namespaces && { podMonitorNamespaceSelector: namespaces, ruleNamespaceSelector: namespaces }),
});
const BY_RELEASE = { matchLabels: { release: 'stack' } };

for (const [setup, specs] of [
  ['kube-prometheus-stack', [select(BY_RELEASE)]],
  [
    'a selector with expressions',
    [
      select({
        matchExpressions: [
          { key: 'release', operator: 'In', values: ['stack'] },
          { key: 'skip', operator: 'DoesNotExist' },
        ],
      }),
    ],
  ],
  [
    'the Prometheus that reads the namespace',
    [
      select({ matchLabels: { release: 'other' } }, null),
      select(BY_RELEASE, { matchLabels: { team: 'sre' } }),
    ],
  ],
] as const) {
  test(`the chart takes its labels from ${setup}`, { skip }, async (t) => {
    const { PodMonitor, PrometheusRule } = await renderLabels(t, specs);
    for (const labels of [PodMonitor, PrometheusRule]) {
      assert.equal(labels.release, 'stack');
      assert.equal(labels['app.kubernetes.io/instance'], 'probe');
    }
  });
}

test('the chart fails if every Prometheus would ignore it', { skip }, async (t) => {
  for (const spec of [{}, select({}, null), select({}, { matchLabels: { team: 'web' } })])
    await assert.rejects(renderLabels(t, [spec]), /no Prometheus would read this release/);
});

test('the chart needs no label if Prometheus selects everything, is absent, or the user has chosen', {
  skip,
}, async (t) => {
  for (const specs of [[select({})], []])
    assert.equal((await renderLabels(t, specs)).PodMonitor.release, undefined);
  const chosen = await renderLabels(
    t,
    [{}],
    '--set=scrape.labels.release=own,rules.labels.release=own',
  );
  assert.equal(chosen.PrometheusRule.release, 'own');
});
