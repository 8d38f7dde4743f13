import { startEnvoy } from '../systems/envoy/envoy.ts';
import { startHaproxy } from '../systems/haproxy/haproxy.ts';
import { startZtunnelStandIn } from '../systems/ztunnel/ztunnel.ts';
import type { Pod } from './fabric.ts';
import type { MeshOptions } from './mesh.ts';
import type { RunningProcess } from './processes.ts';

/** Starts a pod's mesh proxy, which the redirect rules exempt; `peers` are the other members. */
export function startProxy(
  directory: string,
  pod: Pod,
  peers: readonly Pod[],
  options: MeshOptions,
): Promise<RunningProcess> {
  switch (options.proxy) {
    case 'haproxy':
      return startHaproxy(directory, pod, options);
    case 'envoy':
      return startEnvoy(directory, pod, peers, options);
    case 'ztunnel':
      return startZtunnelStandIn(directory, pod);
  }
}
