import { isPeerPort, type Profile } from '../../../common/model/profile.ts';
import { createStep } from '../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../../common/util/pure/shell.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { formatFieldManagerFlag } from '../../kubectl/field-manager.ts';
import { matchesSelector } from '../../kubectl/label-selector.ts';
import type {
  EndpointSliceObject,
  PodObject,
  ServiceObject,
  StatefulSetObject,
} from '../../kubectl/objects.ts';
import { listLongRunningContainers, summarizeContainer } from '../../kubectl/pods.ts';
import { POD_NAME_LABEL } from '../../kubectl/stateful-set.ts';
import { hasServiceLookupInImage } from '../../shared/containers.ts';
import type { ClusterResources } from '../collect/cluster-resources.ts';
import {
  type ClientService,
  type KubernetesResourceProblem,
  MAX_CLIENT_SERVICES,
  MAX_ENDPOINTS,
} from '../collect/collection.ts';
import { listEndpointAddresses, listSlicesOfService } from '../collect/endpoints.ts';
import { listPodSpecs } from '../collect/locate.ts';
import { summarizePodStatus } from '../collect/pod-details.ts';
import { listCauseSteps } from '../problems/cause-remedies.ts';
import { createResourceFinding } from './resource-finding.ts';

/**
 * Reports a missing headless Service, without which the pods of a StatefulSet have no DNS names.
 */
export function checkServiceExists({
  set,
  services,
}: ClusterResources): KubernetesResourceProblem | null {
  const name = set?.spec.serviceName;
  if (!name || !services || services.some(({ metadata }) => metadata.name === name)) return null;
  return createResourceFinding({
    code: 'service-missing',
    headline: `the members' names do not resolve: there is no service ${name}`,
    evidence: [`statefulset/${set.metadata.name}: serviceName: ${name}`],
    cause:
      "DNS publishes the names of a StatefulSet's pods under its Service, so the members cannot resolve each other without it.",
    steps: listCauseSteps('service-missing', { SERVICE: name }),
  });
}

export function checkPublishNotReadyAddresses({
  set,
  pods,
  services,
}: ClusterResources): KubernetesResourceProblem | null {
  const service = services?.find(({ metadata }) => metadata.name === set?.spec.serviceName);
  if (service === undefined || service.spec.publishNotReadyAddresses === true) return null;
  // Such a script takes any published address for a running ensemble, so the first pod would never found one.
  const containers = listPodSpecs({ pods, set }).flatMap(listLongRunningContainers);
  if (containers.map(summarizeContainer).some(hasServiceLookupInImage)) return null;
  const { name } = service.metadata;
  return createResourceFinding({
    code: 'service-hides-unready',
    headline: `the Service ${name} does not publish DNS records for unready pods`,
    evidence: [`service/${name}: publishNotReadyAddresses is not true`],
    cause:
      'DNS publishes only ready pods, but a member cannot become ready until the members can resolve each other.',
    steps: listCauseSteps('service-hides-unready', {
      SERVICE:
        quoteShellArgument(name) +
        formatNamespaceFlag(service.metadata.namespace) +
        formatFieldManagerFlag(service),
    }),
  });
}

/** Reports running members whose address is not an endpoint of the headless Service. */
export function checkPublishedMembers({
  set,
  pods,
  services,
  slices,
}: ClusterResources): KubernetesResourceProblem | null {
  const name = set?.spec.serviceName;
  if (!name || slices === null || listSlicesOfService(slices, name).length === 0) return null;
  const published = listEndpointAddresses(slices, name);
  // Kubernetes removes a pod that has ended from the endpoints, whatever the selector is.
  const hidden = pods.filter((pod) => {
    const { addresses, phase } = summarizePodStatus(pod);
    const isActive = phase === 'Running' && !pod.metadata.deletionTimestamp;
    return isActive && addresses.length > 0 && !addresses.some((one) => published.includes(one));
  });
  const [first] = hidden;
  if (first === undefined) return null;
  const names = joinWithAnd(hidden.map(({ metadata }) => metadata.name));
  const service = services?.find(({ metadata }) => metadata.name === name);
  if (service?.spec.selector && !matchesSelector(service.spec.selector, first.metadata.labels)) {
    return createResourceFinding({
      code: 'service-without-member',
      headline: `the selector of the Service ${name} does not match ${names}`,
      evidence: [describeSelectorMismatch(service, first)],
      cause:
        'DNS publishes only the pods that the Service selects, so a member that restarts cannot resolve these peers.',
      steps: [
        createStep(
          'configure',
          `Change spec.selector of the Service ${name} to the labels of the pods. The server configuration needs no change.`,
        ),
      ],
    });
  }
  return createResourceFinding({
    code: 'service-without-member',
    headline: `the endpoints of the Service ${name} do not include ${names}`,
    evidence: hidden
      .map(summarizePodStatus)
      .map((one) => `${one.name}: ${one.addresses.join(', ')} is not an endpoint of ${name}`),
    cause:
      'The DNS names of these pods do not resolve because the selector of the Service does not match them, or because it hides unready pods.',
    steps: listCauseSteps('service-without-member', { SERVICE: name }),
  });
}

function describeSelectorMismatch({ metadata, spec }: ServiceObject, pod: PodObject): string {
  const labels = pod.metadata.labels ?? {};
  const differences = Object.entries(spec.selector ?? {})
    .filter(([key, value]) => labels[key] !== value)
    .map(([key, value]) => {
      const own = labels[key] === undefined ? 'no such label' : `${key}=${labels[key]}`;
      return `selects ${key}=${value}, but ${pod.metadata.name} has ${own}`;
    });
  return sanitizeLine(`service/${metadata.name}: ${differences.join('; ')}`);
}

