import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { amountsSchema, computeUsageMilliUnits } from '../../../src/cli/kubectl/pod-resources.ts';
import {
  admit,
  fail,
  listPlainMembers,
  listPolicy,
  PLAIN,
  POLICY,
  replayError,
  run,
  SET,
  WITH_SIDECAR,
} from './fake-admission.ts';

for (const [name, reason] of Object.entries({
  'quota-needs-limit': /must specify limits.cpu for: quorum-probe/,
  'quota-of-servers-memory': /requests.memory to 1536Mi, but the rollout needs 1728Mi/,
  'quota-with-room-for-two-sidecars': /cpu to 1600m, but the rollout needs 1650m/,
  'limit-range': /minimum cpu usage/,
  'pod-level-requests': /aggregate container requests.*aggregate container requests/,
  'pod-security': /violates PodSecurity.*seccompProfile/,
  'service-account': /"gone" not found/,
  'validating-policy': /the registry is not allowed/,
})) {
  test(`the rejection ${name} is refused before any eviction, also by a dry run`, async () => {
    for (const flag of ['--restart', '--dry-run']) {
      const { outcome, evicted, text } = await run(
        replayError(name),
        { objects: listPolicy() },
        flag,
      );
      assert.deepEqual([outcome, evicted], ['pod-rejected', []]);
      assert.match(text, reason);
      assert.match(text, /--sidecar-resources.*mutatingadmissionpolicy quorum-probe-zk-zookeeper/);
    }
  });
}

test("a webhook's denial is quoted whole, blames no absent policy, and can be overridden", async () => {
  const denial = fail(
    'Error from server: admission webhook "rules" denied the request:\n\nrequire-labels:\n  team is missing\n',
  );
  const { text } = await run(denial);
  assert.match(text, /pod-rejected.*require-labels: team is missing/);
  assert.doesNotMatch(text, /admission policy/);
  assert.equal((await run(denial, {}, '--accept-risk=pod-rejected')).outcome, 'complete');
});

for (const [title, answer] of Object.entries({
  'the permission is missing': replayError('no-permission'),
  'only the old pod fills the quota': replayError('quota-of-three-pods'),
  'the growth of all pods just fits': replayError('quota-with-room-for-sidecars'),
  'a webhook has side effects': fail(
    'Error from server (BadRequest): admission webhook "rules" does not support dry run',
  ),
  'a webhook denies dry runs': fail(
    'admission webhook "rules" denied the request: dry run is not supported',
  ),
  'kubectl does not know the request': fail('Error from server (Forbidden): create is forbidden'),
  'kubectl prints no pod': admit({}),
})) {
  test(`a rollout says what it has not checked and continues if ${title}`, async () => {
    const { outcome, evicted, text } = await run(answer);
    assert.deepEqual([outcome, evicted.length], ['complete', 3]);
    assert.match(text, /Not checked: .*dry run/);
  });
}

test('the growth of all selected pods must fit each quota that covers them', async () => {
  const containers = [{ name: 'zookeeper', resources: { requests: { cpu: '2' } } }];
  const answer = admit({ ...PLAIN, spec: { containers, priorityClassName: 'high' } });
  const selectClass = (name: string) => ({
    scopeSelector: {
      matchExpressions: [{ scopeName: 'PriorityClass', operator: 'In', values: [name] }],
    },
  });
  for (const [cpu, spec, args, expected] of [
    ['6', {}, [], 'complete'],
    ['5999m', {}, [], 'pod-rejected'],
    ['4', {}, ['--only=zookeeper-0'], 'complete'],
    ['4', { scopes: ['Terminating'] }, [], 'complete'],
    ['4', selectClass('low'), [], 'complete'],
    // The old pods have no priority class, so they free nothing in this quota.
    ['6', selectClass('high'), [], 'pod-rejected'],
  ] as const) {
    const quota = {
      metadata: { name: 'team' },
      spec,
      status: { hard: { cpu }, used: { cpu: '1500m' } },
    };
    const { outcome } = await run(
      answer,
      { objects: { resourcequotas: [quota] } },
      '--dry-run',
      ...args,
    );
    assert.equal(outcome, expected, JSON.stringify(quota));
  }
});

function listQuota(hard: object, used: object) {
  return { resourcequotas: [{ metadata: { name: 'team' }, spec: {}, status: { hard, used } }] };
}

test('a missing pod counts against the quota, because it returns too', async () => {
  const listMembers = () =>
    listPlainMembers().map((member, at) => ({ ...member, isMissing: at === 2 }));
  const answer = admit({ ...PLAIN, spec: WITH_SIDECAR.spec });
  for (const [cpu, expected] of [
    ['1650m', 'complete'],
    ['1649m', 'pod-rejected'],
  ]) {
    const objects = listQuota({ cpu }, { cpu: '1' });
    assert.equal((await run(answer, { listMembers, objects }, '--dry-run')).outcome, expected);
  }
});

for (const error of ['quota-of-three-pods', 'no-permission']) {
  test(`amounts from the template only warn after the answer ${error}`, async () => {
    const containers = [{ name: 'zookeeper', resources: { requests: { cpu: '2' } } }];
    const { outcome, text } = await run(replayError(error), {
      setSpec: { template: { spec: { containers } } },
      objects: listQuota({ pods: '3', cpu: '4' }, { pods: '3', cpu: '1500m' }),
    });
    assert.equal(outcome, 'complete');
    assert.match(
      text,
      /Warning: .*limits cpu to 4, but the rollout needs 6 according to the pod template/,
    );
  });
}

