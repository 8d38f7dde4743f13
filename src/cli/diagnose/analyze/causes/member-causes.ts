import { formatSockets } from '../../../../agent/report/format.ts';
import { createStep } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import { SYSTEM_OUTAGE_REMEDIES } from '../../../../systems/index.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { readProblemSteps } from '../../problems/problem-steps.ts';
import {
  type AnalysisContext,
  createDiagnosedProblem,
  type EvaluatedMember,
  findSocketsOfHungServer,
  isMissedByLeader,
} from '../evaluate-member.ts';
import type { MemberFinding } from '../member-findings.ts';
import { selectOutageSteps } from '../reported-outages.ts';
import type { DiagnosedProblem } from '../schema.ts';

export function findHungMembers({ members, profile }: AnalysisContext): DiagnosedProblem[] {
  const hung = members
    .map((member) => ({ name: member.name, sockets: findSocketsOfHungServer(member, profile) }))
    .filter(({ sockets }) => sockets.length > 0);
  const names = hung.map(({ name }) => name);
  const [first, ...others] = names;
  if (first === undefined) return [];
  const repetition = `Run diagnose again before you do the same for ${joinWithAnd(others)}.`;
  return [
    createDiagnosedProblem({
      code: 'hung',
      members: names,
      headline: `${joinWithAnd(names)} ${others.length === 0 ? 'is' : 'are'} hung`,
      summary: `The server in ${joinWithAnd(names)} does not read from its sockets. Received data stayed queued between two snapshots of the sockets.`,
      evidence: hung.flatMap(({ name, sockets }) =>
        formatSockets(sockets).map((row) => `${name}: ${row}`),
      ),
      cause:
        'The process is stopped or starved of CPU, in a long garbage collection, or waiting for a disk.',
      steps: [
        ...listCauseSteps('hung', { POD: quoteShellArgument(first) }).map((step) => ({
          ...step,
          pods: [first],
        })),
        ...(others.length === 0 ? [] : [createStep('note', repetition)]),
      ],
    }),
  ];
}

/**
 * Short descriptions of common problems, by problem code, for the first line of the `diagnose`
 * output. Other problems use the first sentence of their summary.
 */
const HEADLINES: Readonly<Record<string, (members: string, cause: string) => string>> = {
  'quorum-at-risk': (_, cause) => getFirstSentence(cause),
  'mesh-refuses-peers': (_, cause) =>
    `the service mesh rejects connections between members: ${getFirstSentence(cause)}`,
  'mesh-loopback-delivery': (members) => `the mesh delivers peer traffic to loopback on ${members}`,
  'loopback-only-listener': (members) =>
    `the server on ${members} listens for peers only on a loopback address`,
  'listener-address-mismatch': (members) =>
    `the server on ${members} listens on an address that its peers do not dial`,
  'client-port-closed': (members) => `the client port is closed on ${members}`,
  'peer-port-closed': (members) => `a port that peers need is closed on ${members}`,
  'no-quorum': (members) => `${members} cannot join a quorum`,
  'stalled-link': (members) => `connections of ${members} are stalled`,
  'peer-connecting': (members) => `connection attempts of ${members} get no response`,
  'srvr-disagrees': (members) =>
    `the status that the server on ${members} reports is inconsistent with its TCP connections`,
};

/** The leader reports a missing peer, but the first line must name the member that is missing. */
function describeMissingMembers(members: readonly EvaluatedMember[]): string | undefined {
  const names = members.filter((one) => isMissedByLeader(one, members)).map(({ name }) => name);
  return names.length === 0
    ? undefined
    : `the leader has no working connection to ${joinWithAnd(names)}`;
}

/** A server's own reason for not serving says more than its missing connections. */
function describeOwnReason(
  names: readonly string[],
  members: readonly EvaluatedMember[],
): string | undefined {
  const reason = members.find(
    ({ name, server }) => names.includes(name) && server?.state === 'not-serving',
  )?.server?.reason;
  return reason ? `${joinWithAnd(names)} cannot join a quorum: ${reason}` : undefined;
}

const CODES_WITH_OWN_REASON = ['server-rejects-work', 'replication-broken'];

