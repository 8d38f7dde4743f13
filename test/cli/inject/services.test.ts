import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseAllDocuments, stringify } from 'yaml';
import { parseManifests } from '../../../src/cli/inject/documents.ts';
import { UsageError } from '../../../src/common/input/usage-error.ts';
import { readManifestCase, removeCompletely, runInject } from './fixtures.ts';

const PLAIN = readManifestCase('gate-that-can-never-be-ready');
const DISCOVERY = readManifestCase('discovery-service-hides-unready');
const JOINING = readManifestCase('advice-breaks-join-script');
const SPLIT = readManifestCase('several-sets-restart-together').replace(/ +publishNot.*\n/, '');
const [SERVICE = '', , SET = ''] = PLAIN.split('---\n');
const LEGACY_ANNOTATION =
  "annotations: {service.alpha.kubernetes.io/tolerate-unready-endpoints: 'true'}";

function listPublishing(text: string): string[] {
  return parseManifests(text, 'test', Number.POSITIVE_INFINITY)
    .flatMap(({ services }) => services)
    .flatMap(({ service }) => (service.spec.publishNotReadyAddresses ? service.metadata.name : []));
}

function getReport(text: string, ...args: string[]): string {
  return runInject(text, ...args).report.join('\n');
}

function assertRefused(text: string, reason: RegExp): void {
  assert.throws(
    () => runInject(text, '--gate'),
    (error) => error instanceof UsageError && reason.test(error.message),
  );
}

const OBJECTS = parseAllDocuments(PLAIN).map((document): unknown => document.toJS());
const LIST = { apiVersion: 'v1', kind: 'List', items: OBJECTS };
const LAYOUTS: Readonly<Record<string, string>> = {
  'before the StatefulSet': PLAIN,
  'after the StatefulSet, without a final line break': `${SET}---\n${SERVICE.trimEnd()}`,
  'with CRLF': PLAIN.replaceAll('\n', '\r\n'),
  'in a YAML List': stringify(LIST),
  'in a JSON List': JSON.stringify(LIST, null, 4),
  'with an empty value': PLAIN.replace('None\n', 'None\n  publishNotReadyAddresses: # unset\n'),
  'with the legacy annotation': PLAIN.replace('ledger}', `ledger, ${LEGACY_ANNOTATION}}`),
  'that shares its metadata with the StatefulSet': `kind: List
items:
  - {kind: Service, metadata: &metadata {name: zk}, spec: {clusterIP: None}}
  - apiVersion: apps/v1
    kind: StatefulSet
    metadata: *metadata
    spec: {serviceName: zk, template: {spec: {containers: [{name: zk, image: zookeeper}]}}}
`,
};

for (const [layout, text] of Object.entries(LAYOUTS)) {
  test(`--gate corrects a Service ${layout}, and the change is undone byte for byte`, () => {
    const gated = runInject(text, '--gate');
    assert.equal(listPublishing(gated.text).length, 1);
    assert.match(gated.report.join('\n'), /inject set publishNotReadyAddresses: true/);
    assert.doesNotMatch(gated.report.join('\n'), /should have|would ever become ready|removed/);
    assert.equal(runInject(gated.text, '--gate').text, gated.text);
    assert.equal(listPublishing(runInject(gated.text, '--remove').text).length, 1);
    // An alias cannot return while its anchor still has the Service's annotation.
    const expected = text.replace('metadata: *metadata', 'metadata: {name: zk}');
    assert.equal(removeCompletely(gated.text), expected);
    assert.deepEqual(listPublishing(runInject(text).text), []);
  });
}

test("the StatefulSet's undo record does not mention the Service", () => {
  assert.ok(runInject(PLAIN, '--gate').text.endsWith(runInject(SET, '--gate').text));
});

test("--remove keeps the user's own setting, and the user's later edit", () => {
  const own = PLAIN.replace('None\n', 'None\n  publishNotReadyAddresses: true\n');
  assert.equal(runInject(runInject(own, '--gate').text, '--remove').text, own);
  const edited = runInject(PLAIN, '--gate').text.replace('Addresses: true', 'Addresses: false');
  assert.match(runInject(edited, '--remove').text, /publishNotReadyAddresses: false/);
  assert.doesNotMatch(getReport(edited, '--remove'), /inject removed/);
  assertRefused(edited, /on purpose/);
});

test('a shared Service keeps the setting until its last gate is removed', () => {
  let { text } = runInject(SPLIT, '--gate');
  for (const name of ['vote-a', 'vote-b', 'vote-c']) {
    assert.deepEqual(listPublishing(text), ['vote']);
    ({ text } = runInject(text, '--remove', `--statefulset=${name}`));
  }
  assert.equal(runInject(text, '--remove').text, SPLIT);
});

