import {
  normalizeHostName,
  parseEnvoyAdminAddress,
  parseHost,
  parseListenAddress,
  parseNamespaceName,
  parsePodAddress,
  parseServiceName,
} from '../../common/input/hosts.ts';
import {
  booleanOptionType,
  createBooleanOptionType,
  createDurationOptionType,
  createEnumListOptionType,
  createEnumOptionType,
  createIntegerOptionType,
  createListOptionType,
  createScalarOptionType,
  createStringOptionType,
  flagOptionType,
  type OptionValueType,
  parseImageReference,
  parsePort,
  parseRunbookUrl,
  parseSecretName,
  podListOptionType,
  podOptionType,
  portOverrideOptionType,
} from '../../common/input/values.ts';
import { MESH_KINDS, type MeshKind } from '../../common/model/link.ts';
import type { SocketSourceName, StatusQueryTarget } from '../../common/model/settings.ts';
import { POD_MANAGEMENT_POLICIES } from '../../common/model/settings.ts';
import { ROLLOUT_RISKS } from '../../common/problems/rollout-risks.ts';
import { DEFAULT_PROFILE } from '../../systems/index.ts';
import { loginKeysOptionType } from './login-key.ts';
import { getBuiltInProfile, profileOrAutoOptionType } from './profile-names.ts';

export const COMMANDS = [
  'serve',
  'scan',
  'diagnose',
  'inject',
  'rollout',
  'explain',
  'profiles',
  'schema',
  'completion',
] as const;
export type Command = (typeof COMMANDS)[number];

/**
 * The two commands that read a socket table directly and accept the same options: `serve` runs the
 * sidecar, and `scan` checks once.
 */
export type ServeOrScanCommandName = 'serve' | 'scan';

/** A command-line option. Help, parsing, completion and documentation are generated from it. */
export interface Option<T = unknown> extends OptionDetails {
  readonly name: string;
  readonly type: OptionValueType<T>;
  /** Set if the option affects only `serve` or only `scan`. */
  readonly only?: ServeOrScanCommandName;
}

interface OptionDetails {
  readonly help: string;
  /** Sentences that follow `help` only in the help of one command. */
  readonly helpByCommand?: Readonly<Partial<Record<Command, string>>>;
  /** The default value, written as a user would write it. */
  readonly default?: string;
  /** The single-letter alias. */
  readonly short?: string;
  /**
   * Whether the flag may occur several times, for example because a message says to add it to a command that may
   * already have it. Lists are merged, and `listRepeatedValues` returns the values of a scalar.
   */
  readonly isRepeatable?: boolean;
}

function defineOption<T, More extends OptionDetails>(
  name: string,
  type: OptionValueType<T>,
  more: More,
) {
  return { name, type, ...more };
}

function defineServeOption<T, More extends OptionDetails>(
  name: string,
  type: OptionValueType<T>,
  more: More,
) {
  return { ...defineOption(name, type, more), only: 'serve' as const };
}

function defineScanOption<T, More extends OptionDetails>(
  name: string,
  type: OptionValueType<T>,
  more: More,
) {
  return { ...defineOption(name, type, more), only: 'scan' as const };
}

/** Defines a boolean option that takes no value. */
function defineFlag(name: string, more: Omit<OptionDetails, 'default'>) {
  return defineOption(name, flagOptionType, { ...more, default: 'false' });
}

const KNOWN_MESHES = MESH_KINDS.filter((kind) => kind !== 'unknown');
const SOCKET_SOURCES: readonly SocketSourceName[] = ['auto', 'proc', 'netlink'];
const QUERY_SOURCES: readonly StatusQueryTarget[] = ['server', 'srvr', 'envoy', 'peers'];
/** These requests stay inside the pod. */
export const DEFAULT_QUERY_SOURCES: readonly StatusQueryTarget[] = ['server', 'envoy'];
const SOURCE_LIST = createEnumListOptionType(QUERY_SOURCES);
const SOURCES_OR_NONE: typeof SOURCE_LIST = {
  ...SOURCE_LIST,
  choices: [...QUERY_SOURCES, 'none'],
  parse: (text) => (text.trim() === 'none' ? [] : SOURCE_LIST.parse(text)),
};
const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const;

