import type { PolicyDenial } from '../../../../common/model/evidence.ts';
import { listPeerPorts } from '../../../../common/model/profile.ts';
import { formatFindingRemedy } from '../../../../common/problems/finding-remedies.ts';
import { formatNameList } from '../../../../common/util/pure/lists.ts';
import type { Evaluation } from '../../../quorum/evaluation.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from '../finding.ts';
import { hasOutageExceededGracePeriod } from '../grace-period.ts';
import { getEnvoyStatus, PROXY_CONFIGURATION_EVIDENCE } from './loopback-delivery.ts';

/** A server that reports its status over HTTP may also use HTTP between members. */
function mayUseHttpBetweenMembers({ settings }: Evaluation): boolean {
  return settings.profile.status?.protocol === 'http';
}

/**
 * Returns true if all peer connections on a port bypass the proxy, in a direction that the pod's
 * annotations do not exclude. Envoy's metadata does not show mesh-wide exclusions, so Envoy then has
 * a configuration for the port that no connection uses.
 */
export function isExcludedMeshWide(number: number, evaluation: Evaluation): boolean {
  const config = getEnvoyStatus(evaluation)?.ports.get(number);
  const { mesh, links } = evaluation.sockets;
  const working = links.filter(({ port, state }) => port === number && state === 'up');
  return (
    mesh.kind !== 'none' &&
    working.every(({ path, peer }) => path === 'direct' && peer !== null) &&
    working.some(({ direction }) =>
      direction === 'inbound' ? config?.mtls !== 'not-captured' : config?.sending.kind !== 'past',
    )
  );
}

/**
 * Returns true if a policy is known to deny the members' connections to a port. Envoy can have
 * separate rules for HTTP.
 */
export function isDenialCertain(number: number, evaluation: Evaluation): boolean {
  const denial = getEnvoyStatus(evaluation)?.ports.get(number)?.denial;
  return (
    denial?.certainty === 'confirmed' &&
    !(denial.sparesHttp && mayUseHttpBetweenMembers(evaluation)) &&
    !isExcludedMeshWide(number, evaluation)
  );
}

/** Returns true if a running server has been out of the quorum for longer than an election takes. */
export function isInLastingOutage(evaluation: Evaluation): boolean {
  const { role, inQuorumByLinks } = evaluation.quorumStatus;
  return (
    role !== 'absent' && inQuorumByLinks.kind === 'out' && hasOutageExceededGracePeriod(evaluation)
  );
}

/** Names the AuthorizationPolicies that deny `ports`, and explains how to change them. */
export function explainPolicyDenial(
  ports: readonly number[],
  evaluation: Evaluation,
): CauseAndRemedy {
  const denials = ports.flatMap((number) => {
    const denial = getEnvoyStatus(evaluation)?.ports.get(number)?.denial;
    return denial === undefined ? [] : [{ number, denial }];
  });
  const byPolicies = Map.groupBy(
    denials,
    ({ denial }) => `${denial.action} ${namePolicies(denial)}`,
  );
  const explanations = [...byPolicies.values()].flatMap(([first, ...others]) =>
    first === undefined
      ? []
      : explainOneDenial(
          first.denial,
          formatPorts([first, ...others].map(({ number }) => number)),
          isDenialCertain(first.number, evaluation),
        ),
  );
  return {
    cause: explanations.map(({ cause }) => cause).join(' '),
    remedy: explanations.map(({ remedy }) => remedy).join(' '),
  };
}

function explainOneDenial(denial: PolicyDenial, ports: string, isCertain: boolean): CauseAndRemedy {
  const policies = namePolicies(denial);
  const isPlural = denial.policies.length > 1;
  const subject = policies.replace(/^an /, 'An ');
  if (denial.action === 'DENY') {
    const denies = isPlural ? 'deny' : 'denies';
    return {
      cause: `${subject} ${isCertain ? denies : 'may deny'} connections between the members on ${ports}.`,
      remedy: `Delete ${policies}, or change the rules so that they do not match connections between the members on ${ports}.`,
    };
  }
  const doesNot = isPlural ? 'do not' : 'does not';
  return {
    cause: `${subject} ${isCertain ? doesNot : 'may not'} allow connections between the members on ${ports}. If an ALLOW policy selects a pod, Istio denies everything that no rule allows.`,
    remedy: `Allow ${ports} from the members' service account, with a rule in ${policies} or in a new ALLOW policy that selects the members.`,
  };
}

function namePolicies({ policies }: PolicyDenial): string {
  const names = formatNameList(policies.map(({ namespace, name }) => `${namespace}/${name}`));
  if (policies.length === 0) return 'an AuthorizationPolicy';
  return `${policies.length === 1 ? 'AuthorizationPolicy' : 'AuthorizationPolicies'} ${names}`;
}

export function formatPorts(numbers: readonly number[]): string {
  return `port${numbers.length === 1 ? '' : 's'} ${numbers.join(' and ')}`;
}

/**
 * Reports a policy whose effect on the members cannot be evaluated. Most such policies are correct,
 * so the finding is a note until a running server has been out of the quorum for longer than an
 * election takes.
 */
export function detectPossiblePolicyDenial(evaluation: Evaluation): FindingWithoutSeverity | null {
  const numbers = listPeerPorts(evaluation.settings.profile).filter((number) => {
    const denial = getEnvoyStatus(evaluation)?.ports.get(number)?.denial;
    return denial !== undefined && !isDenialCertain(number, evaluation);
  });
  if (numbers.length === 0) return null;
  const isBypassed = numbers.every((number) => isExcludedMeshWide(number, evaluation));
  const isOutage = !isBypassed && isInLastingOutage(evaluation);
  const { cause, remedy } = explainPolicyDenial(numbers, evaluation);
  const ports = formatPorts(numbers);
  return {
    code: isOutage ? 'mesh-refuses-peers' : 'mesh-policy-unverified',
    certainty: 'suspected',
    summary: isBypassed
      ? `An AuthorizationPolicy may deny connections to ${ports}, but the current peer connections bypass the mesh proxy.`
      : `The mesh proxy may deny connections to ${ports}, because an AuthorizationPolicy has conditions that cannot be evaluated, such as source addresses.`,
    evidence: [
      `${PROXY_CONFIGURATION_EVIDENCE}, ${ports}: the result of the inbound RBAC filter is unknown`,
    ],
    cause,
    remedy: `${formatFindingRemedy('mesh-policy-unverified', { STATS_COMMAND: '`kubectl exec POD -c istio-proxy -- pilot-agent request GET stats | grep rbac`' })} If it does: ${remedy}`,
  };
}