test('a Service stays as it is while another StatefulSet is edited', () => {
  const [service = ''] = runInject(PLAIN, '--gate').text.split('---\n');
  const text = `${service}---\n${SET.replaceAll('ledger', 'other')}`;
  for (const args of [[], ['--gate'], ['--remove', '--statefulset=other']])
    assert.ok(runInject(text, ...args).text.startsWith(service));
});

test('--remove on a StatefulSet alone says how to restore the Service, and that works', () => {
  const [service = '', , set = ''] = runInject(PLAIN, '--gate').text.split('---\n');
  assert.match(getReport(set, '--remove'), /it keeps publishNot.*kubectl get service\/ledger /);
  assert.equal(runInject(service, '--remove').text, SERVICE);
  assert.doesNotMatch(getReport(runInject(SET).text, '--remove'), /publishNotReadyAddresses/);
});

test('says that the Service must change last if the original manifest removes the gate', () => {
  assert.match(getReport(PLAIN, '--remove'), /apply the Service after all pods have been replaced/);
});

test('warns about client traffic, and leaves a separate client Service alone', () => {
  const getLevel = (text: string) =>
    runInject(text, '--gate').messages.find((one) => one.text.includes('clients that'))?.level;
  const client = 'kind: Service\nmetadata: {name: client}\nspec: {selector: {app: ledger}}\n---\n';
  assert.equal(getLevel(PLAIN), 'warning');
  assert.equal(getLevel(client + PLAIN), 'note');
  assert.deepEqual(listPublishing(runInject(client + PLAIN, '--gate').text), ['ledger']);
});

test('treats a discovery Service like the governing Service', () => {
  const seeds = '{name: discovery.seed_hosts, value: "find-seeds"}';
  for (const setting of [
    seeds,
    '{name: discovery.seed_hosts, value: "find-seeds.prod.svc.cluster.local:9300"}',
    '{name: DISCOVERY_SERVICE, value: find-seeds}',
  ]) {
    const { text } = runInject(DISCOVERY.replace(seeds, setting), '--gate');
    assert.deepEqual(listPublishing(text), ['find', 'find-seeds']);
  }
  const unnamed = DISCOVERY.replace(seeds, '{name: cluster.name, value: find-seeds}');
  assert.deepEqual(listPublishing(runInject(unnamed, '--gate').text), ['find']);
  assertRefused(
    DISCOVERY.replace('None\n  selector', 'None\n  publishNotReadyAddresses: false\n  selector'),
    /Service find-seeds .* on purpose/,
  );
});

const OMITTED = JOINING.replace(/ +publishNot.*\n/, '');
const HIDING: Readonly<Record<string, readonly [text: string, reason: RegExp]>> = {
  'an explicit false': [JOINING.replace('getent hosts reg-peers', 'true'), /on purpose/],
  'a start script that looks up the Service': [OMITTED, /container server looks up/],
  'such a script without the Service': [
    OMITTED.slice(OMITTED.indexOf('---')),
    /add the Service to the input/,
  ],
  "an operator's Service": [
    PLAIN.replace(
      'ledger}',
      'ledger, ownerReferences: [{kind: ZookeeperCluster, name: a, controller: true}]}',
    ),
    /ZookeeperCluster a owns/,
  ],
};

for (const [what, [text, reason]] of Object.entries(HIDING)) {
  test(`${what} rules out the gate and the advice to publish unready pods`, () => {
    assertRefused(text, reason);
    assert.doesNotMatch(getReport(text), /publishNotReadyAddresses/);
  });
}

test('a lookup is no obstacle if the manifest already means to publish unready pods', () => {
  for (const text of [
    JOINING.replace('Addresses: false', 'Addresses: true'),
    OMITTED.replace('reg-peers}', `reg-peers, ${LEGACY_ANNOTATION}}`),
  ])
    assert.deepEqual(listPublishing(runInject(text, '--gate').text), ['reg-peers']);
});

test('refuses the gate if the governing Service is not headless', () => {
  const text = PLAIN.replace('  clusterIP: None\n', '');
  assertRefused(text, /Service ledger is not headless/);
  assert.match(getReport(text), /Service ledger is not headless/);
});

test('a Service that has only peer ports serves discovery', () => {
  for (const [ports, expected] of [
    ['{port: 2888}, {port: 1, targetPort: 3888}', ['extra', 'ledger']],
    ['{port: 2888}, {port: 2181}', ['ledger']],
    ['{port: 2888, targetPort: 2181}', ['ledger']],
  ] as const) {
    const extra = `kind: Service\nmetadata: {name: extra}\nspec: {selector: {app: ledger}, ports: [${ports}]}\n---\n`;
    assert.deepEqual(listPublishing(runInject(extra + PLAIN, '--gate').text), expected);
  }
});
