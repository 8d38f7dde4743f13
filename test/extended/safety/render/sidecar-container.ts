/** Derives the parts of a pod's manifest that `inject` adds. */
import { SIDECAR_PORT, type SidecarMode } from '../world/model.ts';
import type { System } from '../world/systems.ts';

export const SIDECAR_CONTAINER = 'quorum-probe';
/** The sidecar's image has no shell and no `cat`. */
export const SIDECAR_PROGRAM = '/nodejs/bin/node';

export function renderSidecarContainer(system: System, mode: SidecarMode) {
  return {
    name: SIDECAR_CONTAINER,
    image: 'quorum-probe:1',
    ports: [{ name: SIDECAR_CONTAINER, containerPort: SIDECAR_PORT }],
    env: [{ name: 'QUORUM_PROBE_PROFILE', value: system.name }],
    ...renderSidecarHandlers(mode),
  };
}

/** Renders the readiness probe and the preStop hook, which the server's container gets too. */
export function renderSidecarHandlers({ hasGate, hasHold }: SidecarMode) {
  const request = (path: string) => ({ httpGet: { path, port: SIDECAR_PORT } });
  return {
    ...(hasGate && { readinessProbe: request('/readyz') }),
    ...(hasHold && { lifecycle: { preStop: request('/stop-allowed?wait=60s') } }),
  };
}
