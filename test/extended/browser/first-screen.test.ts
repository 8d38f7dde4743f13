import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Browser, Locator, Page } from 'playwright-core';
import { recordEnsemble } from '../../../src/page/ensemble-history.ts';
import type { PageState } from '../../../src/page/view.ts';
import { STATES } from '../../page/states.ts';
import { loadState } from './captured-state.ts';
import { launch, openPage, skip } from './chromium.ts';
import { type PageServer, servePage } from './page-server.ts';

const PHONE = { width: 360, height: 640 };
const LAPTOP = { width: 1366, height: 657 };

/** Gives a state the history of a healthy ensemble that zk-2 leads. */
function afterHealthyState(state: PageState): PageState {
  return { ...state, history: recordEnsemble(state.history, STATES.learner) };
}

async function assertOnFirstScreen(page: Page, element: Locator): Promise<void> {
  const [box, screen] = [await element.boundingBox(), page.viewportSize()];
  assert.ok(box && screen);
  const isInside =
    box.y >= 0 && box.y + box.height <= screen.height && box.x + box.width <= screen.width;
  assert.ok(isInside, `${element} is at ${JSON.stringify(box)}`);
}

describe("the status page's first screen", () => {
  let browser: Browser;
  let server: PageServer;

  before(async () => {
    if (skip) return;
    browser = await launch();
    server = await servePage(STATES.learner);
  });
  after(async () => {
    if (skip) return;
    await browser.close();
    await server.close();
  });

  const OUTAGES: readonly (readonly [string, () => PageState | Promise<PageState>])[] = [
    ['an election', () => STATES.electing],
    ['an isolated member', () => STATES.looking],
    ['a hung follower', () => STATES.hungFollower],
    ['two stopped servers', () => loadState('none-basic/two-down-12', 1, false)],
    ['loopback delivery', () => loadState('loopback-podip/16s', 0, true)],
  ];

  for (const viewport of [PHONE, LAPTOP]) {
    const size = `${viewport.width}x${viewport.height}`;

    test(`names the leader of a healthy follower at ${size}`, { skip }, async () => {
      server.show(STATES.learner);
      const { page } = await openPage(browser, server.url, { viewport });
      await assertOnFirstScreen(page, page.locator('.verdict .badge', { hasText: 'healthy' }));
      await assertOnFirstScreen(page, page.locator('.leader', { hasText: /^Leader: zk-2$/ }));
      await page.close();
    });

    for (const [outage, load] of OUTAGES) {
      test(`has the verdict, the leader and the whole remedy of ${outage} at ${size}`, {
        skip,
      }, async () => {
        server.show(afterHealthyState(await load()));
        const { page } = await openPage(browser, server.url, { viewport });
        await assertOnFirstScreen(page, page.locator('.verdict .badge', { hasText: 'broken' }));
        await assertOnFirstScreen(page, page.locator('.leader', { hasText: /leader: zk-2$/i }));
        await assertOnFirstScreen(page, page.locator('dd.remedy').first());
        await page.close();
      });
    }
  }

  test('does not list each member that looks for a leader', { skip }, async () => {
    const state = await loadState('loopback-podip/16s', 0, true);
    assert.equal(state.report.ensemble.troubles.filter(({ kind }) => kind === 'out').length, 3);
    server.show(state);
    const { page } = await openPage(browser, server.url);
    assert.doesNotMatch(await page.locator('.ensemble-verdict').innerText(), /looking/);
    await page.close();
  });

  test('links to a runbook entry that has the same remedy for loopback delivery', {
    skip,
  }, async () => {
    server.show(await loadState('loopback-podip/16s', 0, true));
    const { page } = await openPage(browser, server.url);
    const remedy = await page.locator('dd.remedy').first().innerText();
    await page.getByRole('link', { name: 'mesh-loopback-delivery' }).click();
    await page.locator('.runbook').getByText(remedy).waitFor();
    await page.close();
  });
});
