import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseAllDocuments } from 'yaml';
import { parseNetworkPolicies } from '../../../src/cli/kubectl/network-policies.ts';
import { runInject } from './fixtures.ts';

/** The voters run in `heads`, which a NetworkPolicy isolates, and the data nodes run in `shelves`. */
const ISOLATED = readFileSync(
  join(import.meta.dirname, '../../fixtures/inject-reports/policy-shuts-out-data-nodes.yaml'),
  'utf8',
);
const OPEN = ISOLATED.slice(0, ISOLATED.lastIndexOf('---'));
const POLICY = ['--policy', '--statefulset=heads', '--ask=server,peers'];
const BOTH_SETS = ['heads', 'shelves'].map((app) => ({ podSelector: { matchLabels: { app } } }));
const PORTS = [{ port: 4888, protocol: 'TCP' }];

function listNetworkPolicySpecs(text: string) {
  return parseNetworkPolicies(parseAllDocuments(text).map((one) => one.toJS())).map(
    ({ spec }) => spec,
  );
}

test('prints only a policy with a fixed member count and its binding', () => {
  const { text, report } = runInject(
    OPEN.replaceAll(/^metadata:/gm, '$&\n  namespace: data'),
    ...POLICY,
  );
  assert.deepEqual(text.match(/(?<=^kind: ).*/gm), [
    'MutatingAdmissionPolicy',
    'MutatingAdmissionPolicyBinding',
  ]);
  assert.match(text, /"QUORUM_PROBE_REPLICAS", value: "3"/);
  assert.match(text, /one.kind == "StatefulSet" && one.name == "heads"/);
  assert.match(text, /kubernetes.io\/metadata.name: data/);
  assert.doesNotMatch(text, /paramKind/);
  assert.match(report.at(-1) ?? '', /rollout statefulset\/heads -n data --restart$/);
  assert.doesNotMatch(report.join(), /every namespace|--on-delete/);
});

test('warns if the policy applies in every namespace', () => {
  assert.match(runInject(OPEN, ...POLICY).report.join(), /every namespace/);
});

test('opens the port for the whole ensemble, but only where the pods are isolated', () => {
  const { text } = runInject(ISOLATED, '--policy', '--statefulset=heads,shelves', '--ask=peers');
  assert.deepEqual(listNetworkPolicySpecs(text), [
    { ...BOTH_SETS[0], policyTypes: ['Ingress'], ingress: [{ from: BOTH_SETS, ports: PORTS }] },
  ]);
  const egress = runInject(ISOLATED.replace('- Ingress', '- Egress'), ...POLICY);
  assert.deepEqual(listNetworkPolicySpecs(egress.text), [
    { ...BOTH_SETS[0], policyTypes: ['Egress'], egress: [{ to: BOTH_SETS, ports: PORTS }] },
  ]);
});

test('prints the same objects after they were applied, and warns about one that is left over', () => {
  const { text } = runInject(ISOLATED, ...POLICY);
  assert.equal(runInject(ISOLATED + text, ...POLICY).text, text);
  const leftover = runInject(OPEN + text, ...POLICY);
  assert.deepEqual(listNetworkPolicySpecs(leftover.text), []);
  assert.match(leftover.report.join(), /kubectl delete networkpolicy heads-quorum-probe-peers/);
});

test('an edited NetworkPolicy also admits the members that have no vote', () => {
  for (const names of ['heads', 'heads,shelves']) {
    const { text } = runInject(ISOLATED, `--statefulset=${names}`, '--ask=peers');
    assert.deepEqual(listNetworkPolicySpecs(text)[0]?.ingress?.at(-1), {
      from: BOTH_SETS,
      ports: PORTS,
    });
    assert.equal(runInject(text, '--remove').text, ISOLATED);
  }
});

test('--gate names every missing setting, and works if none is missing', () => {
  const unprepared = OPEN.replace('  publishNotReadyAddresses: true\n', '').replace(
    'replicas: 3',
    '$&\n  podManagementPolicy: Parallel',
  );
  assert.throws(
    () => runInject(unprepared, ...POLICY, '--gate'),
    /minReadySeconds: 20; .*OnDelete; publishNotReadyAddresses: true in Service heads/,
  );
  const prepared = OPEN.replace('replicas: 3', '$&\n  minReadySeconds: 20');
  assert.equal(runInject(prepared, ...POLICY, '--gate').text.match(/\/readyz/g)?.length, 2);
  assert.throws(
    () => runInject(prepared.slice(prepared.indexOf('---')), ...POLICY, '--gate'),
    /Service heads, which is not in the input/,
  );
});

test('refuses a StatefulSet whose template already has the sidecar', () => {
  assert.throws(() => runInject(runInject(OPEN).text, ...POLICY), /already has the sidecar/);
});

test('says that the port leaves the mesh, even if the input shows no mesh', () => {
  for (const args of [POLICY, ['--ask=peers']])
    assert.match(runInject(OPEN, ...args).report.join(), /port 4888 out of the mesh/);
  assert.doesNotMatch(runInject(OPEN).report.join(), /out of the mesh/);
});

test('answers a HelmRelease and an Application with the command for their target namespace', () => {
  const command = /kubectl get \S+ -n data -o yaml \| quorum-probe inject --policy --statefulset/;
  for (const resource of [
    'apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nspec: {targetNamespace: data}',
    'apiVersion: argoproj.io/v1alpha1\nkind: Application\nspec: {destination: {namespace: data}}',
  ]) {
    const input = `${resource}\nmetadata: {name: search, namespace: tools}\n`;
    assert.match(runInject(input).report.join(), command);
    for (const option of ['--policy', '--statefulset=heads'])
      assert.throws(() => runInject(input, option), command);
  }
});
