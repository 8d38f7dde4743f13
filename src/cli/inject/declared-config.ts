/** Reads the ports, members and login that the manifests declare for a server. */

import type { LoginKey } from '../../common/model/login-key.ts';
import { stripDomain } from '../../common/model/member-names.ts';
import { formatPorts } from '../../common/model/profile.ts';
import { memoizeByObject } from '../../common/util/pure/collections.ts';
import { PROFILES } from '../../systems/index.ts';
import type { LoginSources } from '../kubectl/login-sources.ts';
import type { ContainerObject } from '../kubectl/objects.ts';
import { deriveServerAccess, type ServerAccess } from '../kubectl/pod-login.ts';
import { listConfigMapNames, listDeclaredPorts, summarizeContainer } from '../kubectl/pods.ts';
import { readServerSettings } from '../kubectl/server-settings.ts';
import {
  type ContainerSummary,
  isContainerRunningProgram,
  isContainerRunningSystem,
} from '../shared/containers.ts';
import { readDeclaredPorts } from '../shared/declared-ports.ts';
import { readDeclaredVoters } from '../shared/declared-voters.ts';
import {
  explainMissingQuorum,
  findNonVoterSetting,
  type MissingQuorum,
  type ServerConfigSetting,
} from '../shared/from-settings.ts';
import { type Manifests, memoizeByName } from './grouped-manifests.ts';
import {
  findServerInTemplate,
  isSameNamespace,
  listAppContainers,
  type StatefulSet,
} from './manifest.ts';
import { findEnsembleOwner, findNonVoterLabel, haveSameOwner } from './owners.ts';
import { listPods, type Member, type Pod, resolvePods } from './resolve-pods.ts';
import type { EnvOverrides } from './sidecar-plan.ts';

/**
 * The ports and voting members of the monitored server, as configured in its StatefulSet and
 * ConfigMaps.
 */
interface ServerConfigFromManifests {
  readonly ports: EnvOverridesWithWarnings;
  readonly members: EnvOverridesWithWarnings;
  /**
   * Whether the manifest specifies any port of the monitored server. If it does not, `inject` tells
   * the user that the default ports are assumed.
   */
  readonly namesPorts: boolean;
}

interface EnvOverridesWithWarnings {
  readonly overrides: EnvOverrides;
  /**
   * Warnings about ports or members that `inject` could not determine from the manifest. Any
   * warning makes `inject --gate` fail, because a misconfigured readiness check could keep healthy
   * pods unready.
   */
  readonly unclear: readonly string[];
}

export const NO_ENV_OVERRIDES: EnvOverridesWithWarnings = { overrides: {}, unclear: [] };

export function readServerConfigFromManifests(
  set: StatefulSet,
  profileName: string,
  manifests: Manifests,
): ServerConfigFromManifests {
  const profile = PROFILES.get(profileName);
  const server = findServerInTemplate(set, profileName);
  if (profile === undefined || server === null) {
    return {
      ports: NO_ENV_OVERRIDES,
      members: NO_ENV_OVERRIDES,
      namesPorts: false,
    };
  }
  const settings = readSettings(set, server, manifests);
  const { ports, unclear, unresolved, isDeclared } = readDeclaredPorts(
    profile,
    settings,
    listDeclaredPorts(server),
    listAppContainers(set)
      .map((one) => ({ ...summarizeContainer(one), declared: listDeclaredPorts(one) }))
      .filter((one) => one.name !== server.name && !isContainerRunningSystem(profileName, one)),
  );
  const text = formatPorts(ports);
  const roles = profile.ports.map(({ role }) => `${role}=PORT`).join(',');
  const container = `container ${server.name}`;
  return {
    ports: {
      overrides: text === null ? {} : { QUORUM_PROBE_PORTS: text },
      unclear: [
        ...(unclear.length === 0
          ? []
          : [
              `${container} declares ports ${unclear.join(', ')}, but inject cannot determine what each port is used for; set --ports=${roles}`,
            ]),
        ...unresolved.map(
          ([role, name]) =>
            `cannot determine the ${role} port, because the value of ${name} in ${container} is not in the input manifests; set --ports=${role}=PORT`,
        ),
      ],
    },
    members: deriveMembers(set, profileName, settings.flat(), manifests),
    namesPorts: isDeclared || unclear.length > 0,
  };
}

