import { posix } from 'node:path';
import { UNKNOWN_POD } from '../model/names.ts';
import type { Profile } from '../model/profile.ts';
import type { Asked, JudgeSettings, ScanSettings, SocketSourceName } from '../model/settings.ts';
import { ONE_LOOK } from '../model/settings.ts';
import { type PortOverride, withPorts } from '../profiles/index.ts';
import { ensembleFrom, podIdentityIn } from './ensemble.ts';
import {
  ASKING,
  ENSEMBLE,
  JUDGING,
  type Option,
  OUTPUT,
  POD,
  SCANNING,
  SERVING,
  SOURCE,
} from './options.ts';
import { Problem } from './problem.ts';
import {
  blaming,
  type GivenSettings,
  keepStrongest,
  type Values,
  valueIn,
  valuesIn,
  whereOf,
} from './sources.ts';
import { checkPorts } from './values.ts';

/** The settings that `serve` and `scan` share. */
export interface Settings extends Values<typeof ASKING & typeof SERVING> {
  readonly judge: JudgeSettings;
  /** The pod's own addresses, or `null` to take them from its interfaces. */
  readonly podAddresses: readonly string[] | null;
  /** The file that lists the members. The ensemble is `unset` until the file has been read. */
  readonly membersFile: string | null;
  /** The port roles set by `--ports`. The members file does not override them. */
  readonly givenPorts: readonly string[];
  readonly scan: ScanSettings;
  /** Always `proc` for a copied folder or a listing. */
  readonly socketSource: SocketSourceName;
  /** The sources to query over the network. Empty by default. */
  readonly ask: readonly Asked[];
  /** One warning for each setting that has no effect. */
  readonly ignored: readonly string[];
}

export interface ServeCommand extends Settings {
  /** The root of the proc file system, `/proc` outside of tests. */
  readonly procRoot: string;
  /** The PEM file with the server's certificate chain, or `null` if none is configured. */
  readonly certificateFile: string | null;
}

export interface ScanCommand extends Settings, Values<typeof OUTPUT> {
  readonly source: ScanSource;
}

/**
 * The source of a one-shot scan: a proc file system, a copy of one, or a listing (`-` is standard
 * input).
 */
export type ScanSource =
  | {
      readonly kind: 'proc';
      readonly root: string;
      /**
       * True for this host's own `/proc`. A scan of a copy uses no local data and sends no
       * requests.
       */
      readonly live: boolean;
    }
  | { readonly kind: 'input'; readonly path: string };

/** How long a full queue, unread bytes or a missing peer must last before the agent reports it. */
const PERSIST_MS = 10_000;

/** Information about the host that the program runs on. */
export interface Place {
  readonly hostname: string;
  /** Returns the contents of /etc/hosts, or `null` if the file cannot be read. */
  readonly hostsFile: () => string | null;
}

/** Resolves the settings of `serve`. Throws a UsageError for invalid or conflicting values. */
export function serveCommand(
  settings: GivenSettings,
  place: Place,
  profile: Profile,
): ServeCommand {
  const procRoot = directory(valueIn(settings, SOURCE.proc));
  const shared = sharedSettings(settings, place, profile, true);
  if (!isLive(procRoot) && shared.socketSource === 'netlink') {
    throw new Problem(
      `${whereOf(settings, SOURCE.socketSource)} reads this host's socket table, but --proc ${procRoot} names a different table; remove one of the two options`,
    );
  }
  return {
    ...shared,
    socketSource: isLive(procRoot) ? shared.socketSource : 'proc',
    procRoot,
    certificateFile: valueIn(settings, POD.certificateFile),
  };
}

/** Resolves the settings of `scan`. Throws a UsageError for invalid or conflicting values. */
export function scanCommand(settings: GivenSettings, place: Place, profile: Profile): ScanCommand {
  const source = scanSource(settings);
  const live = source.kind === 'proc' && source.live;
  const shared = sharedSettings(settings, place, profile, live);
  const command = { ...shared, ...outputFrom(settings, live), source };
  if (live) return { ...command, judge: { ...shared.judge, ...ONE_LOOK } };
  // A capture comes from another host, so the local host name and network do not apply.
  const podName = valueIn(settings, POD.podName) ?? 'captured';
  return {
    ...command,
    judge: { ...shared.judge, ...ONE_LOOK, podName },
    socketSource: 'proc',
    ask: [],
    ignored: [],
  };
}

function outputFrom(given: GivenSettings, live: boolean): Values<typeof OUTPUT> {
  const settings = keepStrongest(given, [OUTPUT.output, OUTPUT.json]);
  const values = valuesIn(settings, OUTPUT);
  if (values.ensemble && values.output === 'short') {
    throw new Problem(
      `${whereOf(settings, OUTPUT.output)} short shows this member only; leave out --ensemble`,
    );
  }
  if (values.ensemble && !live) {
    throw new Problem(
      `${whereOf(settings, OUTPUT.ensemble)} queries the members' probes, which is not possible with a capture; leave out --proc and --input`,
    );
  }
  if (values.allowDegraded && !values.ensemble) {
    throw new Problem(`${whereOf(settings, OUTPUT.allowDegraded)} requires --ensemble; add it`);
  }
  return values.json ? { ...values, output: 'json' } : values;
}

