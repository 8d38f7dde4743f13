/**
 * Decides what happens to the Services through which the members find each other.
 *
 * With the gate, a member without a quorum is unready. DNS hides an unready pod unless its Service
 * has `publishNotReadyAddresses: true`, so the members could then never form a quorum again.
 */
import { UsageError } from '../../common/input/usage-error.ts';
import { formatNameList } from '../../common/util/pure/lists.ts';
import { PROFILES } from '../../systems/index.ts';
import type { ServiceObject } from '../kubectl/objects.ts';
import { listDeclaredPorts } from '../kubectl/pods.ts';
import { readDeclaredPorts } from '../shared/declared-ports.ts';
import { readDeclaredVoters } from '../shared/declared-voters.ts';
import { listServerSettings } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import {
  findHeadlessService,
  findServerInTemplate,
  formatObjectName,
  isSameNamespace,
  isServiceOfSet,
  type StatefulSet,
} from './manifest.ts';
import { type Advice, createNote, listMessagesAbout, type Message } from './messages.ts';
import { type EditedSet, findSplitEnsemble } from './restarts.ts';
import { findServiceUse } from './service-uses.ts';
import { readUndoRecord } from './undo-record.ts';

/**
 * The predecessor of `publishNotReadyAddresses`. EndpointSlices never supported it, and Kubernetes
 * 1.24 removed it (kubernetes/kubernetes#108020).
 */
const LEGACY_ANNOTATION = 'service.alpha.kubernetes.io/tolerate-unready-endpoints';

export const SETTING = 'publishNotReadyAddresses: true';

/** The Services that one step of `inject` edits, and the messages about that step. */
export interface ServicePlan {
  readonly services: ReadonlySet<ServiceObject>;
  readonly messages: readonly Message[];
}

function isHeadless({ spec }: ServiceObject): boolean {
  return spec.clusterIP === 'None';
}

export function publishesUnreadyPods({ spec }: ServiceObject): boolean {
  return spec.publishNotReadyAddresses === true;
}

function hasLegacyAnnotation({ metadata }: ServiceObject): boolean {
  return String(metadata.annotations?.[LEGACY_ANNOTATION]) === 'true';
}

/** Lists the Services of `targets` that an earlier `inject --gate` has changed. */
export function listChangedServices(
  targets: readonly StatefulSet[],
  manifests: Manifests,
): ServiceObject[] {
  return manifests.services.filter(
    (service) =>
      readUndoRecord(service) !== null && targets.some((set) => isServiceOfSet(service, set)),
  );
}

/**
 * Chooses the Services on which `--gate` sets `publishNotReadyAddresses`, including those that were
 * `restored` for this run. Throws a UsageError if a Service rules out the gate.
 */
export function planServicePublication(
  gated: readonly EditedSet[],
  restored: ReadonlySet<ServiceObject>,
  manifests: Manifests,
): ServicePlan {
  const services = new Set([...restored].filter(publishesUnreadyPods));
  for (const edited of gated) {
    const { input } = edited;
    checkHeadlessService(input, manifests);
    for (const service of listPeerServices(edited, manifests)) {
      if (publishesUnreadyPods(service) || services.has(service)) continue;
      const obstacle = findPublicationObstacle(service, manifests);
      if (obstacle !== null) {
        throw createRefusal(
          input,
          `gated members can find each other only if ${formatObjectName(service)} publishes unready pods, but ${obstacle}`,
        );
      }
      services.add(service);
    }
  }
  const messages = [...services].flatMap((service) =>
    listMessagesAbout(formatObjectName(service), [
      describePublication(service),
      adviseOnClients(service, services, manifests),
    ]),
  );
  return { services, messages };
}

function createRefusal(set: StatefulSet, reason: string): UsageError {
  return new UsageError(`${formatObjectName(set)}: --gate: ${reason}`);
}

function checkHeadlessService(set: StatefulSet, manifests: Manifests): void {
  const { serviceName } = set.spec;
  if (!serviceName) return;
  const service = findHeadlessService(set, manifests.services);
  if (service !== undefined) {
    if (isHeadless(service)) return;
    throw createRefusal(
      set,
      `${formatObjectName(service)} is not headless, so the pods do not have the DNS names that the gate needs. Omit --gate, or set clusterIP: None, for which an existing Service must be deleted and created again`,
    );
  }
  const use = findUseOfMissingService(set, serviceName, manifests);
  if (use === null) return;
  throw createRefusal(
    set,
    `gated members can find each other only if Service ${serviceName} publishes unready pods, but ${use}. Omit --gate, or add the Service to the input if it already has ${SETTING}`,
  );
}

function findUseOfMissingService(
  set: StatefulSet,
  name: string,
  manifests: Manifests,
): string | null {
  const members = manifests.sets.filter(
    (one) => one.spec.serviceName === name && isSameNamespace(one, set),
  );
  return findServiceUse(
    { metadata: { name, namespace: set.metadata.namespace } },
    members,
    manifests,
  );
}

/**
 * Explains why `inject` must not make a Service publish unready pods, and what the user can do.
 * Returns `null` if the Service merely omits the setting.
 */
export function findPublicationObstacle(
  service: ServiceObject,
  manifests: Manifests,
): string | null {
  const owner = service.metadata.ownerReferences?.find(({ controller }) => controller);
  if (owner !== undefined) {
    return `${owner.kind} ${owner.name} owns that Service, and its operator would probably revert the change. Omit --gate, or make the operator set ${SETTING}`;
  }
  const remedy = `Omit --gate, or set ${SETTING} yourself once no start script or client depends on unready pods being hidden`;
  if (service.spec.publishNotReadyAddresses === false)
    return `that Service hides them on purpose with publishNotReadyAddresses: false. ${remedy}`;
  // The annotation shows that the start scripts were written for a Service that publishes all pods.
  if (hasLegacyAnnotation(service)) return null;
  const members = manifests.sets.filter((set) => isServiceOfSet(service, set));
  const use = findServiceUse(service, members, manifests);
  return use === null ? null : `${use}. ${remedy}`;
}

