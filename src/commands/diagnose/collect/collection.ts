import * as z from 'zod';
import {
  address,
  count,
  envoyAnswer,
  lines,
  memberReport,
  srvrAnswer,
  words,
} from '../../../model/evidence-schema.ts';
import { type Immutable, SEVERITIES } from '../../../model/vocabulary.ts';

/** Grows when a folder of an earlier release can no longer be read. */
export const FOLDER_VERSION = 1;

/** Also the name of a folder: nothing that leads out of it. */
const podName = z.string().regex(/^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/);

/** The files of one read, by their names below `/proc`. */
export const PROC_FILES = ['net/tcp', 'net/tcp6', 'net/snmp', 'net/netstat', 'version'] as const;
export type ProcFile = (typeof PROC_FILES)[number];

const savedFile = z.strictObject({ bytes: count, sha256: z.string().regex(/^[0-9a-f]{64}$/) });
export type SavedFile = z.infer<typeof savedFile>;

/** Times are milliseconds of one steady clock. */
const successfulRead = z.strictObject({
  kind: z.literal('read'),
  startMs: z.number().nonnegative(),
  endMs: z.number().nonnegative(),
  /** Wall-clock time at its end. */
  at: z.iso.datetime(),
  /** The container in which it was read. */
  container: words,
  files: z.partialRecord(z.enum(PROC_FILES), savedFile),
});

const failedRead = z.strictObject({
  kind: z.literal('failed'),
  /**
   * `not-running`: by Kubernetes' own word nothing of it runs that could be read; `forbidden`: the right to is missing.
   */
  why: z.enum(['not-running', 'forbidden', 'unreadable']),
  reason: words,
});
type FailedRead = Immutable<z.infer<typeof failedRead>>;
export type ReadFailure = FailedRead['why'];

const read = z.discriminatedUnion('kind', [successfulRead, failedRead]);
export type SavedRead = z.infer<typeof read>;

/** What one read of a pod's network namespace brought. */
export type PodRead =
  | (Omit<Immutable<z.infer<typeof successfulRead>>, 'files'> & {
      /** The texts as the kernel printed them; a file that could not be had is left out. */
      readonly files: ReadonlyMap<ProcFile, Buffer>;
    })
  | FailedRead;

/** What Kubernetes says of a pod. */
const facts = z.strictObject({
  name: podName,
  addresses: z.array(address).max(8),
  node: words.nullable(),
  hostNetwork: z.boolean(),
  /** `Running` and the other phases; `Absent` where there is no such pod. */
  phase: words,
  ready: z.boolean().nullable(),
  /** Why containers wait or ended, such as `server: CrashLoopBackOff`. */
  troubles: lines,
  /** Restarts of all containers. */
  restarts: count,
});
export type PodFacts = Immutable<z.infer<typeof facts>>;

const pod = z.strictObject({
  facts,
  reads: z.tuple([read, read]),
  srvr: srvrAnswer.nullable(),
  envoy: envoyAnswer.nullable(),
  report: memberReport.nullable(),
});

/** Everything that was got from one pod; `null` for whoever was not asked or gave no answer. */
export type CollectedPod = Omit<Immutable<z.infer<typeof pod>>, 'reads'> & {
  readonly reads: readonly [PodRead, PodRead];
};

/** Something of the surroundings that a person should know, and what to do. */
const resourceFinding = z.strictObject({
  code: words,
  severity: z.enum(SEVERITIES),
  /** A short phrase for the first line. */
  headline: words,
  summary: words,
  evidence: lines,
  cause: words,
  remedy: words,
});
export type ResourceFinding = Immutable<z.infer<typeof resourceFinding>>;

const unknown = z.strictObject({ kind: z.literal('unknown'), reason: words });

/** Which system it is, and by what that is known. */
const system = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('known'),
    name: words,
    by: words,
    /** By role, as `--ports` takes them, where the pods show that they are not the profile's. */
    ports: words.optional(),
  }),
  unknown,
]);
export type DetectedProfile = Immutable<z.infer<typeof system>>;

/** How many members there are, and who says so. */
const size = z.discriminatedUnion('kind', [
  z.strictObject({ kind: z.literal('known'), members: z.int().min(1).max(1_024), by: words }),
  unknown,
]);
export type EnsembleSize = Immutable<z.infer<typeof size>>;

/** As much of `collection.json` as every release writes. */
export const savedVersionSchema = z.looseObject({ schemaVersion: z.int() });

/** Of all files of all reads: what a folder may make this program hold. */
const MAX_TOTAL_BYTES = 512 * 1024 * 1024;

const pods = z
  .array(pod)
  .min(1)
  .max(64)
  .refine((all) => new Set(all.map((one) => one.facts.name)).size === all.length, {
    error: 'a pod is named twice',
  })
  .refine(
    (all) => {
      const files = all.flatMap(({ reads }) =>
        reads.flatMap((one) => (one.kind === 'read' ? Object.values(one.files) : [])),
      );
      return files.reduce((sum, { bytes }) => sum + bytes, 0) <= MAX_TOTAL_BYTES;
    },
    { error: `the reads hold more than ${MAX_TOTAL_BYTES} bytes` },
  );

/** What `collection.json` of a saved folder holds. */
export const savedCollectionSchema = z.strictObject({
  schemaVersion: z.literal(FOLDER_VERSION),
  /** When it was begun. */
  at: z.iso.datetime(),
  /** As it was asked for, such as `statefulset/NAME`. */
  target: words,
  namespace: words.nullable(),
  profile: system,
  size,
  /** The members in their order, those without a pod included. */
  pods,
  surroundings: z.array(resourceFinding).max(64),
  /** One line for each thing that could not be had: a failure or a missing right. */
  gaps: lines,
});
export type SavedCollection = z.infer<typeof savedCollectionSchema>;

/** All that was got from a cluster about one ensemble, or read again from a folder. */
export type Collection = Immutable<Omit<SavedCollection, 'schemaVersion' | 'pods'>> & {
  readonly pods: readonly CollectedPod[];
  /** One line for each fault of a folder that is read again; a damaged folder is never healthy. */
  readonly damage: readonly string[];
};
