/**
 * `npm run screenshots` writes the documentation's images of the status page to `deploy/images/`.
 * It evaluates the captures of real ensembles in `test/fixtures` with the probe's own code.
 */
import { mkdirSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Browser } from 'playwright-core';
import { queryMeshProxy } from '../../src/collectors/envoy/query-once.ts';
import { EMPTY_TIMELINE } from '../../src/http/page/timeline.ts';
import type { PageState } from '../../src/http/page/view.ts';
import type { EnvoyResponse } from '../../src/model/evidence.ts';
import type { Report } from '../../src/model/report.ts';
import { zookeeper } from '../../src/profiles/zookeeper.ts';
import { summarizeEnsembleHealth } from '../../src/quorum/ensemble/summary.ts';
import { buildEnsembleView } from '../../src/quorum/ensemble/view.ts';
import { buildResponse } from '../collectors/envoy/fake-admin.ts';
import { readLoopbackConfiguration } from '../demo/mesh-proxy.ts';
import { ZOOKEEPER_PORTS } from '../demo/stand-in.ts';
import { NOW, NOW_MS } from '../http/page/states.ts';
import { listByName, scanCapture } from '../quorum/scans.ts';
import { answered, PODS } from '../report/captured-ensemble.ts';
import { CAPTURES } from '../support/captures.ts';
import { launch } from './chromium.ts';
import { servePage } from './page-server.ts';

const IMAGES = fileURLToPath(new URL('../../deploy/images/', import.meta.url));
const MEMBERS = PODS.map((_, pod) => `zk-${pod}.zk-headless.prod.svc.cluster.local`);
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

function queryDemoProxy(): Promise<EnvoyResponse> {
  const configuration = readLoopbackConfiguration(ZOOKEEPER_PORTS);
  return queryMeshProxy(zookeeper, {
    get: async (path) => ({
      kind: 'body',
      elapsedMs: 0,
      text: JSON.stringify(buildResponse(new URL(path, 'http://localhost'), configuration)),
    }),
  });
}

/** Builds the page state of one pod from a capture. */
async function loadState(capture: string, pod: number, queriesEnvoy: boolean): Promise<PageState> {
  const envoy = queriesEnvoy ? { answer: await queryDemoProxy(), atMs: 0 } : null;
  const names = new Map(
    MEMBERS.map((name, at) => [
      name,
      { kind: 'published', addresses: [PODS[at] ?? ''], atMs: 0 } as const,
    ]),
  );
  const reports = await Promise.all(
    PODS.map((address, at) =>
      scanCapture(
        `${CAPTURES}/zookeeper/${capture}/${at}`,
        address,
        { ensemble: listByName(...MEMBERS), podName: `zk-${at}` },
        { names, at: NOW, asked: { envoy } },
      ),
    ),
  );
  const own: Report | undefined = reports[pod];
  if (own === undefined) throw new Error(`${capture} has no pod ${pod}`);
  const others = reports.flatMap((report, at) =>
    at === pod ? [] : [[MEMBERS[at] ?? '', answered(report)] as const],
  );
  const answers = new Map(others);
  const ensemble = buildEnsembleView({ own, answers, profile: zookeeper, observers: new Set() });
  const { ensemble: summary } = summarizeEnsembleHealth(ensemble, zookeeper.quorum, {
    at: NOW,
  });
  return {
    nowMs: NOW_MS,
    report: { ...own, ensemble: summary, scan: { ...own.scan, at: NOW } },
    profile: zookeeper,
    timeline: EMPTY_TIMELINE,
    transitions: [],
    ensemble,
    probePort: 4888,
    runbookUrl: null,
  };
}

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
