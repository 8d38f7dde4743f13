import assert from 'node:assert/strict';
import { after, before, describe, type TestContext, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import { createFaviconUrl } from '../../../src/page/icons.ts';
import type { StreamLimits } from '../../../src/page/stream.ts';
import { STATES } from '../../page/states.ts';
import { findAccessibilityViolations, launch, openPage, skip } from './chromium.ts';
import { type PageServer, servePage } from './page-server.ts';

const NO_HEARTBEAT = { heartbeatMs: 3_600_000 };

/** Asserts the verdict in every place that shows it. */
async function assertVerdict(page: Page, verdict: 'healthy' | 'broken' | 'unknown'): Promise<void> {
  await page.locator(`html[data-verdict=${verdict}]`).waitFor();
  assert.equal(await page.locator('.verdict .badge').first().textContent(), verdict);
  assert.equal(await page.locator('.verdict').getAttribute('class'), `verdict ${verdict}`);
  assert.match(await page.title(), new RegExp(`^. ${verdict} · zk-0$`));
  assert.equal(await page.locator('#icon').getAttribute('href'), createFaviconUrl(verdict));
  assert.match((await page.getByRole('status').textContent()) ?? '', new RegExp(`^${verdict}`));
}

describe('the status page never shows an old verdict as current', () => {
  let browser: Browser;

  before(async () => {
    if (!skip) browser = await launch();
  });
  after(async () => {
    if (!skip) await browser.close();
  });

  async function serve(t: TestContext, limits: Partial<StreamLimits> = {}): Promise<PageServer> {
    const server = await servePage(STATES.leader, limits);
    t.after(async () => {
      await Promise.all(browser.contexts().map((context) => context.close()));
      await server.close();
    });
    return server;
  }

  /** Opens the page with stopped timers, and waits until its stream is open. */
  async function openWithStoppedClock(url: string): Promise<Page> {
    const page = await browser.newPage();
    await page.clock.install({ time: 0 });
    await page.clock.pauseAt(3_600_000);
    await Promise.all([page.waitForResponse(/api\/v1\/stream/), page.goto(url)]);
    return page;
  }

  test('the header and the tab follow a forwarded port to another pod', { skip }, async (t) => {
    const server = await serve(t);
    const { page } = await openPage(browser, server.url);
    const { report } = STATES.leader;
    server.goOffline();
    await assertVerdict(page, 'unknown');
    server.show({
      ...STATES.leader,
      report: { ...report, member: { ...report.member, name: 'other-1' } },
    });
    server.goOnline();
    await page.locator('header strong', { hasText: 'other-1' }).waitFor();
    server.goOffline();
    await page.locator('html[data-verdict=unknown]').waitFor();
    assert.match(await page.title(), /unknown · other-1$/);
  });

  test('a selected word in the banner does not hold back an outage', { skip }, async (t) => {
    const server = await serve(t);
    const { page, errors } = await openPage(browser, server.url);
    await page.locator('h1').dblclick({ position: { x: 20, y: 15 } });
    assert.equal(await page.evaluate('getSelection().toString().trim()'), 'Leading');
    server.show(STATES.broken);
    await assertVerdict(page, 'broken');
    assert.doesNotMatch(await page.locator('#verdict').innerText(), /healthy|Leading/i);
    assert.deepEqual(errors, []);
  });

  test('a selection of the whole page holds back no section', { skip }, async (t) => {
    const server = await serve(t);
    const { page } = await openPage(browser, server.url);
    await page.keyboard.press('ControlOrMeta+A');
    server.show(STATES.broken);
    await assertVerdict(page, 'broken');
    assert.match(await page.locator('#findings').innerText(), /Upgrade Istiod/);
    assert.match(await page.locator('#ports').innerText(), /not listening/);
  });

  test('a selection survives while a duration in the same sentence advances', {
    skip,
  }, async (t) => {
    const server = await serve(t);
    server.show(STATES.asked);
    const { page } = await openPage(browser, server.url);
    const line = page.locator('.ensemble-verdict');
    await page.evaluate(`{
      const text = document.querySelector('.ensemble-verdict span').lastChild;
      const start = text.data.indexOf('voters');
      getSelection().setBaseAndExtent(text, start, text, start + 'voters'.length);
    }`);
    await line.filter({ hasNotText: (await line.textContent()) ?? '' }).waitFor();
    assert.equal(await page.evaluate('getSelection().toString()'), 'voters');
  });

  test('the verdict is unknown while the sidecar is gone, and returns with it', {
    skip,
  }, async (t) => {
    const server = await serve(t);
    const { page } = await openPage(browser, server.url, { viewport: { width: 360, height: 640 } });
    await assertVerdict(page, 'healthy');
    server.goOffline();
    await assertVerdict(page, 'unknown');
    assert.doesNotMatch(await page.locator('#verdict').innerText(), /healthy|ready/i);
    assert.equal(await page.getByText('found no problem').isVisible(), false);
    assert.deepEqual(await findAccessibilityViolations(page), []);

    await page.locator('footer').scrollIntoViewIfNeeded();
    const notice = page.getByText(/^No update since \d\d:\d\d:\d\d UTC/);
    assert.ok(Number(await page.evaluate('scrollY')) > 640);
    assert.ok(((await notice.boundingBox())?.y ?? -1) >= 0, 'the notice stays in view');

    // The state has not changed, so only a complete update restores the banner.
    server.goOnline();
    await assertVerdict(page, 'healthy');
    await page.getByText('Live', { exact: true }).waitFor();
  });

  test("a proxy's error response makes the verdict unknown", { skip }, async (t) => {
    const server = await serve(t);
    const { page } = await openPage(browser, server.url);
    await page.route(/format=json/, (route) => route.fulfill({ status: 503, json: { code: 503 } }));
    server.stop();
    await assertVerdict(page, 'unknown');
  });

  test('a connection that hangs without an error makes the verdict unknown', {
    skip,
  }, async (t) => {
    const server = await serve(t, NO_HEARTBEAT);
    const page = await openWithStoppedClock(server.url);
    await page.route(/format=json/, () => {});
    await page.clock.runFor(9_000);
    await assertVerdict(page, 'healthy');
    await page.clock.runFor(20_000);
    await assertVerdict(page, 'unknown');
  });

  test('the verdict is unknown as soon as the computer wakes up', { skip }, async (t) => {
    const server = await serve(t, NO_HEARTBEAT);
    const page = await openWithStoppedClock(server.url);
    // This update arrives after the stream's first one, so that no update is still on its way.
    server.show(STATES.broken);
    await assertVerdict(page, 'broken');
    await page.clock.setSystemTime(2 * 3_600_000);
    await page.clock.runFor(1_000);
    await assertVerdict(page, 'unknown');
    await page.clock.resume();
    await assertVerdict(page, 'broken');
  });

  test('a tab gives up its verdict before the browser freezes it', { skip }, async (t) => {
    const server = await serve(t);
    const page = await openWithStoppedClock(server.url);
    await page.evaluate(`document.dispatchEvent(new Event('freeze'))`);
    await assertVerdict(page, 'unknown');
    await page.clock.resume();
    await assertVerdict(page, 'healthy');
  });

  test('a page above the stream limit stays current', { skip }, async (t) => {
    const server = await serve(t, { maxStreams: 0 });
    const { page } = await openPage(browser, server.url);
    await page.evaluate(`new MutationObserver(() => {
      window.wasLost ||= document.documentElement.dataset.stream === 'lost';
    }).observe(document.documentElement, { attributes: true })`);
    server.show(STATES.broken);
    await assertVerdict(page, 'broken');
    assert.equal(await page.evaluate('window.wasLost'), false);
  });

  test('eight tabs all stay current, and leave a connection for the runbook', {
    skip,
  }, async (t) => {
    const server = await serve(t);
    const context = await browser.newContext();
    for (let count = 0; count < 8; count += 1) {
      const tab = await context.newPage();
      await Promise.all([tab.waitForResponse(/api\/v1\/stream/), tab.goto(server.url)]);
    }
    const tabs = context.pages();
    const runbook = await context.newPage();
    await runbook.goto(`${server.url}/runbook/no-quorum`);
    await runbook.getByRole('heading', { name: 'no-quorum' }).waitFor();
    server.show(STATES.broken);
    for (const tab of tabs) await assertVerdict(tab, 'broken');
    server.goOffline();
    for (const tab of tabs) await assertVerdict(tab, 'unknown');
  });
});