const YES_OR_NO = createBooleanOptionType('yes', 'no');
const HOSTS = createListOptionType(parseHost, (host) => normalizeHostName(host.name));
/**
 * The value type of options that give a number of members. The maximum exceeds any real ensemble
 * and limits the memory and metric series that members can use.
 */
const MEMBER_COUNT = createIntegerOptionType(1, 1000);
const POD_NAME = createScalarOptionType((name) => parseHost(name).name, 'NAME');
const UID = createIntegerOptionType(0, 4_294_967_294);
const RUN_AS_USER = createScalarOptionType(
  (value) =>
    value === 'none' ? ('none' as const) : createIntegerOptionType(1, 2_147_483_647).parse(value),
  'UID|none',
);

export const OUTPUT_OPTIONS = {
  output: defineScanOption('output', createEnumOptionType(['table', 'json', 'short']), {
    short: 'o',
    default: 'table',
    help: 'The output format: a table, the report as JSON, or one line for each problem.',
  }),
  json: defineScanOption('json', flagOptionType, {
    default: 'false',
    help: 'The same as --output json.',
  }),
  color: defineScanOption('color', createEnumOptionType(['auto', 'always', 'never']), {
    default: 'auto',
    help: 'Whether to use colors: auto uses them on a terminal, unless NO_COLOR is set.',
  }),
  ensemble: defineScanOption('ensemble', flagOptionType, {
    default: 'false',
    help: 'Also query the sidecars of the other members, and show the state of every member and of the connections between them. The exit code is 0 only if no member or connection is missing.',
  }),
  allowDegraded: defineScanOption('allow-degraded', flagOptionType, {
    default: 'false',
    help: 'With --ensemble, exit with code 0 if there is a quorum, even if a member or a connection between members is missing.',
  }),
};

export const INPUT_SOURCE_OPTIONS = {
  proc: defineOption('proc', createStringOptionType('DIR'), {
    default: '/proc',
    help: 'The path of the proc file system.',
    helpByCommand: {
      scan: 'The scan command also accepts a saved copy that contains net/tcp; it then uses no data from this host and sends no requests.',
    },
  }),
  socketSource: defineOption('socket-source', createEnumOptionType(SOCKET_SOURCES), {
    default: 'auto',
    help: "How to read the kernel's socket table. With auto, quorum-probe starts with /proc and switches to netlink once both give the same result. Netlink uses less CPU and has more data for each connection.",
    helpByCommand: { scan: 'The option does not apply to saved input.' },
  }),
  input: defineScanOption('input', createStringOptionType('FILE|-'), {
    help: 'Scan saved output of netstat, ss, lsof or /proc/net/tcp instead of this host; - is standard input.',
  }),
  config: defineOption('config', createStringOptionType('FILE'), {
    help: 'A YAML configuration file whose keys are option names without the leading dashes.',
  }),
};

