import type { LogSignature } from '../../../common/model/log-schema.ts';
import { listRebuildSteps, type Rebuild } from '../../../common/problems/rebuild.ts';
import { describeRemedy } from '../../../common/problems/select-steps.ts';
import {
  createStep,
  hasAction,
  type Step,
  type Steps,
  VOLUME_REPAIR_HINT,
} from '../../../common/problems/steps.ts';
import { TUNNEL_TO_SIDECAR } from './ztunnel.ts';

/** The flags of a signature that shows an outage without its reason. It also needs `until`. */
export const OUTAGE = { symptom: true, persistent: true } as const;

type RemedyFields = Pick<LogSignature, 'remedy' | 'steps' | 'rebuild' | 'changesData'>;

/** Returns the fields of a signature whose remedy has several steps, or one that others must accompany. */
export function defineSteps(...steps: Step[]): RemedyFields {
  const changesData = hasAction(steps, 'edit-files', 'protect-copies');
  return { remedy: describeRemedy(steps, '', 'any'), steps, ...(changesData && { changesData }) };
}

/** Returns the fields of a signature whose remedy changes a setting that the server reads at startup. */
export function defineSettingChange(text: string): RemedyFields {
  return defineSteps(createStep('change-setting', text));
}

/** Returns the fields of a signature whose remedy corrects files on the member's volume. */
export function defineFileChange(text: string): RemedyFields {
  return defineSteps(createStep('edit-files', text), VOLUME_REPAIR_HINT);
}

/** Returns the fields of a signature whose repair discards a member's data. */
export function defineRebuild(rebuild: Rebuild & { readonly recovery: string }): RemedyFields {
  const { repair, ...parts } = rebuild;
  return {
    ...defineSteps(...listRebuildSteps(rebuild)),
    // Scripts may read this key from the output of `profiles --show`, although `steps` takes precedence.
    rebuild: { ...parts, ...(repair && describeRepair(repair)) },
  };
}

function describeRepair(repair: Steps): { steps: string; stepsWithoutQuorum?: string } {
  const describe = (quorum: 'present' | 'lost'): string =>
    `follow these steps. ${describeRemedy(repair, '', quorum)}`;
  const [steps, stepsWithoutQuorum] = [describe('present'), describe('lost')];
  return steps === stepsWithoutQuorum ? { steps } : { steps, stepsWithoutQuorum };
}

export const DISK_FULL: LogSignature = {
  code: 'disk-full',
  pattern: /[Nn]o space left on device|[Dd]isk quota exceeded/.source,
  title: 'a volume is full',
  cause: 'The server cannot write because its disk has no space or no inodes left.',
  ...defineSteps(
    createStep('check', 'Find the full volume with df and df -i.'),
    createStep(
      'configure',
      'If it is the data volume, expand the PersistentVolumeClaim (spec.resources.requests.storage), and check the retention settings for old snapshots and logs.',
    ),
    createStep('replace-pods', 'Then restart the pod.'),
  ),
};

/** The diagnosis for a peer that keeps connecting with an ID that this member does not know. */
export const UNKNOWN_MEMBER_CONNECTS: Omit<LogSignature, 'pattern' | 'remedy'> = {
  code: 'unknown-member-connects',
  // After a member has been added, the others take a moment to learn of it.
  repeats: { lines: 3, seconds: 15 },
  title: 'the member lists differ: a peer connects with an ID that this member does not know',
  cause:
    'This member has missed a change of the member list, or the peer was started with another list. Either side may have the right one.',
  onlyWhileOut: true,
  symptom: true,
};

/** The diagnosis for a JVM that says that it has stood still. A single pause is common during a start. */
export const LONG_PAUSES: Omit<LogSignature, 'pattern'> = {
  code: 'long-pauses',
  repeats: { lines: 3 },
  title: 'the server keeps pausing',
  cause:
    'The heap is nearly full, or the process gets too little CPU time. The other members drop a member that pauses for too long.',
  remedy:
    "Check the heap's usage after each garbage collection, and the container's CPU throttling. Raise the limit that is reached, or reduce the load.",
  advisory: true,
};

/** The diagnosis for a server that reports a slow fsync. */
export const SLOW_FSYNC: Omit<LogSignature, 'pattern' | 'cause'> = {
  code: 'slow-fsync',
  title: 'the disk is slow to sync the transaction log',
  remedy:
    "If the warning repeats, check the volume's latency and IOPS limit, and whether other workloads share the disk.",
  advisory: true,
};

/** The JVM reports a refused thread as an OutOfMemoryError (`JVM_StartThread` in jvm.cpp). */
const NATIVE_THREAD_ERROR = /[Uu]nable to create (?:new )?native thread/.source;

const THREAD_LIMIT_REACHED: LogSignature = {
  code: 'thread-limit-reached',
  pattern: NATIVE_THREAD_ERROR,
  title: 'the JVM cannot create a thread',
  cause: 'The container reached its process limit, or it has no memory left outside the heap.',
  ...defineSteps(
    createStep(
      'change-template',
      "Compare pids.current with pids.max in the container's cgroup, and raise the kubelet's podPidsLimit or the container's memory limit. A larger heap does not help.",
    ),
  ),
};

const HEAP_EXHAUSTED: LogSignature = {
  code: 'heap-exhausted',
  pattern: /java\.lang\.OutOfMemoryError/.source,
  // A JVM option can name the class, as in -XX:AbortVMOnException=java.lang.OutOfMemoryError.
  unless: `${NATIVE_THREAD_ERROR}|=java\\.lang\\.OutOfMemoryError`,
  title: 'the JVM ran out of memory',
  cause: 'The heap is too small for the data or the load, or the JVM reached another memory limit.',
  ...defineSteps(
    createStep(
      'change-template',
      "If the error names another limit, such as Metaspace or direct buffer memory, raise that limit. Otherwise raise the heap size (-Xmx), and keep the container's memory limit at least a third above it.",
    ),
  ),
};