/** Determines what a status request to the StatefulSet's servers needs, and where its pods have that. */
export function readServerAccess(
  set: StatefulSet,
  profileName: string,
  manifests: Manifests,
  named?: readonly LoginKey[],
): ServerAccess {
  const { spec, metadata } = set.spec.template;
  const secrets = manifests.secrets.filter((one) => isSameNamespace(one, set));
  const sources: LoginSources = {
    spec,
    labels: metadata?.labels,
    configMaps: manifests.configMaps.filter((one) => isSameNamespace(one, set)),
    readSettings: (container) => readSettings(set, container, manifests).flat(),
    listSecretKeys(name) {
      const secret = secrets.find((one) => one.metadata.name === name);
      return (
        secret && [secret.data, secret['stringData']].flatMap((data) => Object.keys(data ?? {}))
      );
    },
  };
  return deriveServerAccess(profileName, sources, named);
}

/** Lists all settings of the monitored server that the manifests state. */
export function listServerSettings(
  set: StatefulSet,
  profileName: string,
  manifests: Manifests,
): ServerConfigSetting[] {
  const server = findServerInTemplate(set, profileName);
  return server === null ? [] : readSettings(set, server, manifests).flat();
}

const listUsedConfigMaps = memoizeByObject(
  ({ sets }: Manifests) => new Set(sets.flatMap((one) => listConfigMapNames(one.spec.template))),
);

/**
 * Reads the configuration of the monitored server's container. Returns the settings from its
 * environment variables and arguments, and separately the settings from its ConfigMap files.
 */
function readSettings(
  set: StatefulSet,
  server: ContainerObject,
  manifests: Manifests,
): readonly [ServerConfigSetting[], ServerConfigSetting[]] {
  const maps = manifests.configMaps.filter((one) => isSameNamespace(one, set));
  const named = listConfigMapNames(set.spec.template);
  // If the pod template references no ConfigMap, a tool such as kustomize may add the mount later.
  // In that case, read every ConfigMap that no other StatefulSet references.
  const files = maps.filter(({ metadata: { name } }) =>
    named.length > 0 ? named.includes(name) : !listUsedConfigMaps(manifests).has(name),
  );
  return readServerSettings([server], maps, files);
}

/**
 * One host in the member list of the server's configuration, and the pods that the host name refers
 * to.
 */
interface ListedMember extends Member {
  readonly pods: readonly Pod[];
}

/**
 * Derives the sidecar's QUORUM_PROBE_MEMBERS and QUORUM_PROBE_OBSERVERS variables from the
 * manifests. The variables are omitted if the voting members are exactly the StatefulSet's own
 * pods.
 */