export const ENSEMBLE_OPTIONS = {
  profile: defineOption('profile', profileOrAutoOptionType, {
    help: `The clustered system to monitor. Run "quorum-probe profiles" for the supported names. By default, the listening ports identify it. With --ports, --members-file or saved input, the default is ${DEFAULT_PROFILE}.`,
    helpByCommand: {
      scan: 'The scan command detects the system in saved input too if the value is auto.',
    },
  }),
  profileFile: defineOption('profile-file', createStringOptionType('FILE'), {
    help: 'A YAML file that describes the ports and the quorum rule of a custom system. Run "quorum-probe profiles --show NAME" for an example.',
  }),
  members: defineOption('members', HOSTS, {
    help: 'The host names or IP addresses of all members, including this member and non-voting observers.',
  }),
  membersFile: defineOption('members-file', createStringOptionType('FILE'), {
    help: 'Read the members from the server.N= lines of zoo.cfg or its dynamic configuration file.',
    helpByCommand: { serve: 'The sidecar reloads the file when it changes.' },
  }),
  service: defineOption('service', createScalarOptionType(parseServiceName, 'NAME'), {
    help: "The StatefulSet's headless Service. The members' names are derived from it and --replicas. By default the Service name is read from the pod's /etc/hosts.",
  }),
  replicas: defineOption('replicas', MEMBER_COUNT, {
    help: "The StatefulSet's number of replicas, including observers. The members' names are derived from it and --service.",
  }),
  firstOrdinal: defineOption('first-ordinal', createIntegerOptionType(0, 2_147_483_647, 'K'), {
    default: '0',
    help: 'The ordinal of the first pod (ordinals.start of the StatefulSet).',
  }),
  ensembleSize: defineOption('ensemble-size', MEMBER_COUNT, {
    help: 'The number of members, including observers, if their names are not known.',
  }),
  observers: defineOption('observers', HOSTS, {
    help: 'The members that do not vote and therefore do not count toward the quorum.',
  }),
};

export const POD_OPTIONS = {
  serverUids: defineOption('server-uid', createListOptionType(UID.parse, String, 'UID[,UID]'), {
    help: 'The user IDs that the monitored server runs as; by default the owner of its listening sockets. Sockets of other users on the monitored ports are ignored.',
  }),
  podName: defineOption('pod-name', POD_NAME, {
    help: "This pod's name, which identifies it in the member list; by default the host name.",
  }),
  podAddresses: defineOption('pod-ip', createListOptionType(parsePodAddress, String), {
    help: "The pod's IP addresses. By default they are read from its network interfaces.",
    helpByCommand: { scan: 'If the input is saved data, they are read from the sockets.' },
  }),
  ports: defineOption('ports', portOverrideOptionType, {
    isRepeatable: true,
    help: 'Override the default ports of the monitored server, for example client=2281,quorum=2889.',
  }),
  mesh: defineOption(
    'mesh',
    createEnumOptionType<'auto' | MeshKind>(['auto', ...KNOWN_MESHES], 'auto|none|KIND'),
    {
      default: 'auto',
      help: `The service mesh that the pod uses: ${KNOWN_MESHES.slice(1).join(', ')}. Set this if the mesh is not detected from the listening ports of its proxy.`,
    },
  ),
  certificateFile: defineServeOption('certificate', createStringOptionType('FILE'), {
    help: "The server's certificate chain in PEM format, such as a Secret's tls.crt, without the private key. The sidecar exports the expiry time as a metric and warns before the certificate expires.",
  }),
};

export const READINESS_OPTIONS = {
  settleMs: defineServeOption('settle', createDurationOptionType('0s', '60m'), {
    default: '5s',
    help: 'How long a member must stay connected to the quorum before it is reported as ready.',
  }),
  bootstrap: defineServeOption('bootstrap', booleanOptionType, {
    default: 'true',
    help: 'Whether a member whose name is not in DNS is ready until its first quorum forms, for at most ten minutes. A new StatefulSet needs true if its headless Service hides unready pods. If it is not set, it turns false once DNS has published the pod for 40 s of failing readiness probes. With publishNotReadyAddresses, false saves that time.',
  }),
  podManagementPolicy: defineServeOption(
    'pod-management-policy',
    createEnumOptionType(POD_MANAGEMENT_POLICIES),
    {
      default: 'OrderedReady',
      help: "The StatefulSet's podManagementPolicy. With OrderedReady and --bootstrap=false, a member without a quorum is ready while another pod does not exist, so that Kubernetes creates that pod. Parallel turns this exception off.",
    },
  ),
  leaderServes: defineOption('leader-serves', YES_OR_NO, {
    help: 'Whether the leader serves clients (leaderServes in zoo.cfg). With no, a leader is ready even though it reports that it is not serving. The default comes from the members file, and is otherwise yes.',
  }),
};

