import { normalizeHostName } from '../../common/input/hosts.ts';
import { formatTypoSuggestion, quote, UsageError } from '../../common/input/usage-error.ts';
import { stripDomain } from '../../common/model/member-names.ts';
import { formatPodFqdn, type PodIdentity, UNKNOWN_POD } from '../../common/model/names.ts';
import type {
  ConfiguredEnsembleMember,
  Ensemble,
  HostName,
  ServiceName,
} from '../../common/model/settings.ts';
import type { Option } from './option.ts';
import { ENSEMBLE_OPTIONS } from './options.ts';
import {
  describeOptionSource,
  hasEqualOrHigherPrecedence,
  parseOption,
  type RawSettings,
  resolveExclusiveOptions,
  withErrorContext,
} from './sources.ts';

const MEMBERSHIP_OPTIONS: readonly Option[] = [
  ENSEMBLE_OPTIONS.members,
  ENSEMBLE_OPTIONS.membersFile,
  ENSEMBLE_OPTIONS.service,
  ENSEMBLE_OPTIONS.ensembleSize,
];

/**
 * Determines the members of the ensemble from `--members`, `--members-file`, `--service` with
 * `--replicas`, or `--ensemble-size`, whichever is set.
 */
export function resolveEnsemble(
  all: RawSettings,
  podName: string,
  identity: PodIdentity,
): { ensemble: Ensemble; membersFile: string | null; service: ServiceName } {
  const settings = resolveExclusiveOptions(all, MEMBERSHIP_OPTIONS);
  const membershipOption = MEMBERSHIP_OPTIONS.find(({ name }) => settings.has(name));
  const service = resolveServiceName(settings, membershipOption, identity);
  if (service.from === 'none') rejectOptionsWithoutService(settings, membershipOption);

  const hosts =
    parseOption(settings, ENSEMBLE_OPTIONS.members) ??
    (service.from === 'none' ? null : listPodHostNames(settings, podName, service));
  if (hosts !== null) {
    const ensemble: Ensemble = { kind: 'members', members: markObservers(settings, hosts) };
    return { ensemble, membersFile: null, service };
  }
  const size = parseOption(settings, ENSEMBLE_OPTIONS.ensembleSize);
  if (size !== null)
    return { ensemble: createSizedEnsemble(settings, size), membersFile: null, service };

  const membersFile = parseOption(settings, ENSEMBLE_OPTIONS.membersFile);
  if (settings.has(ENSEMBLE_OPTIONS.observers.name)) rejectObservers(settings, membershipOption);
  return { ensemble: { kind: 'unset' }, membersFile, service };
}

/**
 * Returns the name of the StatefulSet's headless Service. The name comes from `--service`, or from
 * the pod's DNS name in /etc/hosts if the user set only `--replicas`.
 */
function resolveServiceName(
  settings: RawSettings,
  membershipOption: Option | undefined,
  identity: PodIdentity,
): ServiceName {
  const name = parseOption(settings, ENSEMBLE_OPTIONS.service);
  if (name !== null) return { from: 'option', name };
  const isWanted = membershipOption === undefined && settings.has(ENSEMBLE_OPTIONS.replicas.name);
  return isWanted && identity.kind === 'known'
    ? { from: 'hosts-file', name: identity.service }
    : { from: 'none' };
}

/**
 * Throws a UsageError if `--replicas` or `--first-ordinal` is set although the headless Service is
 * unknown, because the pods' DNS names cannot be derived without it.
 */
function rejectOptionsWithoutService(
  settings: RawSettings,
  membershipOption: Option | undefined,
): void {
  for (const option of [ENSEMBLE_OPTIONS.replicas, ENSEMBLE_OPTIONS.firstOrdinal]) {
    if (
      membershipOption === undefined
        ? settings.has(option.name)
        : hasEqualOrHigherPrecedence(settings, option, membershipOption)
    ) {
      throw new UsageError(
        membershipOption === undefined && option === ENSEMBLE_OPTIONS.replicas
          ? `${describeOptionSource(settings, option)}: requires --service, because the pod's headless Service was not found in /etc/hosts (for example, with hostNetwork); outside Kubernetes, use --members or --ensemble-size instead`
          : `${describeOptionSource(settings, option)}: requires --service; add --service or remove this option`,
      );
    }
  }
}

function rejectObservers(settings: RawSettings, membershipOption: Option | undefined): void {
  const where = describeOptionSource(settings, ENSEMBLE_OPTIONS.observers);
  if (membershipOption === undefined) {
    throw new UsageError(
      `${where}: requires --members; list all members there, including the observers`,
    );
  }
  if (hasEqualOrHigherPrecedence(settings, ENSEMBLE_OPTIONS.observers, membershipOption)) {
    throw new UsageError(
      `${where}: is not allowed with ${describeOptionSource(settings, membershipOption)}, because that file already defines which members are observers; remove --observers`,
    );
  }
}

