// Provides what a cluster's own monitoring scrapes: the real kube-state-metrics, and the node's kubelet.
import assert from 'node:assert/strict';
import { freePort } from '../../../support/free-port.ts';
import { startProgram } from '../../../support/programs.ts';
import type { Deployment } from '../acceptance/deployment.ts';

export interface KubernetesMetrics {
  readonly scrapeConfigs: readonly object[];
  stop(): Promise<void>;
}

/** Returns the path at which the API server forwards to the kubelet's metrics. */
export async function findKubeletPath({ shell }: Deployment): Promise<string> {
  const node = await shell.run('kubectl get nodes -o jsonpath={.items[0].metadata.name}');
  return `/api/v1/nodes/${node}/proxy/metrics`;
}

export async function startKubernetesMetrics(deployment: Deployment): Promise<KubernetesMetrics> {
  const port = await freePort();
  const exporter = startProgram([
    'kube-state-metrics',
    `--kubeconfig=${process.env['KUBECONFIG'] ?? assert.fail('KUBECONFIG is not set')}`,
    `--namespaces=${deployment.namespace}`,
    '--resources=pods,statefulsets',
    ...['--host=127.0.0.1', `--port=${port}`, '--telemetry-host=127.0.0.1', '--telemetry-port=0'],
  ]);
  return {
    scrapeConfigs: [
      { job_name: 'kube-state-metrics', static_configs: [{ targets: [`127.0.0.1:${port}`] }] },
      {
        job_name: 'kubelet',
        metrics_path: await findKubeletPath(deployment),
        static_configs: [{ targets: [deployment.api.address] }],
      },
    ],
    stop: exporter.stop,
  };
}
