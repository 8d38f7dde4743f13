import { buildConnectRetryEnvoyFilter } from '../../agent/report/findings/mesh/remedies.ts';
import { UsageError } from '../../common/input/usage-error.ts';
import { portOverrideOptionType } from '../../common/input/values.ts';
import { overridePorts } from '../../common/model/profile.ts';
import { memoizeByObject } from '../../common/util/pure/collections.ts';
import type { Match } from '../../common/util/pure/match.ts';
import { quoteShellArgument } from '../../common/util/pure/shell.ts';
import { PROFILES } from '../../systems/index.ts';
import { DATAPLANE_MODE_LABEL } from '../kubectl/mesh-redirection.ts';
import { parseEnvoyFilters, parseNamespaces } from '../kubectl/objects.ts';
import { declaresQuorumTls } from '../shared/from-settings.ts';
import { listServerSettings } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import { formatObjectName, isSameNamespace, type StatefulSet } from './manifest.ts';
import { type Advice, createNote } from './messages.ts';
import {
  EXCLUDED_PORTS_ANNOTATION,
  keepsPortInMesh,
  listPortsExcludedByUser,
  type PeerPortPlan,
  planPeerPort,
} from './peer-port.ts';
import { SIDECAR_HTTP_PORT } from './sidecar.ts';
import type { SidecarPlan } from './sidecar-plan.ts';

export const PROXY = 'istio-proxy';

const listNamespaces = memoizeByObject(parseNamespaces);
const listEnvoyFilters = memoizeByObject(parseEnvoyFilters);

/** Whether the input shows that Istio injects its proxy into the StatefulSet's pods. */
function hasSidecarProxy(set: StatefulSet, objects: readonly unknown[]): boolean {
  return readMeshMode(set, objects) === 'sidecar';
}

/**
 * The result is `unknown` if a namespace label that is not in the input may enable injection. An
 * injected proxy takes precedence over ambient mode, and a pod's label over that of its namespace
 * (https://istio.io/latest/docs/ambient/usage/add-workloads/).
 */
export function readMeshMode(
  set: StatefulSet,
  objects: readonly unknown[],
): 'sidecar' | 'ambient' | 'outside' | 'unknown' {
  const { metadata, spec } = set.spec.template;
  const { labels, annotations } = metadata ?? {};
  if ([...(spec.initContainers ?? []), ...spec.containers].some(({ name }) => name === PROXY)) {
    return 'sidecar';
  }
  const inject = labels?.['sidecar.istio.io/inject'] ?? annotations?.['sidecar.istio.io/inject'];
  const isInjected =
    inject === undefined
      ? labels?.['istio.io/rev'] !== undefined || hasNamespaceInjection(set, objects)
      : String(inject) === 'true';
  if (isInjected) return 'sidecar';
  if (hasAmbientLabel(set, objects)) return 'ambient';
  if (inject !== undefined) return 'outside';
  // `inject` excludes the sidecar's port with or without a mesh, so its own annotation proves nothing.
  const isOwnAnnotation = (key: string) =>
    key === EXCLUDED_PORTS_ANNOTATION && listPortsExcludedByUser(set)?.length === 0;
  const configuresProxy = Object.keys(annotations ?? {}).some(
    (key) => /^(traffic\.sidecar|proxy)\.istio\.io\//.test(key) && !isOwnAnnotation(key),
  );
  return configuresProxy ? 'sidecar' : 'unknown';
}

/** Plans the changes that `--ask peers` needs if the pods are, or may be, in a mesh. */
export function planPeerQueriesInMesh(
  set: StatefulSet,
  { ask }: SidecarPlan,
  { objects, services }: Manifests,
): PeerPortPlan {
  const mode = readMeshMode(set, objects);
  if (!ask.includes('peers') || mode === 'outside') return { changes: [], advice: null };
  if (mode !== 'ambient') return planPeerPort(set, services, mode === 'sidecar');
  // Ambient mode cannot exclude a port from the mesh (istio#49829).
  const note = `the pods are in Istio's ambient mode, so the sidecars query each other through the mesh. Any AuthorizationPolicy for these pods must allow port ${SIDECAR_HTTP_PORT} between the members, and STRICT mTLS rejects a Prometheus outside the mesh`;
  return { changes: [], advice: createNote(note) };
}

/** Decides whether Prometheus gets the sidecar's metrics from Istio's agent, as in deploy/istio/scrape-through-mesh.yaml. */
export function isScrapedThroughProxy(set: StatefulSet, { objects, services }: Manifests): Match {
  const annotations = set.spec.template.metadata?.annotations;
  const isMerged = ['prometheus.io/port', 'prometheus.istio.io/scrape-targets'].some((key) =>
    String(annotations?.[key] ?? '')
      .split(/\D+/)
      .includes(String(SIDECAR_HTTP_PORT)),
  );
  const isInMesh = keepsPortInMesh(set, services);
  const mode = readMeshMode(set, objects);
  if (mode === 'sidecar' && isInMesh) return true;
  const isPossible = isMerged && (mode === 'sidecar' || (mode === 'unknown' && isInMesh));
  return isPossible ? null : false;
}

