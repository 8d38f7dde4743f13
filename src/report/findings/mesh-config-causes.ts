/** The causes and remedies of the misconfigurations that mesh-config.ts detects. */
import type { EnvoyPortConfig, IstioResourceName } from '../../model/evidence.ts';
import { formatNameList } from '../../model/lists.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { formatSentence } from '../format.ts';
import type { CauseAndRemedy } from './finding.ts';
import { formatPorts } from './mesh-policy.ts';
import { adviseAddingMeshProxy, adviseExcludingPorts } from './mesh-remedies.ts';

export function explainMissingRoute({ sending, delivery }: EnvoyPortConfig): CauseAndRemedy {
  const effect =
    sending.defaultRoute === 'REGISTRY_ONLY'
      ? 'The proxy closes such connections, because the outbound traffic policy is REGISTRY_ONLY.'
      : 'The proxy therefore sends plain text, which STRICT mode rejects.';
  if (delivery.kind === 'catch-all') {
    return {
      cause: `The headless Service does not list these ports, or the egress hosts of a Sidecar resource leave it out. ${effect}`,
      remedy:
        'Add the ports to the headless Service. If a Sidecar resource applies to these pods, add "./*" to its egress.hosts.',
    };
  }
  return {
    cause: `The egress hosts of a Sidecar resource, or an exportTo setting, hide the members' headless Service from their proxies. ${effect}`,
    remedy:
      'Add "./*" to egress.hosts in the Sidecar resource that applies to these pods, which is in their namespace or in the root namespace of the mesh. If the Service has the annotation networking.istio.io/exportTo, add "." to it.',
  };
}

export function explainHttpPorts(ports: readonly number[]): CauseAndRemedy {
  return {
    cause:
      'The name or the appProtocol of these Service ports indicates HTTP (http-…, http2-…, grpc-…), and Istio selects the protocol from it.',
    remedy: `Name ports ${ports.join(', ')} tcp-… and remove any HTTP appProtocol, in the headless Service and in every other Service that exposes these ports.`,
  };
}

/** Explains why the proxies send mutual TLS to members that expect plain text. */
export function explainUnexpectedTls(
  { mtls, sending }: EnvoyPortConfig,
  ports: readonly number[],
): CauseAndRemedy {
  if (mtls !== 'disable') {
    return {
      cause:
        'The pods exclude these ports from the mesh for inbound traffic, but not for outbound traffic.',
      remedy: formatSentence(adviseExcludingPorts(ports)),
    };
  }
  const advice = 'Set the mode PERMISSIVE in the PeerAuthentication of these pods';
  // See `BestEffortInferServiceMTLSMode` in Istio's `push_context.go`.
  if (sending.rule === null) {
    return {
      cause:
        'A PeerAuthentication turns mutual TLS off for these pods or ports, but senders to a headless Service follow the mode of the namespace or the mesh.',
      remedy: `${advice}, or create a DestinationRule for the headless Service with tls.mode: DISABLE for ${formatPorts(ports)}.`,
    };
  }
  const name = nameDestinationRule(sending.rule);
  return {
    cause: `A PeerAuthentication turns mutual TLS off for these ports, but ${name} does not.`,
    remedy: `${advice}, or set tls.mode: DISABLE for ${formatPorts(ports)} in ${name}.`,
  };
}

export function nameDestinationRule(rule: IstioResourceName | null): string {
  return rule === null
    ? "the DestinationRule of the members' Service"
    : `DestinationRule ${rule.name} in namespace ${rule.namespace}`;
}

const MISSING_SIDECAR_EFFECT =
  'Istio then disables mutual TLS for the whole headless Service, and STRICT mode rejects plain text.';

/** Explains why members send plain text to proxies that require mutual TLS. */
export function explainPlainText(
  { sending }: EnvoyPortConfig,
  ports: readonly number[],
  { observation }: Evaluation,
): CauseAndRemedy {
  const { kind, rule } = sending;
  const withoutSidecar = [...(observation.asked.peers?.answer.answers ?? [])].flatMap(
    ([name, answer]) => (answer.kind === 'answered' && answer.report.mesh === 'none' ? [name] : []),
  );
  if (kind === 'past') {
    return {
      cause:
        'The pods exclude these ports from the mesh for outbound traffic, but not for inbound traffic.',
      remedy: formatSentence(adviseExcludingPorts(ports)),
    };
  }
  if (withoutSidecar.length > 0) {
    return {
      cause: `There is no Istio sidecar in ${formatNameList(withoutSidecar)}. ${MISSING_SIDECAR_EFFECT}`,
      remedy: adviseAddingMeshProxy(
        `the pod without a sidecar (${formatNameList(withoutSidecar)})`,
      ),
    };
  }
  if (rule === null) {
    return {
      cause:
        "The proxies send plain text to the members' headless Service, which STRICT mode rejects. This happens if one of its pods lacks the mesh proxy, if it has no endpoints, if the PeerAuthentication of the namespace or the mesh has the mode DISABLE, or if enableAutoMtls is false.",
      remedy:
        'Check whether every pod of the Service has an istio-proxy container, and replace only a pod that lacks it. If all have one, set publishNotReadyAddresses: true in the Service, and create a DestinationRule for it with trafficPolicy.tls.mode: ISTIO_MUTUAL.',
    };
  }
  const name = nameDestinationRule(rule);
  return {
    cause: `${name} applies to the members' Service and does not ask for the mesh's mutual TLS.`,
    remedy: `Set trafficPolicy.tls.mode: ISTIO_MUTUAL in ${name}, or delete its tls settings for these ports.`,
  };
}
