/**
 * Lets the quorum-probe sidecars reach each other in an Istio mesh.
 *
 * Istio uses mTLS only for ports that a Service declares, so STRICT mode resets the requests between
 * the sidecars. `inject` cannot see the namespace's injection label, and the Service may be missing
 * from its input. It therefore excludes the port from the proxy with a pod annotation, which has no
 * effect without Istio and which `inject --remove` can revert from the StatefulSet alone.
 */
import type { ServiceObject } from '../kubectl/objects.ts';
import { findHeadlessService, formatObjectName, type StatefulSet } from './manifest.ts';
import { type Advice, createNote } from './messages.ts';
import { SIDECAR_HTTP_PORT } from './sidecar.ts';
import type { FieldChange, FieldPath } from './sidecar-plan.ts';
import { isFieldRecorded, readUndoRecord } from './undo-record.ts';

export const EXCLUDED_PORTS_ANNOTATION = 'traffic.sidecar.istio.io/excludeInboundPorts';
export const EXCLUDED_PORTS_PATH: FieldPath = [
  'spec',
  'template',
  'metadata',
  'annotations',
  EXCLUDED_PORTS_ANNOTATION,
];

const PORT = String(SIDECAR_HTTP_PORT);

function splitPorts(value: unknown): readonly string[] {
  return String(value ?? '')
    .split(',')
    .map((port) => port.trim())
    .filter((port) => port !== '');
}

function listExcludedPorts({ spec }: StatefulSet): readonly string[] {
  return splitPorts(spec.template.metadata?.annotations?.[EXCLUDED_PORTS_ANNOTATION]);
}

/**
 * Returns the ports that the user excluded from the proxy, if `inject` added the sidecar's port to
 * the annotation. Returns `null` if `inject` did not change the annotation.
 */
export function listPortsExcludedByUser(set: StatefulSet): readonly string[] | null {
  const record = readUndoRecord(set);
  if (record === null || !isFieldRecorded(record, EXCLUDED_PORTS_PATH)) return null;
  return listExcludedPorts(set).filter((port) => port !== PORT);
}

/** Whether `ports` are the ports that the annotation's value lists, in the same order. */
export function listsSamePorts(value: unknown, ports: readonly string[]): boolean {
  return splitPorts(value).join() === ports.join();
}

function describeExclusion({ spec }: StatefulSet): string {
  // Istio uses the mesh-wide exclusions only for pods that do not have the annotation.
  const isNew = spec.template.metadata?.annotations?.[EXCLUDED_PORTS_ANNOTATION] === undefined;
  const override = isNew
    ? '. The annotation replaces global.proxy.excludeInboundPorts. If your mesh sets that value, add its ports to the annotation, or the members may reject each other'
    : '';
  return `inject added port ${PORT} to the pod annotation ${EXCLUDED_PORTS_ANNOTATION}, so mTLS and AuthorizationPolicies do not protect the sidecar's reports${override}`;
}

function isPortExcluded(set: StatefulSet): boolean {
  return listExcludedPorts(set).some((port) => port === PORT || port === '*');
}

function findServiceWithPort(
  set: StatefulSet,
  services: readonly ServiceObject[],
): ServiceObject | undefined {
  const service = findHeadlessService(set, services);
  return service?.spec.ports?.some(({ port }) => port === SIDECAR_HTTP_PORT) ? service : undefined;
}

/** Returns true if the user has chosen to send the sidecar's traffic through the mesh. */
export function keepsPortInMesh(set: StatefulSet, services: readonly ServiceObject[]): boolean {
  return !isPortExcluded(set) && findServiceWithPort(set, services) !== undefined;
}

export interface PeerPortPlan {
  readonly changes: readonly FieldChange[];
  readonly advice: Advice;
}

/**
 * Decides how the sidecars' requests to each other pass a mesh proxy. `set` is the StatefulSet
 * without the sidecar, and `isMeshLikely` says whether the input indicates a mesh.
 */
export function planPeerPort(
  set: StatefulSet,
  services: readonly ServiceObject[],
  isMeshLikely: boolean,
): PeerPortPlan {
  if (isPortExcluded(set)) return { changes: [], advice: null };
  const service = findServiceWithPort(set, services);
  if (service !== undefined) {
    const note = `${formatObjectName(service)} declares port ${PORT}, so the sidecars query each other through the mesh. Any AuthorizationPolicy for these pods must allow that port between the members`;
    return { changes: [], advice: isMeshLikely && createNote(note) };
  }
  return {
    changes: [{ path: EXCLUDED_PORTS_PATH, value: [...listExcludedPorts(set), PORT].join(',') }],
    advice: isMeshLikely
      ? describeExclusion(set)
      : createNote(`an annotation takes port ${PORT} out of the mesh if the pods use Istio`),
  };
}
