import { createLeaderReport } from '../../../agent/http/sample-report.ts';
import { ADDRESSES } from '../../scan/captures.ts';
import {
  type FakeCluster,
  loadCapturedCluster,
  pod,
  withObjects,
  withPod,
} from '../fake-cluster.ts';

const CONTAINERS = [
  { name: 'zookeeper', image: 'zookeeper:3.9' },
  { name: 'quorum-probe', image: 'quorum-probe:1', ports: [{ containerPort: 4888 }] },
];
const HEALTHY = loadCapturedCluster('none-basic', 'healthy', 'healthy');
export const OUT = { verdict: 'broken', inQuorum: false, role: 'looking' };

export function createFinding(code: string, more: object = {}) {
  const texts = { summary: 'It fails.', cause: 'A rule is wrong.', remedy: 'Correct the rule.' };
  return { code, severity: 'warning', certainty: 'confirmed', evidence: [], ...texts, ...more };
}

/** Gives zookeeper-1 a sidecar. Like the real one, it omits the findings from the view for peers. */
export function addSidecar(
  findings: unknown,
  state: object = {},
  cluster = HEALTHY,
  transitions: readonly object[] = [],
): FakeCluster {
  const name = 'zookeeper-1';
  const report = {
    ...createLeaderReport({ member: { name, addresses: [] } }),
    verdict: 'degraded',
    ...state,
  };
  const respond = (request: string) =>
    `HTTP/1.1 200 OK\r\nConnection: close\r\n\r\n${JSON.stringify(request.includes('/events') ? { transitions } : { ...report, findings: request.includes('view=peer') ? undefined : findings })}`;
  const pods = Object.keys(cluster.pods).map((one, index) =>
    pod(one, ADDRESSES[index] ?? '', one === name ? { spec: { containers: CONTAINERS } } : {}),
  );
  const forward = { ...cluster.pods[name]?.forward, 4888: respond };
  return {
    ...withObjects(withPod(cluster, name, { forward }), { pods }),
    raw: {
      [`/api/v1/namespaces/zk/pods/${name}:4888/proxy/api/v1/report`]: JSON.stringify({
        ...report,
        findings,
      }),
    },
  };
}
