import {
  type ConfigMapObject,
  type ContainerObject,
  type ServiceObject,
  selectConfigMaps,
  selectServices,
} from '../../kubernetes/objects.ts';
import { readServerSettings } from '../../kubernetes/server-settings.ts';
import { type ContainerSummary, runsSystem } from '../../profiles/detect.ts';
import {
  findNonVoterSetting,
  readDeclaredPorts,
  readDeclaredVoters,
  type Setting,
} from '../../profiles/from-settings.ts';
import { formatPorts, PROFILES } from '../../profiles/index.ts';
import {
  listConfigMapNames,
  listDeclaredPorts,
  matchesSelector,
  summarizeContainer,
} from '../diagnose/collect/pods.ts';
import {
  findServerContainer,
  isSameNamespace,
  listAppContainers,
  type StatefulSet,
} from './manifest.ts';
import type { EnvOverrides } from './sidecar.ts';

/** What a manifest itself says of a set's ports and voters. */
export interface DeclaredConfig {
  readonly ports: DerivedOverrides;
  readonly members: DerivedOverrides;
  /** Whether any port is named. */
  readonly namesPorts: boolean;
}

export interface DerivedOverrides {
  readonly overrides: EnvOverrides;
  /** What differs from the profile in a way that nothing spells out, with the option that does; for a gate too little. */
  readonly unclear: readonly string[];
}

export const NO_OVERRIDES: DerivedOverrides = { overrides: {}, unclear: [] };

/** All sets of the input and what stands beside them. */
export interface Manifests {
  readonly sets: readonly StatefulSet[];
  readonly objects: readonly unknown[];
  /** Of the objects. */
  readonly services: readonly ServiceObject[];
  readonly configMaps: readonly ConfigMapObject[];
}

export function indexManifests(
  sets: readonly StatefulSet[],
  objects: readonly unknown[],
): Manifests {
  return {
    sets,
    objects,
    services: selectServices(objects),
    configMaps: selectConfigMaps(objects),
  };
}

export function readDeclaredConfig(
  set: StatefulSet,
  profileName: string,
  manifests: Manifests,
): DeclaredConfig {
  const profile = PROFILES.get(profileName);
  const server = findServerContainer(set, profileName);
  if (profile === undefined || server === null) {
    return { ports: NO_OVERRIDES, members: NO_OVERRIDES, namesPorts: false };
  }
  const settings = readSettings(set, server, manifests);
  const {
    ports,
    unclear,
    unresolved: unfilled,
    isDeclared: isSaid,
  } = readDeclaredPorts(profile, settings, listDeclaredPorts(server));
  const text = formatPorts(ports);
  const roles = profile.ports.map(({ role }) => `${role}=PORT`).join(',');
  const whose = `container ${server.name}`;
  return {
    ports: {
      overrides: text === null ? {} : { QUORUM_PROBE_PORTS: text },
      unclear: [
        ...(unclear.length === 0
          ? []
          : [
              `${whose} declares ${unclear.join(', ')} and does not say which port is for what: give --ports=${roles}`,
            ]),
        ...unfilled.map(
          ([role, name]) =>
            `${name} of ${whose} has a value that is not in the input: give --ports=${role}=PORT`,
        ),
      ],
    },
    members: deriveMembers(set, profileName, settings.flat(), manifests),
    namesPorts: isSaid || unclear.length > 0,
  };
}

/** The settings of a server: first of its variables and arguments, then of the files that the input has for it. */
function readSettings(
  set: StatefulSet,
  server: ContainerObject,
  { sets, configMaps }: Manifests,
): readonly [Setting[], Setting[]] {
  const maps = configMaps.filter((one) => isSameNamespace(one, set));
  const named = listConfigMapNames(set.spec.template);
  const elsewhere = sets
    .filter((one) => one !== set)
    .flatMap((one) => listConfigMapNames(one.spec.template));
  // Mounts may be left out of an example, or made by a tool: what nobody else names is for this one.
  const files = maps.filter(({ metadata: { name } }) =>
    named.length > 0 ? named.includes(name) : !elsewhere.includes(name),
  );
  return readServerSettings([server], maps, files);
}

