import { UsageError } from '../../config/usage-error.ts';
import { portOverride } from '../../config/values.ts';
import { selectEnvoyFilters, selectNamespaces } from '../../kubernetes/objects.ts';
import { overridePorts, PROFILES } from '../../profiles/index.ts';
import { buildConnectRetryFilter } from '../../report/findings/mesh-remedies.ts';
import { formatObjectName, isSameNamespace, type StatefulSet } from './manifest.ts';
import type { SidecarPlan } from './sidecar.ts';

const PROXY = 'istio-proxy';

/** Whether a mesh puts its proxy into a set's pods, as far as the input says. */
export function isInMesh(set: StatefulSet, objects: readonly unknown[]): boolean {
  const { metadata, spec } = set.spec.template;
  const { labels, annotations } = metadata ?? {};
  const inject = labels?.['sidecar.istio.io/inject'] ?? annotations?.['sidecar.istio.io/inject'];
  if ([...(spec.initContainers ?? []), ...spec.containers].some(({ name }) => name === PROXY)) {
    return true;
  }
  if (inject !== undefined) return String(inject) === 'true';
  return (
    labels?.['istio.io/rev'] !== undefined ||
    Object.keys(annotations ?? {}).some((key) =>
      /^(traffic\.sidecar|proxy)\.istio\.io\//.test(key),
    ) ||
    hasNamespaceInjection(set, objects)
  );
}

function hasNamespaceInjection({ metadata }: StatefulSet, objects: readonly unknown[]): boolean {
  return selectNamespaces(objects).some(
    ({ metadata: { name, labels } }) =>
      name === (metadata.namespace ?? name) &&
      (labels?.['istio-injection'] === 'enabled' || labels?.['istio.io/rev'] !== undefined),
  );
}

/**
 * Istio hands the kubelet's hooks to its agent since 1.25 (istio#53654). That of an ordinary sidecar ends 5 s after the pod's
 * stop begins (`terminationDrainDuration`), and the hook with it. `nativeSidecar` came with Istio 1.24 (istio#53452).
 */
export function checkHoldInMesh(set: StatefulSet, objects: readonly unknown[]): void {
  const { metadata, spec } = set.spec.template;
  const native = metadata?.annotations?.['sidecar.istio.io/nativeSidecar'];
  const isThere = (all: readonly { readonly name: string }[] | null | undefined) =>
    all?.some(({ name }) => name === PROXY) === true;
  const isOrdinary =
    isThere(spec.containers) || (native !== undefined && String(native) !== 'true');
  const isNative = !isOrdinary && (isThere(spec.initContainers) || native !== undefined);
  if (isNative || !isInMesh(set, objects)) return;
  throw new UsageError(
    `${formatObjectName(set)}: --hold: its mesh proxy ${isOrdinary ? 'is' : 'may be'} an ordinary sidecar, which ends 5 s after a stop begins, and what holds the server with it; give the pod template the annotation sidecar.istio.io/nativeSidecar: "true" (Istio 1.24 and Kubernetes 1.29 or later), or leave out --hold`,
  );
}

/** Where a leader opens a port only when it is elected, the mesh makes each election long. */
export function adviseOnMesh(
  set: StatefulSet,
  { profile: name, overrides: given }: SidecarPlan,
  objects: readonly unknown[],
): string | null {
  const profile = PROFILES.get(name);
  if (profile === undefined || !isInMesh(set, objects)) return null;
  const text = given.QUORUM_PROBE_PORTS;
  const ports = overridePorts(profile, text === undefined ? new Map() : portOverride.parse(text))
    .ports.filter(({ listens }) => listens === 'leader')
    .flatMap((spec) => spec.ports);
  const isThere = selectEnvoyFilters(objects).some(
    (one) => isSameNamespace(one, set) && JSON.stringify(one).includes('"backoff_options"'),
  );
  if (ports.length === 0 || isThere) return null;
  const filter = buildConnectRetryFilter(ports, {
    name: set.metadata.name,
    namespace: set.metadata.namespace || null,
    labels: set.spec.selector?.matchLabels ?? null,
  });
  return `its pods are in a mesh, where an election takes 20 to 60 s instead of one; from Istio 1.26 on this ends it, and costs a running ensemble one short election: echo '${JSON.stringify(filter)}' | kubectl apply -f -`;
}