/** The settings of `scan --profile auto` before the system has been detected. */
export interface AutoScan {
  /** The flag, variable or file key that set `auto`, for error messages. */
  readonly where: string;
  readonly source: ScanSource;
  /** Ports by role that differ from the profile's. */
  readonly ports: PortOverride;
  /** Completes the settings for the detected profile. `by` describes how it was detected. */
  readonly settle: (profile: Profile, by: string) => ScanCommand;
}

/**
 * Resolves the settings that do not depend on the profile. Throws a UsageError if they are invalid.
 */
export function autoScan(settings: GivenSettings, place: Place): AutoScan {
  return {
    where: whereOf(settings, ENSEMBLE.profile),
    source: scanSource(settings),
    ports: valueIn(settings, POD.ports) ?? new Map(),
    settle: (profile, by) => {
      const command = scanCommand(settings, place, profile);
      return { ...command, judge: { ...command.judge, profileBy: by } };
    },
  };
}

/** `live` is false for a capture, to which this host's /etc/hosts does not apply. */
function sharedSettings(
  settings: GivenSettings,
  place: Place,
  profile: Profile,
  live: boolean,
): Settings {
  const pod = valuesIn(settings, POD);
  const podName = pod.podName ?? place.hostname;
  const hosts = live ? place.hostsFile() : null;
  const identity = hosts === null ? UNKNOWN_POD : podIdentityIn(hosts, podName);
  const { ensemble, membersFile, service } = ensembleFrom(settings, podName, identity);
  const { ports } = pod;
  if (ports !== null) blaming(whereOf(settings, POD.ports), () => checkPorts(profile, ports));
  return {
    judge: {
      ...valuesIn(settings, JUDGING),
      profile: ports === null ? profile : withPorts(profile, ports),
      ensemble,
      podName,
      identity,
      service,
      mesh: pod.mesh,
      serverUids: pod.serverUids ?? [],
      persistMs: PERSIST_MS,
    },
    podAddresses: pod.podAddresses,
    membersFile,
    givenPorts: [...(ports?.keys() ?? [])],
    scan: scanSettings(settings),
    socketSource: valueIn(settings, SOURCE.socketSource),
    ...servingSettings(settings),
    ...askingSettings(settings, profile),
  };
}

/** Two listeners cannot share a port, unless each has an address of its own. */
function servingSettings(settings: GivenSettings): Values<typeof SERVING> {
  const values = valuesIn(settings, SERVING);
  const { listen, listenHealth } = values;
  const apart =
    listenHealth === null ||
    listenHealth.port === 0 ||
    listenHealth.port !== listen.port ||
    (listen.host !== null && listenHealth.host !== null && listenHealth.host !== listen.host);
  if (apart) return values;
  throw new Problem(
    `${whereOf(settings, SERVING.listenHealth)} has port ${listen.port}, which --listen uses; choose another`,
  );
}

/**
 * Drops `srvr` if the profile does not support it, because released gate components always set it.
 */
function askingSettings(settings: GivenSettings, { name, ownWord }: Profile) {
  const values = valuesIn(settings, ASKING);
  const given = values.ask ?? [];
  if (ownWord !== null || !given.includes('srvr')) return { ...values, ask: given, ignored: [] };
  const why = `srvr is ignored, since a server of the profile ${name} does not answer it`;
  return {
    ...values,
    ask: given.filter((source) => source !== 'srvr'),
    ignored: [`${whereOf(settings, ASKING.ask)}: ${why}`],
  };
}

function scanSettings(settings: GivenSettings): ScanSettings {
  const { hintIntervalMs, minIntervalMs, maxIntervalMs, intervalCapMs } = SCANNING;
  const isGiven = settings.has(hintIntervalMs.name);
  inOrder(settings, [
    ...(isGiven ? [hintIntervalMs] : []),
    minIntervalMs,
    maxIntervalMs,
    intervalCapMs,
  ]);
  inOrder(settings, [SCANNING.idleShare, SCANNING.busyShare]);
  const values = valuesIn(settings, SCANNING);
  // Lowering only --scan-min-interval also lowers the polling interval.
  return { ...values, hintIntervalMs: Math.min(values.hintIntervalMs, values.minIntervalMs) };
}

/** Throws a UsageError unless the values of the options are in ascending order. */
function inOrder(settings: GivenSettings, options: readonly Figure[]): void {
  options.slice(1).forEach((larger, index) => {
    const smaller = options[index];
    if (smaller === undefined || valueIn(settings, smaller) <= valueIn(settings, larger)) return;
    throw new Problem(
      `${figure(settings, smaller)} exceeds ${figure(settings, larger)}; lower the first or raise the second`,
    );
  });
}

type Figure = Option<number> & { readonly default: string };

function figure(settings: GivenSettings, option: Figure): string {
  const given = settings.get(option.name);
  return given === undefined
    ? `--${option.name} (${option.default} by default)`
    : `${given.where} (${given.text.trim()})`;
}

function scanSource(given: GivenSettings): ScanSource {
  const settings = keepStrongest(given, [SOURCE.proc, SOURCE.input]);
  const input = valueIn(settings, SOURCE.input);
  if (input !== null) return { kind: 'input', path: input };
  const root = directory(valueIn(settings, SOURCE.proc));
  return { kind: 'proc', root, live: isLive(root) };
}

/** Whether a folder is this host's own proc file system. */
export function isLive(root: string): boolean {
  return root === SOURCE.proc.default;
}

function directory(text: string): string {
  const normal = posix.normalize(text);
  return normal.length > 1 ? normal.replace(/\/$/, '') : normal;
}