interface Member {
  /** In DNS, as the other pods of the namespace find it. */
  readonly name: string;
  readonly isObserver: boolean;
}

/** A pod that a set has by its replicas. */
interface Pod extends Member {
  readonly set: StatefulSet;
}

/** The pods of a set, also of one that is scaled to none. */
function listPods(set: StatefulSet): Pod[] {
  const { replicas, ordinals, serviceName } = set.spec;
  const first = ordinals?.start ?? 0;
  const domain = serviceName ? `.${serviceName}` : '';
  return Array.from({ length: Math.max(replicas ?? 1, 1) }, (_, index) => ({
    name: `${set.metadata.name}-${first + index}${domain}`,
    isObserver: false,
    set,
  }));
}

/** A host's own name, without its domain. */
function getShortName(host: string): string {
  return host.split('.')[0] ?? '';
}

/** The pods of the input that a server means by the name of a host: of a pod, or of a service that selects some. */
function resolvePods(host: string, set: StatefulSet, { sets, services }: Manifests): Pod[] {
  // Where each member has a set of its own, images write it so for the member itself.
  if (host === '0.0.0.0') return listPods(set);
  const pods = sets.filter((one) => isSameNamespace(one, set)).flatMap(listPods);
  const label = getShortName(host);
  const same = pods.filter(({ name }) => getShortName(name) === label);
  if (same.length > 0) return same;
  const selector = services.find((one) => one.metadata.name === label && isSameNamespace(one, set))
    ?.spec.selector;
  return pods.filter(({ name, set: { spec } }) => {
    const own = { 'statefulset.kubernetes.io/pod-name': getShortName(name) };
    return selector
      ? matchesSelector(selector, { ...spec.template.metadata?.labels, ...own })
      : spec.serviceName === label;
  });
}

/** A member that the settings list, with the pods of the input that are meant. */
interface ListedMember extends Member {
  readonly pods: readonly Pod[];
}

/** The members where they are not simply the set's own pods, and what of them is not clear. */
function deriveMembers(
  set: StatefulSet,
  profile: string,
  settings: readonly Setting[],
  manifests: Manifests,
): DerivedOverrides {
  const own = listPods(set);
  const isVoting = explainNonVoting(set, profile, manifests) === null;
  const unclear = (why: string) => ({ overrides: {}, unclear: [`${why}: give --members`] });
  const { expected, isComplete, ...declared } = readDeclaredVoters(profile, settings);
  const listed = declared.listed.map(({ host, isObserver }): ListedMember => {
    const pods = resolvePods(host, set, manifests);
    const [pod, another] = pods;
    const isOne = pod !== undefined && another === undefined;
    const isPod = isOne && !host.startsWith(`${getShortName(pod.name)}.`);
    return { name: isPod ? pod.name : host, isObserver, pods };
  });
  const named = isComplete ? listed : expandSeedList(listed, profile, manifests);
  // One name may be a service of all.
  const isListed = listed.length > 1 && named.length > 0;
  const votingPods = listVotingPods(set, profile, manifests);
  // Sets of one system that share their headless service are one ensemble.
  const together = votingPods.filter(
    (pod) => pod.set.spec.serviceName === (set.spec.serviceName || ''),
  );
  const isShared = together.length > own.length;
  const voters = isListed ? named : isShared ? together : votingPods;
  const isAmong = (name: string, all: readonly { readonly name: string }[]) =>
    all.some((one) => getShortName(one.name) === getShortName(name));
  if (isVoting && isListed && !voters.some(({ name }) => isAmong(name, own))) {
    // The same names may stand for pods of another namespace too.
    if (voters.length === own.length) return NO_OVERRIDES;
    const some = voters.slice(0, 3).map(({ name }) => name);
    return unclear(
      `its servers' list has ${voters.length} members, ${some.join(', ')}${voters.length > 3 ? ' …' : ''}, and none is a pod of this set`,
    );
  }
  if (isVoting && !isListed) {
    if (expected === own.length || (expected === null && !isShared)) return NO_OVERRIDES;
    if (expected !== null && expected !== voters.length) {
      return unclear(
        `its servers expect ${expected} voters, the set has ${own.length}, and nothing names them`,
      );
    }
  }
  if (voters.length === 0) {
    return unclear('its servers have no vote, and nothing names those that have');
  }
  const rest = own.filter(({ name }) => !isAmong(name, voters));
  const members = [...voters, ...rest.map(({ name }) => ({ name, isObserver: true }))];
  const observers = members.filter(({ isObserver }) => isObserver);
  const isJustOwn =
    members.length === own.length && members.every(({ name }) => isAmong(name, own));
  if (isJustOwn && observers.length === 0) return NO_OVERRIDES;
  const absent = isListed ? describeMissingPod(listed, set, manifests) : null;
  return {
    ...(absent === null ? NO_OVERRIDES : unclear(absent)),
    overrides: {
      QUORUM_PROBE_MEMBERS: members.map(({ name }) => name).join(','),
      ...(observers.length === 0
        ? {}
        : { QUORUM_PROBE_OBSERVERS: observers.map(({ name }) => getShortName(name)).join(',') }),
    },
  };
}