export const STATUS_QUERY_OPTIONS = {
  ask: defineOption('ask', SOURCES_OR_NONE, {
    help: `The status sources to query in addition to reading the socket table: ${QUERY_SOURCES.join(', ')}, or none. The default is ${DEFAULT_QUERY_SOURCES.join(',')}, whose requests stay inside the pod.`,
  }),
  alsoAsk: defineOption('also-ask', SOURCE_LIST, {
    help: 'Status sources to query in addition to those of --ask. A manifest can use this option to enable a source without replacing the list in a configuration file.',
  }),
  serverClientConfig: defineOption('server-client-config', createStringOptionType('FILE'), {
    help: 'TLS settings and credentials for status requests to the server: a YAML file with tls_config and either basic_auth or authorization.',
    helpByCommand: { serve: 'The sidecar reloads the file when it changes.' },
  }),
  // A password is not trimmed, because its whitespace may be part of it.
  serverPassword: defineOption(
    'server-password',
    { ...createStringOptionType('TEXT'), parse: String },
    {
      help: 'The password or token for status requests to the server. Set it only as the variable QUORUM_PROBE_SERVER_PASSWORD, from a secretKeyRef. It replaces the login of --server-client-config.',
    },
  ),
  serverUser: defineOption('server-user', createStringOptionType('NAME'), {
    help: "The user for that password. The default is the system's built-in user. If the system has none, the password is sent as a token.",
  }),
  serverStatusPort: defineOption('server-status-port', createScalarOptionType(parsePort, 'PORT'), {
    help: 'The port on which --ask server queries the status of the local server, if it is not the default port for that system.',
  }),
  envoyAdmin: defineOption(
    'envoy-admin',
    createScalarOptionType(parseEnvoyAdminAddress, '[HOST:]PORT'),
    {
      default: '15000',
      help: 'The address of the Envoy admin interface that --ask envoy queries (proxyAdminPort in Istio). The host must be a loopback address. If this option is not set, Envoy is queried only in a pod that has an Istio sidecar proxy.',
    },
  ),
  peerClientConfig: defineOption('peer-client-config', createStringOptionType('FILE'), {
    help: "TLS settings and credentials for requests to the other members' sidecars: a YAML file with tls_config and either basic_auth or authorization, as in a Prometheus scrape configuration.",
  }),
};

export const SERVE_OPTIONS = {
  listen: defineServeOption('listen', createScalarOptionType(parseListenAddress, '[HOST:]PORT'), {
    default: '4888',
    help: 'The address to listen on. Without a host, the sidecar listens on all addresses.',
  }),
  listenHealth: defineServeOption(
    'listen-health',
    createScalarOptionType(parseListenAddress, '[HOST:]PORT'),
    {
      help: "The address of a second listener that serves only the kubelet's endpoints: /livez, /readyz, /healthz and /stop-allowed.",
    },
  ),
  webConfig: defineServeOption('web-config', createStringOptionType('FILE'), {
    help: 'Enables TLS and basic authentication on --listen. The file has the web configuration format of Prometheus exporters and is reloaded when it changes.',
  }),
  logLevel: defineServeOption('log-level', createEnumOptionType(LOG_LEVELS, 'LEVEL'), {
    default: 'info',
    help: `The least severe level to log: ${LOG_LEVELS.join(', ')}.`,
  }),
  runbookUrl: defineServeOption('runbook-url', createScalarOptionType(parseRunbookUrl, 'URL'), {
    help: 'The URL of your copy of the runbook. The status page links each detected problem to URL#code, such as URL#no-quorum.',
  }),
};

