import { queryMeshProxy } from '../../../src/agent/evidence/mesh/query-once.ts';
import { summarizeEnsembleHealth } from '../../../src/agent/quorum/ensemble/summary.ts';
import { buildEnsembleView } from '../../../src/agent/quorum/ensemble/view.ts';
import type { EnvoyResponse } from '../../../src/common/model/evidence.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { EMPTY_ENSEMBLE_HISTORY } from '../../../src/page/ensemble-history.ts';
import { EMPTY_TIMELINE } from '../../../src/page/timeline.ts';
import type { PageState } from '../../../src/page/view.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { buildResponse } from '../../agent/evidence/mesh/fake-admin.ts';
import { listByName, scanCapture } from '../../agent/quorum/scans.ts';
import { answered, PODS } from '../../agent/report/captured-ensemble.ts';
import { readLoopbackConfiguration } from '../../demo/mesh-proxy.ts';
import { ZOOKEEPER_PORTS } from '../../demo/stand-in.ts';
import { NOW, NOW_MS } from '../../page/states.ts';
import { CAPTURES } from '../../support/captures.ts';

const MEMBERS = PODS.map((_, pod) => `zk-${pod}.zk-headless.prod.svc.cluster.local`);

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
export async function loadState(
  capture: string,
  pod: number,
  queriesEnvoy: boolean,
): Promise<PageState> {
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
        { names, at: NOW, queryResults: { envoy } },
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
    history: EMPTY_ENSEMBLE_HISTORY,
    ensemble,
    probePort: 4888,
    runbookUrl: null,
  };
}
