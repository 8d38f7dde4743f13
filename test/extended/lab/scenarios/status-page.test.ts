// Opens the status page in Chromium beside real ZooKeeper servers whose sidecars have no settings.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { eventually } from '../../../support/eventually.ts';
import {
  launchInNamespace,
  openPage,
  skip as skipWithoutChromium,
} from '../../browser/chromium.ts';
import { AGENT_PORT } from '../harness/agent.ts';
import { createEnsemble, startTogether } from '../harness/ensemble.ts';
import type { Member } from '../harness/members.ts';
import { HAPROXY } from '../harness/mesh.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { defineZooKeeper } from '../systems/zookeeper/zookeeper.ts';

const skip = skipWithoutChromium || (await checkRequirements(NEEDS.mesh));
const TIMEOUT_MS = 60_000;

/** Returns the page's counts in the form of the metric's lines, without those that are 0. */
async function readPageCounts(page: Page): Promise<string[]> {
  const rows = await page.locator('#ports tbody tr').all();
  const cells = await Promise.all(rows.map((row) => row.locator('th, td').allInnerTexts()));
  return cells
    .map((texts) => texts.map((text) => Number.parseInt(text, 10)))
    .flatMap(([port, listen, established]) => [
      `${port} established ${established}`,
      `${port} listen ${listen}`,
    ])
    .filter((line) => !line.endsWith(' 0'))
    .sort();
}

async function readMetricCounts(page: Page): Promise<string[]> {
  const text = String(await page.evaluate(`fetch('metrics').then((response) => response.text())`));
  const series =
    /^quorum_probe_sockets\{port="(\d+)".*state="(listen|established)"\} ([1-9]\d*)$/gm;
  return [...text.matchAll(series)].map((match) => match.slice(1).join(' ')).sort();
}

/** The page and the scrape can show different scans, so one of several comparisons must agree. */
async function waitForEqualCounts(page: Page): Promise<void> {
  await eventually({
    what: "the page and the metrics agree, with both ends of the sidecar's session",
    withinMs: TIMEOUT_MS,
    async check() {
      const counts = await readMetricCounts(page);
      assert.ok(counts.includes('2181 established 2'), counts.join());
      assert.deepEqual(await readPageCounts(page), counts);
      return true;
    },
  });
}

function readWorking(page: Page): Promise<string> {
  return page.locator('.facts div', { hasText: 'Working' }).locator('dd').innerText();
}

for (const [network, options] of [
  ['plain', {}],
  ['mesh', { mesh: HAPROXY }],
] as const) {
  test(`the status page agrees with the metrics and the servers: ${network}`, {
    skip,
  }, async (t) => {
    const ensemble = await createEnsemble(defineZooKeeper({ label: `page-${network}` }), options);
    t.after(() => ensemble.stop());
    const browser = await launchInNamespace(t, ensemble.fabric.namespace);
    await startTogether(ensemble);
    await waitUntilSettled(ensemble);
    const { leader, followers } = groupByRole(ensemble);
    const open = ({ pod }: Member) => openPage(browser, `http://${pod.address}:${AGENT_PORT}/`);
    const [leading, following] = [await open(leader), await open(followers[0])];
    for (const { page } of [leading, following]) await waitForEqualCounts(page);
    assert.deepEqual(
      await following.page
        .locator('#ports thead th')
        .allInnerTexts()
        .then((all) => all.slice(1, 3)),
      ['LISTEN', 'ESTABLISHED'],
    );

    await following.page
      .locator('.leader', { hasText: RegExp(`${leader.pod.name}|${leader.pod.address}`) })
      .waitFor({ timeout: TIMEOUT_MS });
    await leading.page.locator('.ensemble-verdict.healthy').waitFor({ timeout: TIMEOUT_MS });
    assert.equal(await readWorking(leading.page), '3');
    assert.equal(await readWorking(following.page), 'at least 2');
    assert.match(await following.page.title(), /member healthy/);

    await followers[1].server.stop('SIGKILL');
    await leading.page.locator('.ensemble-verdict.degraded').waitFor({ timeout: TIMEOUT_MS });
    // A proxy can hide which follower is gone, so the count may be a lower bound.
    assert.match(await readWorking(leading.page), network === 'mesh' ? /^(?:at least )?2$/ : /^2$/);
    for (const { page, errors } of [leading, following]) {
      await waitForEqualCounts(page);
      assert.doesNotMatch(await page.title(), /^✓ healthy/);
      assert.deepEqual(errors, []);
    }
  });
}
