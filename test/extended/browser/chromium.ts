import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import axe from 'axe-core';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { skipWithout, toolPath } from '../../support/tools.ts';

/** The reason for skipping the browser tests, or `false` if Chromium is installed. */
export const skip = skipWithout('chromium');

export function launch(executablePath = toolPath('chromium')): Promise<Browser> {
  return chromium.launch({
    executablePath,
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
      // The last addresses are those of the lab's pods.
      '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.*, EXCLUDE localhost, EXCLUDE 10.96.*',
      '--no-proxy-server',
    ],
  });
}

/** Starts Chromium in a network namespace of the lab. Playwright controls it through pipes. */
export async function launchInNamespace(t: TestContext, namespace: string): Promise<Browser> {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-chromium-'));
  const script = join(folder, 'chromium');
  const command = `exec nsenter --net=/run/netns/${namespace} '${toolPath('chromium')}' "$@"`;
  writeFileSync(script, `#!/bin/sh\n${command}\n`, { mode: 0o755 });
  const browser = await launch(script).finally(() => rmSync(folder, { recursive: true }));
  t.after(() => browser.close());
  return browser;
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
