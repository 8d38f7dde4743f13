import * as z from 'zod';
import { ensembleDocumentSchema } from '../../../common/model/ensemble-schema.ts';
import { MESH_KINDS } from '../../../common/model/link.ts';
import { reportSchema } from '../../../common/model/report-schema.ts';
import { type Immutable, REPLICATION_ROLES } from '../../../common/model/vocabulary.ts';
import { SEVERITIES } from '../../../common/problems/severity.ts';
import {
  getEffect,
  joinSentences,
  mergeNotes,
  STEP_ACTIONS,
  STEP_EFFECTS,
  type Steps,
} from '../../../common/problems/steps.ts';

const text = z.string();
const nullableText = text.nullable();
const texts = z.array(text);

const step = z.strictObject({
  text: text.describe('What to do.'),
  action: z.enum(STEP_ACTIONS).describe('The kind of step. Later releases can add kinds.'),
  effect: z.enum(STEP_EFFECTS).describe('What the step changes.'),
  pods: texts.optional().describe('The pods on which the step acts, if they are known.'),
  commands: texts.optional().describe('The shell commands that carry out the step.'),
});

const cause = z.strictObject({
  code: text.describe(
    'The stable identifier of the problem, such as `no-quorum`, `member-down` or `oom-killed`. See RUNBOOK.md and DIAGNOSE.md for the codes. A profile can define further codes for errors in server logs.',
  ),
  severity: z
    .enum(SEVERITIES)
    .describe(
      'How serious the problem is. A problem with the severity `info` does not affect the `health` field.',
    ),
  certainty: z
    .enum(['suspected', 'confirmed'])
    .describe(
      'The value is `suspected` if the evidence allows another explanation, and `confirmed` otherwise.',
    ),
  members: texts.describe(
    'The names of the affected pods. The list is empty for a problem in another Kubernetes object, such as a Service.',
  ),
  follows: z
    .boolean()
    .describe(
      'True if this problem is most likely a symptom of a problem that is listed before it.',
    ),
  headline: text.describe(
    'A short description of the problem for the first line of the text output.',
  ),
  summary: text.describe('A description of the problem that `diagnose` observed.'),
  cause: text.describe('The most likely reason for the problem.'),
  remedy: text.describe('The sentences of `steps` as one paragraph.'),
  steps: z
    .array(step)
    .describe('The steps that an operator should take to fix the problem, in order.'),
  commands: texts
    .optional()
    .describe(
      'The shell commands of `steps`, in order, except for one that restores the update strategy after the repair. A step without a command can come first, so read `steps` before you run them. Run only those of one cause, and then run `diagnose` again.',
    ),
  independent: z
    .literal(true)
    .optional()
    .describe(
      'Present for a later problem whose remedy you may follow without resolving the first one, because it has direct evidence and changes no data.',
    ),
  evidence: texts.describe(
    'The sockets, log lines and other facts that show the problem. Each entry names the pod or object that it comes from.',
  ),
});

const member = z.strictObject({
  name: text.describe("The pod's name."),
  addresses: texts.describe("The pod's addresses."),
  node: nullableText.describe(
    'The name of the node that runs the pod, or null if the node is unknown.',
  ),
  phase: text.describe(
    'The pod phase that Kubernetes reports, or `Absent` if the pod does not exist.',
  ),
  ready: z
    .boolean()
    .nullable()
    .describe('Whether the pod is Ready according to Kubernetes, or null if that is unknown.'),
  restarts: z.int().nonnegative().describe('The total restart count of all containers in the pod.'),
  troubles: texts.describe(
    'The name and reason of each waiting or terminated container, such as `server: CrashLoopBackOff`.',
  ),
  observations: texts.describe(
    "For a failing member without a confirmed cause: its containers' states, its newest warning event and the last lines of its log. The list is empty for other members.",
  ),
  voters: texts
    .nullable()
    .describe(
      'The pod names of the voting members according to this member, or null if its member list is unknown.',
    ),
  dataRole: z
    .enum(REPLICATION_ROLES)
    .optional()
    .describe(
      "The role of the pod's data server, if that server replicates outside the quorum and its role is known.",
    ),
  seenBy: z
    .enum(['tables', 'probe', 'nothing'])
    .describe(
      "The source of the member's state: `tables` for the pod's /proc/net/tcp tables, `probe` for its quorum-probe sidecar, or `nothing` if neither could be read.",
    ),
  probe: reportSchema
    .pick({ verdict: true, role: true, inQuorum: true })
    .nullable()
    .describe(
      "The state that the pod's quorum-probe sidecar reports, or null if there is no sidecar or it did not respond.",
    ),
  unread: nullableText.describe(
    "The reason why one of the two snapshots of the pod's sockets failed, or null if both succeeded.",
  ),
  container: nullableText.describe(
    "The container in which the pod's sockets were read, or null if they could not be read.",
  ),
  report: reportSchema
    .nullable()
    .describe(
      "The evaluation of this member, in the JSON format of the `scan` command. The value is null if the pod's sockets could not be read.",
    ),
});

