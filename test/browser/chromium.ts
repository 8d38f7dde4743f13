import axe from 'axe-core';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { skipWithout, toolPath } from '../support/tools.ts';

/** The reason for skipping the browser tests, or `false` if Chromium is installed. */
export const skip = skipWithout('chromium');

export function launch(): Promise<Browser> {
  return chromium.launch({
    executablePath: toolPath('chromium'),
    args: [
      '--headless',
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      // Despite these flags, Chromium looks up its vendor's hosts at each start.
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE localhost',
    ],
  });
}

export interface OpenPage {
  readonly page: Page;
  /** Collects console errors, uncaught exceptions and content security policy violations. */
  readonly errors: readonly string[];
}

/** Opens the page and, if JavaScript is enabled, waits for its first live update. */
export async function openPage(
  browser: Browser,
  url: string,
  options: BrowserContextOptions = {},
): Promise<OpenPage> {
  const page = await browser.newPage(options);
  const errors: string[] = [];
  page.on('console', (message) => {
    if (message.type() === 'error') errors.push(message.text());
  });
  page.on('pageerror', (error) => errors.push(String(error)));
  page.on('dialog', (dialog) => {
    errors.push(`dialog: ${dialog.message()}`);
    void dialog.dismiss();
  });
  if (options.javaScriptEnabled !== false) {
    await page.addInitScript(
      `addEventListener('securitypolicyviolation', (e) => console.error('policy: ' + e.violatedDirective + ' ' + e.blockedURI))`,
    );
  }
  await page.goto(url, { waitUntil: 'load' });
  if (options.javaScriptEnabled !== false) await page.locator('html[data-stream=live]').waitFor();
  return { page, errors };
}

/** Runs axe-core and returns one line per violation. */
export async function findAccessibilityViolations(page: Page): Promise<unknown> {
  await page.evaluate(axe.source);
  return page.evaluate(
    `axe.run().then(({ violations }) => violations.map((v) => v.id + ': ' + v.nodes.map((n) => n.html + ' ' + n.failureSummary).join(' | ')))`,
  );
}
