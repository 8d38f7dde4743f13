// The cluster tests take the manual's code blocks by their heading and position. This file notices a moved block without a cluster.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type Heading,
  isFollowedHeading,
  readCodeBlocks,
} from '../extended/cluster/harness/manual.ts';

const ON_DELETE = /^kubectl patch statefulset\/\w+ .*"OnDelete"/;

/** A pattern for each block of a section, by language. A section that a test runs must have no other YAML than its kustomization. */
const BLOCKS: Readonly<Record<Heading, { sh?: RegExp[]; yaml?: RegExp[] }>> = {
  '1. Add a monitoring container': {
    yaml: [/^spec:/],
    sh: [/^kubectl apply -f statefulset\.yaml$/],
  },
  '3. Use it as a readiness probe': { yaml: [/^spec:.*readinessProbe/s] },
  'Add the sidecar to a running StatefulSet': {
    sh: [/^quorum-probe inject statefulset\.yaml .*--image .* &&\nquorum-probe rollout .*$/],
  },
  'Read the metrics and the health': { sh: [/^kubectl port-forward zookeeper-0 4888$/] },
  'Define the options': {
    sh: [/^OPTIONS=\(--statefulset=zookeeper .*--pod-login .*--image=.*\nHELM_OPTIONS=.*$/],
  },
  'Install into plain files or kustomize': {
    sh: [/^.* manifests\.yaml .*--on-delete .* &&\n.* rollout .* &&\n.*--rolling-update .*$/],
  },
  'Install into a Helm release': {
    sh: [/^helm plugin /, /--on-delete$/, /^quorum-probe rollout /, /--rolling-update$/],
  },
  'Install with a policy': { sh: [/^.* --policy .* kubectl apply -f - &&\n.* --restart .*$/] },
  'Check the installation': { sh: [/scan --ensemble$/] },
  'Add a login': { yaml: [/env:.*secretKeyRef/s] },
  'Remove the pasted YAML': {
    sh: [/"OnDelete".* &&\nkubectl apply -f statefulset\.yaml &&\nquorum-probe rollout .*$/],
  },
  'Remove from plain files or kustomize': {
    sh: [
      /^.* inject --remove .* &&\nquorum-probe rollout .*$/,
      /^kubectl apply -f manifests\.yaml$/,
    ],
  },
  'Remove from a Helm release': { sh: [/inject --remove .* rollout .*\nhelm upgrade RELEASE /s] },
  'Remove the policy': { sh: [/^.* --policy .* kubectl delete .* &&\n.* --restart .*$/] },
  'Switching to OnDelete and back': { sh: [ON_DELETE, /statefulset\/NAME .*"RollingUpdate"/] },
  'Install the chart': { sh: [/^helm .* quorum-probe\/deploy\/chart --namespace monitoring$/] },
  'Route the alerts': { yaml: [/^- name: pages/, /^- receiver: pages/], sh: [/amtool/] },
  'Test the page': { sh: [/--replicas=1\nkubectl delete pod /, /--replicas=3$/] },
  'Draining a node': { sh: [/^kubectl cordon NODE\n.*--may-stop POD &&\n +kubectl drain NODE /] },
  'Redis masters': { sh: [/^quorum-probe rollout statefulset\/NAME -n NAMESPACE .*--failover.*$/] },
  'Add the gate to a policy': { sh: [/minReadySeconds.* --policy --gate .* --restart /s] },
  'Moving to OrderedReady': { sh: [/--cascade=orphan\nhelm upgrade zookeeper CHART /] },
  'In an Istio mesh': { sh: [/^.*quorum-probe\/deploy\/istio\/quick-elections\.tmpl.*$/] },
  "Enable ZooKeeper's quorum TLS": { sh: [/^keytool .*\nkubectl create secret /s] },
  'Argo CD and Flux': {
    sh: [/helm template .*rendered\.yaml$/s, /^flux /, /helmrelease/, /policy\.yaml$/],
    yaml: [/^nameReference:/],
  },
  'Prepare the ensemble': { sh: [/podManagementPolicy.*publishNotReady.*poddisruptionbudgets/s] },
  'Add the sidecar with kustomize': { yaml: [/components:/], sh: [/^kubectl apply -k \.$/] },
  'Add the sidecar with Helm': { sh: [/minReadySeconds.*gate-values\.yaml$/s] },
  'Check the sidecar': { sh: [/^kubectl rollout status .*scan --ensemble$/s] },
  'Remove the sidecar with kustomize': { yaml: [/^resources:.*OnDelete/s], sh: [ON_DELETE] },
  'Remove the sidecar with Helm': { sh: [ON_DELETE] },
  'Start here': {
    sh: [
      /^NAMESPACE=.*kube\(\)/s,
      / diagnose /,
      /^probe /,
      /--policy/,
      /delete/,
      /debug/,
      /^CLASS=/,
    ],
  },
  'Repairing a volume': { sh: [/^kube debug "\$POD" /] },
  'Restoring a retained volume': { sh: [/^CLASS=/] },
};

test('each section that a test follows has the blocks that the test expects', () => {
  for (const heading of Object.keys(BLOCKS).filter(isFollowedHeading))
    for (const language of ['sh', 'yaml'] as const) {
      const expected = BLOCKS[heading][language] ?? [];
      const blocks = readCodeBlocks(heading, language);
      assert.equal(blocks.length, expected.length, `the ${language} blocks of "${heading}"`);
      for (const [index, pattern] of expected.entries())
        assert.match(blocks[index] ?? '', pattern, heading);
    }
});
