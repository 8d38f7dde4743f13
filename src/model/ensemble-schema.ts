import * as z from 'zod';
import { PEER_RESPONSE_KINDS } from './evidence.ts';
import { MEMBER_ROLES, REACHES, SERVER_FAULTS, VERDICTS, VOTER_STATES } from './vocabulary.ts';

const oneOf = z.enum;
const list = z.array;
const text = z.string();
const nullableText = text.nullable();
const ms = z.number().nonnegative();
const flag = z.boolean();
const nullableFlag = flag.nullable();
const time = z.iso.datetime();
const nullableCount = z.int().nonnegative().nullable();

const trouble = z.strictObject({
  kind: oneOf([
    'leaders',
    'absent',
    'out',
    'uncounted',
    'cut',
    'link',
    'members',
    'unseen',
  ]).describe(
    '`leaders`: more than one leads; `absent`: a member does not run, or has no link where it needs one; `out`: it runs, but is not in a quorum; `uncounted`: the leader counts fewer voters, and a mesh hides which; `link`: a needed link is missing, troubled or seen by only one end; `members`: a member has a different list of members; `cut`: members cannot reach each other while another one reaches them; `unseen`: nothing is known about a member.',
  ),
  members: list(text).describe('The members that it concerns, as configured here.'),
  text: text.describe('A short description, such as `zk-2 absent`.'),
  since: time.describe('When this probe first saw the current occurrence of the problem.'),
});

/** The state of the ensemble as a part of every report. */
export const ensembleReportSchema = z
  .strictObject({
    verdict: oneOf(VERDICTS).describe(
      '`healthy`: every voter is in the quorum and every needed link is up; `degraded`: the quorum holds, and something is wrong; `broken`: there is no quorum; `unknown`: not enough is seen to decide.',
    ),
    summary: text.describe('How many voters are in the quorum, and how many failures it survives.'),
    size: nullableCount.describe('Voters.'),
    inQuorum: nullableCount.describe('Voters that are seen in the quorum; null if unknown.'),
    spare: nullableCount.describe(
      'How many more voters may fail before the quorum is lost; null if unknown, and without a quorum.',
    ),
    voters: list(
      z.strictObject({
        name: text.describe("The voter's name."),
        state: oneOf(VOTER_STATES).describe('Only `working` voters count toward the quorum.'),
      }),
    ).describe('The state of each voter that is known by name.'),
    troubles: list(trouble).describe('What is wrong or not seen, worst first; limited in number.'),
  })
  .describe(
    'The whole ensemble: from the links of this member and, with `--ask peers`, from the reports of the others.',
  );

const sight = oneOf(['up', 'troubled', 'none', 'unknown']);
const pair = z.tuple([text, text]);

const member = z.strictObject({
  name: text.describe("The member's configured name."),
  self: flag.describe('Whether it is this member.'),
  voter: flag.describe('False for a member without a vote.'),
  pod: nullableText.describe('Its pod, as its own probe names it; null without a report.'),
  probe: oneOf(['self', ...PEER_RESPONSE_KINDS]).describe(
    "The result of the request to the member's probe; `self` for the local member.",
  ),
  rttMs: ms.nullable().describe('Round-trip time of the answer.'),
  syncing: flag.describe('Whether the member or its leader reports that it is still syncing.'),
  report: z
    .strictObject({
      schema: oneOf(['same', 'other']).describe(
        '`other`: from a probe of another release, which may not be fully understood.',
      ),
      role: oneOf(MEMBER_ROLES).describe('The role that the member reports.'),
      inQuorum: nullableFlag.describe('Whether the member is in a quorum; null if unknown.'),
      ready: nullableFlag.describe('Whether the member is ready; null if unknown.'),
      verdict: oneOf(VERDICTS).describe("The verdict of the member's own report."),
      votes: nullableCount.describe('Voters linked with it, including itself; null: unknown.'),
      size: nullableCount.describe('Voters in its configuration.'),
      voters: list(text).nullable().describe("The member's own voter list; null if unknown."),
      fault: oneOf(SERVER_FAULTS)
        .nullable()
        .describe('Why its server does not work; null if no fault is reported.'),
    })
    .nullable()
    .describe('What its own probe reports; null if there is no report.'),
});

const link = z.strictObject({
  role: text.describe('The role of its port.'),
  between: pair.describe('The two members.'),
  sight: z.tuple([sight, sight]).describe('What each of them sees of the link.'),
  oneSided: flag.describe(
    'True if one member reports the link as up and the other has no such link.',
  ),
  need: oneOf(['needed', 'not-needed', 'unknown']).describe('Whether the two members need it.'),
});

/** What `scan --ensemble --json` prints and `/api/v1/ensemble` serves. */
export const ensembleDocumentSchema = z
  .strictObject({
    schemaVersion: z
      .literal(1)
      .describe(
        'Increases when a field changes its meaning or is removed, not when fields or values are added.',
      ),
    ...ensembleReportSchema.shape,
    at: time.describe("When this member's own report was made."),
    asked: flag.describe("Whether the other members' probes were asked."),
    quorum: z.strictObject({
      size: nullableCount.describe('Voters.'),
      majority: nullableCount.describe('Voters needed for a quorum.'),
    }),
    roles: list(text).describe('Roles of the ports between members.'),
    members: list(member),
    links: list(link).describe(
      "One entry for each pair of members and port role. Above 64 members, only the local member's links are listed.",
    ),
    leaders: list(text).describe('Members that lead, by their own reports.'),
    reaches: list(
      z.strictObject({
        from: text.describe('The member that reports it.'),
        to: text.describe('The member that it sends to.'),
        reach: oneOf(REACHES).describe("As in that member's report (`peers[].reach`)."),
      }),
    ).describe(
      'The reachability that each member reports. The list is empty unless some member is unreachable.',
    ),
    mismatches: list(
      z.strictObject({
        name: text.describe('The member.'),
        more: list(text).describe('Names that only the other member lists.'),
        fewer: list(text).describe('Names that only the local member lists.'),
      }),
    ).describe('Members whose list of members differs from the one here.'),
  })
  .meta({ title: 'quorum-probe state of the ensemble' });