/** Options of the commands that inspect an ensemble through kubectl. */
export const CLUSTER_INSPECTION_OPTIONS = {
  namespace: defineOption('namespace', createStringOptionType('NAME'), {
    short: 'n',
    help: "The namespace; by default that of kubectl's context.",
  }),
  context: defineOption('context', createStringOptionType('NAME'), {
    help: 'The kubectl context.',
  }),
  kubeconfig: defineOption('kubeconfig', createStringOptionType('FILE'), {
    help: 'The kubectl configuration file.',
  }),
  as: defineOption('as', createStringOptionType('USER'), {
    help: 'The user that kubectl impersonates.',
  }),
  asGroup: defineOption('as-group', createListOptionType(String, String, 'GROUP[,GROUP]'), {
    help: 'The groups that kubectl impersonates.',
  }),
  profile: defineOption('profile', profileOrAutoOptionType, {
    help: 'The clustered system that the pods run. By default it is detected from their images, commands and container ports. With auto, their listening ports are used too.',
    helpByCommand: { diagnose: 'With --log, it is detected from the lines.' },
  }),
  profileFile: ENSEMBLE_OPTIONS.profileFile,
  ports: POD_OPTIONS.ports,
  members: defineOption('members', HOSTS, {
    help: 'The names of the pods that are members of the ensemble; by default all selected pods.',
  }),
  observers: ENSEMBLE_OPTIONS.observers,
  ensembleSize: defineOption('ensemble-size', MEMBER_COUNT, {
    help: "The number of members, including observers. By default it comes from the servers' own member lists, or else from the StatefulSet's replicas.",
  }),
  mesh: POD_OPTIONS.mesh,
  podLogin: defineFlag('pod-login', {
    help: 'Query the servers with the user, password and CA that their pods already refer to. This needs the RBAC permission to get those Secrets, and has no effect if the servers need no login. --server-client-config takes precedence.',
  }),
  loginKey: defineOption('login-key', loginKeysOptionType, {
    help: 'Name the parts of the login that --pod-login cannot find, each as PART=SECRET/KEY. The parts are username, password, ca.crt and server.crt. This option implies --pod-login.',
  }),
  serverClientConfig: STATUS_QUERY_OPTIONS.serverClientConfig,
};

export const DIAGNOSE_OPTIONS = {
  selector: defineOption('selector', createStringOptionType('SELECTOR'), {
    short: 'l',
    help: 'Select the pods by label instead of by name.',
  }),
  ...CLUSTER_INSPECTION_OPTIONS,
  debugImage: defineOption('debug-image', createStringOptionType('IMAGE'), {
    help: 'Read the sockets through an ephemeral container with this image: either the quorum-probe image, or one that has cat and sleep, such as busybox. The container stays until the pod is replaced.',
  }),
  save: defineOption('save', createStringOptionType('DIR'), {
    help: 'Save the collected data to this new folder, for example to attach it to a ticket.',
  }),
  from: defineOption('from', createStringOptionType('DIR'), {
    help: 'Analyze a folder that --save wrote, without contacting a cluster.',
  }),
  log: defineOption('log', createStringOptionType('FILE|-'), {
    help: 'Explain a server log from a file or standard input, without contacting a cluster. The log can be text, JSON or CSV, in either order, and compressed with gzip. The exit code is 1 if a known fault is found, and 2 otherwise. The standalone mode of a single server is not a fault.',
  }),
  output: defineOption('output', OUTPUT_OPTIONS.output.type, {
    short: 'o',
    help: 'The output format: table (the default), json, or short, which prints only the first line.',
  }),
  json: defineFlag('json', { help: 'The same as -o json.' }),
  watch: defineFlag('watch', {
    short: 'w',
    help: 'Repeat the diagnosis and print each one, until Ctrl-C.',
  }),
};

