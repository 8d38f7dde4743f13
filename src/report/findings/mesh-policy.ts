import { groupBy } from '../../model/collections.ts';
import type { PolicyDenial } from '../../model/evidence.ts';
import { formatNameList } from '../../model/lists.ts';
import { listPeerPorts } from '../../model/profile.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from './finding.ts';
import { hasOutageExceededGracePeriod } from './grace-period.ts';
import { getEnvoyStatus, PROXY_CONFIGURATION_EVIDENCE } from './loopback-delivery.ts';

/**
 * Returns true if a policy is known to deny the members' connections. A server that reports its
 * status over HTTP may also use HTTP between members, for which Envoy has separate rules.
 */
export function isDenialCertain(
  denial: PolicyDenial | undefined,
  { settings }: Evaluation,
): boolean {
  const mayUseHttp = settings.profile.status?.protocol === 'http';
  return denial?.certainty === 'confirmed' && !(denial.sparesHttp && mayUseHttp);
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
  const byPolicies = groupBy(denials, ({ denial }) => `${denial.action} ${namePolicies(denial)}`);
  const explanations = [...byPolicies.values()].flatMap(([first, ...others]) =>
    first === undefined
      ? []
      : explainOneDenial(
          first.denial,
          formatPorts([first, ...others].map(({ number }) => number)),
          isDenialCertain(first.denial, evaluation),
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
    return denial !== undefined && !isDenialCertain(denial, evaluation);
  });
  if (numbers.length === 0) return null;
  const { role, inQuorumByLinks } = evaluation.quorumStatus;
  const isOutage =
    role !== 'absent' && inQuorumByLinks.kind === 'out' && hasOutageExceededGracePeriod(evaluation);
  const { cause, remedy } = explainPolicyDenial(numbers, evaluation);
  const ports = formatPorts(numbers);
  return {
    code: isOutage ? 'mesh-refuses-peers' : 'mesh-policy-unverified',
    certainty: 'suspected',
    summary: `The mesh proxy may deny connections to ${ports}, because an AuthorizationPolicy has conditions that cannot be evaluated, such as source addresses.`,
    evidence: [
      `${PROXY_CONFIGURATION_EVIDENCE}, ${ports}: the result of the inbound RBAC filter is unknown`,
    ],
    cause,
    remedy: `Check whether rbac.denied rises in the output of \`kubectl exec POD -c istio-proxy -- pilot-agent request GET stats | grep rbac\`. If it does: ${remedy}`,
  };
}
