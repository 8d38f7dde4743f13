import { posix } from 'node:path';
import { UsageError } from '../../common/input/usage-error.ts';
import { validatePortOverrides } from '../../common/input/values.ts';
import type { MeshKind } from '../../common/model/link.ts';
import { UNKNOWN_POD } from '../../common/model/names.ts';
import { overridePorts, type PortOverride, type Profile } from '../../common/model/profile.ts';
import {
  type EvaluationSettings,
  ONE_SHOT_SETTINGS,
  type ScanSettings,
  type SocketSourceName,
  type StatusQueryTarget,
} from '../../common/model/settings.ts';
import { isLoopback, type Socket } from '../../common/model/socket.ts';
import { SRVR_PROTOCOL } from '../../systems/zookeeper/profile.ts';
import { parsePodIdentity, resolveEnsemble } from './ensemble.ts';
import { toEnvVarName } from './option.ts';
import {
  DEFAULT_QUERY_SOURCES,
  ENSEMBLE_OPTIONS,
  INPUT_SOURCE_OPTIONS,
  OUTPUT_OPTIONS,
  POD_OPTIONS,
  READINESS_OPTIONS,
  SERVE_OPTIONS,
  STATUS_QUERY_OPTIONS,
} from './options.ts';
import {
  describeOptionSource,
  type OptionValues,
  parseOption,
  parseOptions,
  type RawSettings,
  resolveExclusiveOptions,
  withErrorContext,
} from './sources.ts';

const SCAN_SETTINGS: ScanSettings = {
  hintIntervalMs: 1_000,
  minIntervalMs: 1_000,
  // A steady member waits three times as long while nobody reads its counts.
  maxIntervalMs: 5_000,
  // A report is stale after twice this time, and `/livez` fails if the loop has not run for 60 s.
  intervalCapMs: 15_000,
  confirmDelayMs: 200,
  sliceMs: 4,
  busyShare: 0.02,
  idleShare: 0.004,
  rowCap: 4_096,
};

/** The settings that `serve` and `scan` share. */
export interface Settings
  extends OptionValues<Omit<typeof STATUS_QUERY_OPTIONS, 'alsoAsk'> & typeof SERVE_OPTIONS> {
  readonly evaluation: EvaluationSettings;
  /** The pod's own addresses, or `null` to take them from its interfaces. */
  readonly podAddresses: readonly string[] | null;
  /**
   * The path of the server configuration file that lists the members (`--members-file`), or `null`.
   * Until that file has been read, `evaluation.ensemble` has the kind `unset`.
   */
  readonly membersFile: string | null;
  /**
   * The names of the ports that the user set with `--ports`, such as `client`. These ports take
   * precedence over the ports found in `--members-file`.
   */
  readonly givenPorts: readonly string[];
  readonly scan: ScanSettings;
  /**
   * Selects whether sockets are read from /proc or through netlink. The value is always `proc` if
   * the input is saved data, because netlink can read only the running kernel.
   */
  readonly socketSource: SocketSourceName;
  /**
   * The components that `--ask` allows quorum-probe to query: the local server, the mesh proxy or
   * the other members' sidecars. The list is empty with `--ask none`.
   */
  readonly ask: readonly StatusQueryTarget[];
  /** True if the user set `--envoy-admin`, even to its default value. */
  readonly isEnvoyAdminGiven: boolean;
  /** One warning for each setting that has no effect. */
  readonly ignored: readonly string[];
}

interface Recognizable<Command> {
  /**
   * Present if no setting names or implies the system, so that the listening ports must identify it. It
   * returns the settings for that system. `by` describes the evidence.
   */
  readonly resolveForSystem?: (profile: Profile, by: string) => Command;
}

export interface ServeCommandSettings extends Settings, Recognizable<ServeCommandSettings> {
  /** The root of the proc file system, `/proc` outside of tests. */
  readonly procRoot: string;
  /** The PEM file with the server's certificate chain, or `null` if none is configured. */
  readonly certificateFile: string | null;
}

export interface ScanCommandSettings
  extends Settings,
    OptionValues<typeof OUTPUT_OPTIONS>,
    Recognizable<ScanCommandSettings> {
  readonly source: ScanInputSource;
  /** True if the user has chosen no profile. */
  readonly isDefaultProfile: boolean;
}

