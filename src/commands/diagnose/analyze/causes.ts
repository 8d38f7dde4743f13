import { groupBy } from '../../../model/collections.ts';
import { SYMPTOM_CODES } from '../../../model/findings.ts';
import { formatSockets } from '../../../report/format.ts';
import { joinWithAnd } from '../../../util/terminal.ts';
import {
  type AnalysisContext,
  createCause,
  type EvaluatedMember,
  findHungSockets,
  isDown,
} from './members.ts';
import { findNetworkCauses } from './network-causes.ts';
import type { Cause } from './schema.ts';

/** Every cause, the one to read first in front. */
export function findCauses(context: AnalysisContext): Cause[] {
  const collectMembers = (causes: readonly Cause[]) =>
    new Set(causes.flatMap(({ members }) => members));
  const isSerious = ({ severity }: Cause): boolean => severity !== 'info';
  const isConsequence = ({ code }: Cause): boolean => SYMPTOM_CODES.has(code);
  const down = findDownMembers(context);
  const hung = findHungMembers(context);
  const found = groupMemberFindings(context, collectMembers(down));
  const around = context.surroundings.map((one) =>
    createCause({ ...one, certainty: 'suspected', members: [] }),
  );
  // While a quorum stands, what Kubernetes' objects say is not why it is lost.
  const suspects = context.hasQuorum ? [] : around.filter(isSerious);
  const first = [
    // Servers that do not find each other open some of their ports late or never.
    ...suspects.filter(({ code }) => MISNAMED.has(code)),
    ...[...down, ...hung, ...findNetworkCauses(context, collectMembers([...down, ...hung]))],
    ...found.filter((cause) => isSerious(cause) && !isConsequence(cause)),
    ...suspects.filter(({ code }) => !MISNAMED.has(code)),
  ];
  const after = found.filter(isConsequence);
  const shown = [...first, ...after.map((cause) => ({ ...cause, follows: first.length > 0 }))];
  const rest = [...found, ...around].filter((cause) => ![...first, ...after].includes(cause));
  return [
    ...shown,
    ...findBrokenProbeReports(context.members, collectMembers(shown)),
    ...rest.filter(isSerious),
    ...rest.filter((cause) => !isSerious(cause)),
  ];
}

/** Why no member may find another by its name. */
const MISNAMED: ReadonlySet<string> = new Set(['service-missing', 'names-of-no-pod']);

/** Members of which nothing runs, by their sockets or by Kubernetes' own word. */
function findDownMembers({ members, profile }: AnalysisContext): Cause[] {
  const down = members.filter(isDown);
  if (down.length === 0) return [];
  const names = down.map(({ name }) => name);
  return [
    createCause({
      code: 'member-down',
      members: names,
      headline: `${joinWithAnd(names)} ${names.length === 1 ? 'does' : 'do'} not run`,
      summary: `${profile.title} is not running in ${joinWithAnd(names)}.`,
      evidence: down.map(({ name, phase, troubles, restarts, report }) => {
        const seen = report === null ? 'its tables could not be read' : 'none of its ports listens';
        return `${name}: ${seen}; Kubernetes says ${[phase, ...troubles].join(', ')}, ${restarts} restarts`;
      }),
      cause:
        'The server has ended, is restarting, or has not started: its pod is missing or waiting, or its container fails.',
      remedy: `Check kubectl describe pod ${names[0]} and kubectl logs ${names[0]} --previous, and start the server again.`,
    }),
  ];
}

function findHungMembers({ members, profile }: AnalysisContext): Cause[] {
  return members.flatMap((member): Cause[] => {
    const rows = findHungSockets(member, profile);
    if (rows.length === 0) return [];
    const { name } = member;
    return [
      createCause({
        code: 'hung',
        members: [name],
        headline: `${name} hangs`,
        summary: `The server in ${name} reads nothing and accepts nothing: data and connections for it waited through both reads.`,
        evidence: formatSockets(rows).map((row) => `${name}: ${row}`),
        cause:
          'The process is hung: stopped, out of CPU time, in a long garbage collection, or waiting for a disk.',
        remedy: `Check the CPU throttling, memory and disk of ${name}, and take a thread dump. If it does not recover, delete the pod.`,
      }),
    ];
  });
}

