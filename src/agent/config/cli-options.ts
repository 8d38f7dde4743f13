/** The options of the commands other than `serve` and `scan`. The parser needs all options before it knows the command. */

import { parseNamespaceName } from '../../common/input/hosts.ts';
import {
  createDurationOptionType,
  createEnumListOptionType,
  createIntegerOptionType,
  createListOptionType,
  createScalarOptionType,
  createStringOptionType,
  parseImageReference,
  parsePort,
  parseSecretName,
  podListOptionType,
  podOptionType,
  portOverrideOptionType,
} from '../../common/input/values.ts';
import { ROLLOUT_RISKS } from '../../common/problems/rollout-risks.ts';
import { loginKeysOptionType } from './login-key.ts';
import {
  type Command,
  defineFlag,
  defineOption,
  type Option,
  type OptionGroups,
} from './option.ts';
import {
  DEFAULT_QUERY_SOURCES,
  ENSEMBLE_OPTIONS,
  HOSTS,
  MEMBER_COUNT,
  OUTPUT_OPTIONS,
  POD_OPTIONS,
  QUERY_SOURCES,
  SERVE_AND_SCAN_OPTIONS,
  STATUS_QUERY_OPTIONS,
} from './options.ts';
import { getBuiltInProfile, profileOrAutoOptionType } from './profile-names.ts';

const RUN_AS_USER = createScalarOptionType(
  (value) =>
    value === 'none' ? ('none' as const) : createIntegerOptionType(1, 2_147_483_647).parse(value),
  'UID|none',
);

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

/** The options that every command accepts. */
export const GENERAL_OPTIONS: OptionGroups = {
  General: [
    defineFlag('help', { short: 'h', help: 'Print the help of the program or of a command.' }),
    defineFlag('version', { short: 'v', help: 'Print the version.' }),
  ],
};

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