function deriveMembers(
  set: StatefulSet,
  profile: string,
  settings: readonly ServerConfigSetting[],
  manifests: Manifests,
): EnvOverridesWithWarnings {
  const own = listPods(set);
  const isVoting = findNonVotingRoleSetting(set, profile, manifests) === null;
  const unclear = (why: string) => ({
    overrides: {},
    unclear: [`${why}; set --members to the host names of all members`],
  });
  const { expected, isComplete, ...declared } = readDeclaredVoters(profile, settings);
  const listed = declared.listed.map(({ host: first, otherHosts, isObserver }): ListedMember => {
    // Of a member's several hosts, prefer one that identifies its pod.
    const host =
      [first, ...otherHosts].find((one) => resolvePods(one, set, manifests).length > 0) ?? first;
    const pods = resolvePods(host, set, manifests);
    const [pod, another] = pods;
    const isOne = pod !== undefined && another === undefined;
    const isPod = isOne && !host.startsWith(`${stripDomain(pod.name)}.`);
    return { name: isPod ? pod.name : host, isObserver, pods };
  });
  const named = isComplete ? listed : expandSeedList(listed, profile, manifests);
  // Ignore a configured member list with only one entry, because that entry may be a Service in
  // front of all members.
  const isListed = listed.length > 1 && named.length > 0;
  const votingPods = isListed ? [] : listVotingPods(set, profile, manifests);
  // StatefulSets that run the same system and share a headless Service or an owner form one ensemble.
  const siblingPods = votingPods.filter(
    (pod) =>
      pod.set.spec.serviceName === (set.spec.serviceName || '') || haveSameOwner(set, pod.set),
  );
  const isShared = siblingPods.length > own.length;
  const voters = isListed ? named : isShared ? siblingPods : votingPods;
  const isAmong = (name: string, all: readonly { readonly name: string }[]) =>
    all.some((one) => stripDomain(one.name) === stripDomain(name));
  if (isVoting && isListed && !voters.some(({ name }) => isAmong(name, own))) {
    // The configured member list names none of this StatefulSet's pods. If it has one entry per
    // pod, assume that the entries are aliases for those pods and keep the defaults.
    if (voters.length === own.length) return NO_ENV_OVERRIDES;
    const some = voters.slice(0, 3).map(({ name }) => name);
    return unclear(
      `the server configuration lists ${voters.length} members (${some.join(', ')}${voters.length > 3 ? ' …' : ''}), but none of them is a pod of this StatefulSet`,
    );
  }
  if (isVoting && !isListed) {
    if (expected === own.length || (expected === null && !isShared)) return NO_ENV_OVERRIDES;
    if (expected !== null && expected !== voters.length) {
      return unclear(
        `the server configuration expects ${expected} voting members, but the StatefulSet has ${own.length} pods and the input manifests do not list the members`,
      );
    }
  }
  if (voters.length === 0) {
    return unclear(
      'this StatefulSet runs only non-voting members, and the input manifests do not list the voting members',
    );
  }
  const rest = own.filter(({ name }) => !isAmong(name, voters));
  const members = [...voters, ...rest.map(({ name }) => ({ name, isObserver: true }))];
  const observers = members.filter(({ isObserver }) => isObserver);
  const hasOnlyOwnPods =
    members.length === own.length && members.every(({ name }) => isAmong(name, own));
  if (hasOnlyOwnPods && observers.length === 0) return NO_ENV_OVERRIDES;
  const absent = isListed ? describeMissingPod(listed, set, manifests) : null;
  return {
    ...(absent === null ? NO_ENV_OVERRIDES : unclear(absent)),
    overrides: {
      QUORUM_PROBE_MEMBERS: members.map(({ name }) => name).join(','),
      ...(observers.length === 0
        ? {}
        : { QUORUM_PROBE_OBSERVERS: observers.map(({ name }) => stripDomain(name)).join(',') }),
    },
  };
}

/**
 * Derives all voting members from a seed list, which names only some of them. For example, the seed
 * `db-0` expands to every pod of the StatefulSet `db`.
 */
function expandSeedList(
  listed: readonly ListedMember[],
  profile: string,
  manifests: Manifests,
): Member[] {
  const found = listed.flatMap((one): readonly Member[] => {
    // This host matches no pod in the manifests. Count it as a member only if it looks like a pod
    // name, such as `db-2`. Any other name could be a Service or a placeholder.
    if (one.pods.length === 0) return /-\d+$/.test(stripDomain(one.name)) ? [one] : [];
    const sets = one.pods.map(({ set }) => set);
    return sets
      .filter((set) => findNonVotingRoleSetting(set, profile, manifests) === null)
      .flatMap(listPods);
  });
  return [...new Map(found.map((one) => [one.name, one])).values()];
}

