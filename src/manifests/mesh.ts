import { UsageError } from '../config/usage-error.ts';
import { portOverrideOptionType } from '../config/values.ts';
import { parseEnvoyFilters, parseNamespaces } from '../kubernetes/objects.ts';
import { quoteShellArgument } from '../model/shell.ts';
import { overridePorts, PROFILES } from '../profiles/index.ts';
import { buildConnectRetryEnvoyFilter } from '../report/findings/mesh-remedies.ts';
import type { Manifests } from './declared-config.ts';
import { formatObjectName, isSameNamespace, type StatefulSet } from './manifest.ts';
import type { Advice } from './messages.ts';
import {
  EXCLUDED_PORTS_ANNOTATION,
  listPortsExcludedByUser,
  type PeerPortPlan,
  planPeerPort,
} from './peer-port.ts';
import type { SidecarPlan } from './sidecar.ts';

const PROXY = 'istio-proxy';

/** Whether the input shows that Istio injects its proxy into the StatefulSet's pods. */
export function isInServiceMesh(set: StatefulSet, objects: readonly unknown[]): boolean {
  return readMeshMembership(set, objects) === 'inside';
}

/** The result is `unknown` if a namespace label that is not in the input may enable injection. */
function readMeshMembership(
  set: StatefulSet,
  objects: readonly unknown[],
): 'inside' | 'outside' | 'unknown' {
  const { metadata, spec } = set.spec.template;
  const { labels, annotations } = metadata ?? {};
  const inject = labels?.['sidecar.istio.io/inject'] ?? annotations?.['sidecar.istio.io/inject'];
  if ([...(spec.initContainers ?? []), ...spec.containers].some(({ name }) => name === PROXY)) {
    return 'inside';
  }
  if (inject !== undefined) return String(inject) === 'true' ? 'inside' : 'outside';
  // `inject` excludes the sidecar's port with or without a mesh, so its own annotation proves nothing.
  const isOwnAnnotation = (key: string) =>
    key === EXCLUDED_PORTS_ANNOTATION && listPortsExcludedByUser(set)?.length === 0;
  const isInside =
    labels?.['istio.io/rev'] !== undefined ||
    Object.keys(annotations ?? {}).some(
      (key) => /^(traffic\.sidecar|proxy)\.istio\.io\//.test(key) && !isOwnAnnotation(key),
    ) ||
    hasNamespaceInjection(set, objects);
  return isInside ? 'inside' : 'unknown';
}

/** Plans the changes that `--ask peers` needs if the pods are, or may be, in a mesh. */
export function planPeerQueriesInMesh(
  set: StatefulSet,
  { ask }: SidecarPlan,
  { objects, services }: Manifests,
): PeerPortPlan {
  const membership = readMeshMembership(set, objects);
  if (!ask.includes('peers') || membership === 'outside') return { changes: [], advice: null };
  return planPeerPort(set, services, membership === 'inside' || ask.includes('envoy'));
}

function hasNamespaceInjection({ metadata }: StatefulSet, objects: readonly unknown[]): boolean {
  return parseNamespaces(objects).some(
    ({ metadata: { name, labels } }) =>
      name === (metadata.namespace ?? name) &&
      (labels?.['istio-injection'] === 'enabled' || labels?.['istio.io/rev'] !== undefined),
  );
}

/**
 * Throws a UsageError unless Istio's proxy outlives the preStop hook. Since 1.25, Istio routes HTTP
 * hooks through its agent (istio#53654). A regular sidecar exits 5 s after termination begins
 * (`terminationDrainDuration`), which aborts the hook. The `nativeSidecar` annotation exists since
 * Istio 1.24 (istio#53452).
 */
export function assertMeshProxyOutlivesPreStop(
  set: StatefulSet,
  objects: readonly unknown[],
): void {
  const { metadata, spec } = set.spec.template;
  const native = metadata?.annotations?.['sidecar.istio.io/nativeSidecar'];
  const hasProxy = (all: readonly { readonly name: string }[] | null | undefined) =>
    all?.some(({ name }) => name === PROXY) === true;
  const isRegular =
    hasProxy(spec.containers) || (native !== undefined && String(native) !== 'true');
  const isNative = !isRegular && (hasProxy(spec.initContainers) || native !== undefined);
  if (isNative || !isInServiceMesh(set, objects)) return;
  throw new UsageError(
    `${formatObjectName(set)}: --hold: the mesh proxy ${isRegular ? 'is' : 'may be'} a regular sidecar container, which exits 5 s after termination begins and aborts the preStop hook that --hold adds; annotate the pod template with sidecar.istio.io/nativeSidecar: "true" (Istio 1.24 and Kubernetes 1.29 or later), or omit --hold`,
  );
}

/**
 * Returns a warning with an EnvoyFilter that makes Istio's proxy retry failed connections. In some
 * systems, a new leader opens its port only after the election. Without retries, followers that
 * connect too early through the proxy delay every election by many seconds.
 */
export function suggestConnectRetryEnvoyFilter(
  set: StatefulSet,
  { profile: name, overrides }: SidecarPlan,
  objects: readonly unknown[],
): Advice {
  const profile = PROFILES.get(name);
  if (profile === undefined || !isInServiceMesh(set, objects)) return null;
  const text = overrides.QUORUM_PROBE_PORTS;
  const ports = overridePorts(
    profile,
    text === undefined ? new Map() : portOverrideOptionType.parse(text),
  )
    .ports.filter(({ listens }) => listens === 'leader')
    .flatMap((spec) => spec.ports);
  const hasFilter = parseEnvoyFilters(objects).some(
    (one) => isSameNamespace(one, set) && JSON.stringify(one).includes('"backoff_options"'),
  );
  if (ports.length === 0 || hasFilter) return null;
  const filter = buildConnectRetryEnvoyFilter(ports, {
    name: set.metadata.name,
    namespace: set.metadata.namespace || null,
    labels: set.spec.selector?.matchLabels ?? null,
  });
  return {
    level: 'warning',
    text: 'the pods are in a service mesh, where a leader election takes 20 to 60 s instead of 1 s. With Istio 1.26 or later, an EnvoyFilter removes the delay. Applying the filter causes one short election. To apply it, run',
    command: `echo ${quoteShellArgument(JSON.stringify(filter))} | kubectl apply -f -`,
  };
}