/** Matches the settings that name a Service for peer discovery without listing members. */
const DISCOVERY_KEY = /discovery|seed|service\.dns|cluster\.formation/;

/** Lists the governing Service, and the Services of these pods that the members use for discovery. */
function listPeerServices(edited: EditedSet, manifests: Manifests): ServiceObject[] {
  const { input, ensemble } = edited;
  const sets = findSplitEnsemble(edited, manifests)?.sets ?? [input];
  const hosts =
    ensemble === null ? [] : sets.flatMap((set) => listPeerHosts(set, ensemble.profile, manifests));
  // The Service's name is the first label of a host name, or follows the `_port._tcp` of an SRV name.
  const names = new Set(hosts.map((host) => host.replace(/^(?:_[\w-]+\.)*|\..*$/g, '')));
  const peerPorts =
    ensemble === null ? [] : listPeerTargetPorts(input, ensemble.profile, manifests);
  const governing = findHeadlessService(input, manifests.services);
  return manifests.services.filter(
    (service) =>
      service === governing ||
      (service.metadata.name !== input.spec.serviceName &&
        (names.has(service.metadata.name) || hasOnlyPorts(service, peerPorts)) &&
        isServiceOfSet(service, input)),
  );
}

function hasOnlyPorts({ spec }: ServiceObject, ports: readonly string[]): boolean {
  const targets = (spec.ports ?? []).map(({ port, targetPort }) => String(targetPort ?? port));
  return targets.length > 0 && targets.every((target) => ports.includes(target));
}

/** Lists the numbers and names of the server's ports that ordinary clients do not use. */
export function listPeerTargetPorts(
  set: StatefulSet,
  profileName: string,
  manifests: Manifests,
): string[] {
  const profile = PROFILES.get(profileName);
  const server = findServerInTemplate(set, profileName);
  if (profile === undefined || server === null) return [];
  const declared = listDeclaredPorts(server);
  const settings = listServerSettings(set, profileName, manifests);
  const configured = readDeclaredPorts(profile, [settings], declared).ports;
  const numbers = profile.ports
    .filter(({ links, alsoUsedBy }) => links.kind !== 'clients' && alsoUsedBy !== 'clients')
    .flatMap(({ role, ports }) => configured.get(role) ?? ports);
  const names = declared.filter(({ port }) => numbers.includes(port)).map(({ name }) => name);
  return [...numbers.map(String), ...names];
}

function listPeerHosts(set: StatefulSet, profile: string, manifests: Manifests): string[] {
  const settings = listServerSettings(set, profile, manifests);
  return [
    ...readDeclaredVoters(profile, settings).listed.flatMap((one) => [one.host, ...one.otherHosts]),
    ...settings
      .filter(({ key }) => DISCOVERY_KEY.test(key))
      .flatMap(({ value }) => value.match(/[\w.-]+/g) ?? []),
  ];
}

function describePublication(service: ServiceObject): Message {
  return createNote(
    hasLegacyAnnotation(service)
      ? `inject set ${SETTING}, because current Kubernetes ignores the annotation ${LEGACY_ANNOTATION}`
      : `inject set ${SETTING}, so that unready members find each other. It cannot read start scripts inside an image, and assumed that none depends on unready pods being hidden. If one does, omit --gate`,
  );
}

/** Says that the gate does not protect the clients of a Service that publishes unready pods. */
function adviseOnClients(
  service: ServiceObject,
  published: ReadonlySet<ServiceObject>,
  { sets, services }: Manifests,
): Advice {
  const users = sets.filter((set) => isServiceOfSet(service, set));
  const alternatives = services.filter(
    (other) =>
      !published.has(other) &&
      !publishesUnreadyPods(other) &&
      users.some((set) => isServiceOfSet(other, set)),
  );
  const remedy =
    alternatives.length === 0
      ? 'Create a separate Service for them'
      : `They should use another Service (in the input: ${formatNameList(alternatives.map(({ metadata }) => metadata.name))})`;
  return {
    level: alternatives.length > 0 && isHeadless(service) ? 'note' : 'warning',
    text: `clients that connect through this Service will also reach unready pods. ${remedy}`,
  };
}

/** Warns about faults of the governing Service that `inject` neither corrects nor refuses. */
export function adviseOnHeadlessService(
  set: StatefulSet,
  gate: boolean,
  manifests: Manifests,
): readonly Advice[] {
  const { serviceName } = set.spec;
  if (!serviceName) {
    return [
      'the StatefulSet has no serviceName, so its pods have no DNS names. Set serviceName to a headless Service',
    ];
  }
  const service = findHeadlessService(set, manifests.services);
  const consequence = 'Otherwise the members cannot resolve an unready pod';
  if (!service) {
    const ifGated = gate
      ? '. With --gate, no pod would ever become ready. If you add the Service to the input, inject checks and corrects it'
      : '';
    return [
      findUseOfMissingService(set, serviceName, manifests) === null &&
        `Service ${serviceName} is not in the input. Make sure that it is headless and has ${SETTING}. ${consequence}${ifGated}`,
    ];
  }
  if (gate) return [];
  const title = formatObjectName(service);
  return [
    !isHeadless(service) &&
      `${title} is not headless, so the pods have no DNS names. Set clusterIP: None`,
    !publishesUnreadyPods(service) &&
      findPublicationObstacle(service, manifests) === null &&
      `${title} should have ${SETTING}. ${consequence}`,
  ];
}