const path = z.strictObject({
  between: z
    .tuple([text, text])
    .describe('The names of the two pods at the ends of this network path.'),
  kind: z
    .enum(['connected', 'one-way', 'cut', 'half-open', 'not-connected', 'unknown'])
    .describe(
      '`connected`: a connection is up at both ends; `one-way`: packets are lost in one direction; `cut`: packets are lost in both directions; `half-open`: only one end has the connection; `not-connected`; `unknown`: the ends cannot be compared.',
    ),
  lost: z
    .strictObject({
      from: text.describe('The member whose outgoing packets are lost.'),
      to: text.describe('The member that does not receive the packets.'),
    })
    .nullable()
    .describe('The direction in which packets are lost if `kind` is `one-way`, or null otherwise.'),
  otherArrives: z
    .boolean()
    .describe(
      'True if packets are lost in one direction (`kind` is `one-way`) and are known to arrive in the opposite direction.',
    ),
  reason: text.describe(
    'The reason why the state of the network path is `unknown`. The text is empty for all other states.',
  ),
  evidence: texts.describe(
    'The sockets on both members that show the packet loss or the half-open connection.',
  ),
});

/** The output format of `diagnose --json`. */
export const diagnosisSchema = z
  .strictObject({
    schemaVersion: z
      .literal(1)
      .describe(
        'The version of this output format. The version increases if a field changes its meaning or is removed.',
      ),
    at: z.iso.datetime().describe('The time at which `diagnose` started to collect data.'),
    target: text.describe(
      'The StatefulSet, pods or log file that was diagnosed, in command-line syntax, such as `statefulset/NAME`.',
    ),
    namespace: nullableText.describe('The namespace of the pods, or null if it is unknown.'),
    health: z
      .enum(['healthy', 'not-healthy', 'unknown'])
      .describe(
        'The overall result. The value is `healthy` only if the sockets of every member were read twice and no fault was found. The exit code is 0 for `healthy`, 1 for `not-healthy` and 2 for `unknown`.',
      ),
    summary: text.describe(
      'A one-line summary of the diagnosis, which the text output prints after the health label.',
    ),
    profile: z.strictObject({
      name: text.describe(
        'The name of the profile, which identifies the system that the pods run.',
      ),
      by: text.describe(
        'How the system was identified, for example by a container image or by `--profile`.',
      ),
    }),
    size: z.strictObject({
      members: z
        .int()
        .positive()
        .nullable()
        .describe('The number of members in the ensemble, or null if it is unknown.'),
      by: text.describe(
        'The source of the member count, such as the replicas of a StatefulSet, or the reason why the count is unknown.',
      ),
    }),
    mesh: z.enum(MESH_KINDS).describe('The service mesh of the pods.'),
    causes: z
      .array(cause)
      .describe('The problems that were found, with root causes before their symptoms.'),
    members: z.array(member),
    paths: z
      .array(path)
      .describe(
        'The state of the network between each pair of members whose sockets were read twice.',
      ),
    ensemble: ensembleDocumentSchema
      .nullable()
      .describe(
        "The combined quorum state of all members, in the JSON format of `scan --ensemble`. The value is null if no member's sockets could be evaluated.",
      ),
    gaps: texts.describe(
      'One message for each piece of data that could not be collected, such as a log that RBAC forbids reading.',
    ),
  })
  .meta({ title: 'quorum-probe diagnosis of an ensemble' });

/** The result of the `diagnose` command. `diagnosisSchema` describes each field. */
export type EnsembleDiagnosis = Immutable<z.infer<typeof diagnosisSchema>>;
export type Health = EnsembleDiagnosis['health'];
/** One member's Kubernetes pod status and quorum state in the result of `diagnose`. */
export type DiagnosedMember = EnsembleDiagnosis['members'][number];
/** The state of the network between two members. */
export type NetworkPath = EnsembleDiagnosis['paths'][number];
/** A problem that `diagnose` found, with the affected members, the likely reason and the fix. */
export type ReportedProblem = EnsembleDiagnosis['causes'][number];
/** The same problem during the analysis, while its remedy is only a list of steps. */
export type DiagnosedProblem = Omit<ReportedProblem, 'remedy' | 'commands' | 'steps'> & {
  readonly steps: Steps;
};

/** Adds the forms of the remedy that the JSON output has. */
export function reportProblem({
  steps: all,
  independent,
  evidence,
  ...problem
}: DiagnosedProblem): ReportedProblem {
  const steps = mergeNotes(all);
  // A script that runs the commands in a row must not let the controller replace pods before the ensemble is healthy.
  const commands = steps.flatMap((one) =>
    one.action === 'resume-updates' ? [] : (one.commands ?? []),
  );
  return {
    ...problem,
    remedy: joinSentences(steps),
    steps: steps.map((one) => ({
      text: one.text,
      action: one.action,
      effect: getEffect(one),
      ...(one.pods && one.pods.length > 0 && { pods: one.pods }),
      ...(one.commands && { commands: one.commands }),
    })),
    ...(commands.length > 0 && { commands }),
    ...(independent && { independent }),
    evidence,
  };
}
