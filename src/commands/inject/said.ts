import {
  type ConfigMapObject,
  type ContainerObject,
  type ServiceObject,
  selectConfigMaps,
  selectServices,
} from '../../kubernetes/objects.ts';
import { readServerSettings } from '../../kubernetes/server-settings.ts';
import { type Setting, saidPorts, votersSaid, withoutVote } from '../../profiles/from-settings.ts';
import { PROFILES, portsText } from '../../profiles/index.ts';
import { type ShownContainer, showsSystem } from '../../profiles/recognise.ts';
import {
  listConfigMapNames,
  listDeclaredPorts,
  matchesSelector,
  summarizeContainer,
} from '../diagnose/collect/pods.ts';
import { type StatefulSet, sameNamespace, serverAmong, serverContainers } from './manifest.ts';
import type { Given } from './sidecar.ts';

/** What a manifest itself says of a set's ports and voters. */
export interface Said {
  readonly ports: SaidPart;
  readonly members: SaidPart;
  /** Whether any port is named. */
  readonly namesPorts: boolean;
}

export interface SaidPart {
  readonly given: Given;
  /** What differs from the profile in a way that nothing spells out, with the option that does; for a gate too little. */
  readonly unclear: readonly string[];
}

export const NOTHING_SAID: SaidPart = { given: {}, unclear: [] };

/** All sets of the input and what stands beside them. */
export interface Stream {
  readonly sets: readonly StatefulSet[];
  readonly objects: readonly unknown[];
  /** Of the objects. */
  readonly services: readonly ServiceObject[];
  readonly configMaps: readonly ConfigMapObject[];
}

export function streamOf(sets: readonly StatefulSet[], objects: readonly unknown[]): Stream {
  return {
    sets,
    objects,
    services: selectServices(objects),
    configMaps: selectConfigMaps(objects),
  };
}

