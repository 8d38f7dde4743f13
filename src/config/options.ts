import { MESH_KINDS, type MeshKind } from '../model/link.ts';
import type { Asked, SocketSourceName } from '../model/settings.ts';
import { DEFAULT_PROFILE } from '../profiles/index.ts';
import {
  hostKey,
  parseEnvoyAdmin,
  parseHost,
  parseListen,
  parsePodAddress,
  parseServiceName,
} from './hosts.ts';
import {
  builtIn,
  count,
  duration,
  flag,
  list,
  oneOf,
  parseImage,
  parsePort,
  parseRunbookUrl,
  parseSecretName,
  portOverride,
  profileOrAuto,
  scalar,
  share,
  text,
  trueOrFalse,
  type ValueType,
  word,
} from './values.ts';

export const COMMANDS = [
  'serve',
  'scan',
  'diagnose',
  'inject',
  'profiles',
  'schema',
  'completion',
] as const;
export type Command = (typeof COMMANDS)[number];

/** The commands that run with settings of the agent's. */
export type RunCommand = 'serve' | 'scan';

/** One option: help, parsing, completion and the documentation all come from it. */
export interface Option<T = unknown> extends About {
  readonly name: string;
  readonly type: ValueType<T>;
  /** The one command of `serve` and `scan` on which it has an effect; absent where it has one on both. */
  readonly only?: RunCommand;
}

interface About {
  readonly help: string;
  /** As text, in the way that a user would write it. */
  readonly default?: string;
  /** The letter that stands for it. */
  readonly short?: string;
}

function option<T, More extends About>(name: string, type: ValueType<T>, more: More) {
  return { name, type, ...more };
}

function forServe<T, More extends About>(name: string, type: ValueType<T>, more: More) {
  return { ...option(name, type, more), only: 'serve' as const };
}

function forScan<T, More extends About>(name: string, type: ValueType<T>, more: More) {
  return { ...option(name, type, more), only: 'scan' as const };
}

/** One that is set by being there. */
function toggle(name: string, more: Omit<About, 'default'>) {
  return option(name, flag, { ...more, default: 'false' });
}

const KNOWN_MESHES = MESH_KINDS.filter((kind) => kind !== 'unknown');
const SOCKET_SOURCES: readonly SocketSourceName[] = ['auto', 'proc', 'netlink'];
const ASKED: readonly Asked[] = ['srvr', 'envoy', 'peers'];
const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent'] as const;

const YES_OR_NO = scalar((given) => oneOf(['yes', 'no'])(given) === 'yes', 'yes|no');
const HOSTS = list(parseHost, (host) => hostKey(host.name));
/** More members than any of these systems is run with; it bounds what is kept and served per member. */
const MEMBERS = count(1, 1000);
const POD_NAME = scalar((name) => parseHost(name).name, 'NAME');
const UID = count(0, 4_294_967_294);
const INTERVAL = duration('10ms', '30s');

export const OUTPUT = {
  output: forScan('output', word(['table', 'json', 'short']), {
    short: 'o',
    default: 'table',
    help: 'What to print: a table for people, the report as JSON, or one line for each problem.',
  }),
  json: forScan('json', flag, { default: 'false', help: 'The same as --output json.' }),
  color: forScan('color', word(['auto', 'always', 'never']), {
    default: 'auto',
    help: 'Whether to use colors: auto uses them on a terminal, unless NO_COLOR is set.',
  }),
  ensemble: forScan('ensemble', flag, {
    default: 'false',
    help: "Ask the other members' probes too, and show the state of the ensemble and every link. The exit code is 0 only if the ensemble is whole.",
  }),
  allowDegraded: forScan('allow-degraded', flag, {
    default: 'false',
    help: 'With --ensemble, exit with 0 while there is a quorum, even if a member or a link is missing.',
  }),
};

export const SOURCE = {
  proc: option('proc', text('DIR'), {
    default: '/proc',
    help: 'The proc file system, or for scan a copy of it that has net/tcp. With a copy, nothing of this host is used and nothing is asked.',
  }),
  socketSource: option('socket-source', word(SOCKET_SOURCES), {
    default: 'auto',
    help: 'How the socket table is read. auto begins with /proc and changes to netlink, which is cheaper and has more data for each link, once both agree. A copied table is never read by netlink.',
  }),
  input: forScan('input', text('FILE|-'), {
    help: 'Scan a listing of netstat, ss, lsof or /proc/net/tcp instead; - is standard input.',
  }),
  config: option('config', text('FILE'), {
    help: 'A YAML file with any of these options as keys.',
  }),
};