/**
 * Reports a Service for the client port that selects no pod, unless another Service leads clients to
 * the members. The StatefulSet's headless Service does not count as one.
 */
export function checkClientService({
  set,
  pods,
  services,
  slices,
  profile,
}: ClusterResources): KubernetesResourceProblem | null {
  const [pod] = pods;
  if (set === null || pod === undefined || services === null || slices === null) return null;
  const forClients = listServicesForClients(services, profile).filter(
    ({ metadata }) => metadata.name !== set.spec.serviceName,
  );
  if (forClients.some((service) => selectsMember(service, pods))) return null;
  const empty = forClients.find(
    (service) =>
      isMeantFor(service, set) && listEndpointAddresses(slices, service.metadata.name).length === 0,
  );
  if (empty === undefined) return null;
  const { name } = empty.metadata;
  return createResourceFinding({
    code: 'client-service-without-endpoints',
    headline: `the client Service ${name} selects no pod`,
    evidence: [describeSelectorMismatch(empty, pod)],
    cause: 'The Service has no endpoints, so clients that use it cannot reach any member.',
    steps: listCauseSteps('client-service-without-endpoints', { SERVICE: name }),
  });
}

/** Omits a Service that stands for one pod, because a scale-down may have removed that pod. */
function listServicesForClients(
  services: readonly ServiceObject[],
  profile: Profile,
): ServiceObject[] {
  return services.filter(
    (service) =>
      service.spec.selector &&
      service.spec.selector[POD_NAME_LABEL] === undefined &&
      listClientPortNames(service, profile).length > 0,
  );
}

/** Lists the names of a Service's ports that lead to a client port. A single port may have an empty name. */
function listClientPortNames({ spec }: ServiceObject, profile: Profile): string[] {
  const clientPorts = listAllClientPorts(profile);
  return (spec.ports ?? [])
    .filter(({ port, targetPort }) => clientPorts.some((one) => one === port || one === targetPort))
    .map(({ name }) => name ?? '');
}

function listAllClientPorts(profile: Profile): number[] {
  return profile.ports.filter((one) => !isPeerPort(one)).flatMap(({ ports }) => ports);
}

function selectsMember({ spec }: ServiceObject, pods: readonly PodObject[]): boolean {
  return pods.some(({ metadata }) => matchesSelector(spec.selector, metadata.labels));
}

/**
 * Lists where the Services send the members' clients, so that the analysis can compare that with the
 * sockets. The headless Service counts only if clients have no other one.
 */
export function listClientServices({
  set,
  pods,
  services,
  slices,
  profile,
}: ClusterResources): ClientService[] {
  const selecting = listServicesForClients(services ?? [], profile).filter((service) =>
    selectsMember(service, pods),
  );
  const dedicated = selecting.filter(({ metadata }) => metadata.name !== set?.spec.serviceName);
  return (dedicated.length > 0 ? dedicated : selecting)
    .slice(0, MAX_CLIENT_SERVICES)
    .map((service) => {
      const portNames = listClientPortNames(service, profile);
      const { name } = service.metadata;
      const labels = Object.entries(service.spec.selector ?? {}).map((pair) => pair.join('='));
      const endpoints = listSlicesOfService(slices ?? [], name).flatMap((slice) =>
        listReadyEndpoints(
          slice,
          // The clients of a headless Service connect to the pods directly, whatever ports it declares.
          service.spec.clusterIP === 'None'
            ? listAllClientPorts(profile)
            : listTargetPorts(slice, portNames),
        ),
      );
      return {
        name,
        selector: sanitizeLine(labels.join(',')),
        endpoints: endpoints.slice(0, MAX_ENDPOINTS),
      };
    });
}

function listTargetPorts({ ports }: EndpointSliceObject, names: readonly string[]): number[] {
  return (ports ?? []).flatMap(({ name, port, protocol }) =>
    port && (protocol ?? 'TCP') === 'TCP' && names.includes(name ?? '') ? port : [],
  );
}

function listReadyEndpoints(
  { endpoints }: EndpointSliceObject,
  targets: number[],
): ClientService['endpoints'] {
  return (endpoints ?? [])
    .filter(({ conditions }) => conditions?.ready !== false && conditions?.terminating !== true)
    .flatMap(({ addresses, targetRef }) =>
      // Kubernetes uses only the first address of an endpoint.
      (addresses ?? []).slice(0, 1).map((address) => ({
        address: sanitizeLine(address),
        pod: targetRef?.name ?? null,
        ports: targets,
      })),
    );
}

/** The label with which Helm marks the objects of one release. */
const INSTANCE_LABEL = 'app.kubernetes.io/instance';

/** Guesses from names and labels whether a Service was written for this StatefulSet. */
function isMeantFor({ metadata }: ServiceObject, set: StatefulSetObject): boolean {
  const [instance, setInstance] = [metadata, set.metadata].map(
    ({ labels }) => labels?.[INSTANCE_LABEL],
  );
  if (instance !== undefined && setInstance !== undefined) return instance === setInstance;
  const [name, setName] = [`${metadata.name}-`, `${set.metadata.name}-`];
  return name.startsWith(setName) || setName.startsWith(name);
}