export function saidOf(set: StatefulSet, profileName: string, stream: Stream): Said {
  const profile = PROFILES.get(profileName);
  const server = serverAmong(set, profileName);
  if (profile === undefined || server === null) {
    return { ports: NOTHING_SAID, members: NOTHING_SAID, namesPorts: false };
  }
  const settings = settingsOf(set, server, stream);
  const { ports, unclear, unfilled, isSaid } = saidPorts(
    profile,
    settings,
    listDeclaredPorts(server),
  );
  const text = portsText(ports);
  const roles = profile.ports.map(({ role }) => `${role}=PORT`).join(',');
  const whose = `container ${server.name}`;
  return {
    ports: {
      given: text === null ? {} : { QUORUM_PROBE_PORTS: text },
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
    members: membersOf(set, profileName, settings.flat(), stream),
    namesPorts: isSaid || unclear.length > 0,
  };
}

/** The settings of a server: first of its variables and arguments, then of the files that the input has for it. */
function settingsOf(
  set: StatefulSet,
  server: ContainerObject,
  { sets, configMaps }: Stream,
): readonly [Setting[], Setting[]] {
  const maps = configMaps.filter((one) => sameNamespace(one, set));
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
function podsOf(set: StatefulSet): Pod[] {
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
function labelOf(host: string): string {
  return host.split('.')[0] ?? '';
}

/** The pods of the input that a server means by the name of a host: of a pod, or of a service that selects some. */
function podsNamed(host: string, set: StatefulSet, { sets, services }: Stream): Pod[] {
  // Where each member has a set of its own, images write it so for the member itself.
  if (host === '0.0.0.0') return podsOf(set);
  const pods = sets.filter((one) => sameNamespace(one, set)).flatMap(podsOf);
  const label = labelOf(host);
  const same = pods.filter(({ name }) => labelOf(name) === label);
  if (same.length > 0) return same;
  const selector = services.find((one) => one.metadata.name === label && sameNamespace(one, set))
    ?.spec.selector;
  return pods.filter(({ name, set: { spec } }) => {
    const own = { 'statefulset.kubernetes.io/pod-name': labelOf(name) };
    return selector
      ? matchesSelector(selector, { ...spec.template.metadata?.labels, ...own })
      : spec.serviceName === label;
  });
}

/** A member that the settings list, with the pods of the input that are meant. */
interface Listed extends Member {
  readonly pods: readonly Pod[];
}

/** The members where they are not simply the set's own pods, and what of them is not clear. */
function membersOf(
  set: StatefulSet,
  profile: string,
  settings: readonly Setting[],
  stream: Stream,
): SaidPart {
  const own = podsOf(set);
  const isVoting = voteless(set, profile, stream) === null;
  const unclear = (why: string) => ({ given: {}, unclear: [`${why}: give --members`] });
  const { expected, isComplete, ...said } = votersSaid(profile, settings);
  const listed = said.listed.map(({ host, isObserver }): Listed => {
    const pods = podsNamed(host, set, stream);
    const [pod, another] = pods;
    const isOne = pod !== undefined && another === undefined;
    const isPod = isOne && !host.startsWith(`${labelOf(pod.name)}.`);
    return { name: isPod ? pod.name : host, isObserver, pods };
  });
  const named = isComplete ? listed : votersAround(listed, profile, stream);
  // One name may be a service of all.
  const isListed = listed.length > 1 && named.length > 0;
  const beside = votersBeside(set, profile, stream);
  // Sets of one system that share their headless service are one ensemble.
  const together = beside.filter(
    (pod) => pod.set.spec.serviceName === (set.spec.serviceName || ''),
  );
  const isShared = together.length > own.length;
  const voters = isListed ? named : isShared ? together : beside;
  const isAmong = (name: string, all: readonly { readonly name: string }[]) =>
    all.some((one) => labelOf(one.name) === labelOf(name));
  if (isVoting && isListed && !voters.some(({ name }) => isAmong(name, own))) {
    // The same names may stand for pods of another namespace too.
    if (voters.length === own.length) return NOTHING_SAID;
    const some = voters.slice(0, 3).map(({ name }) => name);
    return unclear(
      `its servers' list has ${voters.length} members, ${some.join(', ')}${voters.length > 3 ? ' …' : ''}, and none is a pod of this set`,
    );
  }
  if (isVoting && !isListed) {
    if (expected === own.length || (expected === null && !isShared)) return NOTHING_SAID;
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
  if (isJustOwn && observers.length === 0) return NOTHING_SAID;
  const absent = isListed ? absentPod(listed, set, stream) : null;
  return {
    ...(absent === null ? NOTHING_SAID : unclear(absent)),
    given: {
      QUORUM_PROBE_MEMBERS: members.map(({ name }) => name).join(','),
      ...(observers.length === 0
        ? {}
        : { QUORUM_PROBE_OBSERVERS: observers.map(({ name }) => labelOf(name)).join(',') }),
    },
  };
}

/** The voters where a list names some of them: the other pods of their sets vote too. */
function votersAround(listed: readonly Listed[], profile: string, stream: Stream): Member[] {
  const found = listed.flatMap((one): readonly Member[] => {
    // What is no pod of the input may be a service, or no host at all.
    if (one.pods.length === 0) return /-\d+$/.test(labelOf(one.name)) ? [one] : [];
    const sets = one.pods.map(({ set }) => set);
    return sets.filter((set) => voteless(set, profile, stream) === null).flatMap(podsOf);
  });
  return [...new Map(found.map((one) => [one.name, one])).values()];
}

/** The voters where no list names them: the pods of all sets of the system that have a vote. */
function votersBeside(set: StatefulSet, profile: string, stream: Stream): Pod[] {
  return stream.sets
    .filter(
      (one) =>
        sameNamespace(one, set) &&
        serverContainers(one).some((server) => showsSystem(profile, summarizeContainer(server))) &&
        voteless(one, profile, stream) === null,
    )
    .flatMap(podsOf);
}

/** A member that is no pod of a set of the input that it is named after: settings may say otherwise elsewhere. */
function absentPod(listed: readonly Listed[], set: StatefulSet, { sets }: Stream): string | null {
  for (const { name, pods } of listed) {
    const title = /^(.+)-\d+$/.exec(labelOf(name))?.[1];
    const other = sets.find((one) => one.metadata.name === title && sameNamespace(one, set));
    if (other !== undefined && (pods.length === 0 || other.spec.replicas === 0)) {
      return `its servers' list names ${labelOf(name)}, and StatefulSet ${title} has ${other.spec.replicas ?? 1} replicas`;
    }
  }
  return null;
}

/** The containers of a set with their configuration files, by which some images show a system. */
export function withFiles(set: StatefulSet, stream: Stream): ShownContainer[] {
  return serverContainers(set).map((server) => {
    const shown = summarizeContainer(server);
    const files = settingsOf(set, server, stream)[1].map(({ name, value }) => `${name}=${value}`);
    return { ...shown, text: [shown.text, ...files].join('\n') };
  });
}

/** Why a set's servers have no vote; `null` where they may have one, or nothing says so. */
export function voteless(set: StatefulSet, profile: string | null, stream: Stream): string | null {
  const profiles = profile === null ? [...PROFILES.keys()] : [profile];
  const found = serverContainers(set).flatMap((server) => {
    const [own, files] = settingsOf(set, server, stream);
    return profiles.map((name) => withoutVote(name, own) ?? withoutVote(name, files));
  });
  return found.find((one) => one !== null) ?? null;
}
