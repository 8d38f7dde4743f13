import * as z from 'zod';
import {
  addressSchema,
  countSchema,
  envoyResponseSchema,
  memberReportSchema,
  printableLinesSchema,
  printableTextSchema,
  srvrResponseSchema,
} from '../../../common/model/evidence-schema.ts';
import { serverStatusSchema } from '../../../common/model/server-status-schema.ts';
import { stepsSchema } from '../../../common/model/step-schema.ts';
import type { Immutable } from '../../../common/model/vocabulary.ts';
import { SEVERITIES } from '../../../common/problems/severity.ts';
import { changeHistorySchema } from './change-history.ts';
import { logResultSchema } from './log-result.ts';
import { reportedFindingsSchema } from './sidecar-findings.ts';
import { sidecarStateSchema } from './sidecar-state.ts';

/**
 * The format version of the folders that `diagnose --save` writes. Every saved folder must stay
 * readable, so a new field must be optional, have a default, or be filled in by `upgrade-folder.ts`.
 */
export const SAVED_FOLDER_FORMAT_VERSION = 1;

/** Pod names are used as folder names, so the pattern also prevents path traversal. */
const podName = z.string().regex(/^[a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?$/);

/** The files that are read in each pod, relative to `/proc`. */
export const PROC_FILES = ['net/tcp', 'net/tcp6', 'net/snmp', 'net/netstat', 'version'] as const;
export type ProcFile = (typeof PROC_FILES)[number];

const savedFile = z.strictObject({
  bytes: countSchema,
  sha256: z.string().regex(/^[0-9a-f]{64}$/),
});
export type SavedFileChecksum = z.infer<typeof savedFile>;

/**
 * The metadata of one successful snapshot of a pod's /proc files. `startMs` and `endMs` come from a
 * monotonic clock.
 */
const successfulRead = z.strictObject({
  kind: z.literal('read'),
  startMs: z.number().nonnegative(),
  endMs: z.number().nonnegative(),
  /** The wall-clock time at which `kubectl exec` finished reading the /proc files. */
  at: z.iso.datetime(),
  /** The container in which `kubectl exec` read the /proc files. */
  container: printableTextSchema,
  files: z.partialRecord(z.enum(PROC_FILES), savedFile),
});

const failedRead = z.strictObject({
  kind: z.literal('failed'),
  /**
   * `not-running` means that Kubernetes reports no running container. `forbidden` means that an
   * RBAC permission is missing.
   */
  why: z.enum(['not-running', 'forbidden', 'unreadable']),
  reason: printableTextSchema,
});
type FailedRead = Immutable<z.infer<typeof failedRead>>;
export type ProcReadFailureKind = FailedRead['why'];

const read = z.discriminatedUnion('kind', [successfulRead, failedRead]);
export type SavedProcSnapshot = z.infer<typeof read>;

/** The result of reading a pod's socket tables and counters once. */
export type PodProcSnapshot =
  | (Omit<Immutable<z.infer<typeof successfulRead>>, 'files'> & {
      /** The raw file contents. Files that could not be read are omitted. */
      readonly files: ReadonlyMap<ProcFile, Buffer>;
    })
  | FailedRead;

/** The pod's status as Kubernetes reports it. */
const facts = z.strictObject({
  name: podName,
  addresses: z.array(addressSchema).max(8),
  node: printableTextSchema.nullable(),
  /** The zone of the pod's node. It is missing if it is unknown. */
  zone: printableTextSchema.optional(),
  /** The name under which the headless Service publishes the pod. It is missing if that is not known. */
  dnsName: printableTextSchema.optional(),
  /** The pod's addresses that the headless Service publishes, if it leaves out the others. */
  publishedAddresses: z.array(addressSchema).max(8).optional(),
  hostNetwork: z.boolean(),
  /** The pod phase, or `Absent` if the pod does not exist. */
  phase: printableTextSchema,
  ready: z.boolean().nullable(),
  /** The reasons of waiting or terminated containers, such as `server: CrashLoopBackOff`. */
  troubles: printableLinesSchema,
  /** The total restart count of all containers. */
  restarts: countSchema,
});
export type PodStatusSummary = Immutable<z.infer<typeof facts>>;

const containerState = z.strictObject({
  name: printableTextSchema,
  role: z.enum(['server', 'sidecar', 'init']),
  /** Present if the container runs a second server, which holds the data that the voter watches. */
  isDataServer: z.literal(true).optional(),
  isRunning: z.boolean(),
  isReady: z.boolean(),
  /** Why the container is waiting or terminated, such as `CrashLoopBackOff`. Empty while it runs. */
  reason: printableTextSchema,
  message: printableTextSchema,
  /** The last termination. Null if there was none, or if the container has been running for a long time since. */
  lastExit: z
    .strictObject({
      reason: printableTextSchema,
      code: z.number(),
      message: printableTextSchema.optional(),
    })
    .nullable(),
  /** Present if the container runs and has a `lastExit`. */
  runs: z
    .strictObject({
      restarts: countSchema,
      uptimeMs: z.number().nullable(),
      lastRunMs: z.number().nullable(),
      /** True if the container has a liveness or startup probe, whose failure restarts it. */
      hasProbe: z.boolean(),
    })
    .optional(),
  memoryLimit: printableTextSchema.nullable(),
  /** The names of the Secrets that the container mounts or takes variables from. */
  secrets: printableLinesSchema.optional(),
  /** The last log lines of a failing container other than the server's. */
  logTail: printableLinesSchema.optional(),
});
export type ContainerState = Immutable<z.infer<typeof containerState>>;

export const MAX_VOLUMES = 32;

/** The Kubernetes status that explains why a pod is failing. */
const podDetails = z.strictObject({
  containers: z.array(containerState),
  isTerminating: z.boolean(),
  /** The time since the pod's creation. */
  ageMs: z.number().optional(),
  /** Present if the pod has a quorum-probe sidecar that the StatefulSet's template lacks. */
  admittedSidecar: z
    .strictObject({
      statefulSet: printableTextSchema,
      /** False if the pod is outdated, because an earlier template may have had the sidecar. */
      isConfirmed: z.boolean(),
      isRollingUpdatePending: z.boolean(),
      /** Present if the sidecar expects another number of members than the StatefulSet has replicas. */
      sizes: z.strictObject({ sidecar: countSchema, statefulSet: countSchema }).optional(),
      /** The Secrets of the sidecar's login that no other container of the pod refers to. */
      unusedSecrets: printableLinesSchema.optional(),
    })
    .optional(),
  /** The requests of the quorum-probe sidecar in a pod that has no node. */
  sidecarRequests: z
    .array(
      z.strictObject({
        resource: printableTextSchema,
        amount: printableTextSchema,
        /** True if the pod requests more than a member that has a node, but only because of the sidecar. */
        isOnlyGrowth: z.boolean(),
      }),
    )
    .optional(),
  /** The finalizers of a terminating pod. */
  finalizers: printableLinesSchema.optional(),
  /** The scheduler that a pod without a node waits for. */
  scheduler: printableTextSchema.optional(),
  /** If the StatefulSet has released the pod, the labels of its selector that the pod lacks. */
  missingLabels: printableLinesSchema.optional(),
  /** Present if the pod's manifests enable TLS between the members. */
  hasQuorumTls: z.literal(true).optional(),
  /** The writable mounts of the server's container whose storage outlives the pod. */
  volumes: z
    .array(z.strictObject({ source: printableTextSchema, path: printableTextSchema }))
    .max(MAX_VOLUMES)
    .optional(),
  /** The state of the pod's DNS resolver. It is checked only if the log shows a DNS error. */
  resolver: z
    .strictObject({
      /** The result of looking up a published name in the server's container. */
      lookup: z.enum(['resolved', 'failed', 'unknown']),
      /** False if the cluster's DNS Service has no ready pod, and null if that is unknown. */
      hasClusterDns: z.boolean().nullable(),
      /** The pod's DNS settings if they bypass the cluster's DNS. */
      ownSettings: printableTextSchema.nullable(),
    })
    .optional(),
  /** How many CFS periods the server's container has run in, and in how many it reached its CPU limit. */
  cpu: z
    .strictObject({
      limit: printableTextSchema,
      periods: countSchema,
      throttledPeriods: countSchema,
    })
    .optional(),
  /** How long the pod has been unready. Zero if it is ready. */
  unreadyMs: z.number(),
  /** Present if the pod's events and conditions are unknown, so that an empty `events` proves nothing. */
  areEventsUnread: z.literal(true).optional(),
  /** Present if a log that may explain the pod's failure could not be read. */
  isLogUnread: z.literal(true).optional(),
  /** The relevant events and pod conditions, newest first. */
  events: z.array(z.strictObject({ reason: printableTextSchema, message: printableTextSchema })),
});
export type PodFailureDetails = Immutable<z.infer<typeof podDetails>>;

/**
 * The status that the server in a pod reported, and whether its commits advanced while `diagnose`
 * polled it.
 */
const polledStatus = z.strictObject({
  status: serverStatusSchema,
  consecutive: countSchema,
  stalledMs: z.number().nonnegative(),
  /** True if the commit position advanced between two polls. */
  isCommitting: z.boolean(),
});

/**
 * Why a running server returned no status.
 * - `unavailable`: an RBAC permission is missing, or the server's release has no status request.
 * - `wants-credentials`: the server rejected a request that had neither a login nor TLS settings.
 * - `rejected`: the server rejected a request with the configured login and TLS settings.
 * - `failed`: the request failed in any other way.
 */
const statusGap = z.strictObject({
  kind: z.enum(['unavailable', 'wants-credentials', 'rejected', 'failed']),
  /** The cause, and what would remove it. */
  reason: printableTextSchema,
  /** Present if the server answered, and denied the configured login. */
  isLoginRejected: z.literal(true).optional(),
  /** Present if `--pod-login` was set, but gave no login. */
  isPodLoginMissing: z.literal(true).optional(),
  /** Present if the server does not listen on loopback, to which a port-forward connects. */
  isClosedOnLoopback: z.literal(true).optional(),
});

export const savedPodSchema = z.strictObject({
  facts,
  details: podDetails,
  log: logResultSchema.nullable().default(null),
  /** The log of the pod's separate data server. It is read only if that server fails, or is a replica that has not synced. */
  dataLog: logResultSchema.optional(),
  /** The log of the previous run of a server that keeps restarting. */
  exitLog: logResultSchema.optional(),
  /** The line in which the running server logged that its data differs from the leader's. */
  divergenceLine: printableTextSchema.optional(),
  server: polledStatus.nullable().default(null),
  statusGap: statusGap.optional(),
  /** The Secret from which `--pod-login` took a password that a server in this pod has rejected. */
  rejectedSecret: printableTextSchema.optional(),
  /** Present if the server returned its status before a later request failed. The failure is then not a missing login. */
  hadAnswered: z.literal(true).optional(),
  /** The answer of the pod's separate data server, if `server` is null. */
  dataServer: serverStatusSchema.shape.replication,
  /** The member list in the pod's environment, arguments or ConfigMaps. */
  configuredMembers: serverStatusSchema.shape.members.default(null),
  /** The revision of the StatefulSet from which the pod was created. */
  revision: printableTextSchema.nullable().default(null),
  /** True if the pod's ordinal is outside the StatefulSet's `replicas`. */
  isSurplus: z.boolean().default(false),
  reads: z.tuple([read, read]),
  srvr: srvrResponseSchema.nullable(),
  envoy: envoyResponseSchema.nullable(),
  report: memberReportSchema.nullable(),
  /** The findings in the report of the pod's quorum-probe sidecar. */
  sidecarFindings: reportedFindingsSchema.optional(),
  sidecarState: sidecarStateSchema.optional(),
});

/**
 * All data that `diagnose` collected from one pod. The status of the server, the mesh proxy or the
 * quorum-probe sidecar is null if that component was not queried or did not respond.
 */
export type CollectedPod = Omit<Immutable<z.infer<typeof savedPodSchema>>, 'reads'> & {
  readonly reads: readonly [PodProcSnapshot, PodProcSnapshot];
};

/** A problem in the ensemble's Kubernetes objects, with its remedy. */
const resourceFinding = z.strictObject({
  code: printableTextSchema,
  severity: z.enum(SEVERITIES),
  /** A short description of the problem for the first line of the `diagnose` output. */
  headline: printableTextSchema,
  summary: printableTextSchema,
  evidence: printableLinesSchema,
  cause: printableTextSchema,
  remedy: printableTextSchema,
  steps: stepsSchema.optional(),
});
export type KubernetesResourceProblem = Immutable<z.infer<typeof resourceFinding>>;

export const MAX_CLIENT_SERVICES = 16;
export const MAX_ENDPOINTS = 256;

/** A Service that leads clients to the members, and its ready endpoints. */
const clientService = z.strictObject({
  name: printableTextSchema,
  selector: printableTextSchema,
  endpoints: z
    .array(
      z.strictObject({
        address: printableTextSchema,
        pod: printableTextSchema.nullable(),
        /** The target ports of the Service's client ports. A named port that the pod lacks is missing. */
        ports: z.array(z.number()),
      }),
    )
    .max(MAX_ENDPOINTS),
});
export type ClientService = Immutable<z.infer<typeof clientService>>;

export const MAX_MESH_RESOURCES = 64;
const resourceNames = z.array(printableTextSchema).max(MAX_MESH_RESOURCES);

/** The resources that may apply to the members' traffic in an Istio mesh, each as `NAMESPACE/NAME`. */
const meshResources = z.strictObject({
  /** True if a member is in ambient mode. */
  isAmbient: z.boolean(),
  /** True if a member has a mesh proxy in its pod. */
  hasProxies: z.boolean(),
  /** The kinds that could be listed. A list is incomplete if RBAC hides the other namespaces. */
  kinds: z
    .array(
      z.strictObject({ kind: printableTextSchema, names: resourceNames, isComplete: z.boolean() }),
    )
    .max(16),
  /** The NetworkPolicies that do not allow the tunnel of ambient mode. */
  tunnelBlockedBy: resourceNames,
  /** The members that seem to have joined the quorum under those policies, which may therefore not be enforced. */
  tunnelOpenedBy: resourceNames.optional(),
  /** The AuthorizationPolicies that keep a member from reaching these pods on these peer ports in ambient mode. */
  denial: z
    .strictObject({
      policies: resourceNames,
      pods: resourceNames,
      ports: z.array(z.number()),
      /** False if an input that could not be read may allow the connections. */
      isCertain: z.boolean().optional(),
      /** True if only the pods that the current template creates are denied. */
      isAfterUpdate: z.boolean().optional(),
    })
    .optional(),
  /** The reasons why the check of the policies is incomplete in ambient mode. */
  unchecked: printableLinesSchema.optional(),
  /** The pods in which ztunnel should listen. */
  enrolledPods: resourceNames.optional(),
});
export type MeshResources = Immutable<z.infer<typeof meshResources>>;

/** Ports of the members that no NetworkPolicy is known to allow. */
const closedPorts = z.strictObject({
  policies: resourceNames,
  ports: z.array(z.number()),
  /** The pods that receive the connections. */
  pods: resourceNames,
  /** False if the result depends on an ipBlock or on the namespace's labels. */
  isCertain: z.boolean(),
  /** The result of opening new connections between the members. */
  test: z.enum(['failed', 'passed', 'untested']),
  /** One line for each test, or the reason why there was none. */
  details: printableLinesSchema,
  /** True if the policies allow the ports once all pods run the current template. */
  isRepairedByUpdate: z.boolean().optional(),
  /** True if the ports are closed on replaced pods, and were open on the earlier ones. */
  isCausedByUpdate: z.boolean().optional(),
  /** True if a policy also restricts the members' egress. */
  isolatesEgress: z.boolean().optional(),
});
export type ClosedPorts = Immutable<z.infer<typeof closedPorts>>;

/** The members whose DNS queries no NetworkPolicy is known to allow. The test is a lookup. */
const dnsEgress = closedPorts
  .pick({ policies: true, pods: true, isCertain: true, test: true, details: true })
  .extend({ usesHostNames: z.boolean() });
export type DnsEgress = Immutable<z.infer<typeof dnsEgress>>;

const networkPolicyCheck = z.strictObject({
  listError: printableTextSchema.optional(),
  /** The policies that isolate members behind a mesh proxy whose ports are unknown. Nothing else was checked. */
  behindProxy: z.strictObject({ policies: resourceNames, proxy: printableTextSchema }).optional(),
  dns: dnsEgress.optional(),
  peers: closedPorts.optional(),
  clients: closedPorts.optional(),
});
export type NetworkPolicyCheck = Immutable<z.infer<typeof networkPolicyCheck>>;

const unknown = z.strictObject({ kind: z.literal('unknown'), reason: printableTextSchema });

/**
 * Which clustered system the pods run (`name`), and how it was detected (`by`), for example from a
 * container image.
 */
const system = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('known'),
    name: printableTextSchema,
    by: printableTextSchema,
    /** The ports that differ from the detected system's defaults, in the syntax of `--ports`. */
    ports: printableTextSchema.optional(),
    /**
     * Other ports that the pod specs name, in the same syntax. Unlike a ConfigMap, a pod's spec cannot
     * change after its server has started.
     */
    portsInPodSpecs: z.array(printableTextSchema).max(8).optional(),
  }),
  unknown,
]);
export type DetectedProfile = Immutable<z.infer<typeof system>>;

