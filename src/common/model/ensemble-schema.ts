import * as z from 'zod';
import { PEER_RESPONSE_KINDS } from './evidence.ts';
import {
  HEALTH_VERDICTS,
  MEMBER_ROLES,
  PEER_REACHABILITY_STATES,
  SERVER_FAULTS,
  VOTER_STATES,
} from './vocabulary.ts';

const oneOf = z.enum;
const list = z.array;
const text = z.string();
const nullableText = text.nullable();
const ms = z.number().nonnegative();
const flag = z.boolean();
const nullableFlag = flag.nullable();
const time = z.iso.datetime();
const nullableCount = z.int().nonnegative().nullable();

const problem = z.strictObject({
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
    'The type of problem. `leaders`: more than one member claims to be the leader. `absent`: a member is not running or lacks a required connection. `out`: a member is running but is not in a quorum. `uncounted`: the leader is missing voters, and a service mesh hides which ones. `link`: a required connection is missing, unhealthy or reported by only one end. `members`: a member has a different member list. `cut`: some members cannot reach each other, although a third member reaches them. `unseen`: nothing is known about a member.',
  ),
  members: list(text).describe(
    'The affected members, named as in the configuration of the reporting sidecar.',
  ),
  text: text.describe('A short description, such as `zk-2 absent`.'),
  since: time.describe(
    'When the reporting sidecar first saw the current occurrence of the problem.',
  ),
});

/** The `ensemble` field of a report, which summarizes the health of the whole cluster. */
export const ensembleReportSchema = z
  .strictObject({
    verdict: oneOf(HEALTH_VERDICTS).describe(
      'The health of the whole cluster. `healthy`: every voter is in the quorum and every required connection is up. `degraded`: the cluster has a quorum but also a problem. `broken`: the cluster has no quorum. `unknown`: there is too little evidence.',
    ),
    summary: text.describe(
      'A line of text that states how many voters are in the quorum and how many more can fail.',
    ),
    size: nullableCount.describe('The number of voting members; null if unknown.'),
    inQuorum: nullableCount.describe(
      'The number of voting members that are known to be in the quorum; null if unknown.',
    ),
    spare: nullableCount.describe(
      'How many more voters may fail before the quorum is lost; null if the number is unknown or there is no quorum.',
    ),
    voters: list(
      z.strictObject({
        name: text.describe("The voter's name."),
        state: oneOf(VOTER_STATES).describe(
          "The voter's state. Only `working` voters count toward the quorum.",
        ),
        stopping: z
          .literal(true)
          .optional()
          .describe("Present if another member's sidecar has announced that this voter will stop."),
        unconfirmed: z
          .literal(true)
          .optional()
          .describe(
            "Present if only connections show that this voter works, although other voters' sidecars report.",
          ),
      }),
    ).describe('The state of each voter that is known by name.'),
    troubles: list(problem).describe(
      "The cluster's problems, including members whose state is unknown, with the most severe first. A long list is truncated.",
    ),
  })
  .describe(
    "The health of the whole cluster, derived from the local member's connections and, with `--ask peers`, from the reports of the other members' sidecars.",
  );

const connectionState = oneOf(['up', 'troubled', 'none', 'unknown']);
const pair = z.tuple([text, text]);

const member = z.strictObject({
  name: text.describe("The member's configured name."),
  self: flag.describe('True for the member whose sidecar produced this document.'),
  voter: flag.describe(
    'Whether the member counts toward the majority; false for observers and replicas.',
  ),
  pod: nullableText.describe(
    "The pod name that the member's sidecar reports; null if no report was received.",
  ),
  probe: oneOf(['self', ...PEER_RESPONSE_KINDS]).describe(
    "The result of the request to the member's quorum-probe sidecar; `self` for the local member.",
  ),
  rttMs: ms
    .nullable()
    .describe("The round-trip time of the request to the member's sidecar, in milliseconds."),
  syncing: flag.describe('Whether the member or its leader reports that it is still syncing.'),
  report: z
    .strictObject({
      schema: oneOf(['same', 'other']).describe(
        'Whether the report has the same schema version as the local sidecar. With `other`, some fields may not be understood.',
      ),
      role: oneOf(MEMBER_ROLES).describe('The role that the member reports.'),
      inQuorum: nullableFlag.describe('Whether the member is in a quorum; null if unknown.'),
      ready: nullableFlag.describe('Whether the member is ready; null if unknown.'),
      verdict: oneOf(HEALTH_VERDICTS).describe(
        "The overall health that the member's own sidecar reports.",
      ),
      votes: nullableCount.describe(
        'The number of voters connected to the member, including the member itself; null if unknown.',
      ),
      size: nullableCount.describe("The number of voters in the member's own configuration."),
      voters: list(text).nullable().describe("The member's own voter list; null if unknown."),
      fault: oneOf(SERVER_FAULTS)
        .nullable()
        .describe("Why the member's server does not work; null if no fault is reported."),
    })
    .nullable()
    .describe("The report from the member's own sidecar; null if no report was received."),
});

const link = z.strictObject({
  role: text.describe('The purpose of the port that the connection uses, such as `election`.'),
  between: pair.describe('The names of the members at the two ends of the connection.'),
  sight: z
    .tuple([connectionState, connectionState])
    .describe(
      'The state of the connection as each of the two members reports it, in the order of `between`.',
    ),
  oneSided: flag.describe(
    'True if one member reports the connection as up and the other has no such connection.',
  ),
  need: oneOf(['needed', 'not-needed', 'unknown']).describe(
    'Whether a healthy cluster requires a connection between these two members.',
  ),
});

/**
 * The schema of the cluster-wide status document that `scan --ensemble --json` prints and
 * `/api/v1/ensemble` serves.
 */
export const ensembleDocumentSchema = z
  .strictObject({
    schemaVersion: z
      .literal(1)
      .describe(
        'Increases when a field changes its meaning or is removed, not when fields or values are added.',
      ),
    ...ensembleReportSchema.shape,
    at: time.describe("When this member's own report was made."),
    asked: flag.describe("Whether reports were requested from the other members' sidecars."),
    quorum: z.strictObject({
      size: nullableCount.describe('The number of voting members; null if unknown.'),
      majority: nullableCount.describe('The number of voting members that a quorum requires.'),
    }),
    roles: list(text).describe(
      'The names of the ports on which members connect to each other, such as `election`.',
    ),
    members: list(member),
    links: list(link).describe(
      "The connections between members, with one entry for each pair of members and each kind of port. Above 64 members, only the local member's connections are listed.",
    ),
    leaders: list(text).describe('The members that report themselves as the leader.'),
    reaches: list(
      z.strictObject({
        from: text.describe('The member that reports whether it can reach `to`.'),
        to: text.describe('The member that `from` tries to reach.'),
        reach: oneOf(PEER_REACHABILITY_STATES).describe(
          'Whether `from` can reach `to`. The values are those of `peers[].reach` in a report.',
        ),
      }),
    ).describe(
      'The reachability that each member reports. The list is empty unless some member is unreachable.',
    ),
    mismatches: list(
      z.strictObject({
        name: text.describe('The name of the member that has a different member list.'),
        more: list(text).describe('Names that only the other member lists.'),
        fewer: list(text).describe('Names that only the local member lists.'),
      }),
    ).describe('The members whose member list differs from that of the local member.'),
  })
  .meta({ title: 'quorum-probe state of the ensemble' });
