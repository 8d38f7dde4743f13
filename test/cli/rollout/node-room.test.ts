import assert from 'node:assert/strict';
import { test } from 'node:test';
import { diagnoseAsJson, loadCapturedCluster } from '../diagnose/fake-cluster.ts';
import {
  admit,
  listPlainMembers,
  listPolicy,
  PLAIN,
  POLICY,
  run,
  SET,
  WITH_SIDECAR,
} from './fake-admission.ts';
import { buildCluster, type FakeMember } from './fake-rollout.ts';

const SCHEDULED = { ...PLAIN.spec, nodeName: 'node-a' };
const listScheduledMembers = () =>
  listPlainMembers().map((member) => ({ ...member, spec: SCHEDULED }));

function listNode(cpu: string) {
  const status = { allocatable: { cpu, memory: '8Gi' } };
  return [{ kind: 'Node', metadata: { name: 'node-a' }, status }];
}

// Each of the three servers requests 500m, and each sidecar 50m.
for (const [title, answer, nodes, args, expected] of [
  ['all sidecars fit', WITH_SIDECAR, listNode('1650m'), [], null],
  [
    'the last sidecar does not fit',
    WITH_SIDECAR,
    listNode('1649m'),
    [],
    /^Warning: .*grow by cpu=150m, but the node node-a has only cpu=149m free/,
  ],
  ['the selected pod fits', WITH_SIDECAR, listNode('1550m'), ['--only=zookeeper-0'], null],
  ['no pod grows on a full node', PLAIN, listNode('1'), [], null],
  [
    'the node cannot be read',
    WITH_SIDECAR,
    'Error from server (Forbidden): nodes is forbidden',
    [],
    /^Not checked: .*get nodes/,
  ],
] as const) {
  test(`the plan ${expected === null ? 'is silent' : 'warns'} about the node if ${title}`, async () => {
    const scenario = { listMembers: listScheduledMembers, objects: { nodes } };
    const { outcome, text } = await run(admit(answer), scenario, '--dry-run', ...args);
    const note = text.split('\n').find((line) => line.includes('stays Pending')) ?? '';
    assert.equal(outcome, 'complete');
    assert.match(note, expected ?? /^$/);
  });
}

const WITHOUT_FIRST = Object.values(
  loadCapturedCluster('none-basic', 'follower-down-3s', 'follower-down-3s').pods,
);

function listMembersWithPendingPod(spec: object, shortage = 'Insufficient cpu'): FakeMember[] {
  const message = `0/1 nodes are available: 1 ${shortage}.`;
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
  return listScheduledMembers().map((member, at) => ({
    ...member,
    ...WITHOUT_FIRST[at],
    ...(at === 0 && { spec, status: { phase: 'Pending', conditions } }),
  }));
}

async function diagnosePendingPod(members: FakeMember[], template = PLAIN.spec) {
  const setSpec = { ...SET.spec, template: { spec: template } };
  const scenario = { listMembers: () => members, setSpec, objects: listPolicy() };
  const [cause] = (await diagnoseAsJson(buildCluster(scenario, ['zookeeper-0']))).causes;
  assert.equal(cause?.code, 'pod-unschedulable');
  return cause;
}

test('rollout names the sidecar of a Pending pod and the way back, and evicts no other pod', async () => {
  const listMembers = (replaced: readonly string[]) =>
    replaced.length === 0 ? listScheduledMembers() : listMembersWithPendingPod(WITH_SIDECAR.spec);
  const objects = listPolicy(`prod-${POLICY}`);
  const { outcome, evicted, text } = await run(admit(WITH_SIDECAR), { listMembers, objects });
  assert.deepEqual([outcome, evicted], ['timeout', ['zookeeper-0']]);
  assert.match(
    text,
    /\[0:0\d\] No node has accepted zookeeper-0.*\n {2}kubectl delete mutating\S+ prod-quorum-probe-zk-zookeeper.*\n {2}kubectl delete pod zookeeper-0/s,
  );
  assert.match(text, /timed out .*cannot be scheduled with the quorum-probe sidecar/);
});

test('diagnose advises deleting the policy before the Pending pod', async () => {
  const { headline, commands } = await diagnosePendingPod(
    listMembersWithPendingPod(WITH_SIDECAR.spec),
  );
  assert.match(
    headline,
    /sidecar from the admission policy quorum-probe-zk-zookeeper, which requests cpu=50m$/,
  );
  assert.match(
    commands?.join('\n') ?? '',
    /^kubectl delete mutating.*\nkubectl delete pod.*\n.*--sidecar-resources/,
  );
});

test('diagnose advises changing the template if the sidecar is part of it', async () => {
  const members = listMembersWithPendingPod(WITH_SIDECAR.spec);
  const { headline, remedy, commands } = await diagnosePendingPod(members, WITH_SIDECAR.spec);
  assert.match(headline, /with the quorum-probe sidecar, which requests/);
  assert.match(remedy, /inject --sidecar-resources.*inject --remove/);
  assert.deepEqual(commands, ['kubectl delete pod zookeeper-0 -n zk']);
});

test('diagnose does not blame the sidecar if the server has grown too, or for another constraint', async () => {
  const [server, sidecar] = WITH_SIDECAR.spec.containers;
  const containers = [{ ...server, resources: { requests: { cpu: '64' } } }, sidecar];
  const grown = await diagnosePendingPod(listMembersWithPendingPod({ containers }));
  assert.doesNotMatch(grown.headline, /sidecar/);
  assert.match(grown.remedy, /If the pod would fit without the sidecar/);
  const tainted = listMembersWithPendingPod(WITH_SIDECAR.spec, 'node(s) had untolerated taint');
  assert.doesNotMatch(JSON.stringify(await diagnosePendingPod(tainted)), /sidecar/);
});