/** Findings whose codes are not plain enough for a first line. */
const HEADLINES: ReadonlyMap<string, (who: string, cause: string) => string> = new Map([
  ['quorum-at-risk', (_, cause) => getFirstSentence(cause)],
  ['mesh-refuses-peers', (_, cause) => `the mesh refuses the members: ${getFirstSentence(cause)}`],
  ['mesh-loopback-delivery', (who) => `the mesh delivers peer traffic to loopback on ${who}`],
  ['loopback-only-listener', (who) => `a port that peers need listens only on loopback on ${who}`],
  ['client-port-closed', (who) => `the client port is closed on ${who}`],
  ['peer-port-closed', (who) => `a port that peers need is closed on ${who}`],
  ['no-quorum', (who) => `no quorum is seen by ${who}`],
  ['stalled-link', (who) => `stalled links of ${who}`],
  ['peer-connecting', (who) => `connections of ${who} get no answer`],
  ['srvr-disagrees', (who) => `the server's own report contradicts the connections of ${who}`],
  ['peer-missing', (who) => `a peer is missing to ${who}`],
]);

function getFirstSentence(text: string): string {
  const [first = text] = text.split(/\.(?: |$)/);
  return first.replace(/^(?:The|No|A) /, (word) => word.toLowerCase());
}

/** The members' findings, one cause for each code with all members that have it. */
function groupMemberFindings({ members }: AnalysisContext, down: ReadonlySet<string>): Cause[] {
  const all = members
    .filter(({ name }) => !down.has(name))
    .flatMap(({ name, report }) => (report?.findings ?? []).map((finding) => ({ finding, name })));
  return [...groupBy(all, ({ finding }) => finding.code)].flatMap(([code, found]): Cause[] => {
    const [first] = found;
    if (first === undefined) return [];
    const names = found.map(({ name }) => name);
    const { severity, summary, cause, remedy } = first.finding;
    return [
      createCause({
        ...{ code, severity, cause, remedy, members: names },
        certainty: found.every(({ finding }) => finding.certainty === 'confirmed')
          ? 'confirmed'
          : 'suspected',
        headline:
          HEADLINES.get(code)?.(joinWithAnd(names), cause) ?? `${code} on ${joinWithAnd(names)}`,
        summary: `${first.name}: ${summary}${names.length === 1 ? '' : ` The same on ${joinWithAnd(names.slice(1))}.`}`,
        evidence: found.flatMap(({ finding, name }) =>
          finding.evidence.map((row) => `${name}: ${row}`),
        ),
      }),
    ];
  });
}

/**
 * Members that their own probes report as broken, where nothing else says why: a probe remembers what it saw
 * before, and two reads do not. `explained` are the members of other causes.
 */
function findBrokenProbeReports(
  members: readonly EvaluatedMember[],
  explained: ReadonlySet<string>,
): Cause[] {
  const found = members.filter(
    ({ name, probe }) => probe?.verdict === 'broken' && !explained.has(name),
  );
  const [first] = found;
  if (first === undefined) return [];
  const names = found.map(({ name }) => name);
  const headline = `the probe of ${joinWithAnd(names)} reports its member as broken`;
  return [
    createCause({
      code: 'reported-broken',
      certainty: 'suspected',
      members: names,
      headline,
      summary: `The${headline.slice(3)}, and no socket table shows why.`,
      evidence: found.map(
        ({ name, probe }) =>
          `${name}: its probe reports the role ${probe?.role ?? 'unknown'}, ${probe?.inQuorum === true ? '' : 'not '}in the quorum, at ${probe?.at ?? 'an unknown time'}`,
      ),
      cause:
        'A probe also knows what came before, such as a peer that has been silent or data that has not been read for a while; or its report is some seconds older than the tables.',
      remedy: `Read its findings: kubectl port-forward pod/${first.name} 4888, then /api/v1/report or the page at /. Diagnose again after ten seconds.`,
    }),
  ];
}