/**
 * Where the `scan` command reads sockets from: a proc file system, a copy of one, or a file with
 * the saved output of a tool such as `ss` or `netstat`. The path `-` means standard input.
 */
export type ScanInputSource =
  | {
      readonly kind: 'proc';
      readonly root: string;
      /**
       * True if `root` is this host's own `/proc`. If it is a saved copy, the scan uses no other
       * data from this host and sends no network requests.
       */
      readonly live: boolean;
    }
  | { readonly kind: 'input'; readonly path: string };

/**
 * How long a problem, such as a full accept queue, unread socket data or a missing peer, must last
 * before the sidecar reports it.
 */
const PERSIST_MS = 10_000;

/** Information about the host that the program runs on. */
export interface HostInfo {
  readonly hostname: string;
  /** Returns the contents of /etc/hosts, or `null` if the file cannot be read. */
  readonly hostsFile: () => string | null;
}

/** Resolves the settings of `serve`. Throws a UsageError for invalid or conflicting values. */
export function resolveServeCommandSettings(
  settings: RawSettings,
  host: HostInfo,
  profile: Profile,
): ServeCommandSettings {
  const procRoot = normalizeDirectory(parseOption(settings, INPUT_SOURCE_OPTIONS.proc));
  const shared = resolveSharedSettings(settings, host, profile, true);
  if (!isLocalProcfsPath(procRoot) && shared.socketSource === 'netlink') {
    throw new UsageError(
      `${describeOptionSource(settings, INPUT_SOURCE_OPTIONS.socketSource)} reads this host's socket table, but --proc ${procRoot} names a different table; remove one of the two options`,
    );
  }
  return {
    ...shared,
    socketSource: isLocalProcfsPath(procRoot) ? shared.socketSource : 'proc',
    procRoot,
    certificateFile: parseOption(settings, POD_OPTIONS.certificateFile),
  };
}

/** Resolves the settings of `scan`. Throws a UsageError for invalid or conflicting values. */
export function resolveScanCommandSettings(
  settings: RawSettings,
  host: HostInfo,
  profile: Profile,
): ScanCommandSettings {
  const source = resolveScanSource(settings);
  const live = source.kind === 'proc' && source.live;
  const shared = resolveSharedSettings(settings, host, profile, live);
  const isDefaultProfile = ![ENSEMBLE_OPTIONS.profile, ENSEMBLE_OPTIONS.profileFile].some(
    ({ name }) => settings.has(name),
  );
  const command = { ...shared, ...resolveOutput(settings, live), source, isDefaultProfile };
  if (live) return { ...command, evaluation: { ...shared.evaluation, ...ONE_SHOT_SETTINGS } };
  // Saved socket data comes from another host, so the scan must not use this host's name or send
  // network queries.
  const podName = parseOption(settings, POD_OPTIONS.podName) ?? 'captured';
  return {
    ...command,
    evaluation: { ...shared.evaluation, ...ONE_SHOT_SETTINGS, podName },
    socketSource: 'proc',
    ask: [],
    ignored: [],
  };
}

function resolveOutput(given: RawSettings, live: boolean): OptionValues<typeof OUTPUT_OPTIONS> {
  const settings = resolveExclusiveOptions(given, [OUTPUT_OPTIONS.output, OUTPUT_OPTIONS.json]);
  const values = parseOptions(settings, OUTPUT_OPTIONS);
  if (values.ensemble && values.output === 'short') {
    throw new UsageError(
      `${describeOptionSource(settings, OUTPUT_OPTIONS.output)} short cannot be combined with --ensemble; use the table or json format, or remove --ensemble`,
    );
  }
  if (values.ensemble && !live) {
    throw new UsageError(
      `${describeOptionSource(settings, OUTPUT_OPTIONS.ensemble)} queries the running sidecars of the other members, so it cannot be used with saved socket data; remove --proc and --input`,
    );
  }
  if (values.allowDegraded && !values.ensemble) {
    throw new UsageError(
      `${describeOptionSource(settings, OUTPUT_OPTIONS.allowDegraded)} requires --ensemble; set both options or neither`,
    );
  }
  return values.json ? { ...values, output: 'json' } : values;
}