/** The number of members and the source of that number. */
const size = z.discriminatedUnion('kind', [
  z.strictObject({
    kind: z.literal('known'),
    members: z.int().min(1).max(1_024),
    by: printableTextSchema,
  }),
  unknown,
]);
export type EnsembleSize = Immutable<z.infer<typeof size>>;

/**
 * The values of `size.by` for a size that the user specified. They are part of the format of
 * `collection.json` in every release, so they must not be reworded.
 */
export const SIZE_OVERRIDES = { members: '--members', ensembleSize: '--ensemble-size' };

/** Returns true if the user specified the size, which then takes precedence over member lists. */
export function isSizeOverridden(ensembleSize: EnsembleSize): boolean {
  return ensembleSize.kind === 'known' && Object.values(SIZE_OVERRIDES).includes(ensembleSize.by);
}

/**
 * Parses only the format version of `collection.json`, so that `diagnose --from` can recognize data
 * that an incompatible release saved.
 */
export const savedFormatVersionSchema = z.looseObject({ schemaVersion: z.int() });

/**
 * The maximum total size of the /proc files that `diagnose --from` loads into memory from a saved
 * folder.
 */
const MAX_TOTAL_BYTES = 512 * 1024 * 1024;

/** Defines the list of pods, with the limits that apply to every folder. */
export function defineSavedPods<
  Pod extends Pick<z.infer<typeof savedPodSchema>, 'facts' | 'reads'>,
