/** The descriptions, causes and remedies of the misconfigurations that mesh-config.ts detects. */

import type { EnvoyPortConfig, IstioResourceName } from '../../../../common/model/evidence.ts';
import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { formatNameList } from '../../../../common/util/pure/lists.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import { formatSentence } from '../../format.ts';
import type { CauseAndRemedy } from '../finding.ts';
import { explainProxyForwardingToLoopback, getEnvoyStatus } from './loopback-delivery.ts';
import { explainPolicyDenial, formatPorts } from './policy.ts';
import { adviseAddingMeshProxy, adviseExcludingPorts, adviseFasterElections } from './remedies.ts';

/** What a finding says about one misconfiguration. */
export interface MisconfigurationText {
  /** Describes the fault as a clause. `ports` is a phrase such as `ports 2888 and 3888`. */
  readonly describe: (ports: string) => string;
  /**
   * A sentence that tells the user how the misconfiguration will affect a cluster that still has a
   * quorum.
   */
  readonly impact: string;
  /** How the fault appears in Envoy's admin interface. */
  readonly evidence: string;
  readonly explain: (
    port: EnvoyPortConfig,
    ports: readonly number[],
    evaluation: Evaluation,
  ) => CauseAndRemedy;
}

/**
 * The warning for a mesh change that modifies an Envoy listener. Envoy closes that listener's
 * connections after the drain time, which is 45 s in Istio. In contrast, a change to an Envoy
 * upstream cluster closes no connections. `test/fixtures/istio` has recordings of both cases.
 */
const LOST_AFTER_DRAIN =
  'The proxies close the existing connections within a minute of the mesh configuration change, and the quorum is then lost';
const LOST_AT_RECONNECT = 'The quorum will be lost at the next election or restart';

export const HTTP_EVIDENCE =
  'the inbound filter chains have an http_connection_manager instead of a tcp_proxy';

export const LOOPBACK_DELIVERY: MisconfigurationText = {
  describe: (ports) =>
    `the mesh proxy delivers new connections to ${ports} to 127.0.0.1, where nothing listens`,
  impact: LOST_AFTER_DRAIN,
  evidence: 'the inbound Envoy clusters have the static endpoint 127.0.0.1',
  explain: (_, __, evaluation) => explainProxyForwardingToLoopback(evaluation),
};

export const POLICY_DENIAL: MisconfigurationText = {
  describe: (ports) => `an AuthorizationPolicy makes the mesh proxy deny connections to ${ports}`,
  impact: LOST_AFTER_DRAIN,
  evidence: "the inbound RBAC filter denies connections with the members' identity",
  explain: (_, ports, evaluation) => explainPolicyDenial(ports, evaluation),
};

export const HTTP_PORT: MisconfigurationText = {
  describe: (ports) =>
    `the mesh treats traffic on ${ports} as HTTP and responds to the members with an error`,
  impact: LOST_AFTER_DRAIN,
  evidence: HTTP_EVIDENCE,
  explain: (_, ports) => explainHttpPorts(ports),
};

export const MISSING_ROUTE: MisconfigurationText = {
  describe: (ports) => `the mesh proxy has no route to the other members on ${ports}`,
  impact: LOST_AFTER_DRAIN,
  evidence: "Envoy has no outbound listener or cluster for the members' Service",
  explain: explainMissingRoute,
};

export const CUSTOM_TLS: MisconfigurationText = {
  describe: (ports) => `the members' proxies send TLS without the mesh's certificate on ${ports}`,
  impact: LOST_AT_RECONNECT,
  evidence: "the outbound cluster uses TLS, but not the mesh's client certificate",
  explain: ({ sending, mtls }) => {
    const name = nameDestinationRule(sending.rule);
    const mode = mtls === 'strict' || mtls === 'permissive' ? 'ISTIO_MUTUAL' : 'DISABLE';
    return {
      cause: `The TLS mode is ${sending.customTlsMode} in ${name}, and that mode is meant for servers outside the mesh.`,
      remedy: `Set tls.mode: ${mode} for these ports in ${name}, or delete its tls settings.`,
    };
  },
};

export const PLAIN_TEXT: MisconfigurationText = {
  describe: (ports) =>
    `the members send each other plain text on ${ports}, and their proxies accept only mutual TLS`,
  impact: LOST_AT_RECONNECT,
  evidence: 'the inbound filter chains require mutual TLS, but outbound traffic is plain text',
  explain: explainPlainText,
};

export const UNEXPECTED_TLS: MisconfigurationText = {
  describe: (ports) =>
    `the members' proxies send mutual TLS on ${ports}, where the others expect plain text`,
  impact: LOST_AT_RECONNECT,
  evidence: 'the outbound cluster uses mutual TLS, but no inbound listener terminates it',
  explain: explainUnexpectedTls,
};

export const PORT_IN_NO_SERVICE: MisconfigurationText = {
  describe: (ports) =>
    `no Service lists the peer ${ports}, so the other members send plain text, but this pod's proxy accepts only mutual TLS`,
  impact: LOST_AT_RECONNECT,
  evidence:
    'Envoy has no inbound cluster for this traffic, and its default filter chain requires mutual TLS (STRICT)',
  explain: (_, ports) => ({
    cause:
      "The headless Service does not list these ports, or lists them under other numbers than the server's, so that the other members' proxies have no listener for them.",
    remedy: `${formatFindingRemedy('port-in-no-service', { PORTS: ports.join(', ') })} Or ${adviseExcludingPorts(ports)}.`,
  }),
};

export const MISSING_CONNECT_RETRY: MisconfigurationText = {
  describe: (ports) =>
    `the mesh proxy accepts connections to ${ports} before the new leader listens, and then closes them`,
  impact: 'A leader election can take 20 to 60 s instead of 1 s',
  evidence:
    'the inbound tcp_proxy filter has no backoff_options, so Envoy does not wait and retry refused connections',
  explain: (_, ports, evaluation) => ({
    cause:
      'When the proxy closes the connection, the follower assumes that the leader has failed and starts another election, while the leader keeps waiting for it.',
    remedy: adviseFasterElections(ports, getEnvoyStatus(evaluation)?.istioVersion ?? null),
  }),
};

function explainMissingRoute({ sending, delivery }: EnvoyPortConfig): CauseAndRemedy {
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
function explainUnexpectedTls(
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

function nameDestinationRule(rule: IstioResourceName | null): string {
  return rule === null
    ? "the DestinationRule of the members' Service"
    : `DestinationRule ${rule.name} in namespace ${rule.namespace}`;
}

const MISSING_SIDECAR_EFFECT =
  'Istio then disables mutual TLS for the whole headless Service, and STRICT mode rejects plain text.';

/** Explains why members send plain text to proxies that require mutual TLS. */
function explainPlainText(
  { sending }: EnvoyPortConfig,
  ports: readonly number[],
  { observation }: Evaluation,
): CauseAndRemedy {
  const { kind, rule } = sending;
  const withoutSidecar = [...(observation.queryResults.peers?.answer.answers ?? [])].flatMap(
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