export const ROLLOUT_OPTIONS = {
  restart: defineFlag('restart', {
    help: 'Replace all pods, not only the outdated ones. If a restart is unfinished, continue it.',
  }),
  failover: defineFlag('failover', {
    help: "Move a primary data server's role to a replica before its pod is evicted. The login must be allowed to start a failover. The option has no effect on systems without such a role.",
  }),
  only: defineOption('only', podListOptionType, {
    help: 'Replace only the listed pods.',
  }),
  departing: defineOption('departing', podOptionType, {
    help: 'The pod of a voting member that you are removing from the ensemble. This pod keeps running while the other members restart with the new member list.',
  }),
  skip: defineOption('skip', podListOptionType, {
    help: 'Neither replace these pods nor wait for them, for example because their node is gone. The other members must keep the quorum without them.',
  }),
  acceptRisk: defineOption('accept-risk', createEnumListOptionType(ROLLOUT_RISKS, 'CODE[,CODE]'), {
    isRepeatable: true,
    help: 'Continue despite the refusal with this code, for example because the new template is the remedy. All other checks still apply.',
  }),
  mayStop: defineOption('may-stop', podOptionType, {
    help: 'Change nothing, and exit with 0 only if this pod may be evicted now, for example by a node drain. It works with any update strategy.',
  }),
  dryRun: defineFlag('dry-run', { help: 'Print the plan and change nothing.' }),
  yes: defineFlag('yes', { short: 'y', help: 'Do not ask for confirmation.' }),
  timeoutMs: defineOption('timeout', createDurationOptionType('1s', '1440m'), {
    default: '10m',
    help: 'How long to wait for each step of the rollout before exiting with code 1.',
  }),
  ...CLUSTER_INSPECTION_OPTIONS,
  debugImage: DIAGNOSE_OPTIONS.debugImage,
};

/** The codes of the refusals of `inject` that rest on a guess, which the user can overrule. */
const INJECT_RISKS = ['waits-for-peers'] as const;
export type InjectRisk = (typeof INJECT_RISKS)[number];

