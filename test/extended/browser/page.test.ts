import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { Browser, Page } from 'playwright-core';
import type { PageState } from '../../../src/page/view.ts';
import { HOSTILE, hostileState } from '../../page/hostile.ts';
import { createLeaderState, longNames, NOW_MS, STATES } from '../../page/states.ts';
import { loadState } from './captured-state.ts';
import { findAccessibilityViolations, launch, openPage, skip } from './chromium.ts';
import { type PageServer, servePage } from './page-server.ts';

/** Finds text that overflows its box or overlaps other text. Scrollable areas are ignored. */
const MISPLACED = `(() => {
  const texts = [];
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  while (walker.nextNode()) {
    const node = walker.currentNode;
    const parent = node.parentElement;
    if (node.textContent.trim() === '' || parent.closest('.sr-only, .scroll, script')) continue;
    if (!parent.checkVisibility()) continue;
    const range = document.createRange();
    range.selectNodeContents(node);
    for (const rect of range.getClientRects()) {
      if (rect.width > 0) texts.push({ text: node.textContent.trim().slice(0, 40), parent, rect });
    }
  }
  const boxOf = (element) => {
    const { borderLeftWidth, borderRightWidth } = getComputedStyle(element);
    const hasBorder = parseFloat(borderLeftWidth) > 0 && parseFloat(borderRightWidth) > 0;
    return hasBorder || element === document.body ? element : boxOf(element.parentElement);
  };
  const outside = texts.filter(({ parent, rect }) => {
    const box = boxOf(parent).getBoundingClientRect();
    return rect.left < box.left - 1 || rect.right > box.right + 1 || rect.top < box.top - 4 || rect.bottom > box.bottom + 4;
  });
  const overlaps = texts.flatMap((one, at) =>
    texts.slice(at + 1).filter(({ rect }) =>
      Math.min(one.rect.right, rect.right) - Math.max(one.rect.left, rect.left) > 1 &&
      Math.min(one.rect.bottom, rect.bottom) - Math.max(one.rect.top, rect.top) > 5
    ).map(({ text }) => one.text + ' | ' + text)
  );
  return [...outside.map(({ text }) => text + ' leaves its box'), ...overlaps];
})()`;

