/**
 * `npm run screenshots` writes the documentation's images of the status page to `deploy/images/`.
 * It evaluates the captures of real ensembles in `test/fixtures` with the probe's own code.
 */
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Browser } from 'playwright-core';
import type { PageState } from '../../../src/page/view.ts';
import { NOW_MS } from '../../page/states.ts';
import { loadState } from './captured-state.ts';
import { launch } from './chromium.ts';
import { servePage } from './page-server.ts';

const IMAGES = fileURLToPath(new URL('../../../deploy/images/', import.meta.url));
const WIDTH = 1080;

/** Each image shows one pod of a capture, from the top of the page to the end of `lastSection`. */
const PICTURES = [
  {
    file: 'ensemble.png',
    capture: 'none-basic/follower-down-3s',
    pod: 1,
    queriesEnvoy: false,
    lastSection: 'graph',
  },
  {
    file: 'mesh.png',
    capture: 'loopback-podip/16s',
    pod: 0,
    queriesEnvoy: true,
    lastSection: 'ports',
  },
] as const;

mkdirSync(IMAGES, { recursive: true });
const browser = await launch();
for (const picture of PICTURES) {
  const state = await loadState(picture.capture, picture.pod, picture.queriesEnvoy);
  await takeScreenshot(browser, state, picture.file, picture.lastSection);
}
await browser.close();

async function takeScreenshot(
  browser: Browser,
  state: PageState,
  file: string,
  lastSection: string,
): Promise<void> {
  const server = await servePage(state, {}, () => NOW_MS);
  const page = await browser.newPage({ viewport: { width: WIDTH, height: 800 } });
  await page.goto(server.url);
  await page.locator('html[data-stream=live]').waitFor();
  const { y = 0, height = 0 } = (await page.locator(`#${lastSection}`).boundingBox()) ?? {};
  const clip = { x: 0, y: 0, width: WIDTH, height: y + height + 12 };
  await page.screenshot({ fullPage: true, clip, path: `${IMAGES}${file}` });
  await page.close();
  await server.close();
}