>(pod: z.ZodType<Pod>) {
  return z
    .array(pod)
    .min(1)
    .max(64)
    .refine((all) => new Set(all.map((one) => one.facts.name)).size === all.length, {
      error: 'pod names must be unique',
    })
    .refine(
      (all) => {
        const files = all.flatMap(({ reads }) =>
          reads.flatMap((one) => (one.kind === 'read' ? Object.values(one.files) : [])),
        );
        return files.reduce((sum, { bytes }) => sum + bytes, 0) <= MAX_TOTAL_BYTES;
      },
      { error: `the saved /proc files contain more than ${MAX_TOTAL_BYTES} bytes` },
    );
}

/** The format of `collection.json`, the index file that `diagnose --save` writes. */
export const savedEnsembleDataSchema = z.strictObject({
  schemaVersion: z.literal(SAVED_FOLDER_FORMAT_VERSION),
  /** The time at which `diagnose` started to collect data from the cluster. */
  at: z.iso.datetime(),
  /** The target from the command line, such as `statefulset/NAME`. */
  target: printableTextSchema,
  namespace: printableTextSchema.nullable(),
  profile: system,
  size,
  /** The members in ordinal order, including members whose pod is missing. */
  pods: defineSavedPods(savedPodSchema),
  /** True if the StatefulSet creates its pods without waiting for the earlier ones. */
  isParallel: z.boolean().default(false),
  /** The command that the StatefulSet needs so that a deleted pod gets the newest template. */
  strategyPatch: printableTextSchema.optional(),
  /** The problems of the Kubernetes resources around the pods. Do not rename the key, because the folders of `diagnose --save` store it. */
  surroundings: z.array(resourceFinding).max(64),
  /** The kinds of objects that show whether a member could rejoin, but that could not be listed. */
  unreadKinds: printableLinesSchema.optional(),
  /** The resources are listed only if the ensemble is not known to be healthy. */
  meshResources: meshResources.optional(),
  /** The check of the NetworkPolicies outside ambient mode. It is missing if it has found nothing. */
  networkPolicies: networkPolicyCheck.optional(),
  /** The changes are collected only if the ensemble is not known to be healthy. */
  changes: changeHistorySchema.optional(),
  /** The admission policy that may add the sidecar. It is looked up only if a pod is missing or has such a sidecar. */
  sidecarPolicy: z
    .strictObject({
      statefulSet: printableTextSchema,
      /** False if neither the policies nor the policy's binding could be read. */
      isFound: z.boolean(),
      /** The name can have a prefix or a suffix from kustomize. */
      name: printableTextSchema.optional(),
    })
    .optional(),
  clientServices: z.array(clientService).max(MAX_CLIENT_SERVICES).default([]),
  /**
   * One message for each piece of data that could not be collected, such as a log that RBAC forbids
   * reading.
   */
  gaps: printableLinesSchema,
});
export type SavedEnsembleData = Immutable<z.infer<typeof savedEnsembleDataSchema>>;

/** All data about one ensemble, collected from a cluster or loaded from a saved folder. */
export type CollectedEnsembleData = Omit<SavedEnsembleData, 'schemaVersion' | 'pods'> & {
  readonly pods: readonly CollectedPod[];
  /**
   * One error message for each problem that makes the data unreliable, such as a missing or
   * modified file in the `--from` folder. If there is any, the health is reported as unknown.
   */
  readonly damage: readonly string[];
};

/**
 * The minimum time between the two snapshots of a pod's sockets. A shorter interval cannot show
 * that a connection is stuck.
 */
export const MIN_SOCKET_SNAPSHOT_INTERVAL_MS = 2_000;