export const TOO_MANY_OPEN_FILES: LogSignature = {
  code: 'too-many-open-files',
  pattern: /[Tt]oo many open files/.source,
  title: 'the server ran out of file descriptors',
  cause: 'The process reached its open file limit, usually because clients leak connections.',
  ...defineSettingChange(
    'Check in /proc/PID/fd whether sockets or files use the descriptors. Repair the client that leaks connections, or raise the nofile limit of the container.',
  ),
};

/** The resource limits that any server on the JVM can reach. */
export const JVM_RESOURCE_SIGNATURES: readonly LogSignature[] = [
  DISK_FULL,
  THREAD_LIMIT_REACHED,
  HEAP_EXHAUSTED,
  TOO_MANY_OPEN_FILES,
];

/**
 * The messages with which HotSpot refuses an option. "Could not create the Java Virtual Machine" is
 * not among them, because the launcher also prints it after other failures.
 */
const REFUSED_JVM_OPTION = [
  /Unrecognized VM option|Unrecognized option: -|Improperly specified VM option/,
  /(?:Missing|Unexpected) \+\/- setting (?:for|in) VM option|VM option '.{1,100}' is (?:experimental|diagnostic)/,
  /Invalid (?:initial|maximum|minimum) heap size|Invalid thread stack size|Too small (?:initial|maximum) heap/,
  /Initial heap size set to a larger value than|Incompatible (?:minimum|initial) and \w{7} heap sizes/,
  /Multiple garbage collectors selected|Conflicting collector combinations|Invalid -Xlog option/,
  /Error opening zip file or JAR manifest missing|Could not find agent library/,
];

/**
 * Creates the signature for a JVM that refuses to start. `started` matches the server's first line,
 * which proves that the JVM has accepted its options since. The signature must be the first of its
 * profile, because no `started` line separates it from the errors of the previous run.
 */
export function createJvmOptionSignature(started: string): LogSignature {
  return {
    code: 'jvm-option-refused',
    pattern: REFUSED_JVM_OPTION.map(({ source }) => source).join('|'),
    until: started,
    title: 'the JVM refuses its options',
    cause:
      'An option is misspelled, has an invalid value, conflicts with another one, names a file that cannot be opened, or does not exist in this Java version. The JVM exits before the server starts.',
    ...defineSettingChange(
      "Correct the option that the log names, or leave it out. It is set in the container's environment (such as JAVA_TOOL_OPTIONS) or in the server's JVM settings. If the image has changed, check that its Java version supports the option.",
    ),
  };
}

/**
 * The diagnosis for an unwritable data directory. Each system adds its own log pattern, because a
 * generic "Permission denied" would also match harmless errors about other files.
 */
export const DATA_DIR_NOT_WRITABLE: Omit<LogSignature, 'pattern'> = {
  code: 'data-dir-not-writable',
  title: 'the data directory is not writable',
  cause: "The volume is read-only, or the server's user has no permission to write to it.",
  ...defineFileChange(
    "Set the pod's securityContext.fsGroup to the server's group, or correct the owner of the directory. Check that the volume is mounted at the data directory and is not readOnly.",
  ),
};

/** Matches the warnings that ZooKeeper logs during every normal start, election or sync. */
export const ROUTINE_WARNING = new RegExp(
  [
    /maxCnxns is not configured|contextPath|Got zxid 0x\w{1,16} expected 0x1\b/,
    // The sidecars' test connections and TCP probes of the election port cause this warning.
    /Exception reading or writing challenge/,
    /Send worker leaving thread|Interrupting SendWorker|Interrupted while waiting for message on queue/,
    /Unable to find proposals from txnlog|Close of session 0x0\b|\* GOODBYE |PeerState set to LOOKING/,
  ]
    .map(({ source }) => source)
    .join('|'),
);

/**
 * Matches the lines that servers log when a health check sends a status request, or opens a port and
 * closes it again. Some of them have the level ERROR, but a healthy server logs them too.
 */
export const HEALTH_CHECK_NOISE = new RegExp(
  [
    // ZooKeeper. The session 0x0 belongs to a connection that never sent a request.
    /Processing [a-z]{4} command from|The list of (?:known|enabled) four letter word commands/,
    /Unsuccessful handshake with session 0x0\b|Unable to read additional data from client/,
    /Accepted socket connection from|no session established for client/,
    // etcd and other Go servers.
    /rejected connection.{0,200}"error\W{1,3}EOF|rejected connection from \S{1,80} \(error "EOF"/,
    /TLS handshake error from \S{1,80} EOF/,
    // Redis and RabbitMQ.
    /Error accepting a client connection: .{0,80}(?:unexpected eof|Connection reset|\(null\)|Success)/,
    /\{handshake_timeout, ?handshake\}|connection_closed_with_no_data_received/,
    // ztunnel's access log for the requests to a quorum-probe sidecar.
    TUNNEL_TO_SIDECAR,
    // The access log of an HTTP server.
    /kube-probe\/|ELB-HealthChecker\/|GET \/(?:healthz?|readyz?|livez|ping) HTTP\/[\d.]{1,3}" 200/,
  ]
    .map(({ source }) => source)
    .join('|'),
);

/**
 * A ZooKeeper leader logs this message and exception if the other side closes a connection to the quorum
 * port, as a sidecar does after its test. The same message with another exception is a real error.
 */
export const TEST_CONNECTION_ERROR = {
  message: /Unexpected exception (?:in LearnerHandler|causing shutdown while sock still open)/,
  exception: /EOFException|Connection reset|Socket is closed/,
};