/**
 * The partial settings of `scan --profile auto`, which are used to read the sockets and detect
 * which clustered system is running.
 */
export interface ProfileDetectionSettings {
  /**
   * The flag, environment variable or configuration key that requested automatic detection, such as
   * `--profile`. Error messages quote it.
   */
  readonly where: string;
  readonly source: ScanInputSource;
  /** The port numbers that the user set with `--ports`, keyed by purpose, such as `client`. */
  readonly ports: PortOverride;
  /**
   * Returns the complete scan settings once the clustered system has been detected. `by` describes
   * the evidence, such as the listening ports.
   */
  readonly resolve: (profile: Profile, by: string) => ScanCommandSettings;
}

/**
 * Resolves the settings that `scan --profile auto` needs before it has detected the clustered
 * system. Throws a UsageError if they are invalid.
 */
export function resolveProfileDetectionSettings(
  settings: RawSettings,
  host: HostInfo,
): ProfileDetectionSettings {
  return {
    where: describeOptionSource(settings, ENSEMBLE_OPTIONS.profile),
    source: resolveScanSource(settings),
    ports: parseOption(settings, POD_OPTIONS.ports) ?? new Map(),
    resolve: (profile, by) => {
      const command = resolveScanCommandSettings(settings, host, profile);
      return { ...command, evaluation: { ...command.evaluation, profileBy: by } };
    },
  };
}

/**
 * Resolves the settings that `serve` and `scan` share. `live` is false if the input is saved socket
 * data, in which case this host's /etc/hosts is not read.
 */
function resolveSharedSettings(
  settings: RawSettings,
  host: HostInfo,
  profile: Profile,
  live: boolean,
): Settings {
  const pod = parseOptions(settings, POD_OPTIONS);
  const podName = pod.podName ?? host.hostname;
  const hosts = live ? host.hostsFile() : null;
  const identity = hosts === null ? UNKNOWN_POD : parsePodIdentity(hosts, podName);
  const { ensemble, membersFile, service } = resolveEnsemble(settings, podName, identity);
  const { ports } = pod;
  if (ports !== null)
    withErrorContext(describeOptionSource(settings, POD_OPTIONS.ports), () =>
      validatePortOverrides(profile, ports),
    );
  const { ask, serverClientConfig, serverPassword } = parseOptions(settings, STATUS_QUERY_OPTIONS);
  checkLoginVariables(settings);
  const queries = resolveQueries(settings, profile);
  const isServerDefault = queries.ask.includes('server') && !ask?.includes('server');
  const listeners = resolveListeners(settings);
  return {
    evaluation: {
      ...parseOptions(settings, READINESS_OPTIONS),
      ...(isServerDefault &&
        (serverClientConfig ?? serverPassword) === null && { isStatusOptional: true }),
      ...(!settings.has(READINESS_OPTIONS.bootstrap.name) && { derivesBootstrap: true }),
      ...(membersFile !== null && { hasMembersFile: true }),
      profile: ports === null ? profile : overridePorts(profile, ports),
      ensemble,
      podName,
      identity,
      mayShareHost: pod.podAddresses?.some(isLoopback) ?? true,
      sidecarPorts: [listeners.listen, listeners.listenHealth].flatMap((one) => one?.port ?? []),
      service,
      mesh: pod.mesh,
      serverUids: pod.serverUids ?? [],
      persistMs: PERSIST_MS,
    },
    podAddresses: pod.podAddresses,
    membersFile,
    givenPorts: [...(ports?.keys() ?? [])],
    scan: SCAN_SETTINGS,
    socketSource: parseOption(settings, INPUT_SOURCE_OPTIONS.socketSource),
    ...listeners,
    ...queries,
    isEnvoyAdminGiven: settings.has(STATUS_QUERY_OPTIONS.envoyAdmin.name),
  };
}

