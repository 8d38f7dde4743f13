import { fullNameOf, type PodIdentity, UNKNOWN_POD } from '../model/names.ts';
import type { Ensemble, HostName, MemberName, ServiceName } from '../model/settings.ts';
import { hostKey } from './hosts.ts';
import { ENSEMBLE, type Option } from './options.ts';
import { didYouMean, Problem, quote } from './problem.ts';
import {
  blaming,
  type GivenSettings,
  keepStrongest,
  standsBeside,
  valueIn,
  whereOf,
} from './sources.ts';

const WAYS: readonly Option[] = [
  ENSEMBLE.members,
  ENSEMBLE.membersFile,
  ENSEMBLE.service,
  ENSEMBLE.ensembleSize,
];

/** Resolves the ensemble from whichever of the four membership options is set. */
export function ensembleFrom(
  all: GivenSettings,
  podName: string,
  identity: PodIdentity,
): { ensemble: Ensemble; membersFile: string | null; service: ServiceName } {
  const settings = keepStrongest(all, WAYS);
  const way = WAYS.find(({ name }) => settings.has(name));
  const service = serviceName(settings, way, identity);
  if (service.from === 'none') refuseStrays(settings, way);

  const hosts =
    valueIn(settings, ENSEMBLE.members) ??
    (service.from === 'none' ? null : serviceHosts(settings, podName, service));
  if (hosts !== null) {
    const ensemble: Ensemble = { kind: 'members', members: named(settings, hosts) };
    return { ensemble, membersFile: null, service };
  }
  const size = valueIn(settings, ENSEMBLE.ensembleSize);
  if (size !== null) return { ensemble: counted(settings, size), membersFile: null, service };

  const membersFile = valueIn(settings, ENSEMBLE.membersFile);
  if (settings.has(ENSEMBLE.observers.name)) refuseObservers(settings, way);
  return { ensemble: { kind: 'unset' }, membersFile, service };
}

/** Returns `--service`, or the Service from /etc/hosts if only `--replicas` is set. */
function serviceName(
  settings: GivenSettings,
  way: Option | undefined,
  identity: PodIdentity,
): ServiceName {
  const name = valueIn(settings, ENSEMBLE.service);
  if (name !== null) return { from: 'option', name };
  const isWanted = way === undefined && settings.has(ENSEMBLE.replicas.name);
  return isWanted && identity.kind === 'known'
    ? { from: 'hosts-file', name: identity.service }
    : { from: 'none' };
}

/** Rejects `--replicas` and `--first-ordinal` when no Service is known. */
function refuseStrays(settings: GivenSettings, way: Option | undefined): void {
  for (const option of [ENSEMBLE.replicas, ENSEMBLE.firstOrdinal]) {
    if (way === undefined ? settings.has(option.name) : standsBeside(settings, option, way)) {
      throw new Problem(
        way === undefined && option === ENSEMBLE.replicas
          ? `${whereOf(settings, option)}: requires --service here: /etc/hosts does not name the service of this pod (as with hostNetwork)`
          : `${whereOf(settings, option)}: requires --service; add --service or remove this option`,
      );
    }
  }
}

function refuseObservers(settings: GivenSettings, way: Option | undefined): void {
  const where = whereOf(settings, ENSEMBLE.observers);
  if (way === undefined) {
    throw new Problem(`${where}: requires --members, which includes the observers`);
  }
  if (standsBeside(settings, ENSEMBLE.observers, way)) {
    throw new Problem(
      `${where}: is not allowed with ${whereOf(settings, way)}, because that file marks the observers itself; remove the option`,
    );
  }
}

/** Returns the stable DNS names of a StatefulSet's pods under its headless Service. */
function serviceHosts(
  settings: GivenSettings,
  podName: string,
  service: Exclude<ServiceName, { from: 'none' }>,
): readonly HostName[] {
  const way = service.from === 'option' ? ENSEMBLE.service : ENSEMBLE.replicas;
  return blaming(whereOf(settings, way), () => {
    const replicas = valueIn(settings, ENSEMBLE.replicas);
    if (replicas === null) {
      throw new Problem("needs the number of members too; give the StatefulSet's --replicas");
    }
    const [, statefulSet, ordinal] = /^([^.]+)-(\d+)(?:\.|$)/.exec(podName) ?? [];
    if (statefulSet === undefined) {
      throw new Problem(
        `needs the StatefulSet's name, and ${quote(podName)} is not the name of one of its pods; set --pod-name, such as zk-0`,
      );
    }
    const first = valueIn(settings, ENSEMBLE.firstOrdinal);
    const last = first + replicas - 1;
    if (Number(ordinal) < first || Number(ordinal) > last) {
      throw new Problem(
        `the pod ${quote(podName)} is not among ${statefulSet}-${first} to ${statefulSet}-${last}; correct --replicas, --first-ordinal or --pod-name`,
      );
    }
    return Array.from({ length: replicas }, (_, index) => ({
      name: `${statefulSet}-${first + index}.${service.name}`,
      literal: false,
    }));
  });
}

