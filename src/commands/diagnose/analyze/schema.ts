import * as z from 'zod';
import { ensembleDocumentSchema } from '../../../model/ensemble-schema.ts';
import { MESH_KINDS } from '../../../model/link.ts';
import { reportSchema } from '../../../model/report-schema.ts';
import { type Immutable, SEVERITIES } from '../../../model/vocabulary.ts';

const text = z.string();
const nullableText = text.nullable();
const texts = z.array(text);

const cause = z.strictObject({
  code: text.describe(
    'A finding code, the code of a log signature, or one of the codes that DIAGNOSE.md lists, such as `member-down` or `oom-killed`.',
  ),
  severity: z.enum(SEVERITIES).describe('`info` does not affect the health.'),
  certainty: z
    .enum(['suspected', 'confirmed'])
    .describe('`suspected` if another explanation is possible.'),
  members: texts.describe('The affected members; empty for Kubernetes objects.'),
  follows: z.boolean().describe('Whether it most likely follows from an earlier cause.'),
  headline: text.describe('A short phrase for the first line.'),
  summary: text.describe('The observation.'),
  cause: text.describe('The most likely reason.'),
  remedy: text.describe('What to do.'),
  evidence: texts.describe(
    'Socket rows, log lines and other facts, each with the name of its pod.',
  ),
});

const member = z.strictObject({
  name: text.describe("The pod's name."),
  addresses: texts.describe("The pod's addresses."),
  node: nullableText.describe('The node of the pod; null if unknown.'),
  phase: text.describe('As Kubernetes reports it; `Absent` if there is no such pod.'),
  ready: z.boolean().nullable().describe('As Kubernetes reports it; null if unknown.'),
  restarts: z.int().nonnegative().describe('Restarts of all its containers.'),
  troubles: texts.describe('Why containers are waiting or have ended.'),
  voters: texts
    .nullable()
    .describe("The pods that vote according to this member's own list; null if it is unknown."),
  seenBy: z
    .enum(['tables', 'probe', 'nothing'])
    .describe('The source of its state: its socket tables, its installed probe, or nothing.'),
  probe: reportSchema
    .pick({ verdict: true, role: true, inQuorum: true })
    .nullable()
    .describe('What the probe in the pod reports; null if there is no probe or no response.'),
  unread: nullableText.describe('Why it was not read twice; null if it was.'),
  container: nullableText.describe('The container that it was read in; null if none.'),
  report: reportSchema
    .nullable()
    .describe('The same report as that of `scan`; null if its tables were not read.'),
});

const path = z.strictObject({
  between: z.tuple([text, text]).describe('The two members.'),
  kind: z
    .enum(['connected', 'one-way', 'cut', 'half-open', 'not-connected', 'unknown'])
    .describe(
      '`connected`: a connection is up at both ends; `one-way`: packets are lost in one direction; `cut`: packets are lost in both directions; `half-open`: only one end has the connection; `not-connected`; `unknown`: the ends cannot be compared.',
    ),
  lost: z
    .strictObject({
      from: text.describe('The member that sends.'),
      to: text.describe('The member that does not receive the packets.'),
    })
    .nullable()
    .describe('The direction of a `one-way` path that loses packets; null otherwise.'),
  otherArrives: z
    .boolean()
    .describe('Whether packets arrive in the other direction of a `one-way` path.'),
  reason: text.describe('Why it is unknown; empty otherwise.'),
  evidence: texts.describe('The rows of both ends that show it.'),
});

/** The output format of `diagnose --json`. */
export const diagnosisSchema = z
  .strictObject({
    schemaVersion: z
      .literal(1)
      .describe('Increases when a field changes its meaning or is removed.'),
    at: z.iso.datetime().describe('When the reading began.'),
    target: text.describe('The target from the command line.'),
    namespace: nullableText.describe('null if unknown.'),
    health: z
      .enum(['healthy', 'not-healthy', 'unknown'])
      .describe(
        '`healthy` only if every member was read twice and nothing is wrong; exit codes 0, 1 and 2.',
      ),
    summary: text.describe('The first line, without the health label.'),
    profile: z.strictObject({
      name: text.describe('The system.'),
      by: text.describe('How it was recognized.'),
    }),
    size: z.strictObject({
      members: z.int().positive().nullable().describe('null if unknown.'),
      by: text.describe('Where the number comes from, or why it is unknown.'),
    }),
    mesh: z.enum(MESH_KINDS).describe('The service mesh of the pods.'),
    causes: z.array(cause).describe('The most important one first.'),
    members: z.array(member),
    paths: z
      .array(path)
      .describe('The path between each pair of members whose tables were read twice.'),
    ensemble: ensembleDocumentSchema
      .nullable()
      .describe('The same as in `scan --ensemble`; null if no socket table could be read.'),
    gaps: texts.describe('What could not be read, one line each.'),
  })
  .meta({ title: 'quorum-probe diagnosis of an ensemble' });

/** The diagnosis of a whole ensemble. The schema describes each field. */
export type EnsembleDiagnosis = Immutable<z.infer<typeof diagnosisSchema>>;
export type Health = EnsembleDiagnosis['health'];
/** One member's pod status and report. */
export type DiagnosedMember = EnsembleDiagnosis['members'][number];
/** The state of the network between two members. */
export type NetworkPath = EnsembleDiagnosis['paths'][number];
/** A problem of one or more members, with its remedy. */
export type Cause = EnsembleDiagnosis['causes'][number];
