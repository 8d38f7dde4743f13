/** The faults whose result shows only in the rules and the route. A real Prometheus and Alertmanager watch them. */
import assert from 'node:assert/strict';
import { eventually } from '../../../../support/eventually.ts';
import { assertWithin } from '../../../../support/timing.ts';
import { crash } from '../../harness/faults.ts';
import type { Member } from '../../harness/members.ts';
import { type Monitoring, startMonitoring } from '../alerts/monitoring.ts';
import { DESCRIPTION } from '../alerts/pager.ts';
import { resample } from '../score.ts';
import type { Lab, Scenario } from '../types.ts';
import { findRoles, startZooKeeper } from '../zookeeper/ensemble.ts';

const TIMEOUT_MS = 360_000;
/** The kubelet doubles its delay after each crash. */
const RESTART_DELAYS_SECONDS = [10, 20, 40, 80, 160];
const UPTIME_SECONDS = 30;
/** If fewer than half of the writes commit for three minutes, the page must arrive within this time. */
const CRASH_LOOP_PAGE_MS = 240_000;

async function monitor(lab: Lab, stage: (monitoring: Monitoring) => Promise<void>): Promise<void> {
  const monitoring = await startMonitoring(lab);
  await stage(monitoring).finally(monitoring.stop);
}

/** Keeps killing all servers at once, as a liveness probe does, until the result is there. The sidecars survive. */
async function crashUntil<Result>(
  lab: Lab,
  members: readonly Member[],
  { downSeconds, upSeconds }: { readonly downSeconds: number; readonly upSeconds: number },
  findResult: () => Result | undefined,
): Promise<{ result: Result; startMs: number }> {
  const startMs = Date.now();
  while (Date.now() - startMs < TIMEOUT_MS) {
    await crash(members);
    await lab.observe({ seconds: downSeconds });
    await Promise.all(members.map(({ server }) => server.start()));
    await lab.observe({ seconds: upSeconds });
    const result = findResult();
    if (result !== undefined) return { result, startMs };
  }
  return assert.fail('the crash loop sent no notification');
}

/** Returns the percentage of the seconds in which a member committed a write. */
function measureCommitPercent({ samplers }: Lab, startMs: number, endMs: number): number {
  const [first = [], ...others] = samplers.map(({ writes }) =>
    resample(writes, { startMs, endMs }, 1000),
  );
  const committing = first.filter((value, second) =>
    [value, ...others.map((timeline) => timeline[second])].some((one) => one !== false),
  );
  return Math.round((100 * committing.length) / first.length);
}

async function replacePod(lab: Lab, { server, agent }: Member): Promise<void> {
  await Promise.all([server.stop(), agent.stop()]);
  await lab.observe({ seconds: 5 });
  await Promise.all([server.start(), agent.start()]);
  await lab.recover();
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
      for (const { annotations } of pages.flatMap(({ alerts }) => alerts))
        assert.match(annotations['description'] ?? '', DESCRIPTION);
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
  async 'brief-crashes-of-all'(lab) {
    const { members } = await startZooKeeper(lab);
    await monitor(lab, async ({ listNotifications }) => {
      const { result, startMs } = await crashUntil(
        lab,
        members,
        { downSeconds: 1, upSeconds: 44 },
        () =>
          listNotifications('tickets').find(({ alerts }) =>
            alerts.some(({ labels }) => labels['alertname'] === 'QuorumLeaderFlapping'),
          ),
      );
      const percent = measureCommitPercent(lab, startMs, result.atMs);
      console.log(
        `a warning after ${Math.round((result.atMs - startMs) / 1000)} s, with commits in ${percent} % of the seconds`,
      );
      assert.deepEqual(listNotifications('pages'), []);
    });
  },
  async 'long-crashes-of-all'(lab) {
    const { members } = await startZooKeeper(lab);
    await monitor(lab, async ({ listNotifications }) => {
      // No single failure lasts for a minute, and only slightly more than half of the writes fail.
      const { result, startMs } = await crashUntil(
        lab,
        members,
        { downSeconds: 30, upSeconds: 30 },
        () => listNotifications('pages')[0],
      );
      const delayMs = result.atMs - startMs;
      const percent = measureCommitPercent(lab, startMs, startMs + 180_000);
      console.log(
        `a page after ${Math.round(delayMs / 1000)} s, with commits in ${percent} % of the first 180 seconds`,
      );
      assert.ok(percent < 50, `writes committed in ${percent} % of the seconds`);
      assertWithin(delayMs, CRASH_LOOP_PAGE_MS, 'the page');
    });
  },
  async 'deleted-leaders-and-rollout'(lab) {
    const { members } = await startZooKeeper(lab);
    await monitor(lab, async ({ prometheus }) => {
      for (let deletion = 0; deletion < 2; deletion++)
        await replacePod(lab, (await findRoles(members)).leader);
      for (const member of members.toReversed()) await replacePod(lab, member);
      // The rules of the group have run twice since every member was scraped in its final state.
      const record = 'cluster_namespace_ensemble:quorum_probe_in_quorum:sum';
      await prometheus.until(
        `min_over_time(${record}[1m]) == 3 and timestamp(${record}) > ${Date.now() / 1000 + 45}`,
        TIMEOUT_MS,
        ({ length }) => length > 0,
      );
      assert.deepEqual(
        await prometheus.query('count_over_time(ALERTS{alertstate="firing"}[1h])'),
        [],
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
