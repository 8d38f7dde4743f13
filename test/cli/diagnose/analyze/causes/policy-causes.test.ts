import assert from 'node:assert/strict';
import { test } from 'node:test';
import { POD_LOGIN_FOLDER } from '../../../../../src/cli/kubectl/pod-login.ts';
import { createLeaderReport } from '../../../../agent/http/sample-report.ts';
import { listPolicy } from '../../../rollout/fake-admission.ts';
import { ADDRESSES } from '../../../scan/captures.ts';
import {
  createStatefulSet,
  createTempFolder,
  diagnoseAsJson,
  loadCapturedCluster,
  pod,
  runDiagnose,
  runDiagnoseWith,
  withObjects,
  withPod,
} from '../../fake-cluster.ts';

const SERVER = {
  name: 'zookeeper',
  image: 'zookeeper:3.9',
  env: [{ name: 'PASSWORD', valueFrom: { secretKeyRef: { name: 'current', key: 'password' } } }],
};
const SET = {
  ...createStatefulSet(3),
  spec: {
    replicas: 3,
    serviceName: 'zookeeper-headless',
    selector: { matchLabels: { app: 'zookeeper' } },
    template: { spec: { containers: [SERVER] } },
  },
};
const BINDING = {
  kind: 'MutatingAdmissionPolicyBinding',
  metadata: { name: 'quorum-probe-zk-zookeeper' },
};

function rejectPod(reason: string, bindings: readonly object[] | string) {
  const message = `create Pod zookeeper-0 in StatefulSet zookeeper failed error: pods "zookeeper-0" is forbidden: ${reason}`;
  return withObjects(loadCapturedCluster('none-basic', 'follower-down-3s', 'follower-down-3s'), {
    statefulset: [SET],
    pods: [1, 2].map((index) => pod(`zookeeper-${index}`, ADDRESSES[index] ?? '')),
    events: [
      {
        kind: 'Event',
        type: 'Warning',
        reason: 'FailedCreate',
        message,
        involvedObject: { kind: 'StatefulSet', name: 'zookeeper' },
      },
    ],
    mutatingadmissionpolicybindings: bindings,
  });
}

const FORBIDDEN = 'Error from server (Forbidden): mutatingadmissionpolicybindings is forbidden';
const MINIMUM = 'minimum cpu usage per Container is 100m, but request is 50m';

for (const [reason, bindings, isBlamed] of [
  ['failed quota: cpu: must specify limits.cpu for: quorum-probe', FORBIDDEN, true],
  [MINIMUM, FORBIDDEN, false],
  [MINIMUM, [BINDING], true],
  [MINIMUM, [], false],
  ['exceeded quota: few, requested: pods=1, used: pods=2, limited: pods=2', [BINDING], false],
] as const) {
  test(`with ${bindings === FORBIDDEN ? 'unreadable' : bindings.length} policies, "${reason}" is ${isBlamed ? '' : 'not '}blamed on the policy`, async () => {
    const {
      causes: [first],
    } = await diagnoseAsJson(rejectPod(reason, bindings));
    assert.equal(first?.code, 'pod-creation-failed');
    assert.equal(first.headline.includes(BINDING.metadata.name), isBlamed);
    assert.equal(
      /^kubectl delete .* quorum-probe-zk-zookeeper$/.test(first.commands?.[0] ?? ''),
      isBlamed,
    );
  });
}

test('a policy is found under a name that kustomize has changed, or that has no namespace', async () => {
  for (const name of ['prod-quorum-probe-zk-zookeeper', 'quorum-probe-zookeeper']) {
    const { causes } = await diagnoseAsJson(withObjects(rejectPod(MINIMUM, []), listPolicy(name)));
    assert.match(causes[0]?.commands?.[0] ?? '', new RegExp(`^kubectl delete \\S+ ${name}$`));
  }
});

function admitSidecar({ replicas = '3', secret = 'current', report = {} }) {
  const name = 'zookeeper-1';
  const sidecar = {
    name: 'quorum-probe',
    ports: [{ containerPort: 4888 }],
    env: [{ name: 'QUORUM_PROBE_REPLICAS', value: replicas }],
    volumeMounts: [{ name: 'login', mountPath: POD_LOGIN_FOLDER }],
  };
  const spec = {
    containers: [SERVER, sidecar],
    volumes: [{ name: 'login', projected: { sources: [{ secret: { name: secret } }] } }],
  };
  const healthy = loadCapturedCluster('none-basic', 'healthy', 'healthy');
  const body = JSON.stringify({
    ...createLeaderReport({ member: { name, addresses: [] } }),
    findings: [],
    ...report,
  });
  const captured = healthy.pods[name];
  assert.ok(captured);
  const forward = {
    ...captured.forward,
    4888: `HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n${body}`,
  };
  return withObjects(withPod(healthy, name, { forward }), {
    statefulset: [SET],
    pods: [0, 1, 2].map((index) =>
      pod(`zookeeper-${index}`, ADDRESSES[index] ?? '', index === 1 ? { spec } : {}),
    ),
  });
}

test('an outdated size is the first cause if the sidecar denies a working quorum, and otherwise a note', async () => {
  const denied = await diagnoseAsJson(
    admitSidecar({ replicas: '7', report: { verdict: 'broken', inQuorum: false } }),
  );
  assert.deepEqual([denied.health, denied.codes[0]], ['not-healthy', 'policy-outdated']);
  assert.match(
    denied.causes[0]?.commands?.join('\n') ?? '',
    /inject --policy --statefulset zookeeper .*\n.*--restart$/,
  );
  const harmless = await diagnoseAsJson(admitSidecar({ replicas: '5' }));
  assert.deepEqual([harmless.health, harmless.causes[0]?.code], ['healthy', 'policy-outdated']);
});

const REJECTED = { findings: [{ code: 'server-login-rejected', summary: 'The login fails.' }] };

test('a Secret is outdated only if the server does not use it and the login fails', async () => {
  const findFirst = async (options: object) =>
    (await diagnoseAsJson(admitSidecar(options))).causes[0]?.code;
  assert.equal(await findFirst({ secret: 'old', report: REJECTED }), 'policy-outdated');
  assert.notEqual(await findFirst({ secret: 'old' }), 'policy-outdated');
  assert.notEqual(await findFirst({ report: REJECTED }), 'policy-outdated');
});

test('a saved folder names the policy too', async (t) => {
  for (const cluster of [
    rejectPod(MINIMUM, [BINDING]),
    admitSidecar({ secret: 'old', report: REJECTED }),
  ]) {
    const folder = createTempFolder(t);
    await runDiagnose(cluster, ['statefulset/zookeeper', '--save', folder]);
    assert.match((await runDiagnoseWith(['--from', folder])).out, /^NOT HEALTHY.*admission policy/);
  }
});