function checkLoginVariables(settings: RawSettings): void {
  const { serverPassword, serverUser } = STATUS_QUERY_OPTIONS;
  const variable = toEnvVarName(serverPassword);
  const password = settings.get(serverPassword.name);
  if (password !== undefined && password.source !== 'environment')
    throw new UsageError(
      `${password.where}: others could read the password there; set the variable ${variable} from a Secret instead`,
    );
  if (password === undefined && settings.has(serverUser.name))
    throw new UsageError(
      `${describeOptionSource(settings, serverUser)} needs a password; set ${variable} too`,
    );
}

/**
 * Parses the HTTP server options. Throws a UsageError if `--listen` and `--listen-health` use the
 * same port, unless they bind different addresses.
 */
function resolveListeners(settings: RawSettings): OptionValues<typeof SERVE_OPTIONS> {
  const values = parseOptions(settings, SERVE_OPTIONS);
  const { listen, listenHealth } = values;
  const apart =
    listenHealth === null ||
    listenHealth.port === 0 ||
    listenHealth.port !== listen.port ||
    (listen.host !== null && listenHealth.host !== null && listenHealth.host !== listen.host);
  if (apart) return values;
  throw new UsageError(
    `${describeOptionSource(settings, SERVE_OPTIONS.listenHealth)} has port ${listen.port}, which --listen already uses; choose a different port`,
  );
}

/**
 * Parses `--ask` and the related query options. If the monitored system does not support `--ask
 * srvr`, the value is ignored with a warning. An error would break stored manifests, which pass
 * `--ask srvr` for every system.
 */
function resolveQueries(settings: RawSettings, { name, status }: Profile) {
  const { alsoAsk, ...values } = parseOptions(settings, STATUS_QUERY_OPTIONS);
  // The servers behind another socket table do not listen on this host's loopback address.
  const isLive = isLocalProcfsPath(
    normalizeDirectory(parseOption(settings, INPUT_SOURCE_OPTIONS.proc)),
  );
  const given = [
    ...new Set([...(values.ask ?? (isLive ? DEFAULT_QUERY_SOURCES : [])), ...(alsoAsk ?? [])]),
  ];
  if (status?.protocol === SRVR_PROTOCOL || !given.includes('srvr'))
    return { ...values, ask: given, ignored: [] };
  const option = STATUS_QUERY_OPTIONS[values.ask?.includes('srvr') ? 'ask' : 'alsoAsk'];
  const why = `srvr is ignored, because ${name} servers do not support that status command`;
  return {
    ...values,
    ask: given.filter((source) => source !== 'srvr'),
    ignored: [`${describeOptionSource(settings, option)}: ${why}`],
  };
}

function resolveScanSource(given: RawSettings): ScanInputSource {
  const settings = resolveExclusiveOptions(given, [
    INPUT_SOURCE_OPTIONS.proc,
    INPUT_SOURCE_OPTIONS.input,
  ]);
  const input = parseOption(settings, INPUT_SOURCE_OPTIONS.input);
  if (input !== null) return { kind: 'input', path: input };
  const root = normalizeDirectory(parseOption(settings, INPUT_SOURCE_OPTIONS.proc));
  return { kind: 'proc', root, live: isLocalProcfsPath(root) };
}

/** Whether a folder is this host's own proc file system. */
export function isLocalProcfsPath(root: string): boolean {
  return root === INPUT_SOURCE_OPTIONS.proc.default;
}

function normalizeDirectory(text: string): string {
  const normal = posix.normalize(text);
  return normal.length > 1 ? normal.replace(/\/$/, '') : normal;
}

export function isServerStatusQueryEnabled({ ask, evaluation }: Settings): boolean {
  return (
    evaluation.profile.status !== undefined && (ask.includes('server') || ask.includes('srvr'))
  );
}

/**
 * Returns true if the pod has an Envoy admin interface for `--ask envoy` to query. A proxy that
 * intercepts no traffic is not detected as a mesh, but still listens on the admin port.
 */
export function hasEnvoyAdmin(
  { isEnvoyAdminGiven, envoyAdmin }: Settings,
  mesh: MeshKind,
  listeners: readonly Socket[] = [],
): boolean {
  return (
    isEnvoyAdminGiven ||
    mesh === 'istio-sidecar' ||
    listeners.some(({ local }) => local.port === envoyAdmin.port)
  );
}
