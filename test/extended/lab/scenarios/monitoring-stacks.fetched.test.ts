/**
 * Replays the paging histories in real time to Prometheus 3, and to VictoriaMetrics with vmalert. Both run
 * the shipped rules unchanged. The sidecars are modelled, so that all histories can run at once.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { buildRuleFile } from '../../../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../../../deploy/generate/prometheus/settings.ts';
import { expandVariables, listDashboardQueries } from '../../../deploy/dashboard-queries.ts';
import { listHistories } from '../../../deploy/paging/all-histories.ts';
import type { History } from '../../../deploy/paging/history.ts';
import { type Poll, pollAlerts, serveHistories } from '../../../deploy/paging/replay.ts';
import { PAGES, scoreEvaluations } from '../../../deploy/paging/score.ts';
import { type Prometheus, startPrometheus } from '../../../support/prometheus.ts';
import { isInstalled } from '../../../support/tools.ts';
import { checkRequirements } from '../harness/requirements.ts';
import { buildPrometheus3 } from '../systems/prometheus/prometheus-3.ts';
import {
  buildVictoriaMetrics,
  startVictoriaMetrics,
} from '../systems/victoriametrics/victoriametrics.ts';

/** Longer histories are cut off after this time. */
const REPLAY_SECONDS = 720;
/** vmalert's default delay of 30 s comes on top of the two minutes, so it can miss a shorter outage. */
const MIN_OUTAGE_SECONDS = 180;

/** Each of the records before `no-pods` costs vmalert one evaluation, so that page is the slowest. */
const DEADLINE_SECONDS = 270;
const TOTAL_OUTAGES = [
  'a total outage shows only in the status metrics, in exported_namespace',
  'the last pod stays ready after its node has failed',
];

/** The values that Grafana gives its variables for a period of 90 days. */
const NINETY_DAYS = {
  cluster: '',
  namespace: '0',
  ensemble: 'db',
  __rate_interval: '1m',
  __range: '90d',
  __range_ms: `${90 * 86_400_000}`,
  __interval: '2h',
  __interval_ms: `${2 * 3_600_000}`,
};

const skip = await checkRequirements([
  { name: 'go (package golang-go)', met: async () => isInstalled('go') },
]);

test('the shipped rules and dashboards work on other stacks', { skip }, async (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-stacks-'));
  const program = await buildPrometheus3(folder);
  await buildVictoriaMetrics(folder);
  const histories = listHistories(0).filter(
    ({ outage }) => !outage || outage.endSeconds - outage.startSeconds >= MIN_OUTAGE_SECONDS,
  );
  const replay = await serveHistories(histories, join(folder, 'targets.json'));
  const configuration = {
    rules: buildRuleFile(DEFAULT_SETTINGS),
    global: { scrape_interval: '15s' },
    scrape_configs: replay.scrapeConfigs,
  };
  const stacks: [string, Prometheus & { stop(): Promise<void> }][] = [];
  t.after(async () => {
    await Promise.all(stacks.map(([, stack]) => stack.stop()));
    replay.stop();
    rmSync(folder, { recursive: true });
  });
  stacks.push(['Prometheus 3', await startPrometheus({ ...configuration, program })]);
  stacks.push(['vmalert', await startVictoriaMetrics(configuration, folder)]);
  replay.start();
  const polls = await Promise.all(
    stacks.map(([, stack]) => pollAlerts(stack, replay, PAGES, REPLAY_SECONDS)),
  );

  for (const [index, [name, stack]] of stacks.entries()) {
    const own = polls[index] ?? [];
    await t.test(`${name} pages for each outage until it ends, and for nothing else`, (subtest) => {
      const results = histories.map((history, namespace) => score(history, `${namespace}`, own));
      const delays = results
        .flatMap(({ delaySeconds }) => delaySeconds ?? [])
        .sort((a, b) => a - b);
      subtest.diagnostic(
        `${histories.length} histories, ${delays.length} pages, median delay ${delays[delays.length >> 1]} s`,
      );
      for (const total of TOTAL_OUTAGES) {
        const delaySeconds = results.find((result) => result.name === total)?.delaySeconds;
        subtest.diagnostic(`${total}: ${delaySeconds} s`);
        assert.ok(delaySeconds !== undefined && delaySeconds <= DEADLINE_SECONDS, total);
      }
      assert.deepEqual(
        results.filter(({ faults }) => faults.length > 0),
        [],
      );
    });
    await t.test(`${name} evaluates every rule and template`, async () => {
      const rules = (await stack.groups()).flatMap((group) => group.rules);
      assert.deepEqual(
        rules.filter(({ health }) => health !== 'ok'),
        [],
      );
      const pages = own.flatMap(({ alerts }) => alerts);
      for (const { labels, annotations } of pages)
        assert.ok(
          annotations['description']?.includes(
            `diagnose statefulset/db -n ${labels['namespace']}"`,
          ),
          JSON.stringify(annotations),
        );
      const descriptions = pages.map(({ annotations }) => annotations['description']);
      assert.ok(descriptions.some((text) => text?.startsWith('A member has no quorum. The ')));
      const details = pages.map(({ annotations }) => annotations['details']);
      assert.ok(details.some((text) => text?.startsWith('Out of the quorum: db-0, db-1, db-2.')));
    });
    await t.test(`${name} answers the dashboards' queries for 90 days`, async () => {
      for (const query of listDashboardQueries()) {
        const answer = await stack.query(expandVariables(query, NINETY_DAYS));
        if (!query.at.includes('Availability')) continue;
        const availability = Number(answer[0]?.value);
        assert.ok(availability > 0 && availability < 1, `the availability is ${availability}`);
      }
    });
  }
});

function score(history: History, namespace: string, polls: readonly Poll[]) {
  const evaluations = polls.map(({ atSeconds, alerts }) => ({
    atSeconds,
    pages: alerts
      .filter(({ labels }) => labels['namespace'] === namespace)
      .map(({ labels }) => `${labels['alertname']} ${labels['reason']}`),
  }));
  return { name: history.name, ...scoreEvaluations(history, evaluations) };
}
