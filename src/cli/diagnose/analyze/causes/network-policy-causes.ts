/** Names the NetworkPolicies that close the servers' ports. Only a failed test connection confirms such a cause. */

import { createStep } from '../../../../common/problems/steps.ts';
import { formatNameList } from '../../../../common/util/pure/lists.ts';
import type { ClosedPorts, DnsEgress } from '../../collect/collection.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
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

const DNS_RULE = "the cluster's DNS (UDP and TCP port 53, or 5353 on OpenShift)";
const OTHER_EGRESS =
  "Other destinations that a starting pod may need, such as the API server or a mesh's control plane, were not checked.";
const PROXY_REMEDY =
  "Before you restart a member, look up in the mesh's documentation which connections its proxies need, and check that the NetworkPolicies allow them.";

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
  const { listError, behindProxy, peers, clients, dns } = networkPolicies;
  if (listError !== undefined)
    return [describeUnchecked(`the NetworkPolicies cannot be listed (${listError})`)];
  if (behindProxy !== undefined) {
    const reason = `the effect of ${formatPolicies(behindProxy)} depends on the ports of a mesh proxy that quorum-probe does not know (${behindProxy.proxy})`;
    return [describeUnchecked(reason, [createStep('check', PROXY_REMEDY)])];
  }
  // The test comes from a member. If something else admits the members, such as a policy of the network
  // plugin's own kind, it may admit the clients too. Without a Service, the port may have no clients,
  // unless a policy had opened it on the earlier pods.
  const speaksForClients =
    clients?.isCausedByUpdate === true || (clientServices.length > 0 && peers?.test !== 'passed');
  const problems = [
    ...(peers ? [describeClosedPorts('policy-blocks-peers', peers, true)] : []),
    ...(dns && dns.test !== 'passed' ? [describeClosedDns(dns)] : []),
    ...(clients ? [describeClosedPorts('policy-blocks-clients', clients, speaksForClients)] : []),
  ];
  // The peer ports and DNS share their codes. The remedy for the peer ports includes DNS, so it wins a tie.
  return [...Map.groupBy(problems, ({ code }) => code).values()].flatMap((group) =>
    group.toSorted((a, b) => rateEvidence(b) - rateEvidence(a)).slice(0, 1),
  );
}

function rateEvidence({ certainty, severity }: DiagnosedProblem): number {
  return Number(certainty === 'confirmed') + Number(severity !== 'info');
}

function formatPolicies({ policies }: Pick<ClosedPorts, 'policies'>): string {
  return `${policies.length === 1 ? 'NetworkPolicy' : 'NetworkPolicies'} ${formatNameList(policies)}`;
}

function formatDenial(closed: Pick<ClosedPorts, 'policies' | 'isCertain'>): string {
  const verb = closed.policies.length === 1 ? 'does' : 'do';
  return `${formatPolicies(closed)} ${closed.isCertain ? verb : 'may'} not allow`;
}

function describeClosedPorts(
  code: keyof typeof SUBJECTS,
  closed: ClosedPorts,
  isTestConclusive: boolean,
): DiagnosedProblem {
  const { test, details, isCertain, isCausedByUpdate, isolatesEgress } = closed;
  const { scope, effect } = SUBJECTS[code];
  const policies = formatPolicies(closed);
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
  const place = isCausedByUpdate ? ` on the replaced ${formatNameList(closed.pods)}` : '';
  const headline = `${formatDenial(closed)} ${ports} ${scope}${place}, ${outcome}`;
  const isConfirmed: boolean = test === 'failed' && isTestConclusive;
  const origin = isCausedByUpdate
    ? "The policies allow this on the earlier pods, so the replaced pods have other port names or labels than the policies' rules expect."
    : 'A NetworkPolicy closes every port of its pods that no policy allows.';
  const steps =
    test === 'passed'
      ? [
          createStep(
            'configure',
            `Allow ${ports} before you rely on NetworkPolicies or change the network plugin.`,
          ),
        ]
      : listCauseSteps(code, { PORTS: ports, POLICY: policies });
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
        : `${origin} ${effect}`,
    steps: isolatesEgress
      ? [
          ...steps,
          createStep(
            'note',
            `The members' egress is isolated, so it must also allow ${DNS_RULE}. ${OTHER_EGRESS}`,
          ),
        ]
      : steps,
  });
}

/** Members that know each other only by their addresses can rejoin without DNS. */
function describeClosedDns(dns: DnsEgress): DiagnosedProblem {
  const { test, details, isCertain, usesHostNames } = dns;
  const policies = formatPolicies(dns);
  const outcome =
    test === 'failed'
      ? 'and a lookup failed'
      : `and no lookup was tested, because ${details.join('; ')}`;
  if (!isCertain && test === 'untested') {
    return describeUnchecked(
      `whether DNS is allowed by ${policies} depends on the address or the labels of the cluster's DNS, ${outcome}`,
      [
        createStep(
          'check',
          `Before you restart a member, check that the members' egress allows ${DNS_RULE}.`,
        ),
      ],
    );
  }
  const headline = `${formatDenial(dns)} DNS queries (port 53) from the members, ${outcome}`;
  const isConfirmed = test === 'failed' && usesHostNames;
  return createDiagnosedProblem({
    code: 'policy-blocks-peers',
    certainty: isConfirmed ? 'confirmed' : 'suspected',
    members: isConfirmed ? dns.pods : [],
    headline,
    summary: `${headline}.`,
    evidence: [policies, ...(test === 'untested' ? [] : details)],
    cause: `A NetworkPolicy that isolates egress makes no exception for DNS. Open connections keep working, but a restarted member cannot resolve ${usesHostNames ? "its peers' names" : 'any host name'}.`,
    steps: [
      createStep(
        'configure',
        `${usesHostNames ? 'Restart no member yet. Allow' : 'Unless the members use only addresses, allow'} egress to ${DNS_RULE} in ${policies}. ${OTHER_EGRESS}`,
      ),
    ],
  });
}

function describeUnchecked(
  reason: string,
  steps = listCauseSteps('policies-not-checked'),
): DiagnosedProblem {
  return createDiagnosedProblem({
    code: 'policies-not-checked',
    certainty: 'suspected',
    members: [],
    headline: `some policies were not checked: ${reason}`,
    summary: `Some policies were not checked: ${reason}.`,
    evidence: [reason],
    cause: 'A policy can deny new connections while the open ones keep working.',
    steps,
  });
}
