/** The `paging-notifications` tests repeat these cases with the shipped timers, all metrics and Alertmanager. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { queryAlerts } from '../harness/alerts.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { crash } from '../harness/faults.ts';
import { startPrometheus } from '../harness/prometheus.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

const TIMEOUT_MS = 60_000;
const CRASHES = 4;
const WARNING = 'ALERTS{alertname="QuorumLeaderFlapping",alertstate="firing"}';

const skip = await checkRequirements(NEEDS.prometheus);

function waitForQuorum({ watch }: Ensemble): Promise<void> {
  return watch.until('every member is in the quorum', TIMEOUT_MS, (states) =>
    states.every(({ report }) => report?.inQuorum === true),
  );
}

test('Prometheus warns about a crash loop, but not about a rollout', { skip }, async (t) => {
  const ensemble = await createEnsemble(defineZooKeeper({ label: 'crash-loop' }));
  t.after(() => ensemble.stop());
  const { members, watch } = ensemble;
  await startTogether(ensemble);
  // Without the roles, Prometheus is as blind as if every election fell between two scrapes.
  const prometheus = await startPrometheus(ensemble.fabric, ['quorum_probe_member_role']);
  const waitForEvaluation = async (): Promise<void> => {
    const sinceSeconds = Date.now() / 1000;
    const record = 'cluster_namespace_ensemble:quorum_probe_in_quorum:sum';
    // The warning follows this record in its group, so a second evaluation shows that the first has ended.
    await prometheus.until(
      `min_over_time(${record}[2s]) == 3 and timestamp(${record}) > ${sinceSeconds + 2}`,
      TIMEOUT_MS,
      ({ length }) => length > 0,
    );
  };
  await waitForEvaluation();

  for (const { pod, server, agent } of members.toReversed()) {
    await Promise.all([server.stop(), agent.stop()]);
    await watch.until('the pod is gone', TIMEOUT_MS, (states) => states[pod.index]?.readyz === 0);
    await Promise.all([server.start(), agent.start()]);
    await waitUntilSettled(ensemble);
  }
  await waitForEvaluation();
  assert.deepEqual(await queryAlerts(prometheus, `count_over_time(${WARNING}[1h])`), []);

  for (let count = 0; count < CRASHES; count++) {
    await crash(members);
    await watch.until('every member is out of the quorum', TIMEOUT_MS, (states) =>
      states.every(({ report }) => report?.inQuorum === false),
    );
    await Promise.all(members.map(({ server }) => server.start()));
    await waitForQuorum(ensemble);
  }
  await prometheus.until(WARNING, TIMEOUT_MS, ({ length }) => length > 0);
});
