import type { EnvoyPortConfig } from '../../model/evidence.ts';
import type { FindingCode } from '../../model/findings.ts';
import { listPeerPorts } from '../../model/profile.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from './finding.ts';
import {
  buildLoopbackOutageFinding,
  explainProxyForwardingToLoopback,
  getEnvoyStatus,
  isForwardedToClosedPort,
  isOpenedOnlyByLeader,
  PROXY_CONFIGURATION_EVIDENCE,
} from './loopback-delivery.ts';
import {
  explainHttpPorts,
  explainMissingRoute,
  explainPlainText,
  explainUnexpectedTls,
  nameDestinationRule,
} from './mesh-config-causes.ts';
import {
  explainPolicyDenial,
  formatPorts,
  isDenialCertain,
  isExcludedMeshWide,
  isInLastingOutage,
} from './mesh-policy.ts';
import { adviseExcludingPorts, adviseFasterElections } from './mesh-remedies.ts';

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
  /** Returns true if the setting can also work. By default, the fault is confirmed. */
  readonly isSuspected?: (port: EnvoyPortConfig) => boolean;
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

const HTTP_EVIDENCE =
  'the inbound filter chains have an http_connection_manager instead of a tcp_proxy';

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
    applies: (_, number, evaluation) => isDenialCertain(number, evaluation),
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    describe: (ports) => `an AuthorizationPolicy makes the mesh proxy deny connections to ${ports}`,
    impact: LOST_AFTER_DRAIN,
    evidence: "the inbound RBAC filter denies connections with the members' identity",
    explain: (_, ports, evaluation) => explainPolicyDenial(ports, evaluation),
  },
  {
    applies: ({ protocol }, _, evaluation) => protocol === 'http' && !doMembersUseHttp(evaluation),
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    describe: (ports) =>
      `the mesh treats traffic on ${ports} as HTTP and responds to the members with an error`,
    impact: LOST_AFTER_DRAIN,
    evidence: HTTP_EVIDENCE,
    explain: (_, ports) => explainHttpPorts(ports),
  },
  {
    applies: lacksRoute,
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    describe: (ports) => `the mesh proxy has no route to the other members on ${ports}`,
    impact: LOST_AFTER_DRAIN,
    evidence: "Envoy has no outbound listener or cluster for the members' Service",
    explain: explainMissingRoute,
  },
  {
    // The ingress rule of a Sidecar resource can terminate TLS with the user's own certificate.
    applies: ({ sending, mtls, sidecar }) =>
      sending.customTlsMode !== undefined &&
      mtls !== 'unknown' &&
      !(mtls === 'disable' && sidecar !== null),
    // A STRICT proxy accepts the user's client certificate if the mesh's authority has signed it.
    isSuspected: ({ sending, mtls }) => sending.customTlsMode === 'MUTUAL' && mtls === 'strict',
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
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
  },
  {
    applies: ({ sending, mtls }) =>
      (sending.kind === 'plain' || sending.kind === 'past') &&
      sending.defaultRoute === undefined &&
      mtls === 'strict',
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
      sending.customTlsMode === undefined &&
      (mtls === 'not-captured' || (mtls === 'disable' && sidecar === null)),
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    describe: (ports) =>
      `the members' proxies send mutual TLS on ${ports}, where the others expect plain text`,
    impact: LOST_AT_RECONNECT,
    evidence: 'the outbound cluster uses mutual TLS, but no inbound listener terminates it',
    explain: explainUnexpectedTls,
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
  const peerPorts = listPeerPorts(evaluation.settings.profile).flatMap((number) => {
    const port = admin.ports.get(number);
    return port === undefined ? [] : [{ number, port }];
  });
  const intercepted = peerPorts.filter(({ number }) => !isExcludedMeshWide(number, evaluation));
  const faults = MISCONFIGURATIONS.flatMap((rule): FindingWithoutSeverity[] => {
    // A rule that builds its own finding also evaluates the sockets itself.
    const affected = (rule.buildOutageFinding ? peerPorts : intercepted).filter(
      ({ number, port }) => rule.applies(port, number, evaluation),
    );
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
        certainty:
          code === 'port-in-no-service' || affected.every(({ port }) => rule.isSuspected?.(port))
            ? 'suspected'
            : 'confirmed',
        summary: formatSummary(code, description, rule.impact, inQuorum.kind === 'in'),
        evidence: [`${PROXY_CONFIGURATION_EVIDENCE}, ${ports}: ${rule.evidence}`],
        ...rule.explain(first.port, numbers, evaluation),
      },
    ];
  });
  const httpPorts = intercepted.flatMap(({ number, port }) =>
    port.protocol === 'http' ? [number] : [],
  );
  return httpPorts.length > 0 && doMembersUseHttp(evaluation)
    ? [...faults, buildPossibleHttpFinding(httpPorts, evaluation)]
    : faults;
}

function doMembersUseHttp({ settings }: Evaluation): boolean {
  return settings.profile.ports.some(({ usesHttp }) => usesHttp);
}

/** Reports HTTP ports of members that use HTTP. The finding is a note until an outage lasts. */
function buildPossibleHttpFinding(
  numbers: readonly number[],
  evaluation: Evaluation,
): FindingWithoutSeverity {
  const ports = formatPorts(numbers);
  return {
    code: isInLastingOutage(evaluation) ? 'mesh-refuses-peers' : 'mesh-policy-unverified',
    certainty: 'suspected',
    summary: `The mesh treats traffic on ${ports} as HTTP, which works only if the members use HTTP without TLS there.`,
    evidence: [`${PROXY_CONFIGURATION_EVIDENCE}, ${ports}: ${HTTP_EVIDENCE}`],
    ...explainHttpPorts(numbers),
  };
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

/**
 * Returns true if the proxy has no route to the members and its default route does not work either.
 * `isInNoService` reports a STRICT port that has no inbound configuration of its own.
 */
function lacksRoute(port: EnvoyPortConfig, number: number, evaluation: Evaluation): boolean {
  const { defaultRoute } = port.sending;
  const isBroken =
    defaultRoute === 'REGISTRY_ONLY' || (defaultRoute === 'ALLOW_ANY' && port.mtls === 'strict');
  return isBroken && !isInNoService(port, number, evaluation);
}