/** The owner alone is not enough, because an operator can also run a proxy or a dashboard. */
export function isSetRunningSystem(set: StatefulSet, profile: string): boolean {
  const isOwned = findEnsembleOwner(set)?.profile === profile;
  return listAppContainers(set)
    .map(summarizeContainer)
    .some(
      (one) =>
        isContainerRunningSystem(profile, one) ||
        (isOwned && isContainerRunningProgram(profile, one)),
    );
}

const findVotingSets = memoizeByName((manifests, profile: string) =>
  manifests.sets.filter(
    (set) =>
      isSetRunningSystem(set, profile) &&
      findNonVotingRoleSetting(set, profile, manifests) === null,
  ),
);

/** Lists the pods of all StatefulSets in the namespace that run voting servers of this system. */
export function listVotingPods(set: StatefulSet, profile: string, manifests: Manifests): Pod[] {
  return findVotingSets(manifests, profile)
    .filter(
      (one) =>
        isSameNamespace(one, set) &&
        (haveSameOwner(set, one) ||
          findEnsembleOwner(set) === null ||
          findEnsembleOwner(one) === null),
    )
    .flatMap(listPods);
}

/**
 * Returns a warning if the configured member list names a pod that its StatefulSet will not create,
 * such as `db-4` with three replicas. Such a list is probably outdated.
 */
function describeMissingPod(
  listed: readonly ListedMember[],
  set: StatefulSet,
  { sets }: Manifests,
): string | null {
  for (const { name, pods } of listed) {
    const title = /^(.+)-\d+$/.exec(stripDomain(name))?.[1];
    const other = sets.find((one) => one.metadata.name === title && isSameNamespace(one, set));
    if (other !== undefined && (pods.length === 0 || other.spec.replicas === 0)) {
      return `the server configuration lists ${stripDomain(name)} as a member, but that pod will not exist, because StatefulSet ${title} has ${other.spec.replicas ?? 1} replicas`;
    }
  }
  return null;
}

/**
 * Returns the image, command and ports of each application container, together with the settings
 * from its ConfigMaps. Some systems can be identified only by those settings.
 */
export function summarizeContainersWithConfigMaps(
  set: StatefulSet,
  manifests: Manifests,
): ContainerSummary[] {
  return listAppContainers(set).map((server) => {
    const summary = summarizeContainer(server);
    const lines = readSettings(set, server, manifests)
      .flat()
      .map(({ name, value }) => `${name}=${value}`);
    return { ...summary, text: [summary.text, ...lines].join('\n') };
  });
}

/**
 * Returns the configuration setting that makes a StatefulSet's servers non-voting, such as a
 * data-only role. Returns `null` if there is no such setting.
 */
export function findNonVotingRoleSetting(
  set: StatefulSet,
  profile: string | null,
  manifests: Manifests,
): string | null {
  const profiles = profile === null ? [...PROFILES.keys()] : [profile];
  const found = listAppContainers(set).flatMap((server) => {
    const [own, files] = readSettings(set, server, manifests);
    return profiles.map(
      (name) =>
        findNonVoterSetting(name, own) ??
        findNonVoterSetting(name, files) ??
        findNonVoterLabel(set, name),
    );
  });
  return found.find((one) => one !== null) ?? null;
}

/** Explains why a StatefulSet's servers form no quorum. Returns `null` if they may form one. */
export function explainMissingQuorumOfSet(
  set: StatefulSet,
  profile: string,
  manifests: Manifests,
): MissingQuorum | null {
  const settings = listAppContainers(set).flatMap((server) =>
    readSettings(set, server, manifests).flat(),
  );
  const containers = [...(set.spec.template.spec.initContainers ?? []), ...listAppContainers(set)];
  const commands = containers.map((container) => summarizeContainer(container).text);
  return explainMissingQuorum(profile, settings, commands);
}

/** Lists the ConfigMaps that a StatefulSet uses but the input does not contain. */
export function listMissingConfigMaps(set: StatefulSet, { configMaps }: Manifests): string[] {
  return listConfigMapNames(set.spec.template).filter(
    (name) => !configMaps.some((map) => map.metadata.name === name && isSameNamespace(map, set)),
  );
}