export const ENSEMBLE = {
  profile: option('profile', profileOrAuto, {
    default: DEFAULT_PROFILE,
    help: 'The clustered system; "quorum-probe profiles" lists them. For scan also auto: by the ports that listen, and an error if they do not show it.',
  }),
  profileFile: option('profile-file', text('FILE'), {
    help: 'Your own profile, in YAML; "quorum-probe profiles --show NAME" prints one to start from.',
  }),
  members: option('members', HOSTS, {
    help: 'The whole ensemble, including this member and observers, as names or addresses.',
  }),
  membersFile: option('members-file', text('FILE'), {
    help: 'Take the ensemble from the server.N= lines of zoo.cfg or its dynamic file, which is read again when it changes.',
  }),
  service: option('service', scalar(parseServiceName, 'NAME'), {
    help: "The StatefulSet's headless service; with --replicas it gives the members' names. By default the one in the pod's /etc/hosts.",
  }),
  replicas: option('replicas', MEMBERS, {
    help: "The StatefulSet's replicas, including observers; with the service they give the members' names.",
  }),
  firstOrdinal: option('first-ordinal', count(0, 2_147_483_647, 'K'), {
    default: '0',
    help: "The first pod's number: ordinals.start of the StatefulSet.",
  }),
  ensembleSize: option('ensemble-size', MEMBERS, {
    help: 'The number of members, including observers, if their names are not known.',
  }),
  observers: option('observers', HOSTS, { help: 'The members that have no vote.' }),
};

export const POD = {
  serverUids: option('server-uid', list(UID.parse, String, 'UID[,UID]'), {
    help: 'The uids that the server runs as; by default the owner of its listeners. Sockets of other users on the watched ports are ignored.',
  }),
  podName: option('pod-name', POD_NAME, {
    help: "This pod's name, to find it among the members; by default the host name.",
  }),
  podAddresses: option('pod-ip', list(parsePodAddress, String), {
    help: "The pod's addresses; by default those of its interfaces, or those in a captured table.",
  }),
  ports: option('ports', portOverride, {
    help: "Ports that differ from the profile's, by role: client=2281,quorum=2889.",
  }),
  mesh: option('mesh', word<'auto' | MeshKind>(['auto', ...KNOWN_MESHES], 'auto|none|KIND'), {
    default: 'auto',
    help: `The service mesh, if its listeners do not show it: ${KNOWN_MESHES.slice(1).join(', ')}.`,
  }),
  certificateFile: forServe('certificate', text('FILE'), {
    help: "The server's certificate with its chain in PEM form, such as a Secret's tls.crt, never a key: when it expires is a metric, and a finding ahead of it.",
  }),
};

export const JUDGING = {
  settleMs: forServe('settle', duration('0s', '60m'), {
    default: '5s',
    help: 'How long the quorum link must hold before the member is reported as ready.',
  }),
  bootstrap: forServe('bootstrap', trueOrFalse, {
    default: 'true',
    help: 'For a headless service that hides unready pods: report ready without a quorum, before the first one and for at most ten minutes, while waiting for peers would be a deadlock. With false, for one that publishes them: report ready without a quorum while a pod of the StatefulSet does not exist.',
  }),
  leaderServes: option('leader-serves', YES_OR_NO, {
    help: 'Whether a leader serves clients, as in leaderServes of zoo.cfg; with no, a leader is ready although it says that it does not serve. By default as in the members file, or yes.',
  }),
};

export const ASKING = {
  ask: option('ask', list(oneOf(ASKED), String), {
    help: `What to ask over the network: ${ASKED.join(', ')}. By default nothing.`,
  }),
  envoyAdmin: option('envoy-admin', scalar(parseEnvoyAdmin, '[HOST:]PORT'), {
    default: '15000',
    help: "The mesh proxy's admin interface, for --ask envoy: Istio's proxyAdminPort, on 127.0.0.1 or ::1.",
  }),
  peerClientConfig: option('peer-client-config', text('FILE'), {
    help: "How the other members' probes are asked: tls_config and basic_auth, as Prometheus has them for a scrape.",
  }),
};

