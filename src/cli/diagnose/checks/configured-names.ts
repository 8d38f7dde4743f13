import { isIP } from 'node:net';
import { listPeerPorts } from '../../../common/model/profile.ts';
import { createStep } from '../../../common/problems/steps.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../../common/util/pure/shell.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { listLongRunningContainers, summarizeContainer } from '../../kubectl/pods.ts';
import type { ClusterResources } from '../collect/cluster-resources.ts';
import type { KubernetesResourceProblem } from '../collect/collection.ts';
import { listSlicesOfService } from '../collect/endpoints.ts';
import { summarizePodStatus } from '../collect/pod-details.ts';
import { listCauseSteps } from '../problems/cause-remedies.ts';
import { createResourceFinding } from './resource-finding.ts';

/**
 * Matches `host:port` in a server's configuration. Host names that contain a variable, such as
 * `$(POD_NAME)`, are skipped because their value is unknown.
 */
const HOST_AND_PORT = /(?<![\w.${}()[\]:-])([A-Za-z0-9][A-Za-z0-9_.-]{0,252}):(\d{1,5})(?!\d)/g;

/**
 * The maximum number of characters that are searched for peer addresses in each configuration text.
 * The value matches the 1 MiB size limit of a ConfigMap.
 */
const MAX_TEXT_LENGTH = 1_048_576;

const MAX_NAMES_SHOWN = 3;
const MAX_EVIDENCE_ROWS = 8;

/** Reports configured peer addresses that match no pod of the ensemble. */
export function checkConfiguredNames(
  resources: ClusterResources,
): KubernetesResourceProblem | null {
  const { pods, configMaps, set, names, profile } = resources;
  const texts = [
    ...pods.flatMap((pod) =>
      listLongRunningContainers(pod).map((one) => ({
        where: `container ${one.name} of ${pod.metadata.name}`,
        text: summarizeContainer(one).text,
      })),
    ),
    ...configMaps.flatMap(({ metadata, data }) =>
      Object.entries(data ?? {}).map(([key, text]) => ({
        where: `configmap/${metadata.name}, ${key}`,
        text,
      })),
    ),
  ];
  const ports = listPeerPorts(profile);
  const found = texts.flatMap(({ where, text }) =>
    [...text.slice(0, MAX_TEXT_LENGTH).matchAll(HOST_AND_PORT)].flatMap(([, host = '', port]) => {
      const name = host.replace(/\.$/, '');
      const why = ports.includes(Number(port)) ? explainUnknownName(name, resources) : null;
      return why === null ? [] : [{ name, row: sanitizeLine(`${where}: ${name}: ${why}`) }];
    }),
  );
  const unknownNames = [...new Set(found.map(({ name }) => sanitizeLine(name)))];
  if (unknownNames.length === 0) return null;
  const more = unknownNames.length - MAX_NAMES_SHOWN;
  const shown =
    unknownNames.slice(0, MAX_NAMES_SHOWN).join(', ') + (more > 0 ? ` and ${more} more` : '');
  const service = set?.spec.serviceName;
  const evidence = [...new Set(found.map(({ row }) => row))].slice(0, MAX_EVIDENCE_ROWS);
  const intended = findIntendedService(unknownNames, resources);
  if (set !== null && intended !== null) {
    return createResourceFinding({
      code: 'names-of-no-pod',
      headline: `the StatefulSet's serviceName is ${service}, but the servers look for each other under the headless Service ${intended}`,
      evidence,
      cause: `DNS publishes the pods' names only under serviceName, and ${service} is not a headless Service.`,
      steps: [
        createStep('configure', `Set serviceName: ${intended} in your manifest.`),
        createStep(
          'configure',
          'Because the field is immutable, delete the StatefulSet without its pods, and then apply the manifest.',
          {
            commands: [
              `kubectl delete statefulset ${quoteShellArgument(set.metadata.name)} --cascade=orphan${formatNamespaceFlag(set.metadata.namespace)}`,
            ],
          },
        ),
        createStep('restart', 'Then replace the pods, whose volumes are kept.'),
      ],
    });
  }
  return createResourceFinding({
    code: 'names-of-no-pod',
    headline: `the server configuration lists ${shown}, which ${unknownNames.length === 1 ? 'matches' : 'match'} no pod of this ensemble`,
    evidence,
    cause:
      'The configured peer host names belong to another StatefulSet, Service or namespace, so the servers cannot resolve each other.',
    steps: listCauseSteps('names-of-no-pod', {
      MEMBER_LIST:
        profile.advice.memberList + (service ? `; the first member is ${names[0]}.${service}` : ''),
    }),
  });
}