/** Returns the stable DNS names of a StatefulSet's pods under its headless Service. */
function listPodHostNames(
  settings: RawSettings,
  podName: string,
  service: Exclude<ServiceName, { from: 'none' }>,
): readonly HostName[] {
  const membershipOption =
    service.from === 'option' ? ENSEMBLE_OPTIONS.service : ENSEMBLE_OPTIONS.replicas;
  return withErrorContext(describeOptionSource(settings, membershipOption), () => {
    const replicas = parseOption(settings, ENSEMBLE_OPTIONS.replicas);
    if (replicas === null) {
      throw new UsageError("requires --replicas; set it to the StatefulSet's number of replicas");
    }
    const [, statefulSet] = /^([^.]+)-\d+(?:\.|$)/.exec(podName) ?? [];
    if (statefulSet === undefined) {
      throw new UsageError(
        `cannot derive the StatefulSet's name, because ${quote(podName)} is not a StatefulSet pod name; set --pod-name to a name such as zk-0`,
      );
    }
    const first = parseOption(settings, ENSEMBLE_OPTIONS.firstOrdinal);
    // The member list may lack this pod, for example if `kubectl scale` added the pod but
    // `--replicas` was not updated. The sidecar then reports the finding `not-a-member`, because
    // exiting would put the pod into a crash loop.
    return Array.from({ length: replicas }, (_, index) => ({
      name: `${statefulSet}-${first + index}.${service.name}`,
      literal: false,
    }));
  });
}

function markObservers(
  settings: RawSettings,
  hosts: readonly HostName[],
): readonly ConfiguredEnsembleMember[] {
  const observers = parseOption(settings, ENSEMBLE_OPTIONS.observers) ?? [];
  return withErrorContext(describeOptionSource(settings, ENSEMBLE_OPTIONS.observers), () => {
    const matched = new Set(observers.map((observer) => findMember(observer, hosts)));
    if (matched.size === hosts.length) throw new UsageError(NO_VOTER_MESSAGE);
    return hosts.map((host) => ({ ...host, observer: matched.has(host) }));
  });
}

const NO_VOTER_MESSAGE =
  'all members are listed as observers, but at least one must vote; list only the non-voting members';

/** Finds the member that an `--observers` entry refers to, by full name or unique DNS prefix. */
function findMember(observer: HostName, hosts: readonly HostName[]): HostName {
  const key = normalizeHostName(observer.name);
  const same = hosts.find((host) => normalizeHostName(host.name) === key);
  if (same !== undefined) return same;
  const [short, another] = hosts.filter((host) =>
    normalizeHostName(host.name).startsWith(`${key}.`),
  );
  if (short === undefined) {
    const names = hosts.map(({ name }) => name);
    throw new UsageError(
      `${quote(observer.name)} is not among the members; ${formatTypoSuggestion(observer.name, names, 'use a name from the member list')}`,
    );
  }
  if (another !== undefined) {
    throw new UsageError(
      `${quote(observer.name)} is ambiguous and could mean ${quote(short.name)} or ${quote(another.name)}; use the full host name`,
    );
  }
  return short;
}

function createSizedEnsemble(settings: RawSettings, size: number): Ensemble {
  const observers = parseOption(settings, ENSEMBLE_OPTIONS.observers)?.length ?? 0;
  if (observers >= size) {
    throw new UsageError(
      `${describeOptionSource(settings, ENSEMBLE_OPTIONS.observers)}: ${NO_VOTER_MESSAGE}`,
    );
  }
  return { kind: 'size', voters: size - observers, observers };
}

/**
 * The first line of a hosts file that the kubelet writes (`managedHostsHeader` in kubelet_pods.go).
 */
const KUBELET_HOSTS_HEADER = /^# Kubernetes-managed hosts file\.\s*$/;
/**
 * Matches the comment in /etc/hosts after which the kubelet writes the pod's `hostAliases`. Those
 * entries are ignored because they do not identify the pod.
 */
const HOST_ALIASES_HEADER = /^# Entries added by HostAliases\./;

/**
 * Reads the pod's DNS identity from a line of /etc/hosts such as `10.244.0.3
 * zk-0.zk.default.svc.cluster.local zk-0`. The identity is unknown if the kubelet did not write the
 * file, if the pod uses the host network, or if the pod's line is missing or ambiguous.
 */
export function parsePodIdentity(hostsFile: string, podName: string): PodIdentity {
  const lines = hostsFile.split(/\r?\n/);
  if (!KUBELET_HOSTS_HEADER.test(lines[0] ?? '')) return UNKNOWN_POD;
  const end = lines.findIndex((line) => HOST_ALIASES_HEADER.test(line));
  const own = lines
    .slice(0, end === -1 ? lines.length : end)
    .map((line) => parseHostsLine(line, podName))
    .filter((identity) => identity.kind === 'known');
  const [first = UNKNOWN_POD, ...others] = own;
  return others.every((other) => formatPodFqdn(other) === formatPodFqdn(first))
    ? first
    : UNKNOWN_POD;
}

/** Matches the pod's own entry in /etc/hosts: `ADDRESS POD.SERVICE.NAMESPACE.svc.DOMAIN POD`. */
const POD_HOSTS_ENTRY =
  /^[\da-f.:]+\s+([\w-]+)\.([\w-]+)\.([\w-]+)\.svc\.([\w-]+(?:\.[\w-]+)*)\s+([\w-]+)\s*$/;

function parseHostsLine(line: string, podName: string): PodIdentity {
  const [, pod, service = '', namespace = '', domain = '', shortName] =
    POD_HOSTS_ENTRY.exec(line.toLowerCase()) ?? [];
  return pod !== undefined && pod === shortName && pod === stripDomain(normalizeHostName(podName))
    ? { kind: 'known', pod, service, namespace, domain }
    : UNKNOWN_POD;
}