/** The voters where a list names some of them: the other pods of their sets vote too. */
function expandSeedList(
  listed: readonly ListedMember[],
  profile: string,
  manifests: Manifests,
): Member[] {
  const found = listed.flatMap((one): readonly Member[] => {
    // What is no pod of the input may be a service, or no host at all.
    if (one.pods.length === 0) return /-\d+$/.test(getShortName(one.name)) ? [one] : [];
    const sets = one.pods.map(({ set }) => set);
    return sets
      .filter((set) => explainNonVoting(set, profile, manifests) === null)
      .flatMap(listPods);
  });
  return [...new Map(found.map((one) => [one.name, one])).values()];
}

/** The voters where no list names them: the pods of all sets of the system that have a vote. */
function listVotingPods(set: StatefulSet, profile: string, manifests: Manifests): Pod[] {
  return manifests.sets
    .filter(
      (one) =>
        isSameNamespace(one, set) &&
        listAppContainers(one).some((server) => runsSystem(profile, summarizeContainer(server))) &&
        explainNonVoting(one, profile, manifests) === null,
    )
    .flatMap(listPods);
}

/** A member that is no pod of a set of the input that it is named after: settings may say otherwise elsewhere. */
function describeMissingPod(
  listed: readonly ListedMember[],
  set: StatefulSet,
  { sets }: Manifests,
): string | null {
  for (const { name, pods } of listed) {
    const title = /^(.+)-\d+$/.exec(getShortName(name))?.[1];
    const other = sets.find((one) => one.metadata.name === title && isSameNamespace(one, set));
    if (other !== undefined && (pods.length === 0 || other.spec.replicas === 0)) {
      return `its servers' list names ${getShortName(name)}, and StatefulSet ${title} has ${other.spec.replicas ?? 1} replicas`;
    }
  }
  return null;
}

/** The containers of a set with their configuration files, by which some images show a system. */
export function describeContainersWithFiles(
  set: StatefulSet,
  manifests: Manifests,
): ContainerSummary[] {
  return listAppContainers(set).map((server) => {
    const shown = summarizeContainer(server);
    const files = readSettings(set, server, manifests)[1].map(
      ({ name, value }) => `${name}=${value}`,
    );
    return { ...shown, text: [shown.text, ...files].join('\n') };
  });
}

/** Why a set's servers have no vote; `null` where they may have one, or nothing says so. */
export function explainNonVoting(
  set: StatefulSet,
  profile: string | null,
  manifests: Manifests,
): string | null {
  const profiles = profile === null ? [...PROFILES.keys()] : [profile];
  const found = listAppContainers(set).flatMap((server) => {
    const [own, files] = readSettings(set, server, manifests);
    return profiles.map(
      (name) => findNonVoterSetting(name, own) ?? findNonVoterSetting(name, files),
    );
  });
  return found.find((one) => one !== null) ?? null;
}
