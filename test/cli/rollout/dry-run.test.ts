import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KubectlResult } from '../../../src/cli/kubectl/kubectl.ts';
import type { PodObject } from '../../../src/cli/kubectl/objects.ts';
import { loadCapturedCluster } from '../diagnose/fake-cluster.ts';
import {
  admit,
  fail,
  listPlainMembers,
  listPolicy,
  PLAIN,
  replayError,
  run,
  WITH_SIDECAR,
} from './fake-admission.ts';
import type { DryRunRequest } from './fake-rollout.ts';

const REJECTION = replayError('validating-policy');
const QUOTA_NOT_COUNTED = fail(
  'Error from server (Forbidden): error when creating "STDIN": pods "zookeeper-0" is forbidden: status unknown for quota: team, resources: pods',
);
const SERVER_DOWN = fail(
  'The connection to the server 127.0.0.1:6443 was refused - did you specify the right host or port?',
);

/** Answers as an API server whose only rule is `accepts`, and that stores the three members' pods. */
function serve(accepts: (pod: PodObject) => boolean = () => true) {
  return ({ pod }: DryRunRequest): KubectlResult => {
    if (!accepts(pod)) return REJECTION;
    if (/^zookeeper-[0-2]$/.test(pod.metadata.name)) return replayError('name-in-use');
    const [owner] = pod.metadata.ownerReferences ?? [];
    const isSelected =
      owner?.kind === 'StatefulSet' && owner.name === 'zookeeper' && owner.controller;
    return admit(isSelected ? WITH_SIDECAR : PLAIN);
  };
}

test("the dry run's pod has the name and the owner that the controller gives it", async () => {
  const rule = ({ metadata, spec }: PodObject) => metadata.name === spec['hostname'];
  const { outcome, evicted, text } = await run(serve(rule), { objects: listPolicy() });
  assert.deepEqual([outcome, evicted.length], ['complete', 3]);
  assert.match(text, /accepts a dry run of a new pod, which gets the sidecar/);
});

test('a rule that allows only the real names leaves out the preview, but refuses nothing', async () => {
  const { outcome, text } = await run(serve(({ metadata }) => /-[0-2]$/.test(metadata.name)));
  assert.equal(outcome, 'complete');
  assert.match(text, /Not checked: .*shows no pod/);
});

test('a pod that a rule rejects by its name is not evicted', async () => {
  const { evicted: order } = await run(serve());
  for (const [position, name] of order.entries()) {
    const { evicted, text } = await run(serve(({ metadata }) => metadata.name !== name));
    assert.deepEqual(evicted, order.slice(0, position));
    assert.match(text, /pod-rejected: .*the registry is not allowed/);
  }
});

for (const [title, answer] of Object.entries({
  'a rule rejects all pods': REJECTION,
  'a quota has no room': replayError('quota-of-servers-memory'),
  'a webhook is down': replayError('webhook-down'),
  'the API server does not answer': SERVER_DOWN,
})) {
  test(`no further pod is evicted while ${title} after the first replacement`, async () => {
    const failUntil = (endMs: number) => (request: DryRunRequest) =>
      request.evicted.length > 0 && request.clock() < endMs ? answer : serve()(request);
    const lasting = await run(failUntil(Number.POSITIVE_INFINITY));
    assert.deepEqual([lasting.outcome, lasting.evicted.length], ['timeout', 1]);
    assert.match(lasting.text, /timed out .*--accept-risk=pod-rejected/);
    const passing = await run(failUntil(50_000));
    assert.equal(passing.outcome, 'complete');
    assert.match(passing.text, /Waiting: .*(?:pod-rejected|dry run)/);
  });
}

test('an accepted risk also covers a rule that appears later', async () => {
  const answer = ({ evicted }: DryRunRequest) => (evicted.length > 0 ? REJECTION : admit(PLAIN));
  assert.equal((await run(answer, {}, '--accept-risk=pod-rejected')).outcome, 'complete');
});

test('a permission that is lost during the rollout is named once', async () => {
  const { outcome, text } = await run(({ evicted }) =>
    evicted.length > 0 ? replayError('no-permission') : admit(PLAIN),
  );
  assert.equal(outcome, 'complete');
  assert.equal(text.match(/a dry run was not possible/g)?.length, 1);
});

for (const [title, answer] of Object.entries({
  'a failed call to a webhook': replayError('webhook-down'),
  'a quota that is not counted yet': QUOTA_NOT_COUNTED,
})) {
  test(`${title} is retried, and refused only if it lasts`, async () => {
    const passing = await run(({ clock }) => (clock() < 25_000 ? answer : admit(PLAIN)));
    assert.equal(passing.outcome, 'complete');
    const { outcome, evicted, text } = await run(answer, { objects: listPolicy() });
    assert.deepEqual([outcome, evicted], ['pod-rejected', []]);
    assert.match(text, /Restore the webhook or the controller/);
    assert.doesNotMatch(text, /Correct the pod template|mutatingadmissionpolicy/);
  });
}