export const SERVING = {
  listen: forServe('listen', scalar(parseListen, '[HOST:]PORT'), {
    default: '4888',
    help: 'Where to serve; on all addresses if there is no host.',
  }),
  listenHealth: forServe('listen-health', scalar(parseListen, '[HOST:]PORT'), {
    help: 'Where to serve what the kubelet asks as well: /livez, /readyz, /healthz and /stop-allowed, on a listener of their own.',
  }),
  webConfig: forServe('web-config', text('FILE'), {
    help: 'TLS and basic authentication on --listen, in the format of Prometheus exporters, read again when it changes.',
  }),
  logLevel: forServe('log-level', word(LOG_LEVELS, 'LEVEL'), {
    default: 'info',
    help: `The least severe level to log: ${LOG_LEVELS.join(', ')}.`,
  }),
  runbookUrl: forServe('runbook-url', scalar(parseRunbookUrl, 'URL'), {
    help: 'Where your copy of the runbook is: findings on the status page link to URL#code.',
  }),
};

export const SCANNING = {
  hintIntervalMs: forServe('scan-hint-interval', INTERVAL, {
    default: '1s',
    help: 'How often the agent looks at the known connections, and for signs of new ones.',
  }),
  minIntervalMs: forServe('scan-min-interval', INTERVAL, {
    default: '1s',
    help: 'The shortest time between scans of the whole table while things change.',
  }),
  maxIntervalMs: forServe('scan-max-interval', INTERVAL, {
    default: '5s',
    help: 'The longest time between scans of the whole table while nothing changes.',
  }),
  // Liveness wants a scan in every 60 s, so that the slowest must still fit twice.
  intervalCapMs: forServe('scan-interval-cap', INTERVAL, {
    default: '15s',
    help: 'The longest time between scans, however expensive they are; a report twice as old is stale.',
  }),
  confirmDelayMs: forServe('scan-confirm-delay', INTERVAL, {
    default: '200ms',
    help: 'How soon a second look confirms one that makes the verdict worse.',
  }),
  sliceMs: option('scan-slice', duration('0.1ms', '1s'), {
    default: '4ms',
    help: 'How long one slice of a scan may block the event loop.',
  }),
  busyShare: forServe('scan-busy-share', share, {
    default: '2%',
    help: 'The share of one core that scans may use while things change.',
  }),
  idleShare: forServe('scan-idle-share', share, {
    default: '0.4%',
    help: 'The share of one core that scans may use while nothing changes.',
  }),
  rowCap: option('scan-row-cap', count(1, 50_000), {
    default: '4096',
    help: 'The maximum number of connection rows kept from one scan.',
  }),
};

export const DIAGNOSE_OPTIONS = {
  selector: option('selector', text('SELECTOR'), {
    short: 'l',
    help: 'The pods with these labels, instead of a named target.',
  }),
  namespace: option('namespace', text('NAME'), {
    short: 'n',
    help: "The namespace; by default that of kubectl's context.",
  }),
  context: option('context', text('NAME'), { help: 'The kubectl context.' }),
  kubeconfig: option('kubeconfig', text('FILE'), { help: 'The kubectl configuration file.' }),
  profile: option('profile', profileOrAuto, {
    help: 'The clustered system; by default it is recognized by images, commands and ports. With auto, also by the ports that listen in the pods.',
  }),
  ports: POD.ports,
  members: option('members', HOSTS, {
    help: 'The names of the pods that are members; by default all pods of the target.',
  }),
  observers: ENSEMBLE.observers,
  ensembleSize: option('ensemble-size', MEMBERS, {
    help: "The number of members, including observers; by default the StatefulSet's replicas.",
  }),
  mesh: POD.mesh,
  debugImage: option('debug-image', text('IMAGE'), {
    help: 'Add an ephemeral container of this image to each pod and read there: an image with cat and sleep, such as busybox, or that of quorum-probe. It stays until the pod is replaced.',
  }),
  save: option('save', text('DIR'), {
    help: 'Write everything that was read to this new folder, for a ticket.',
  }),
  from: option('from', text('DIR'), { help: 'Judge a saved folder without asking a cluster.' }),
  output: option('output', OUTPUT.output.type, {
    short: 'o',
    help: 'What to print: table (the default), json, or short, which is the first line only.',
  }),
  json: toggle('json', { help: 'The same as -o json.' }),
  watch: toggle('watch', {
    short: 'w',
    help: 'Repeat the diagnosis and print each one, until Ctrl-C.',
  }),
};

