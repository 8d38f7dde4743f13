/** The options of `serve` and `scan`. */

import {
  normalizeHostName,
  parseEnvoyAdminAddress,
  parseHost,
  parseListenAddress,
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
  parsePort,
  parseRunbookUrl,
  portOverrideOptionType,
} from '../../common/input/values.ts';
import { MESH_KINDS, type MeshKind } from '../../common/model/link.ts';
import {
  POD_MANAGEMENT_POLICIES,
  type SocketSourceName,
  type StatusQueryTarget,
} from '../../common/model/settings.ts';
import { DEFAULT_PROFILE } from '../../systems/index.ts';
import {
  defineOption,
  defineScanOption,
  defineServeOption,
  type Option,
  type OptionGroups,
} from './option.ts';
import { profileOrAutoOptionType } from './profile-names.ts';

const KNOWN_MESHES = MESH_KINDS.filter((kind) => kind !== 'unknown');
const SOCKET_SOURCES: readonly SocketSourceName[] = ['auto', 'proc', 'netlink'];
export const QUERY_SOURCES: readonly StatusQueryTarget[] = ['server', 'srvr', 'envoy', 'peers'];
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
export const HOSTS = createListOptionType(parseHost, (host) => normalizeHostName(host.name));
/**
 * The value type of options that give a number of members. The maximum exceeds any real ensemble
 * and limits the memory and metric series that members can use.
 */
export const MEMBER_COUNT = createIntegerOptionType(1, 1000);
const POD_NAME = createScalarOptionType((name) => parseHost(name).name, 'NAME');
const UID = createIntegerOptionType(0, 4_294_967_294);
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