test('a dry run that never gets an answer does not stop the rollout', async () => {
  const { outcome, text } = await run(SERVER_DOWN);
  assert.equal(outcome, 'complete');
  assert.match(text, /Not checked: .*was refused/);
});

const PARTITIONED = Object.values(
  loadCapturedCluster('none-cut-follower', 'cut-late', 'cut-late').pods,
);

for (const [title, slowRequest, flag] of [
  ['the dry run for the plan', 1, '--only=zookeeper-1'],
  ['the dry run before the eviction', 2, '--only=zookeeper-1'],
  ['the dry run of --may-stop', 1, '--may-stop=zookeeper-1'],
] as const) {
  test(`the members are inspected again if ${title} was slow`, async () => {
    let count = 0;
    let members = listPlainMembers();
    const answer = ({ delay }: DryRunRequest) => {
      count += 1;
      if (count === slowRequest) {
        delay(10_000);
        members = members.map((member, at) => ({ ...member, ...PARTITIONED[at] }));
      }
      return admit(PLAIN);
    };
    const { outcome, evicted } = await run(answer, { listMembers: () => members }, flag);
    assert.notEqual(outcome, 'complete');
    assert.deepEqual(evicted, []);
  });
}

test('a rollout finishes although every dry run is slow', async () => {
  const { outcome } = await run(({ delay }) => {
    delay(10_000);
    return admit(PLAIN);
  });
  assert.equal(outcome, 'complete');
});

test('--may-stop does not approve a pod whose replacement is rejected', async () => {
  const ask = (answer: Parameters<typeof run>[0], ...args: string[]) =>
    run(answer, {}, '--may-stop=zookeeper-1', ...args);
  assert.equal((await ask(serve())).outcome, 'complete');
  assert.equal((await ask(REJECTION)).outcome, 'pod-rejected');
  assert.equal((await ask(replayError('quota-of-servers-memory'))).outcome, 'pod-rejected');
  assert.equal((await ask(REJECTION, '--accept-risk=pod-rejected')).outcome, 'complete');
  const { outcome, text } = await ask(replayError('no-permission'));
  assert.equal(outcome, 'complete');
  assert.match(text, /Not checked: the API server may reject/);
});

test('--may-stop does not judge a pod by a template that it may not get', async () => {
  const rollingUpdate = { getUpdateRevision: () => 'new', currentRevision: 'old', annotations: {} };
  const { outcome, text } = await run(REJECTION, { rollingUpdate }, '--may-stop=zookeeper-1');
  assert.equal(outcome, 'complete');
  assert.match(text, /Not checked: .*previous template/);
});

const SCC = 'openshift.io/scc';
const SUBJECT = 'security.openshift.io/validated-scc-subject-type';

for (const [annotations, isChecked] of [
  [{ [SCC]: 'restricted-v2', [SUBJECT]: 'user' }, false],
  [{ [SCC]: 'anyuid' }, false],
  [{ [SCC]: 'anyuid', [SUBJECT]: 'serviceaccount' }, true],
  [{ [SCC]: 'restricted-v2' }, true],
] as const) {
  test(`on OpenShift, ${JSON.stringify(annotations)} ${isChecked ? 'speaks' : 'does not speak'} for the controller`, async () => {
    const listMembers = () =>
      listPlainMembers().map((member) => ({ ...member, annotations: { [SCC]: 'restricted-v2' } }));
    const answer = admit({ ...PLAIN, metadata: { ...PLAIN.metadata, annotations } });
    const { text } = await run(answer, { listMembers }, '--dry-run');
    assert.equal(/Not checked: .*security context constraint/.test(text), !isChecked);
    assert.equal(text.includes('The API server accepts'), isChecked);
  });
}

test('a policy for pods that reads the caller is named as not checked', async () => {
  const createPolicy = (name: string, resource: string, expression: string) => ({
    metadata: { name },
    spec: {
      matchConstraints: { resourceRules: [{ resources: [resource], operations: ['CREATE'] }] },
      validations: [{ expression }],
    },
  });
  const validatingadmissionpolicies = [
    createPolicy('people-only', 'pods', "!request.userInfo.username.startsWith('system:')"),
    createPolicy('own-node', 'nodes', 'request.userInfo.username == object.metadata.name'),
    createPolicy('labels', 'pods', 'has(object.metadata.labels)'),
  ];
  const { text } = await run(
    admit(PLAIN),
    { objects: { validatingadmissionpolicies } },
    '--dry-run',
  );
  assert.match(text, /Not checked: .*ValidatingAdmissionPolicy people-only depends on who/);
});
