// Changes a ZooKeeper so that a NetworkPolicy cuts its pods off. The node enforces no policies, so iptables
// rules that keep established connections stand in for a network plugin.
import assert from 'node:assert/strict';
import { ALL_PODS, startEnsemble } from '../faults/ensemble.ts';
import { withNamespace } from '../faults/fault.ts';
import { clusterCase } from '../harness/case.ts';
import { diagnose, ZOOKEEPER } from '../harness/diagnosing.ts';
import { startFaultInjector } from '../harness/fault-injector.ts';
import { apply } from '../harness/overlay.ts';
import { deployZooKeeper, type Setup } from '../harness/plain-zookeeper.ts';
import { runRollout } from '../harness/rollout-fixture.ts';

const MEMBERS = { podSelector: { matchLabels: { app: 'zookeeper' } } };

function applyPolicy(namespace: string, spec: object): Promise<unknown> {
  const type = { apiVersion: 'networking.k8s.io/v1', kind: 'NetworkPolicy' };
  const policy = { ...type, metadata: { name: 'zookeeper' }, spec: { ...MEMBERS, ...spec } };
  return apply(namespace, JSON.stringify(policy));
}

function nameClientPort(name: string): Setup {
  return { container: { ports: [{ name, containerPort: 2181 }] } };
}

function roll(namespace: string, ...flags: readonly string[]) {
  return runRollout(namespace, [ZOOKEEPER, '--yes', '--timeout=3m', ...flags]);
}

clusterCase('whole', 'a renamed client port stops the rollout after one pod', () =>
  withNamespace(async (namespace) => {
    await startEnsemble(namespace, nameClientPort('client'));
    const peerRule = { from: [MEMBERS], ports: [{ port: 2888 }, { port: 3888 }] };
    await applyPolicy(namespace, { ingress: [peerRule, { ports: [{ port: 'client' }] }] });
    const heal = await (await startFaultInjector()).blockPortExceptOn(namespace, ALL_PODS, 2181);
    try {
      await deployZooKeeper(namespace, nameClientPort('tcp-client'));
      const first = await roll(namespace);
      assert.deepEqual([first.code, first.evicted.length], [1, 1]);
      assert.match(first.output, /refusing to replace pods: policy-blocks-clients/);
      const second = await roll(namespace);
      assert.deepEqual([second.code, second.evicted], [1, []]);
      assert.match(second.output, /refusing to replace pods: policy-blocks-clients/);
      return `evicted only ${first.evicted.join()}, and a second run evicted no pod`;
    } finally {
      await heal();
    }
  }),
);

clusterCase('whole', 'no pod is evicted while isolated egress keeps DNS closed', () =>
  withNamespace(async (namespace) => {
    await startEnsemble(namespace);
    await applyPolicy(namespace, { policyTypes: ['Egress'], egress: [{ to: [MEMBERS] }] });
    assert.doesNotMatch((await diagnose(namespace)).out, /policy-blocks-peers/);
    const heal = await (await startFaultInjector()).blockDns(namespace, ALL_PODS);
    try {
      const { out, code } = await diagnose(namespace);
      console.log(out);
      assert.match(out, /^NOT HEALTHY.*does not allow DNS queries.*a lookup failed/);
      assert.equal(code, 1);
      const result = await roll(namespace, '--restart');
      assert.deepEqual([result.code, result.evicted], [1, []]);
      assert.match(result.output, /refusing to replace pods: policy-blocks-peers.*port 53/);
      return 'diagnose named the policy, and rollout refused';
    } finally {
      await heal();
    }
  }),
);
