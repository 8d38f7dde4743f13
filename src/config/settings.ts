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

/** What `serve` and `scan` run with alike. */
export interface Settings extends Values<typeof ASKING & typeof SERVING> {
  readonly judge: JudgeSettings;
  /** The pod's own addresses, or `null` to take them from its interfaces. */
  readonly podAddresses: readonly string[] | null;
  /** A file that gives the members and is read again when it changes; the ensemble is `unset` until then. */
  readonly membersFile: string | null;
  /** The port roles that `--ports` gave, which the members file does not change. */
  readonly givenPorts: readonly string[];
  readonly scan: ScanSettings;
  /** `proc` where the table is that of a copied folder or a listing. */
  readonly socketSource: SocketSourceName;
  /** Evidence to ask for over the network; nothing by default. */
  readonly ask: readonly Asked[];
  /** What was set and has no effect here, in a line each. */
  readonly ignored: readonly string[];
}

export interface ServeCommand extends Settings {
  /** The root of the proc file system, `/proc` outside of tests. */
  readonly procRoot: string;
  /** A PEM file with the server's certificates, never with a key; `null` for none. */
  readonly certificateFile: string | null;
}

export interface ScanCommand extends Settings, Values<typeof OUTPUT> {
  readonly source: ScanSource;
}

/** Where one look takes its rows from: a proc file system or a copy of one, or a listing (`-` for standard input). */
export type ScanSource =
  | {
      readonly kind: 'proc';
      readonly root: string;
      /** True where it is this host's own `/proc`; of any other place nothing of this host applies, and nothing is asked. */
      readonly live: boolean;
    }
  | { readonly kind: 'input'; readonly path: string };

/** How long the agent lets a queue, unread bytes or a missing peer stand before it counts. */
const PERSIST_MS = 10_000;

/** What is known of the place where the program runs. */
export interface Place {
  readonly hostname: string;
  /** The text of the pod's /etc/hosts, or `null` where it cannot be had. */
  readonly hostsFile: () => string | null;
}

/** What `serve` runs with; throws a Problem for values that are wrong or contradict each other. */
export function serveCommand(
  settings: GivenSettings,
  place: Place,
  profile: Profile,
): ServeCommand {
  const procRoot = directory(valueIn(settings, SOURCE.proc));
  const shared = sharedSettings(settings, place, profile, true);
  if (!isLive(procRoot) && shared.socketSource === 'netlink') {
    throw new Problem(
      `${whereOf(settings, SOURCE.socketSource)} reads this host's own table, but --proc ${procRoot} is another one; leave out one of them`,
    );
  }
  return {
    ...shared,
    socketSource: isLive(procRoot) ? shared.socketSource : 'proc',
    procRoot,
    certificateFile: valueIn(settings, POD.certificateFile),
  };
}

/** What `scan` runs with. */
export function scanCommand(settings: GivenSettings, place: Place, profile: Profile): ScanCommand {
  const source = scanSource(settings);
  const live = source.kind === 'proc' && source.live;
  const shared = sharedSettings(settings, place, profile, live);
  const command = { ...shared, ...outputFrom(settings, live), source };
  if (live) return { ...command, judge: { ...shared.judge, ...ONE_LOOK } };
  // A capture is of another host: this one's name says nothing of it, and nobody there can be asked.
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
      `${whereOf(settings, OUTPUT.ensemble)} asks the members' probes, which is not possible with a capture; leave out --proc and --input`,
    );
  }
  if (values.allowDegraded && !values.ensemble) {
    throw new Problem(`${whereOf(settings, OUTPUT.allowDegraded)} requires --ensemble; add it`);
  }
  return values.json ? { ...values, output: 'json' } : values;
}

/** What `scan` runs with where the system is yet to be found out. */
export interface AutoScan {
  /** Where the profile was left open, as an error line names it. */
  readonly where: string;
  readonly source: ScanSource;
  /** Ports by role that differ from the profile's. */
  readonly ports: PortOverride;
  /** The settings for a system, and what shows that it is this one; throws a Problem where they do not fit it. */
  readonly settle: (profile: Profile, by: string) => ScanCommand;
}

/** Settles what does not depend on the system; throws a Problem for what is wrong there. */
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

/** `live` is false for a capture, of which this host's files say nothing. */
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

/** Leaves out a question to the server that its system does not know: released gates set it for every profile. */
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
    ...[minIntervalMs, maxIntervalMs, intervalCapMs],
  ]);
  inOrder(settings, [SCANNING.idleShare, SCANNING.busyShare]);
  const values = valuesIn(settings, SCANNING);
  // A shorter least interval, given alone, asks for looks as often.
  return { ...values, hintIntervalMs: Math.min(values.hintIntervalMs, values.minIntervalMs) };
}

/** Refuses figures of which an earlier one exceeds the next. */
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
    ? `--${option.name} (${option.default} unless given)`
    : `${given.where} (${given.text.trim()})`;
}

/** What a scan reads. */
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
