/** The faults whose result shows only in the rules and the route. A real Prometheus and Alertmanager watch them. */
import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';
import { crash } from '../../harness/faults.ts';
import { type Monitoring, startMonitoring } from '../alerts/pager.ts';
import type { Lab, Scenario } from '../types.ts';
import { startZooKeeper } from '../zookeeper/ensemble.ts';

const TIMEOUT_MS = 360_000;
/** The kubelet doubles its delay after each crash. */
const RESTART_DELAYS_SECONDS = [10, 20, 40, 80, 160];
const UPTIME_SECONDS = 30;

async function monitor(lab: Lab, stage: (monitoring: Monitoring) => Promise<void>): Promise<void> {
  const monitoring = await startMonitoring(lab);
  await stage(monitoring).finally(monitoring.stop);
}

export const NOTIFICATION_SCENARIOS: Readonly<Record<string, Scenario>> = {
  async 'one-incident'(lab) {
    const { leader, follower, other } = await startZooKeeper(lab);
    await monitor(lab, async ({ listNotifications }) => {
      await crash([leader, other]);
      // Each restart empties the sidecar's timer, so the page's reason changes after the last one.
      for (const seconds of [45, 45]) {
        await lab.observe({ seconds });
        await follower.agent.stop('SIGKILL');
        await follower.agent.start();
      }
      await eventually({
        what: 'the pager has the reason no-majority',
        withinMs: TIMEOUT_MS,
        check: () =>
          listNotifications('pages').find(({ alerts }) =>
            alerts.some(({ labels }) => labels['reason'] === 'no-majority'),
          ) ?? null,
      });
      const pages = listNotifications('pages');
      assert.equal(new Set(pages.map(({ groupKey }) => groupKey)).size, 1);
      assert.ok(pages.every(({ status }) => status === 'firing'));
    });
  },
  async 'crash-loop'(lab) {
    const { follower } = await startZooKeeper(lab);
    await monitor(lab, async ({ listNotifications }) => {
      for (const seconds of RESTART_DELAYS_SECONDS) {
        await crash([follower]);
        await lab.observe({ seconds });
        await follower.server.start();
        await lab.observe({ seconds: UPTIME_SECONDS });
      }
      assert.deepEqual(listNotifications('pages'), []);
      const tickets = listNotifications('tickets').flatMap(({ alerts }) =>
        alerts.map(({ labels }) => `${labels['alertname']} ${labels['pod']}`),
      );
      assert.ok(
        tickets.includes(`QuorumMemberFlapping ${follower.pod.name}`),
        `the tickets were: ${tickets}`,
      );
    });
  },
  async installation(lab) {
    const { leader, follower, other } = await startZooKeeper(lab);
    await Promise.all([follower.server.stop(), leader.agent.stop(), other.agent.stop()]);
    await lab.observe({ seconds: 5 });
    await monitor(lab, async ({ prometheus }) => {
      const level = 'cluster_namespace_ensemble';
      await prometheus.until(
        `count_over_time(${level}:has_quorum:max[5m]) >= 2`,
        TIMEOUT_MS,
        ({ length }) => length > 0,
      );
      assert.deepEqual(await prometheus.query(`${level}:writable:max`), []);
    });
  },
};