function named(settings: GivenSettings, hosts: readonly HostName[]): readonly MemberName[] {
  const observers = valueIn(settings, ENSEMBLE.observers) ?? [];
  return blaming(whereOf(settings, ENSEMBLE.observers), () => {
    const matched = new Set(observers.map((observer) => memberFor(observer, hosts)));
    if (matched.size === hosts.length) throw new Problem(NO_VOTER);
    return hosts.map((host) => ({ ...host, observer: matched.has(host) }));
  });
}

const NO_VOTER = 'leaves no member with a vote; name only the observers';

/** Finds the member that an `--observers` entry refers to, by full name or unique DNS prefix. */
function memberFor(observer: HostName, hosts: readonly HostName[]): HostName {
  const key = hostKey(observer.name);
  const same = hosts.find((host) => hostKey(host.name) === key);
  if (same !== undefined) return same;
  const [short, another] = hosts.filter((host) => hostKey(host.name).startsWith(`${key}.`));
  if (short === undefined) {
    const names = hosts.map(({ name }) => name);
    throw new Problem(
      `${quote(observer.name)} is not among the members; ${didYouMean(observer.name, names, 'write a name from the list of members')}`,
    );
  }
  if (another !== undefined) {
    throw new Problem(
      `${quote(observer.name)} may be ${quote(short.name)} or ${quote(another.name)}; write the whole name`,
    );
  }
  return short;
}

function counted(settings: GivenSettings, size: number): Ensemble {
  const observers = valueIn(settings, ENSEMBLE.observers)?.length ?? 0;
  if (observers >= size) {
    throw new Problem(`${whereOf(settings, ENSEMBLE.observers)}: ${NO_VOTER}`);
  }
  return { kind: 'size', voters: size - observers, observers };
}

/**
 * The first line of a hosts file that the kubelet writes (`managedHostsHeader` in kubelet_pods.go).
 */
const HEADER = /^# Kubernetes-managed hosts file\.\s*$/;
/** Entries after this line come from `hostAliases` and do not identify the pod. */
const ALIASES = /^# Entries added by HostAliases\./;

/**
 * Reads the pod's DNS identity from a line of /etc/hosts such as `10.244.0.3
 * zk-0.zk.default.svc.cluster.local zk-0`. The identity is unknown if the kubelet did not write the
 * file, if the pod uses the host network, or if the pod's line is missing or ambiguous.
 */
export function podIdentityIn(hostsFile: string, podName: string): PodIdentity {
  const lines = hostsFile.split(/\r?\n/);
  if (!HEADER.test(lines[0] ?? '')) return UNKNOWN_POD;
  const end = lines.findIndex((line) => ALIASES.test(line));
  const own = lines
    .slice(0, end === -1 ? lines.length : end)
    .map((line) => identityIn(line, podName))
    .filter((identity) => identity.kind === 'known');
  const [first = UNKNOWN_POD, ...others] = own;
  return others.every((other) => fullNameOf(other) === fullNameOf(first)) ? first : UNKNOWN_POD;
}

/** Matches `ADDRESS POD.SERVICE.NAMESPACE.svc.DOMAIN POD`. */
const OWN_LINE =
  /^[\da-f.:]+\s+([\w-]+)\.([\w-]+)\.([\w-]+)\.svc\.([\w-]+(?:\.[\w-]+)*)\s+([\w-]+)\s*$/;

function identityIn(line: string, podName: string): PodIdentity {
  const [, pod, service = '', namespace = '', domain = '', shortName] =
    OWN_LINE.exec(line.toLowerCase()) ?? [];
  return pod !== undefined && pod === shortName && pod === hostKey(podName).split('.')[0]
    ? { kind: 'known', pod, service, namespace, domain }
    : UNKNOWN_POD;
}
