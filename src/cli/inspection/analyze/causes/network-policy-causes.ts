/** Names the NetworkPolicies that close the servers' ports. Only a failed test connection confirms such a cause. */
import { formatRemedy } from '../../../../problems/cause-remedies.ts';
import { formatNameList } from '../../../../util/pure/lists.ts';
import type { ClosedPorts } from '../../collect/collection.ts';
import { type AnalysisContext, createDiagnosedProblem } from '../evaluate-member.ts';
import type { DiagnosedProblem } from '../schema.ts';

const SUBJECTS = {
  'policy-blocks-peers': {
    scope: 'between the members',
    effect: 'Open connections keep working, but a restarted member cannot rejoin.',
  },
  'policy-blocks-clients': {
    scope: 'from any client',
    effect:
      'Open connections keep working, but the clients of a restarted member cannot reconnect.',
  },
} as const;

/** Returns the causes that a test connection has confirmed. */
export function findBlockingPolicies(context: AnalysisContext): DiagnosedProblem[] {
  return describePolicies(context).filter(({ certainty }) => certainty === 'confirmed');
}

/** Returns the warnings and notes that rest on the policies' text alone. */
export function listPolicyDoubts(context: AnalysisContext): DiagnosedProblem[] {
  return describePolicies(context).filter(({ certainty }) => certainty !== 'confirmed');
}

function describePolicies({
  networkPolicies = {},
  clientServices,
}: AnalysisContext): DiagnosedProblem[] {
  const { listError, peers, clients } = networkPolicies;
  if (listError !== undefined)
    return [describeUnchecked(`the NetworkPolicies cannot be listed (${listError})`)];
  // The test comes from a member. If something else admits the members, such as a policy of the network
  // plugin's own kind, it may admit the clients too. Without a Service, the port may have no clients.
  const speaksForClients = clientServices.length > 0 && peers?.test !== 'passed';
  return [
    ...(peers ? [describeClosedPorts('policy-blocks-peers', peers, true)] : []),
    ...(clients ? [describeClosedPorts('policy-blocks-clients', clients, speaksForClients)] : []),
  ];
}

function describeClosedPorts(
  code: keyof typeof SUBJECTS,
  closed: ClosedPorts,
  isTestConclusive: boolean,
): DiagnosedProblem {
  const { test, details, isCertain } = closed;
  const { scope, effect } = SUBJECTS[code];
  const [kind, verb] =
    closed.policies.length === 1 ? ['NetworkPolicy', 'does'] : ['NetworkPolicies', 'do'];
  const policies = `${kind} ${formatNameList(closed.policies)}`;
  const ports = `${closed.ports.length === 1 ? 'port' : 'ports'} ${closed.ports.join(', ')}`;
  const outcome = {
    failed: 'and a new connection failed',
    passed: 'but a new connection worked',
    untested: `and no new connection was tested, because ${details.join('; ')}`,
  }[test];
  if (!isCertain && test === 'untested')
    return describeUnchecked(
      `the effect of ${policies} depends on an ipBlock or on namespace labels, ${outcome}`,
    );
  const headline = `${policies} ${isCertain ? verb : 'may'} not allow ${ports} ${scope}, ${outcome}`;
  const isConfirmed: boolean = test === 'failed' && isTestConclusive;
  return createDiagnosedProblem({
    code,
    ...(test === 'passed' && { severity: 'info' }),
    certainty: isConfirmed ? 'confirmed' : 'suspected',
    members: isConfirmed ? closed.pods : [],
    headline,
    summary: `${headline}.`,
    evidence: [policies, ...(test === 'untested' ? [] : details)],
    cause:
      test === 'passed'
        ? 'The network plugin does not enforce the policy, or a policy of another kind allows the connection.'
        : `A NetworkPolicy closes every port of its pods that no policy allows. ${effect}`,
    remedy:
      test === 'passed'
        ? `Allow ${ports} before you rely on NetworkPolicies or change the network plugin.`
        : formatRemedy(code, { PORTS: ports, POLICY: policies }),
  });
}

function describeUnchecked(reason: string): DiagnosedProblem {
  return createDiagnosedProblem({
    code: 'policies-not-checked',
    certainty: 'suspected',
    members: [],
    headline: `some policies were not checked: ${reason}`,
    summary: `Some policies were not checked: ${reason}.`,
    evidence: [reason],
    cause: 'A policy can deny new connections while the open ones keep working.',
    remedy: formatRemedy('policies-not-checked'),
  });
}