export const INJECT_OPTIONS = {
  statefulset: defineOption('statefulset', createListOptionType(String, String, 'NAME[,NAME]'), {
    help: 'Change only the StatefulSets with these names; a name that is not in the input is an error. By default, every StatefulSet that runs a known system is changed.',
  }),
  profile: defineOption('profile', profileOrAutoOptionType, {
    help: 'The clustered system, if it cannot be detected from image, command and ports. If the input has several StatefulSets, also set --statefulset. With auto, an ambiguous detection is an error.',
  }),
  image: defineOption('image', createScalarOptionType(parseImageReference, 'IMAGE'), {
    help: 'The container image of the sidecar. The default is quorum-probe, tagged with the version of this CLI.',
  }),
  gate: defineFlag('gate', {
    help: "Add a readinessProbe that makes the pod's readiness depend on the quorum. By default the sidecar only monitors the quorum.",
  }),
  hold: defineFlag('hold', {
    help: "Add a preStop hook that delays stopping the server until the other members can keep the quorum. The sidecar then queries the other members' sidecars by default.",
  }),
  onDelete: defineFlag('on-delete', {
    help: 'Set updateStrategy: OnDelete, so that Kubernetes replaces no pod by itself. Then use "quorum-probe rollout", which replaces the pods without losing the quorum. Also works with --remove.',
  }),
  rollingUpdate: defineFlag('rolling-update', {
    help: "Keep the manifest's update strategy, although Kubernetes then replaces changed pods without a quorum check. Use it for a new StatefulSet, and after rollout has replaced the pods. Also works with --remove.",
  }),
  acceptRisk: defineOption('accept-risk', createEnumListOptionType(INJECT_RISKS, 'CODE'), {
    help: 'With waits-for-peers, add the gate although a start script appears to wait for the other pods.',
  }),
  nativeSidecar: defineFlag('native-sidecar', {
    help: 'Add quorum-probe as a native sidecar container (Kubernetes 1.29 and newer).',
  }),
  ask: defineOption('ask', STATUS_QUERY_OPTIONS.ask.type, {
    help: `The status sources that the sidecar queries: ${QUERY_SOURCES.join(', ')}, or none. The default is ${DEFAULT_QUERY_SOURCES.join(',')}, plus peers with --hold or --gate (unless --web-config-secret is set).`,
  }),
  listenHealth: defineOption('listen-health', createScalarOptionType(parsePort, 'PORT'), {
    help: "A separate port for the kubelet's probes and the preStop hook of --hold. It serves only health endpoints and never requires TLS or a password.",
  }),
  webConfigSecret: defineOption(
    'web-config-secret',
    createScalarOptionType(parseSecretName, 'NAME'),
    {
      help: "A Secret in the pod's namespace with TLS and authentication settings for the sidecar. Its key web.yaml holds the web configuration. If peers are queried, peers.yaml holds the client configuration for those requests. The kubelet then uses --listen-health, by default 4889.",
    },
  ),
  ports: defineOption('ports', portOverrideOptionType, {
    isRepeatable: true,
    help: "The server's ports, such as client=2281,quorum=2889. Set this if the server uses non-default ports that cannot be read from the manifest.",
  }),
  members: defineOption('members', HOSTS, {
    help: "The host names or IP addresses of all members. Set this if the members differ from the StatefulSet's pods and cannot be read from the manifest.",
  }),
  observers: ENSEMBLE_OPTIONS.observers,
  podLogin: defineFlag('pod-login', {
    help: "Give the sidecar the user, password and CA that the server's container already refers to. That login is usually an administrator's. The option has no effect if the server needs no login. --server-client-secret takes precedence.",
  }),
  loginKey: CLUSTER_INSPECTION_OPTIONS.loginKey,
  serverClientSecret: defineOption(
    'server-client-secret',
    createScalarOptionType(parseSecretName, 'NAME'),
    {
      help: 'Mount this Secret with the credentials and TLS settings for querying the server. Its key server.yaml holds tls_config and either basic_auth or authorization.',
    },
  ),
  runAsUser: defineOption('run-as-user', RUN_AS_USER, {
    help: "The sidecar's user and group ID, or none to omit both, as OpenShift requires. The default is 65532 if the pod sets a user ID outside OpenShift's range, and with --policy for an operator's resource. Otherwise it is none.",
  }),
  sidecarResources: defineOption('sidecar-resources', createStringOptionType('LIST'), {
    help: "The sidecar's requests and limits, such as requests.cpu=100m,limits.cpu=500m. The value none omits one. By default a Guaranteed pod stays Guaranteed, and the sidecar has a CPU limit if all other containers have one.",
  }),
  set: defineOption('set', createStringOptionType('NAME=VALUE'), {
    isRepeatable: true,
    help: "Set an option of serve in the sidecar, such as server-uid=1001. Repeat --set for each option. If the value is a file, the sidecar mounts the server's volume with that file.",
  }),
  helm: defineFlag('helm', {
    help: "Run as a Helm post-renderer. Warnings and errors go directly to Helm's console. The updateStrategy changes to OnDelete only if --on-delete is also set. The Helm 4 plugin sets this option.",
  }),
  policy: defineFlag('policy', {
    help: "Print a MutatingAdmissionPolicy that adds the sidecar to the new pods of a StatefulSet or of an operator's custom resource, instead of changing the manifests (Kubernetes 1.36 and newer).",
  }),
  namespace: defineOption('namespace', createScalarOptionType(parseNamespaceName, 'NAME'), {
    short: 'n',
    help: 'With --policy, the namespace of a manifest that has none. A policy without a namespace applies in every namespace.',
  }),
  prometheusNamespace: defineOption(
    'prometheus-namespace',
    createScalarOptionType(parseNamespaceName, 'NAME'),
    {
      help: "If a NetworkPolicy in the input isolates the pods, let the pods of this namespace reach the sidecar's port. Pods that are not isolated stay open.",
    },
  ),
  remove: defineFlag('remove', {
    help: 'Remove the sidecar and the related settings that inject added to the manifest.',
  }),
};

export const EXPLAIN_PROFILE_FILE_OPTION = {
  ...ENSEMBLE_OPTIONS.profileFile,
  help: 'A custom profile whose log codes are explained in addition to the built-in codes.',
};

