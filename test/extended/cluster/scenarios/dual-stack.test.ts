// The pods have both address families, and the headless Service publishes only their IPv6 addresses.
import assert from 'node:assert/strict';
import { clusterCase } from '../harness/case.ts';
import { HEALTHY, START_MS, waitForFirstLine } from '../harness/diagnosing.ts';
import { queryProbe, waitForReports, waitUntilHealthy } from '../harness/ensemble.ts';
import { apply } from '../harness/overlay.ts';
import { expectFirstScreen } from '../harness/plain-zookeeper.ts';
import { deletePods } from '../harness/pod-deletion.ts';
import {
  assertSafeRollout,
  completeRollout,
  listPodNames,
  renderZooKeeper,
  withLedger,
} from '../harness/rollout-fixture.ts';

const PODS = listPodNames(3);
const CODE = 'listener-address-mismatch';
const FIX = 'quorumListenOnAllIPs=true';
const MONITOR = ['--on-delete', '--ask=server,peers,envoy'];

/**
 * The member list has fully qualified names, as in most charts. A server then finds its own name in
 * /etc/hosts, where the kubelet lists both addresses, and Java binds the IPv4 one.
 */
function renderBehindIPv6Service(
  namespace: string,
  setting: string,
  inject?: readonly string[],
): Promise<string> {
  return renderZooKeeper({
    ...(inject && { inject }),
    spec: { updateStrategy: { type: 'OnDelete' } },
    headless: [{ op: 'add', path: '/spec/ipFamilies', value: ['IPv6'] }],
    editConfig: (text) =>
      `${text.replaceAll('-headless:', `-headless.${namespace}.svc.cluster.local:`)}${setting}\n`,
  });
}

clusterCase('whole', 'the sidecars and diagnose name a listener in the other address family', () =>
  withLedger('dual-stack-fault', 3, async (fixture) => {
    const { namespace, ledger } = fixture;
    const ensemble = { ...fixture, pods: PODS };
    await apply(namespace, await renderBehindIPv6Service(namespace, '', MONITOR));
    await waitForReports(ensemble, `every sidecar reports ${CODE}`, START_MS, ({ findings }) => {
      assert.equal(findings[0]?.code, CODE);
      assert.ok(findings[0].remedy.includes(FIX));
    });
    for (const pod of PODS) {
      const { status, body } = await queryProbe(ensemble, pod, '/readyz?verbose');
      console.log(body);
      assert.equal(status, 503);
      assert.match(body, /\[-\]election-port failed/);
    }
    const duration = await expectFirstScreen(namespace, CODE, new RegExp(FIX));

    await apply(namespace, await renderBehindIPv6Service(namespace, FIX, MONITOR));
    await deletePods(namespace, ...PODS);
    await ledger.waitForWrites();
    await waitUntilHealthy(ensemble, START_MS);
    return `every sidecar names ${CODE}, and diagnose does in ${duration}; ${FIX} restores the quorum`;
  }),
);

clusterCase('whole', 'the installation, the gate and rollout work over IPv6', () =>
  withLedger('dual-stack-rollout', 3, async (fixture) => {
    const { namespace } = fixture;
    const rollOut = async (inject: readonly string[], ...flags: readonly string[]) => {
      const summary = await assertSafeRollout(fixture, async () => {
        await apply(namespace, await renderBehindIPv6Service(namespace, FIX, inject));
        return await completeRollout(namespace, ...flags);
      });
      await waitUntilHealthy({ ...fixture, pods: PODS }, START_MS);
      return summary;
    };
    await apply(namespace, await renderBehindIPv6Service(namespace, FIX));
    const gate = [...MONITOR, '--gate'];
    const summaries = [
      `installation: ${await rollOut(MONITOR)}`,
      `gate: ${await rollOut(gate)}`,
      `restart: ${await rollOut(gate, '--restart')}`,
    ];
    await waitForFirstLine(namespace, { line: HEALTHY, code: 0 });
    return summaries.join('; ');
  }),
);