export const INJECT_OPTIONS = {
  statefulset: option('statefulset', list(String, String, 'NAME[,NAME]'), {
    help: 'Only the StatefulSets with these names; a name that is not in the input is an error. By default every StatefulSet of a known system.',
  }),
  profile: option('profile', profileOrAuto, {
    help: 'The clustered system, if image, command and ports do not show it. With several StatefulSets in the input, also set --statefulset. With auto, it is an error if they show several systems.',
  }),
  image: option('image', scalar(parseImage, 'IMAGE'), {
    help: "The probe's image, as you pushed it; by default quorum-probe with this version.",
  }),
  gate: toggle('gate', {
    help: "Make the pod's readiness depend on the quorum. By default the probe only watches.",
  }),
  hold: toggle('hold', {
    help: 'Delay a stop of the server, by a preStop hook of its container, until the ensemble can spare the member. By default the probe then asks peers.',
  }),
  nativeSidecar: toggle('native-sidecar', {
    help: 'Add the probe as a native sidecar (Kubernetes 1.29 and newer).',
  }),
  ask: option('ask', ASKING.ask.type, {
    help: 'What the probe asks over the network: srvr, envoy, peers. By default nothing, or with --gate the server itself, if its system answers, and the other members.',
  }),
  listenHealth: option('listen-health', scalar(parsePort, 'PORT'), {
    help: 'The port for the probes of the kubelet and the hook of --hold; it serves only health and never requires TLS or a password.',
  }),
  webConfigSecret: option('web-config-secret', scalar(parseSecretName, 'NAME'), {
    help: "Mount this Secret of the pod's namespace and secure the probe with its web.yaml, the file of --web-config; if peers are asked, also with its peers.yaml, the file of --peer-client-config. The kubelet then uses --listen-health, by default 4889.",
  }),
  ports: option('ports', portOverride, {
    help: "The server's ports by role, such as client=2281,quorum=2889, where the manifest does not show that they differ from the profile's.",
  }),
  members: option('members', HOSTS, {
    help: "The whole ensemble, as names or addresses, where the manifest does not show that it is more or less than the StatefulSet's pods.",
  }),
  observers: ENSEMBLE.observers,
  policy: toggle('policy', {
    help: 'Print a MutatingAdmissionPolicy that adds the probe to the pods that an operator makes from the resources in the input (Kubernetes 1.36 and newer).',
  }),
  remove: toggle('remove', { help: 'Remove what inject added.' }),
};

export const SHOW = option('show', scalar(builtIn, 'NAME'), {
  help: 'Print this profile as YAML.',
});

/** Options by the headings under which help has them. */
export type Groups = Readonly<Record<string, readonly Option[]>>;

/** What every command takes. */
export const GENERAL: Groups = {
  General: [
    toggle('help', { short: 'h', help: 'Print this help, or that of the command before it.' }),
    toggle('version', { short: 'v', help: 'Print the version.' }),
  ],
};

/** The agent's settings, which can be given in the environment and in a file as well. */
export const SETTINGS: Groups = {
  Output: Object.values(OUTPUT),
  Source: Object.values(SOURCE),
  Ensemble: Object.values(ENSEMBLE),
  'This pod': Object.values(POD),
  Judging: Object.values(JUDGING),
  Asking: Object.values(ASKING),
  Serving: Object.values(SERVING),
  Scanning: Object.values(SCANNING),
};

export const ALL_OPTIONS = Object.values(SETTINGS).flat();

/**
 * What a command takes. `scan` takes the agent's options too, though some have no effect on one look: a container's
 * arguments can be used for it as they stand.
 */
export function optionsOf(command: Command): readonly Option[] {
  switch (command) {
    case 'serve':
      return ALL_OPTIONS.filter(({ only }) => only !== 'scan');
    case 'scan':
      return ALL_OPTIONS;
    case 'diagnose':
      return Object.values(DIAGNOSE_OPTIONS);
    case 'inject':
      return Object.values(INJECT_OPTIONS);
    case 'profiles':
      return [SHOW];
    case 'schema':
    case 'completion':
      return [];
  }
}

export const VARIABLE_PREFIX = 'QUORUM_PROBE_';

/** The environment variable that sets an option. */
export function variableOf({ name }: Option): string {
  return VARIABLE_PREFIX + name.toUpperCase().replaceAll('-', '_');
}