export const SHOW_PROFILE_OPTION = defineOption(
  'show',
  createScalarOptionType(getBuiltInProfile, 'NAME'),
  {
    help: 'Print the built-in profile with this name as YAML.',
  },
);

/** Options, grouped by their heading in the help text. */
export type OptionGroups = Readonly<Record<string, readonly Option[]>>;

/** The options that every command accepts. */
export const GENERAL_OPTIONS: OptionGroups = {
  General: [
    defineFlag('help', { short: 'h', help: 'Print the help of the program or of a command.' }),
    defineFlag('version', { short: 'v', help: 'Print the version.' }),
  ],
};

const COMMON_OPTIONS: readonly Option[] = [
  INPUT_SOURCE_OPTIONS.input,
  ENSEMBLE_OPTIONS.profile,
  ENSEMBLE_OPTIONS.ensembleSize,
  ENSEMBLE_OPTIONS.replicas,
  ENSEMBLE_OPTIONS.members,
  POD_OPTIONS.ports,
  STATUS_QUERY_OPTIONS.ask,
  SERVE_OPTIONS.listen,
  INPUT_SOURCE_OPTIONS.config,
];

/** Lists the options that the help does not show in its first group. */
function listRemainingOptions(options: Readonly<Record<string, Option>>): readonly Option[] {
  return Object.values(options).filter((option) => !COMMON_OPTIONS.includes(option));
}

/**
 * The options of `serve` and `scan`, grouped by their heading in the help text. They can also be
 * set through environment variables or a configuration file.
 */
export const SERVE_AND_SCAN_OPTION_GROUPS: OptionGroups = {
  'Common options': COMMON_OPTIONS,
  Output: listRemainingOptions(OUTPUT_OPTIONS),
  Ensemble: listRemainingOptions(ENSEMBLE_OPTIONS),
  'This pod': listRemainingOptions({ ...POD_OPTIONS, ...INPUT_SOURCE_OPTIONS }),
  Readiness: listRemainingOptions(READINESS_OPTIONS),
  Queries: listRemainingOptions(STATUS_QUERY_OPTIONS),
  Serving: listRemainingOptions(SERVE_OPTIONS),
};

export const SERVE_AND_SCAN_OPTIONS: readonly Option[] = Object.values(
  SERVE_AND_SCAN_OPTION_GROUPS,
).flat();

/** Configuration files and injected manifests of earlier releases can set these options, which have no effect. */
export const REMOVED_OPTIONS: readonly string[] = [
  'scan-hint-interval',
  'scan-min-interval',
  'scan-max-interval',
  'scan-interval-cap',
  'scan-confirm-delay',
  'scan-slice',
  'scan-busy-share',
  'scan-idle-share',
  'scan-row-cap',
];

/**
 * Returns the options that a command accepts. `scan` also accepts options that only affect `serve`,
 * so that a sidecar's arguments can be passed to it unchanged.
 */
export function listCommandOptions(command: Command): readonly Option[] {
  switch (command) {
    case 'serve':
      return SERVE_AND_SCAN_OPTIONS.filter(({ only }) => only !== 'scan');
    case 'scan':
      return SERVE_AND_SCAN_OPTIONS;
    case 'diagnose':
      return Object.values(DIAGNOSE_OPTIONS);
    case 'inject':
      return Object.values(INJECT_OPTIONS);
    case 'rollout':
      return Object.values(ROLLOUT_OPTIONS);
    case 'explain':
      return [EXPLAIN_PROFILE_FILE_OPTION];
    case 'profiles':
      return [SHOW_PROFILE_OPTION];
    case 'schema':
    case 'completion':
      return [];
  }
}

export const ENV_VAR_PREFIX = 'QUORUM_PROBE_';

/** The environment variable that sets an option. */
export function toEnvVarName({ name }: Pick<Option, 'name'>): string {
  return ENV_VAR_PREFIX + name.toUpperCase().replaceAll('-', '_');
}
