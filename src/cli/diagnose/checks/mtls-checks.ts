/** Finds members that cannot connect to the others, because Istio requires mutual TLS and they have no proxy. */

import { isPeerPort } from '../../../common/model/profile.ts';
import { createStep } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { matchesSelector } from '../../kubectl/label-selector.ts';
import { findProxyBypass, hasIstioProxy, isAmbientPod } from '../../kubectl/mesh-redirection.ts';
import type {
  PeerAuthenticationObject,
  PodObject,
  StatefulSetObject,
} from '../../kubectl/objects.ts';
import { buildPodLabels } from '../../kubectl/stateful-set.ts';
import { ISTIO_ROOT_NAMESPACE } from '../../kubectl/traffic-resources.ts';
import type { ClusterResources } from '../collect/cluster-resources.ts';
import type { KubernetesResourceProblem } from '../collect/collection.ts';
import { listCauseSteps } from '../problems/cause-remedies.ts';
import { createResourceFinding } from './resource-finding.ts';

const INJECT_KEY = 'sidecar.istio.io/inject';

/** The finding is a warning only if the policy certainly rejects a member. In ambient mode, ztunnel provides mutual TLS. */
export function checkStrictMtls({
  pods,
  set,
  policies,
  profile,
}: ClusterResources): KubernetesResourceProblem | null {
  const ports = profile.ports.flatMap((spec) =>
    isPeerPort(spec) && spec.listens !== 'optional' ? spec.ports.slice(0, 1) : [],
  );
  const [strict] = pods
    .filter(hasIstioProxy)
    .flatMap((pod) =>
      ports
        .filter((port) => isIntercepted(pod, port))
        .flatMap((port) => findStrictPolicy(policies ?? [], pod, port) ?? []),
    );
  if (strict === undefined) return null;
  const code = 'strict-mtls-without-sidecar';
  const evidence = [`peerauthentication/${strict.metadata.name}: mtls.mode: STRICT`];
  const outside = pods.filter((pod) => !hasIstioProxy(pod) && !isAmbientPod(pod));
  if (outside.length > 0) {
    const names = joinWithAnd(outside.map(({ metadata }) => metadata.name));
    return createResourceFinding({
      code,
      headline: `the mesh requires mutual TLS, but there is no mesh sidecar in ${names}`,
      evidence,
      cause:
        'The pod was created before sidecar injection was enabled, or it opts out of injection.',
      steps: listCauseSteps(code, { POD: names }),
    });
  }
  if (set === null || !optsOutOfInjection(set)) return null;
  return createResourceFinding({
    code,
    severity: 'info',
    headline: 'the mesh requires mutual TLS, but the pod template opts out of the mesh sidecar',
    evidence,
    cause: 'A new pod cannot connect to the other members unless ambient mode enrolls it.',
    steps: [
      createStep(
        'configure',
        `Unless the pods are moving to ambient mode, remove ${INJECT_KEY} from the pod template, or first make the policy PERMISSIVE.`,
      ),
    ],
  });
}

function optsOutOfInjection(set: StatefulSetObject): boolean {
  const { spec, metadata } = set.spec.template ?? {};
  const { [INJECT_KEY]: value } = {
    ...metadata?.annotations,
    ...buildPodLabels(set, `${set.metadata.name}-0`),
  };
  return value === 'false' && !(spec && hasIstioProxy({ spec }));
}

/** With Istio's CNI plugin, only the annotations show the exclusions. */
function isIntercepted(pod: PodObject, port: number): boolean {
  const annotations = pod.metadata.annotations ?? {};
  const isListed = (name: string, fallback: string): boolean =>
    String(annotations[`traffic.sidecar.istio.io/${name}`] ?? fallback)
      .split(',')
      .some((entry) => ['*', String(port)].includes(entry.trim()));
  return (
    annotations['sidecar.istio.io/interceptionMode'] !== 'NONE' &&
    isListed('includeInboundPorts', '*') &&
    !isListed('excludeInboundPorts', '') &&
    !findProxyBypass(pod, port).inbound
  );
}

/**
 * The narrowest scope that sets a mode decides, and within a scope the oldest policy does
 * (https://istio.io/latest/docs/concepts/security/#selector-field).
 */
function findStrictPolicy(
  policies: readonly PeerAuthenticationObject[],
  { metadata: pod }: PodObject,
  port: number,
): PeerAuthenticationObject | undefined {
  const listOldestFirst = (namespace: typeof pod.namespace) =>
    policies
      .filter(({ metadata }) => (metadata.namespace ?? pod.namespace) === namespace)
      .sort((a, b) =>
        (a.metadata.creationTimestamp ?? '').localeCompare(b.metadata.creationTimestamp ?? ''),
      );
  const workload = listOldestFirst(pod.namespace).find(({ spec }) =>
    matchesSelector(spec?.selector?.matchLabels, pod.labels),
  );
  const wider = [pod.namespace, ISTIO_ROOT_NAMESPACE].map((namespace) =>
    listOldestFirst(namespace).find(
      ({ spec }) => Object.keys(spec?.selector?.matchLabels ?? {}).length === 0,
    ),
  );
  const decisive = [
    { policy: workload, mode: workload?.spec?.portLevelMtls?.[port]?.mode },
    ...[workload, ...wider].map((policy) => ({ policy, mode: policy?.spec?.mtls?.mode })),
  ].find(({ mode }) => mode && mode !== 'UNSET');
  return decisive?.mode === 'STRICT' ? decisive.policy : undefined;
}