/**
 * Returns the headless Service under which all `hosts` name the members, if the StatefulSet's
 * `serviceName` is not a headless Service. The mistake is then in the StatefulSet.
 */
function findIntendedService(
  hosts: readonly string[],
  { set, services, names }: ClusterResources,
): string | null {
  const headless = (services ?? [])
    .filter(({ spec }) => spec.clusterIP === 'None')
    .map(({ metadata }) => metadata.name);
  if (!set?.spec.serviceName || headless.includes(set.spec.serviceName)) return null;
  const isMemberUnder = (service: string, host: string): boolean =>
    names.some((pod) => `${host}.`.startsWith(`${pod}.${service}.`));
  return headless.find((service) => hosts.every((host) => isMemberUnder(service, host))) ?? null;
}

/** Explains why a host name cannot belong to a member. Returns null if it can. */
function explainUnknownName(
  name: string,
  { names, pods, set, services, slices, namespace }: ClusterResources,
) {
  if (name === 'localhost' || /^(?:0\.0\.0\.0|127\.)/.test(name)) return null;
  // A number before a port is another port, as in a script that edits the member list.
  if (/^\d+$/.test(name)) return null;
  if (isIP(name) !== 0) {
    const endpoints = (slices ?? []).flatMap((slice) => slice.endpoints ?? []);
    if (endpoints.some(({ addresses }) => addresses?.includes(name))) return null;
    const known = pods.flatMap((pod) => summarizePodStatus(pod).addresses);
    return known.length < names.length || known.includes(name)
      ? null
      : 'no pod of this ensemble has this address';
  }
  const service = set?.spec.serviceName ?? null;
  const [label = '', domain, space] = name.toLowerCase().split('.');
  const isElsewhere = ![undefined, 'svc', namespace].includes(space) && namespace !== null;
  if (!names.includes(label)) {
    if (domain !== undefined) {
      // Pods of another workload can share the Service, and only its endpoints show them.
      const isOwnName = label.replace(/-\d+$/, '') === set?.metadata.name;
      const isPublished = listSlicesOfService(slices ?? [], domain)
        .flatMap((slice) => slice.endpoints ?? [])
        .some(({ hostname, targetRef }) => (hostname ?? targetRef?.name) === label);
      if (domain !== service || isPublished || isElsewhere) return null;
      if (isOwnName) return `there is no pod ${label}`;
      return slices === null ? null : `the Service ${service} has no endpoint ${label}`;
    }
    // Accept a host that is the name of a Service, because some Helm charts create one Service for
    // each member.
    const isKnown = services === null || services.some(({ metadata }) => metadata.name === label);
    return isKnown ? null : 'the host name matches no pod or Service';
  }
  if (service === null) return null;
  const hasOwnService =
    services === null || services.some(({ metadata }) => metadata.name === label);
  if (hasOwnService && (domain ?? namespace) === namespace) return null;
  const searches = pods.flatMap(({ spec }) => spec.dnsConfig?.searches ?? []);
  if (domain === undefined && searches.some((one) => one.startsWith(`${service}.`))) return null;
  if (domain === undefined) return 'a pod name resolves in DNS only in the form POD.SERVICE';
  if (domain !== service) return `the StatefulSet's serviceName is ${service}, not ${domain}`;
  return isElsewhere ? `the pod's namespace is ${namespace}, not ${space}` : null;
}