describe('the status page in a real browser', () => {
  let browser: Browser;
  let server: PageServer;

  before(async () => {
    if (skip) return;
    browser = await launch();
    server = await servePage(STATES.leader);
  });
  after(async () => {
    if (skip) return;
    await browser.close();
    await server.close();
  });

  /** The expected title and visible texts of each state. */
  const SHOWN: readonly (readonly [keyof typeof STATES, string, readonly string[]])[] = [
    ['leader', '✓ healthy · zk-0', ['Leading the quorum', 'quorum 2888', 'follower · connected']],
    [
      'learner',
      '✓ member healthy · zk-0',
      ['Following in the quorum', 'leader · connected', 'no connection needed'],
    ],
    ['writesBlocked', '⚠ degraded · zk-0', ['Writes are failing', 'memory-full']],
    ['looking', '✗ broken · zk-0', ['looking for a leader', 'connecting', 'missing', 'no-quorum']],
    ['stalled', '⚠ degraded · zk-0', ['stalled 12 s · 468 B', 'Cause', 'Remedy', 'stalled-link']],
    ['mesh', '✓ healthy · zk-0', ['istio-sidecar proxy', 'connected via the proxy', 'mTLS']],
    ['hung', '⚠ degraded · zk-0', ['8.4 KiB', 'accept-queue-backlog']],
    ['hungFollower', '✗ broken · zk-0', ['leader · working', 'connection stalled']],
    ['unknown', '? unknown · zk-0', ['cannot read the sockets', 'permission denied']],
    ['asked', '⚠ ensemble degraded · zk-0', ['Ensemble degraded', 'this member', 'zk-1 – zk-2']],
    ['settling', '◔ settling · zk-0', ['Settling, ready in']],
    ['starting', '◔ starting · zk-0', ['The first socket scan has not finished yet']],
    ['electing', '✗ broken · zk-0', ['looking for a leader', 'An election normally takes']],
  ];
  const SCHEMES = [
    { colorScheme: 'light', viewport: { width: 1100, height: 900 } },
    { colorScheme: 'dark', viewport: { width: 360, height: 780 } },
  ] as const;

  for (const [name, title, texts] of SHOWN) {
    for (const options of SCHEMES) {
      const where = `${options.colorScheme}, ${options.viewport.width} px`;
      test(`the ${name} state is complete and accessible (${where})`, { skip }, async () => {
        server.show(STATES[name]);
        const { page, errors } = await openPage(browser, server.url, options);
        assert.equal(await page.title(), title);
        await unfoldSections(page);
        for (const text of texts) {
          await page.getByText(text).filter({ visible: true }).first().waitFor();
        }
        assert.deepEqual(await findAccessibilityViolations(page), []);
        const width = await page.evaluate('document.documentElement.scrollWidth');
        assert.equal(width, options.viewport.width, 'no sideways scrolling');
        assert.deepEqual(errors, []);
        await page.close();
      });
    }
  }

  const WIDTHS = [400, 768, 1_300, 1_900];
  const CROWDED: readonly (readonly [string, PageState])[] = [
    ['five members with long names and IPv6', longNames],
    ['nine members', createLeaderState(9)],
    ['all kinds of links', STATES.asked],
    ['a broken member', STATES.broken],
    ['a stalled connection', STATES.stalled],
    ['a mesh', STATES.mesh],
  ];
  for (const [what, state] of CROWDED) {
    test(`no text overflows or overlaps with ${what}`, { skip }, async () => {
      server.show(state);
      const { page } = await openPage(browser, server.url);
      await page.locator('html[data-stream=live]').waitFor();
      await unfoldSections(page);
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        for (const width of WIDTHS) {
          await page.setViewportSize({ width, height: 900 });
          assert.deepEqual(await page.evaluate(MISPLACED), [], `${width} px, ${colorScheme}`);
          const wide = await page.evaluate('document.documentElement.scrollWidth');
          assert.equal(wide, width, 'no sideways scrolling');
        }
      }
      await page.close();
    });
  }

  test("only the graph's faulty links are dashed, and the legend has each style", {
    skip,
  }, async () => {
    const readStyles = (page: Page, selector: string) =>
      page.evaluate<string[]>(`[...document.querySelectorAll('${selector}')].map((line) => {
        const { stroke, strokeWidth, strokeDasharray } = getComputedStyle(line);
        return [stroke, strokeWidth, strokeDasharray === 'none' ? 'solid' : 'dashed'].join(' ');
      })`);
    for (const [moment, dashedCount] of [
      ['healthy', 0],
      ['follower-down-3s', 1],
    ] as const) {
      server.show(await loadState(`none-basic/${moment}`, 1, false));
      const { page } = await openPage(browser, server.url);
      const [edges, legend] = [
        await readStyles(page, '.edge path'),
        await readStyles(page, '.legend .stroke'),
      ];
      assert.equal(new Set(edges).size, 2);
      assert.equal(edges.filter((style) => style.endsWith('dashed')).length, dashedCount);
      for (const style of edges) assert.ok(legend.includes(style), style);
      await page.close();
    }
  });

  test('the page follows the dark colour scheme', { skip }, async () => {
    const { page } = await openPage(browser, server.url, { colorScheme: 'dark' });
    const colour = await page.evaluate(
      'getComputedStyle(document.documentElement).backgroundColor',
    );
    assert.equal(colour, 'rgb(18, 18, 23)');
    await page.close();
  });

  test('a live update preserves open details, the focus and the selection of unchanged text', {
    skip,
  }, async () => {
    const { findings } = STATES.looking.report;
    const notes = findings.filter(({ severity }) => severity === 'info');
    const [healthy, degraded] = [STATES.learner, STATES.stalled].map((state) => ({
      ...state,
      report: { ...state.report, findings: [...state.report.findings, ...notes] },
    }));
    assert.ok(healthy && degraded);
    server.show(healthy);
    const { page, errors } = await openPage(browser, server.url);
    await page.evaluate('window.sameDocument = true');
    await page.locator('#notes summary').click();
    server.show(degraded);
    await page.locator('#verdict').getByText('468 bytes of data are being retransmitted').waitFor();
    assert.equal(await page.title(), '⚠ degraded · zk-0');
    await page.locator('#spoken', { hasText: /^degraded, ready/ }).waitFor({ state: 'attached' });
    assert.equal(await page.evaluate('window.sameDocument'), true);
    assert.equal(await page.locator('#notes').getAttribute('open'), '');
    assert.equal(await page.evaluate('document.activeElement.tagName'), 'SUMMARY');
    await page.locator('#ports h2').dblclick({ position: { x: 10, y: 10 } });
    server.show(healthy);
    await page.locator('html[data-verdict=healthy]').waitFor();
    assert.equal(await page.evaluate('getSelection().toString().trim()'), 'Ports');
    assert.deepEqual(errors, []);
    await page.close();
  });

  test('an unfolded section stays open, even if an update empties it', { skip }, async () => {
    server.show(STATES.leader);
    const { page } = await openPage(browser, server.url);
    await page.locator('.fold:has(#tables) > summary').click();
    server.show(STATES.starting);
    await page.locator('.fold:has(#tables)').waitFor({ state: 'hidden' });
    server.show(STATES.stalled);
    await page.locator('#tables').getByText('stalled for 12 s').waitFor();
    assert.equal(await page.locator('#picture').isVisible(), false);
    await page.close();
  });

  test('without JavaScript, the page is complete and shows its timestamp', { skip }, async () => {
    server.show(STATES.broken);
    const { page } = await openPage(browser, server.url, { javaScriptEnabled: false });
    await page.getByRole('heading', { name: 'looking for a leader' }).waitFor();
    await page.getByText('Upgrade Istiod to Istio 1.10').waitFor();
    await page.locator('#stream', { hasText: /As of \d\d:\d\d:\d\d UTC · reload/ }).waitFor();
    await unfoldSections(page);
    await page.getByText('missing', { exact: true }).first().waitFor();
    await page.close();
  });

  test('the Tab key reaches every control in document order', { skip }, async () => {
    server.show(STATES.looking);
    const { page } = await openPage(browser, server.url);
    const controls = await page
      .locator('a, summary, button, :checked, [tabindex]')
      .filter({ visible: true })
      .all();
    assert.ok(controls.length > 10);
    for (const control of controls) {
      await page.keyboard.press('Tab');
      assert.equal(await control.and(page.locator(':focus')).count(), 1);
    }
    await page.close();
  });

  test('a permalink marks its time in the selected range and highlights its change', {
    skip,
  }, async () => {
    const still = await servePage(STATES.learner, {}, () => NOW_MS);
    const twentyAgo = new Date(NOW_MS - 20 * 60_000).toISOString();
    const { page, errors } = await openPage(browser, `${still.url}#at=${twentyAgo}`);
    await page.getByText('30 min', { exact: true }).click();
    // Both elements are measured in one call, because every update recreates the marker.
    const share = await page.evaluate(`(() => {
      const track = document.querySelector('.track').getBoundingClientRect();
      const mark = document.querySelector('.moment').getBoundingClientRect();
      return (mark.x - track.x) / track.width;
    })()`);
    assert.ok(Math.abs(Number(share) - 1 / 3) < 0.03, `a third of half an hour, not ${share}`);
    still.show({ ...STATES.learner, timeline: STATES.looking.timeline });
    await page.locator('.track path.out').first().waitFor({ state: 'attached' });
    assert.equal(await page.locator('.moment').count(), 1);
    assert.ok(await page.locator('.track .range-30').isVisible());
    assert.deepEqual(errors, []);
    const plain = await browser.newPage({ javaScriptEnabled: false });
    await plain.goto(still.url);
    await plain.locator('.changes a').first().click();
    assert.equal(await plain.locator('.changes :target').count(), 1);
    await plain.close();
    await page.close();
    await still.close();
  });

  test('the copy buttons copy commands and a permalink, also in the runbook', {
    skip,
  }, async () => {
    server.show(STATES.asked);
    const { page, errors } = await openPage(browser, server.url, {
      permissions: ['clipboard-read', 'clipboard-write'],
    });
    async function copy(selector: string): Promise<string> {
      await page.locator(selector).first().click();
      await page.locator(`${selector}[data-copied]`).waitFor();
      return String(await page.evaluate('navigator.clipboard.readText()'));
    }
    await unfoldSections(page);
    assert.equal(await copy('#pages button'), 'kubectl port-forward -n prod pod/zk-1 :4888');
    assert.match(await copy('#timeline button'), /^http:.*#at=2026-03-01T/);
    await page.goto(`${server.url}/runbook/no-quorum`);
    assert.match(await copy('#start-here button'), /^POD=zk-0 /m);
    assert.deepEqual(await findAccessibilityViolations(page), []);
    assert.deepEqual(errors, []);
    await page.close();
  });

  test('the printed page does not overflow', { skip }, async () => {
    server.show(STATES.asked);
    const { page } = await openPage(browser, server.url, { viewport: { width: 700, height: 900 } });
    await page.emulateMedia({ media: 'print' });
    await page.getByText('Ensemble degraded').filter({ visible: true }).first().waitFor();
    assert.equal(await page.evaluate('document.documentElement.scrollWidth'), 700);
    await page.close();
  });

  test('hostile text stays text in the first response and in live updates', { skip }, async () => {
    server.show(hostileState);
    const { page, errors } = await openPage(browser, server.url);
    const harmless: PageState = STATES.leader;
    server.show(harmless);
    await waitForTitle(page, 'zk-0');
    server.show(hostileState);
    await waitForTitle(page, HOSTILE.slice(0, 20));
    await page.getByText('onerror=alert(1)').filter({ visible: true }).first().waitFor();
    assert.equal(await page.locator('img').count(), 0);
    assert.equal(await page.locator('script').count(), 1);
    assert.ok((await page.title()).includes(HOSTILE.slice(0, 20)));
    assert.deepEqual(errors, []);
    await page.close();
  });
});

async function unfoldSections(page: Page): Promise<void> {
  for (const summary of await page.locator('.fold > summary').filter({ visible: true }).all()) {
    await summary.click();
  }
}

/** Waits until the page's title contains the text. */
async function waitForTitle(page: Page, text: string): Promise<void> {
  for (let attempt = 0; attempt < 600 && !(await page.title()).includes(text); attempt += 1) {
    await page.waitForTimeout(50);
  }
}