function summarizeForMembers(summary: string, findings: readonly MemberFinding[]): string {
  const [first, ...others] = new Set(findings.map(({ name }) => name));
  return `${first}: ${summary}${others.length === 0 ? '' : ` The same applies to ${joinWithAnd(others)}.`}`;
}

function getFirstSentence(text: string): string {
  const [first = text] = text.split(/\.(?: |$)/);
  return first.replace(/^(?:The|There|This|No|An?) /, (article) => article.toLowerCase());
}

/**
 * Merges the problems that were found on individual running members, so that each problem code,
 * such as `no-quorum`, is reported once with all affected members.
 */
export function groupMemberProblemsByCode(
  { members, profile }: AnalysisContext,
  all: readonly MemberFinding[],
): DiagnosedProblem[] {
  return [...Map.groupBy(all, ({ finding }) => finding.code)].flatMap(([code, group]) => {
    const first = group.find(({ finding }) => finding.severity === 'critical') ?? group[0];
    if (first === undefined) return [];
    const names = [...new Set(group.map(({ name }) => name))];
    const { severity, summary, cause } = first.finding;
    const source = members.find(({ name }) => name === first.name);
    const steps = readProblemSteps(first.finding, profile.advice, SYSTEM_OUTAGE_REMEDIES);
    // One sidecar cannot know that every other member rejects work too.
    const isOutage = code === 'server-rejects-work' && names.length === members.length;
    // A sidecar can send any code, including the name of an inherited property.
    const headline = Object.hasOwn(HEADLINES, code) ? HEADLINES[code] : undefined;
    // The summaries of these codes quote each server's own reason, and another cause needs another summary too.
    const variants = Map.groupBy(group, ({ finding }) =>
      CODES_WITH_OWN_REASON.includes(code) || finding.cause !== cause ? finding.summary : summary,
    );
    return createDiagnosedProblem({
      code,
      severity: isOutage ? 'critical' : severity,
      certainty: group.every(({ finding }) => finding.certainty === 'confirmed')
        ? 'confirmed'
        : 'suspected',
      members: names,
      headline:
        (code === 'peer-missing' ? describeMissingMembers(members) : undefined) ??
        (code === 'no-quorum' ? describeOwnReason(names, members) : undefined) ??
        headline?.(joinWithAnd(names), cause) ??
        `${first.name}: ${getFirstSentence(summary)}`,
      summary: [...variants].map(([text, alike]) => summarizeForMembers(text, alike)).join(' '),
      cause,
      steps: source ? selectOutageSteps(steps, code, source) : steps,
      evidence: group.flatMap(({ finding, name }) =>
        finding.evidence.map((row) => `${name}: ${row}`),
      ),
    });
  });
}

/**
 * Reports failures that only a member's quorum-probe sidecar has detected. The sidecar watches
 * continuously, whereas `diagnose` takes only two socket snapshots and can miss a fault.
 */
export function findFailuresReportedBySidecars(
  members: readonly EvaluatedMember[],
  explained: ReadonlySet<string>,
): DiagnosedProblem[] {
  const broken = members.filter(
    ({ name, probe }) => probe?.verdict === 'broken' && !explained.has(name),
  );
  if (broken.length === 0) return [];
  const names = broken.map(({ name }) => name);
  const report = `quorum-probe sidecar of ${joinWithAnd(names)} reports its member as broken`;
  return [
    createDiagnosedProblem({
      code: 'reported-broken',
      certainty: 'suspected',
      members: names,
      headline: `the ${report}`,
      summary: `The ${report}, but diagnose found no cause in the pods' sockets.`,
      evidence: broken.map(
        ({ name, probe }) =>
          `${name}: the quorum-probe sidecar reports the role ${probe?.role ?? 'unknown'}, ${probe?.inQuorum === true ? '' : 'not '}in the quorum, at ${probe?.at ?? 'an unknown time'}`,
      ),
      cause:
        'The quorum-probe sidecar watches continuously and may have detected a fault that the two socket snapshots of diagnose miss, such as a silent peer. Its report may also be a few seconds old.',
      steps: listCauseSteps('reported-broken', { POD: quoteShellArgument(names[0] ?? 'POD') }),
    }),
  ];
}