test('the plan shows the sidecar, the QoS class and a deleted claim, and the end shows what differs', async () => {
  const claim = {
    metadata: { name: 'data-zookeeper-0', deletionTimestamp: '2026-01-01T00:00:00Z' },
  };
  const { outcome, text } = await run(admit(WITH_SIDECAR), {
    objects: { persistentvolumeclaims: [claim] },
  });
  assert.equal(outcome, 'complete');
  assert.match(text, /gets the sidecar \(quorum-probe:0.5.0\) and the QoS class Burstable/);
  assert.match(text, /will lose the QoS class Guaranteed/);
  assert.match(text, /data-zookeeper-0 is being deleted/);
  assert.match(text, /is complete.*but zookeeper-0 has no sidecar/s);
});

test('a policy that adds nothing gets a warning, but a removed policy does not', async () => {
  const objects = listPolicy(`prod-${POLICY}`);
  assert.match(
    (await run(admit(PLAIN), { objects })).text,
    /adds no sidecar.*is complete.*adds no sidecar/s,
  );
  assert.doesNotMatch((await run(admit(PLAIN))).text, /admission policy/);
});

test('the dry run waits for a policy that the API server has not loaded yet', async () => {
  const early = [admit(PLAIN)];
  const answerDryRun = () => early.pop() ?? replayError('limit-range');
  assert.equal(
    (await run(admit(PLAIN), { objects: listPolicy(), answerDryRun })).outcome,
    'pod-rejected',
  );
});

test('a missing permission is reported at the start, and a dry run still prints its plan', async () => {
  await assert.rejects(run(admit(PLAIN), { deniedVerb: 'create' }), /pods\/eviction/);
  const { text } = await run(admit(PLAIN), { deniedVerb: 'patch' }, '--restart', '--dry-run');
  assert.match(text, /permission to patch.*will be evicted/s);
});

function createUnfinishedRestart() {
  // This is all that 0.5.0 records.
  const annotations: Record<string, string | null> = {
    'quorum-probe/restart': 'gone,old-zookeeper-1,old-zookeeper-2',
  };
  return { rollingUpdate: { getUpdateRevision: () => 'old', annotations } };
}

test('a resumed restart names the pods that it leaves out, and its time if that is recorded', async () => {
  const { evicted, text } = await run(admit(PLAIN), createUnfinishedRestart(), '--restart');
  assert.deepEqual(evicted.toSorted(), ['zookeeper-1', 'zookeeper-2']);
  assert.match(text, /does not restart zookeeper-0.*--restart --only zookeeper-0/);
  const dated = createUnfinishedRestart();
  dated.rollingUpdate.annotations['quorum-probe/restart-started'] = '2026-01-01T00:00:00Z';
  assert.match(
    (await run(admit(PLAIN), dated, '--restart', '--dry-run')).text,
    /began at 2026-01-01/,
  );
});

test('an unfinished restart begins again if new pods get another sidecar', async () => {
  assert.equal(
    (await run(admit(WITH_SIDECAR), createUnfinishedRestart(), '--restart')).evicted.length,
    3,
  );
});

test('a restart after one that skipped a pod replaces all pods', async () => {
  const fresh = { rollingUpdate: { getUpdateRevision: () => 'old', annotations: {} } };
  for (const scenario of [fresh, createUnfinishedRestart()]) {
    assert.equal(
      (await run(admit(PLAIN), scenario, '--restart', '--skip=zookeeper-1')).outcome,
      'complete',
    );
    assert.deepEqual(Object.values(scenario.rollingUpdate.annotations).filter(Boolean), []);
    assert.equal((await run(admit(PLAIN), scenario, '--restart')).evicted.length, 3);
  }
});

test('with OnDelete, a complete restart is not continued although a pod lacks its time', async () => {
  const metadata = { annotations: { 'kubectl.kubernetes.io/restartedAt': '2026-01-01T00:00:00Z' } };
  const scenario = { setSpec: { template: { ...SET.spec.template, metadata } }, annotations: {} };
  assert.match(
    (await run(admit(PLAIN), scenario, '--restart', '--skip=zookeeper-1')).text,
    /Continuing.*is complete/s,
  );
  assert.doesNotMatch(
    (await run(admit(PLAIN), scenario, '--restart', '--dry-run')).text,
    /Continuing/,
  );
});

test("a pod's usage includes init containers, native sidecars, pod-level resources and overhead", () => {
  const request = (cpu: string) => ({ name: '', image: '', resources: { requests: { cpu } } });
  const initContainers = [{ ...request('100m'), restartPolicy: 'Always' }, request('1')];
  for (const [spec, expected] of [
    [{ initContainers, containers: [request('500m')] }, 1100],
    [{ initContainers, containers: [request('2')] }, 2100],
    [{ ...request('3'), containers: [request('2')], overhead: { cpu: '0.25' } }, 3250],
  ] as const)
    assert.equal(
      computeUsageMilliUnits({ ...spec, containers: [...spec.containers] }, 'cpu'),
      expected,
    );
});

test('all notations of a quantity give the same amount', async () => {
  await fc.assert(
    fc.property(fc.nat(100_000), (count) => {
      const units = count * 1024;
      for (const memory of [
        units,
        `${count}Ki`,
        `${units / 1000}k`,
        `${units}000m`,
        `${units}0e-1`,
      ])
        assert.deepEqual(amountsSchema.parse({ memory }), { memory: units * 1000 });
    }),
  );
});
