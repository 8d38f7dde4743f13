import * as z from 'zod';
import { stepsSchema } from './step-schema.ts';
import type { Immutable } from './vocabulary.ts';

const nonEmpty = z.string('must be a string').trim().min(1, 'must not be empty');
const text = nonEmpty.max(2_000);
/** A whole repair, including the commands of its steps. */
const repairText = nonEmpty.max(12_000);
const flag = z.boolean('must be true or false').optional();

const pattern = z
  .string('must be a regular expression')
  .min(1, 'must be a non-empty regular expression')
  .max(2_000)
  .refine(isValidPattern, 'is not a valid JavaScript regular expression');

function isValidPattern(source: string): boolean {
  try {
    new RegExp(source);
    return true;
  } catch {
    return false;
  }
}

const rebuildSchema = z
  .strictObject(
    {
      before: text.optional().describe('Sentences that say what to rule out first.'),
      quorumCheck: text
        .optional()
        .describe(
          'A clause that says how to see that there is a quorum. It is required with steps.',
        ),
      steps: repairText
        .optional()
        .describe(
          'How to repair one member while the others have a quorum. The text continues a sentence, so it starts in lowercase. Without steps, `diagnose` advises a backup and prints recovery in every state.',
        ),
      stepsWithoutQuorum: repairText
        .optional()
        .describe('The same for an ensemble without a quorum, if the steps differ.'),
      recovery: text.describe(
        "Sentences that name the system's own procedure for the case that no member has intact data.",
      ),
    },
    'must be a mapping with the keys quorumCheck, steps and recovery',
  )
  .refine(
    ({ quorumCheck, steps, stepsWithoutQuorum }) =>
      steps === undefined
        ? quorumCheck === undefined && stepsWithoutQuorum === undefined
        : quorumCheck !== undefined,
    'must have both quorumCheck and steps, or only before and recovery',
  )
  .describe(
    "Set this if the repair discards a member's data. `diagnose` then builds the steps that are safe in the ensemble's present state from these parts, and prints them instead of `remedy`.",
  );

export const logSignatureSchema = z.strictObject(
  {
    code: z
      .string()
      .regex(
        /^[a-z][a-z0-9-]{0,62}$/,
        'must start with a letter and consist of at most 63 lowercase letters, digits and dashes',
      )
      .describe(
        'The identifier that `quorum-probe diagnose` prints for this problem, such as disk-full.',
      ),
    pattern: pattern.describe('A regular expression that matches one log line.'),
    context: pattern
      .optional()
      .describe('If set, this expression must also match the same line or the line before it.'),
    after: pattern
      .optional()
      .describe(
        'If set, this expression must match an earlier line since the server last started or joined the cluster.',
      ),
    unless: pattern
      .optional()
      .describe('If set, a line that also matches this expression is ignored.'),
    until: pattern
      .optional()
      .describe(
        'If set, a later line that matches this expression resolves the error. If symptom and persistent are also true, the signature describes an outage, such as a lost quorum. Only this expression then resolves it, every other error is reported first, and only --log reports it.',
      ),
    subject: pattern
      .optional()
      .describe(
        'If set, this expression matches at the start of the name that a line is about, such as a host name. A line about another name does not resolve the error.',
      ),
    repeats: z
      .strictObject(
        {
          lines: z
            .int('must be a whole number')
            .min(2)
            .max(1_000)
            .describe('The least number of matching lines.'),
          seconds: z
            .number('must be a number')
            .positive()
            .optional()
            .describe('The least time between the first and the last of them.'),
        },
        'must be a mapping with the key lines',
      )
      .optional()
      .describe(
        'Set this for a line that a healthy server also logs briefly. The signature then needs this many lines since the last start or join, at most five minutes apart, and spread over this many seconds if they have timestamps. Lines with the same subject count once.',
      ),
    title: text.describe(
      'A short clause that names the problem in the first line of the diagnosis, such as "the data volume is full".',
    ),
    cause: text.describe('Why the server logs this line.'),
    remedy: repairText.describe('How to fix the problem.'),
    steps: stepsSchema
      .optional()
      .describe(
        'The remedy as a list of steps. If this is set, `diagnose` and `explain` print the steps instead of remedy and rebuild.',
      ),
    rebuild: rebuildSchema.optional(),
    changesData: flag.describe(
      "Set this to true if the remedy writes, moves or deletes a member's data. `diagnose` then advises checking a recent change first, and withholds the remedy if the cause is not confirmed or if the members share a volume.",
    ),
    onlyWhileOut: flag.describe(
      'Ignore the line while the member is in the cluster, because healthy members also log it.',
    ),
    symptom: flag.describe(
      'Set this to true if the log line can result from a fault elsewhere. Every other cause is then reported first.',
    ),
    persistent: flag.describe(
      'Set this to true for a symptom that contact with the leader does not resolve, or for another error that remains when a running member joins again.',
    ),
    loggedOnce: flag.describe(
      'Set this to true if each line of a persistent symptom is a new occurrence, even without a recovery in between. --log warns of such a symptom after it has ended, if it occurred three times in the last ten minutes of the log.',
    ),
    suspected: flag.describe(
      'Set this to true if the line does not prove the cause, for example because the healthy side of a conflict also logs it.',
    ),
    advisory: flag.describe(
      'Set this to true for a problem that a member can have while it is in the cluster, such as a refused client. --log reports it as a warning in addition to any error, until the server restarts.',
    ),
    notice: flag.describe(
      'Set this to true if a healthy single server also logs the line. Every error is then reported first.',
    ),
  },
  'must be a mapping with the keys code, pattern, title, cause and remedy',
);

export const logRulesSchema = z
  .strictObject(
    {
      started: pattern.optional().describe('Matches a line that the server logs when it starts.'),
      running: pattern
        .optional()
        .describe(
          'Matches a line that shows that the server has finished starting. Errors of earlier runs are treated as resolved.',
        ),
      joined: pattern
        .optional()
        .describe(
          'Matches a log line that shows that the member has joined the cluster. Errors before that line are treated as resolved.',
        ),
      startsAlone: pattern
        .optional()
        .describe(
          'Matches a line that shows that the server has given up joining, and starts a cluster of its own. In that run, only peerJoined then shows a join.',
        ),
      peerJoined: pattern
        .optional()
        .describe('Matches a line that shows that a peer has joined a server that started alone.'),
      reachedLeader: pattern
        .optional()
        .describe(
          'Matches a log line that shows contact with the leader. Earlier errors that are marked as symptom are treated as resolved.',
        ),
      left: pattern
        .optional()
        .describe('Matches a line that shows that the member is out of the cluster.'),
      diverged: pattern
        .optional()
        .describe(
          "Matches a line that shows that the member's data differs from the leader's. `diagnose` also searches the logs of serving members for it.",
        ),
      signatures: z
        .array(logSignatureSchema)
        .max(200)
        .describe('Known errors. If several match, the first one in this list is reported.'),
    },
    'must be a mapping with the key "signatures"',
  )
  .describe(
    "The patterns with which `quorum-probe diagnose` recognizes known problems in the server's log.",
  );

/** A log pattern with the cause and the remedy that it indicates. */
export type LogSignature = Immutable<z.infer<typeof logSignatureSchema>>;
export type LogRules = Immutable<z.infer<typeof logRulesSchema>>;

/** Returns whether a signature shows only that the cluster does not serve, and not why. */
export function isOutage({ symptom, persistent, until }: LogSignature): boolean {
  return symptom === true && persistent === true && until !== undefined;
}