/** A StatefulSet that names no namespace may belong to any Namespace of the input. */
function listNamespaceLabels({ metadata }: StatefulSet, objects: readonly unknown[]) {
  return listNamespaces(objects)
    .filter(({ metadata: { name } }) => name === (metadata.namespace || name))
    .map((namespace) => namespace.metadata.labels ?? {});
}

/** The label `istio-injection` takes precedence over a revision label. */
function hasNamespaceInjection(set: StatefulSet, objects: readonly unknown[]): boolean {
  return listNamespaceLabels(set, objects).some((labels) =>
    labels['istio-injection'] === undefined
      ? labels['istio.io/rev'] !== undefined
      : labels['istio-injection'] === 'enabled',
  );
}

function hasAmbientLabel(set: StatefulSet, objects: readonly unknown[]): boolean {
  const own = set.spec.template.metadata?.labels?.[DATAPLANE_MODE_LABEL];
  if (own === 'ambient' || own === 'none') return own === 'ambient';
  const namespaces = listNamespaceLabels(set, objects);
  return (
    namespaces.length > 0 &&
    namespaces.every((labels) => labels[DATAPLANE_MODE_LABEL] === 'ambient')
  );
}

/**
 * Checks that Istio's proxy outlives the preStop hook. Since 1.25, Istio routes HTTP hooks through
 * its agent (istio#53654). A regular sidecar exits 5 s after termination begins
 * (`terminationDrainDuration`), which aborts the hook. The `nativeSidecar` annotation exists since
 * Istio 1.24 (istio#53452). Without it, a setting of the mesh decides, which the input does not show.
 */
function findAbortedHook(
  set: StatefulSet,
  objects: readonly unknown[],
): { readonly isCertain: boolean; readonly text: string } | null {
  const { metadata, spec } = set.spec.template;
  const native = metadata?.annotations?.['sidecar.istio.io/nativeSidecar'];
  // A container with `image: auto` only holds settings for the proxy. Istio's injector moves it to
  // `initContainers` if the proxy is a native sidecar (pkg/kube/inject/inject.go).
  const isRendered = spec.containers.some(
    ({ name, image }) => name === PROXY && (image ?? 'auto') !== 'auto',
  );
  const isRegular = isRendered || (native !== undefined && String(native) !== 'true');
  const isInitContainer = spec.initContainers?.some(({ name }) => name === PROXY) === true;
  const isNative = !isRegular && (isInitContainer || native !== undefined);
  if (isNative || !hasSidecarProxy(set, objects)) return null;
  const remedy =
    String(native) === 'true'
      ? `set image: auto on the container ${PROXY} so that Istio makes it a native sidecar`
      : 'annotate the pod template with sidecar.istio.io/nativeSidecar: "true"';
  return {
    isCertain: isRegular,
    text: `--hold: the mesh proxy ${isRegular ? 'is' : 'may be'} a regular sidecar container, which exits 5 s after termination begins and aborts the preStop hook that --hold adds; ${remedy} (Istio 1.24 and Kubernetes 1.29 or later), or omit --hold`,
  };
}

export function assertMeshProxyOutlivesPreStop(
  set: StatefulSet,
  objects: readonly unknown[],
): void {
  const problem = findAbortedHook(set, objects);
  if (problem?.isCertain) throw new UsageError(`${formatObjectName(set)}: ${problem.text}`);
}

export function warnAboutAbortedHook(
  set: StatefulSet,
  { hold }: SidecarPlan,
  objects: readonly unknown[],
): Advice {
  return hold && (findAbortedHook(set, objects)?.text ?? null);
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
  if (profile === undefined || !hasSidecarProxy(set, objects)) return null;
  const text = overrides.QUORUM_PROBE_PORTS;
  const ports = overridePorts(
    profile,
    text === undefined ? new Map() : portOverrideOptionType.parse(text),
  )
    .ports.filter(({ listens }) => listens === 'leader')
    .flatMap((spec) => spec.ports);
  const hasFilter = listEnvoyFilters(objects).some(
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

/** Ambient mode has the same slow elections, but only the server's own settings can remove them. */
export function warnAboutAmbientElections(
  set: StatefulSet,
  { profile }: SidecarPlan,
  manifests: Manifests,
): Advice {
  const remedy = PROFILES.get(profile)?.advice.ambientElections;
  if (remedy === undefined || readMeshMode(set, manifests.objects) !== 'ambient') return null;
  if (declaresQuorumTls(profile, listServerSettings(set, profile, manifests))) return null;
  return `the pods are in Istio's ambient mode, where a leader election can stop writes for 20 s or more (slow-elections). ${remedy.replace(/\.$/, '')}`;
}
