import type { EnvoyPortConfig } from '../../model/evidence.ts';
import type { FindingCode } from '../../model/findings.ts';
import { formatNameList } from '../../model/lists.ts';
import { listPeerPorts } from '../../model/profile.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { formatSentence } from '../format.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from './finding.ts';
import {
  buildLoopbackOutageFinding,
  explainProxyForwardingToLoopback,
  getEnvoyStatus,
  isForwardedToClosedPort,
  isOpenedOnlyByLeader,
  PROXY_CONFIGURATION_EVIDENCE,
} from './loopback-delivery.ts';
import { explainPolicyDenial, formatPorts, isDenialCertain } from './mesh-policy.ts';
import {
  adviseAddingMeshProxy,
  adviseExcludingPorts,
  adviseFasterElections,
} from './mesh-remedies.ts';

/**
 * A mesh setting that breaks new peer connections and is visible in the local proxy's
 * configuration.
 */
interface Misconfiguration {
  readonly applies: (port: EnvoyPortConfig, number: number, evaluation: Evaluation) => boolean;
  /**
   * The finding code to report while the member has a quorum, followed by the code to report after
   * it has lost the quorum.
   */
  readonly codes: readonly [FindingCode, FindingCode];
  /** Builds the finding for a lost quorum, if the sockets add evidence to the configuration. */
  readonly buildOutageFinding?: (
    evaluation: Evaluation,
    ports: readonly number[],
  ) => FindingWithoutSeverity;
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

const MISCONFIGURATIONS: readonly Misconfiguration[] = [
  {
    applies: isForwardedToClosedPort,
    codes: ['quorum-at-risk', 'mesh-loopback-delivery'],
    buildOutageFinding: buildLoopbackOutageFinding,
    describe: (ports) =>
      `the mesh proxy delivers new connections to ${ports} to 127.0.0.1, where nothing listens`,
    impact: LOST_AFTER_DRAIN,
    evidence: 'the inbound Envoy clusters have the static endpoint 127.0.0.1',
    explain: (_, __, evaluation) => explainProxyForwardingToLoopback(evaluation),
  },
  {
    applies: ({ denial }, _, evaluation) => isDenialCertain(denial, evaluation),
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    describe: (ports) => `an AuthorizationPolicy makes the mesh proxy deny connections to ${ports}`,
    impact: LOST_AFTER_DRAIN,
    evidence: "the inbound RBAC filter denies connections with the members' identity",
    explain: (_, ports, evaluation) => explainPolicyDenial(ports, evaluation),
  },
  {
    applies: ({ protocol }) => protocol === 'http',
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    describe: (ports) =>
      `the mesh treats traffic on ${ports} as HTTP and responds to the members with an error`,
    impact: LOST_AFTER_DRAIN,
    evidence: 'the inbound filter chains have an http_connection_manager instead of a tcp_proxy',
    explain: (_, ports) => ({
      cause:
        'The name or the appProtocol of these Service ports indicates HTTP (http-…, http2-…, grpc-…), and Istio selects the protocol from it.',
      remedy: `Name ports ${ports.join(', ')} tcp-… and remove any HTTP appProtocol, in the headless Service and in every other Service that exposes these ports.`,
    }),
  },
  {
    applies: ({ sending, mtls }) =>
      (sending.kind === 'plain' || sending.kind === 'past') && mtls === 'strict',
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    describe: (ports) =>
      `the members send each other plain text on ${ports}, and their proxies accept only mutual TLS`,
    impact: LOST_AT_RECONNECT,
    evidence: 'the inbound filter chains require mutual TLS, but outbound traffic is plain text',
    explain: explainPlainText,
  },
  {
    applies: ({ sending, mtls, sidecar }) =>
      sending.kind === 'tls' &&
      (mtls === 'not-captured' || (mtls === 'disable' && sidecar === null)),
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    describe: (ports) =>
      `the members' proxies send mutual TLS on ${ports}, where the others expect plain text`,
    impact: LOST_AT_RECONNECT,
    evidence: 'the outbound cluster uses mutual TLS, but no inbound listener terminates it',
    explain: ({ mtls }, ports) =>
      mtls === 'disable'
        ? {
            cause:
              'A PeerAuthentication turns mutual TLS off for these ports, and a DestinationRule demands it.',
            remedy:
              'Give the DestinationRule and the PeerAuthentication of these pods the same mode.',
          }
        : {
            cause:
              'The pods exclude these ports from the mesh for inbound traffic, but not for outbound traffic.',
            remedy: formatSentence(adviseExcludingPorts(ports)),
          },
  },
  {
    // If no Service lists a port, the other members' proxies have no listener for it and forward
    // its traffic as plain text.
    applies: isInNoService,
    codes: ['quorum-at-risk', 'port-in-no-service'],
    describe: (ports) =>
      `no Service lists the peer ${ports}, so the other members send plain text, but this pod's proxy accepts only mutual TLS`,
    impact: LOST_AT_RECONNECT,
    evidence:
      'Envoy has no inbound cluster for this traffic, and its default filter chain requires mutual TLS (STRICT)',
    explain: (_, ports) => ({
      cause:
        "The headless Service does not list these ports, or lists them under other numbers than the server's, so that the other members' proxies have no listener for them.",
      remedy: `Add ports ${ports.join(', ')} to the headless Service, with targetPort equal to port. Or ${adviseExcludingPorts(ports)}.`,
    }),
  },
  {
    // Without a mesh, a follower that connects before its new leader listens is refused and retries
    // immediately. A proxy accepts and then closes that connection instead, so the follower starts
    // another election.
    applies: lacksConnectRetry,
    codes: ['slow-elections', 'slow-elections'],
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
  },
];

/**
 * Detects Envoy settings that break connections between members. Each is reported as a risk until
 * the member has lost the quorum, and then as the cause of the outage.
 */
export function detectMeshMisconfigurations(evaluation: Evaluation): FindingWithoutSeverity[] {
  const admin = getEnvoyStatus(evaluation);
  const { inQuorum } = evaluation.quorumStatus;
  if (admin === null) return [];
  const isOut = inQuorum.kind === 'out';
  return MISCONFIGURATIONS.flatMap((rule): FindingWithoutSeverity[] => {
    const affected = listPeerPorts(evaluation.settings.profile).flatMap((number) => {
      const port = admin.ports.get(number);
      return port !== undefined && rule.applies(port, number, evaluation) ? [{ number, port }] : [];
    });
    const [first] = affected;
    const code = rule.codes[isOut ? 1 : 0];
    if (first === undefined) return [];
    const numbers = affected.map(({ number }) => number);
    if (isOut && rule.buildOutageFinding) return [rule.buildOutageFinding(evaluation, numbers)];
    const ports = formatPorts(numbers);
    const description = rule.describe(ports);
    return [
      {
        code,
        certainty: code === 'port-in-no-service' ? 'suspected' : 'confirmed',
        summary: formatSummary(code, description, rule.impact, inQuorum.kind === 'in'),
        evidence: [`${PROXY_CONFIGURATION_EVIDENCE}, ${ports}: ${rule.evidence}`],
        ...rule.explain(first.port, numbers, evaluation),
      },
    ];
  });
}

function formatSummary(
  code: FindingCode,
  description: string,
  impact: string,
  hasQuorum: boolean,
): string {
  if (code === 'slow-elections') return `${impact} because ${description}.`;
  return code === 'quorum-at-risk'
    ? `${hasQuorum ? 'The quorum works, but new' : 'New'} connections fail because ${description}. ${impact}.`
    : `Members cannot connect because ${description}.`;
}

/**
 * Returns true if a port appears to be missing from every Service while mutual TLS is STRICT. Envoy
 * handles such a port with its catch-all filter chain. An Istio Sidecar resource with ingress rules
 * can have the same effect on a Service port, so the result is false if one applies.
 */
function isInNoService(
  { delivery, mtls }: EnvoyPortConfig,
  number: number,
  evaluation: Evaluation,
): boolean {
  return (
    delivery.kind === 'catch-all' &&
    mtls === 'strict' &&
    [...(getEnvoyStatus(evaluation)?.ports.values() ?? [])].every(
      ({ sidecar }) => sidecar === null,
    ) &&
    !evaluation.sockets.links.some(({ port, state }) => port === number && state === 'up')
  );
}

/**
 * Returns true if the mesh proxy intercepts a port that only the leader opens, and does not retry
 * if the new leader is not listening yet. This slows down elections.
 */
function lacksConnectRetry(
  { triesAgain, mtls, sending }: EnvoyPortConfig,
  number: number,
  evaluation: Evaluation,
): boolean {
  return (
    isOpenedOnlyByLeader(evaluation, number) &&
    triesAgain === false &&
    mtls !== 'not-captured' &&
    sending.kind !== 'past'
  );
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
      cause: `A member has no Istio sidecar because its pod was created before injection was enabled or has opted out. ${MISSING_SIDECAR_EFFECT}`,
      remedy: adviseAddingMeshProxy(
        'the pod without a sidecar (kubectl get pods shows it with one container less)',
      ),
    };
  }
  const name = `DestinationRule ${rule.name} in namespace ${rule.namespace}`;
  return {
    cause: `${name} applies to the members' Service and does not ask for the mesh's mutual TLS.`,
    remedy: `Set trafficPolicy.tls.mode: ISTIO_MUTUAL in ${name}, or delete its tls settings for these ports.`,
  };
}
