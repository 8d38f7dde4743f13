import assert from 'node:assert/strict';
import { test } from 'node:test';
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
    const fix = /echo '(.*)'/.exec(warnings)?.[1] ?? '{}';
    assert.deepEqual(JSON.parse(fix).spec?.policyTypes ?? [], directions);
    assert.deepEqual(listWarnings(`${text}---\n${fix}`), []);
  });
}

test("the ZooKeeper example's NetworkPolicy causes no warning", () => {
  assert.deepEqual(listWarnings(`${SET}---\n${readFixture('zookeeper/networkpolicy.yaml')}`), []);
});
