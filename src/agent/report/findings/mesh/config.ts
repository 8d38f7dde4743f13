import type { EnvoyPortConfig } from '../../../../common/model/evidence.ts';
import { listPeerPorts } from '../../../../common/model/profile.ts';
import type { FindingCode } from '../../../../common/problems/findings.ts';
import { memoizeByObject } from '../../../../common/util/pure/collections.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import type { FindingWithoutSeverity } from '../finding.ts';
import { hasQuorumTls } from '../peer-facts.ts';
import {
  CUSTOM_TLS,
  explainHttpPorts,
  HTTP_EVIDENCE,
  HTTP_PORT,
  LOOPBACK_DELIVERY,
  MISSING_CONNECT_RETRY,
  MISSING_ROUTE,
  type MisconfigurationText,
  PLAIN_TEXT,
  POLICY_DENIAL,
  PORT_IN_NO_SERVICE,
  UNEXPECTED_TLS,
} from './config-causes.ts';
import {
  buildLoopbackOutageFinding,
  getEnvoyStatus,
  isForwardedToClosedPort,
  isOpenedOnlyByLeader,
  PROXY_CONFIGURATION_EVIDENCE,
} from './loopback-delivery.ts';
import { formatPorts, isDenialCertain, isExcludedMeshWide, isInLastingOutage } from './policy.ts';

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
  readonly text: MisconfigurationText;
}

const MISCONFIGURATIONS: readonly Misconfiguration[] = [
  {
    applies: isForwardedToClosedPort,
    codes: ['quorum-at-risk', 'mesh-loopback-delivery'],
    buildOutageFinding: buildLoopbackOutageFinding,
    text: LOOPBACK_DELIVERY,
  },
  {
    applies: (_, number, evaluation) => isDenialCertain(number, evaluation),
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    text: POLICY_DENIAL,
  },
  {
    applies: ({ protocol }, _, evaluation) => protocol === 'http' && !doMembersUseHttp(evaluation),
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    text: HTTP_PORT,
  },
  {
    applies: lacksRoute,
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    text: MISSING_ROUTE,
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
    text: CUSTOM_TLS,
  },
  {
    applies: ({ sending, mtls }) =>
      (sending.kind === 'plain' || sending.kind === 'past') &&
      sending.defaultRoute === undefined &&
      mtls === 'strict',
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    text: PLAIN_TEXT,
  },
  {
    applies: ({ sending, mtls, sidecar }) =>
      sending.kind === 'tls' &&
      sending.customTlsMode === undefined &&
      (mtls === 'not-captured' || (mtls === 'disable' && sidecar === null)),
    codes: ['quorum-at-risk', 'mesh-refuses-peers'],
    text: UNEXPECTED_TLS,
  },
  {
    // If no Service lists a port, the other members' proxies have no listener for it and forward
    // its traffic as plain text.
    applies: isInNoService,
    codes: ['quorum-at-risk', 'port-in-no-service'],
    text: PORT_IN_NO_SERVICE,
  },
  {
    // Without a mesh, a follower that connects before its new leader listens is refused and retries
    // immediately. A proxy accepts and then closes that connection instead, so the follower starts
    // another election.
    applies: lacksConnectRetry,
    codes: ['slow-elections', 'slow-elections'],
    text: MISSING_CONNECT_RETRY,
  },
];

/**
 * Detects Envoy settings that break connections between members. Each is reported as a risk until
 * the member has lost the quorum, and then as the cause of the outage.
 */
export function detectMeshMisconfigurations(
  evaluation: Evaluation,
): readonly FindingWithoutSeverity[] {
  return getEnvoyStatus(evaluation) === null ? [] : applyRulesOnce(evaluation);
}

/** Several detectors and the report ask for the result in the same scan. */
const applyRulesOnce = memoizeByObject(applyRules);

function applyRules(evaluation: Evaluation): FindingWithoutSeverity[] {
  const { inQuorum } = evaluation.quorumStatus;
  const isOut = inQuorum.kind === 'out';
  const peerPorts = listPeerPorts(evaluation.settings.profile).flatMap((number) => {
    const port = getEnvoyStatus(evaluation)?.ports.get(number);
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
    const description = rule.text.describe(ports);
    return [
      {
        code,
        certainty:
          code === 'port-in-no-service' || affected.every(({ port }) => rule.isSuspected?.(port))
            ? 'suspected'
            : 'confirmed',
        summary: formatSummary(code, description, rule.text.impact, inQuorum.kind === 'in'),
        evidence: [`${PROXY_CONFIGURATION_EVIDENCE}, ${ports}: ${rule.text.evidence}`],
        ...rule.text.explain(first.port, numbers, evaluation),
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
 * if the new leader is not listening yet. This slows down elections, unless the members use TLS,
 * because a follower retries a failed handshake by itself.
 */
function lacksConnectRetry(
  { triesAgain, mtls, sending }: EnvoyPortConfig,
  number: number,
  evaluation: Evaluation,
): boolean {
  return (
    isOpenedOnlyByLeader(evaluation, number) &&
    triesAgain === false &&
    !hasQuorumTls(evaluation) &&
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
