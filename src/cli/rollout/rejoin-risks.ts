/**
 * Decides which of the faults in Kubernetes objects are certain to keep a restarted member from
 * rejoining. Those may refuse a stop. The others rest on a guess, and may only warn.
 */

import type { RolloutRisk } from '../../common/problems/rollout-risks.ts';
import { isWarningOrCritical } from '../diagnose/analyze/ranking.ts';
import type { DiagnosedProblem } from '../diagnose/analyze/schema.ts';
import { mentionsHeadlessService } from '../diagnose/collect/member-hosts.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import { hasTrait } from '../diagnose/problems/causes.ts';
import { isUnchangedSince } from '../kubectl/last-change.ts';
import { hasIstioProxy } from '../kubectl/mesh-redirection.ts';
import type { PodObject } from '../kubectl/objects.ts';
import { listConfigMapNames, summarizeContainer } from '../kubectl/pods.ts';
import { readServerSettings } from '../kubectl/server-settings.ts';
import { isPodOutdated } from '../kubectl/stateful-set.ts';
import { readDeclaredVoters } from '../shared/declared-voters.ts';

export interface RejoinRisk {
  readonly cause: DiagnosedProblem;
  /** The code for `--accept-risk`. */
  readonly risk: RolloutRisk;
  readonly isCertain: boolean;
  /** False if replacing a member that is already out cannot be the repair. */
  readonly mayBeRepaired: boolean;
}

interface Rule {
  readonly risk: RolloutRisk;
  readonly isCertain: (inspection: EnsembleInspectionResult, cause: DiagnosedProblem) => boolean;
  readonly mayBeRepaired?: (inspection: EnsembleInspectionResult) => boolean;
}

/** A cause without a rule only warns. */
const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  [
    'policy-blocks-peers',
    { risk: 'policy-blocks-peers', isCertain: isConfirmed, mayBeRepaired: opensPeerPorts },
  ],
  ['policy-blocks-clients', { risk: 'policy-blocks-clients', isCertain: keepsClientsOut }],
  ['policy-denies-peers', { risk: 'policy-denies-peers', isCertain: isConfirmed }],
  [
    'policy-blocks-tunnel',
    {
      risk: 'policy-blocks-tunnel',
      isCertain: ({ collection }) => !collection.meshResources?.tunnelOpenedBy,
    },
  ],
  ['peer-ports-changed', { risk: 'peer-ports-changed', isCertain: mayPortsChange }],
  ['service-missing', { risk: 'rejoin-at-risk', isCertain: needsHeadlessService }],
  ['service-without-member', { risk: 'rejoin-at-risk', isCertain: needsHeadlessService }],
  ['names-of-no-pod', { risk: 'rejoin-at-risk', isCertain: listsUnusableHost }],
  ['strict-mtls-without-sidecar', { risk: 'rejoin-at-risk', isCertain: staysOutsideMesh }],
]);

export function listRejoinRisks(inspection: EnsembleInspectionResult): RejoinRisk[] {
  return inspection.diagnosis.causes
    .filter(({ code }) => RULES.has(code) || hasTrait(code, 'rejoin-risk'))
    .map((cause) => {
      const rule = RULES.get(cause.code);
      const isCertain = rule?.isCertain(inspection, cause) ?? false;
      const mayBeRepaired = rule?.mayBeRepaired?.(inspection) ?? true;
      return { cause, risk: rule?.risk ?? 'rejoin-at-risk', isCertain, mayBeRepaired };
    });
}

function isConfirmed(_: EnsembleInspectionResult, { certainty }: DiagnosedProblem): boolean {
  return certainty === 'confirmed';
}

/** A server that starts without reaching any peer can found a second cluster, so even a failed member should stay. */
function opensPeerPorts({ collection }: EnsembleInspectionResult): boolean {
  return collection.networkPolicies?.peers?.isRepairedByUpdate === true;
}

/** If the current template opens the client ports again, the rollout is the repair. */
function keepsClientsOut(inspection: EnsembleInspectionResult, cause: DiagnosedProblem): boolean {
  const isRepair = inspection.collection.networkPolicies?.clients?.isRepairedByUpdate === true;
  return isConfirmed(inspection, cause) && !isRepair;
}

/** If the newest pod has got a proxy from the current template, replacing the older ones is the remedy. */
function staysOutsideMesh(
  { located: { pods, set } }: EnsembleInspectionResult,
  cause: DiagnosedProblem,
): boolean {
  const readCreatedMs = ({ metadata }: PodObject): number =>
    Date.parse(metadata.creationTimestamp ?? '');
  const outside = pods.filter((pod) => !hasIstioProxy(pod));
  const showsInjection = (pod: PodObject): boolean =>
    set !== null &&
    !isPodOutdated(pod, set) &&
    outside.every(
      (other) => isPodOutdated(other, set) || readCreatedMs(other) < readCreatedMs(pod),
    );
  return isWarningOrCritical(cause) && !pods.filter(hasIstioProxy).some(showsInjection);
}

/** Lists the hosts in the member list of a pod that starts now. The result is empty if that list is unknown. */
function listNextHosts({ located, collection, parsed }: EnsembleInspectionResult): string[] {
  if (located.pendingTemplate === undefined)
    return collection.pods
      .flatMap(({ configuredMembers }) => configuredMembers ?? [])
      .flatMap(({ hosts }) => hosts);
  const { spec, configMaps } = located.pendingTemplate;
  const settings = readServerSettings(spec.containers, configMaps, configMaps).flat();
  const { listed, isComplete } = readDeclaredVoters(parsed.settings.profile.name, settings);
  return isComplete ? listed.flatMap(({ host, otherHosts }) => [host, ...otherHosts]) : [];
}

function listHostsInUse({ collection }: EnsembleInspectionResult): string[] {
  return collection.pods
    .flatMap(({ server }) => server?.status.members ?? [])
    .flatMap(({ hosts }) => hosts);
}

/** The members can know each other by their addresses, or by a Service for each of them. An unknown member list proves nothing. */
function needsHeadlessService(inspection: EnsembleInspectionResult): boolean {
  const { set, names } = inspection.located;
  const serviceName = set?.spec.serviceName;
  const isPodName = (host: string): boolean => {
    const [name = '', service] = host.split('.');
    return service === undefined ? names.includes(name) : service === serviceName;
  };
  const configured = listNextHosts(inspection);
  if (configured.length > 0) return configured.some(isPodName);
  // A server that reports addresses, or no members at all, may still start with names from a seed list or a script.
  return listHostsInUse(inspection).some(isPodName) || mentionsHeadlessService(inspection.located);
}

/**
 * The cause comes from a search of all text in the pods and their ConfigMaps, which also finds comments
 * and unused files. A name that the serving members use resolves, for example through a search domain.
 * A surplus name counts as a failed voter, but keeps no other member out.
 */
function listsUnusableHost(
  inspection: EnsembleInspectionResult,
  { evidence }: DiagnosedProblem,
): boolean {
  const { pods } = inspection.collection;
  const inUse = pods.every(({ server }) => server?.status.state === 'serving')
    ? listHostsInUse(inspection)
    : [];
  const hosts = [...new Set(listNextHosts(inspection))];
  const unusable = hosts
    .filter((host) => !inUse.includes(host))
    .filter((host) => evidence.some((row) => row.includes(`: ${host.replace(/\.$/, '')}: `)));
  return unusable.length > 0 && hosts.length - unusable.length < pods.length;
}

/** A server that has started with today's settings and uses other ports takes its ports from elsewhere. */
function mayPortsChange({ located, parsed }: EnsembleInspectionResult): boolean {
  const template = located.set?.spec.template?.spec;
  const hasCurrentSettings = (pod: PodObject): boolean =>
    Boolean(template && includesSettings(pod.spec, template)) &&
    located.configMaps.every(
      ({ metadata }) => metadata.managedFields?.length && isUnchangedSince(metadata, pod.metadata),
    );
  return located.pods
    .filter(({ metadata }) => parsed.portDifferences.some(({ pod }) => pod === metadata.name))
    .some((pod) => !hasCurrentSettings(pod));
}

/** Admission can add containers and variables, so the pod may have more settings than its template. */
function includesSettings(pod: PodObject['spec'], template: PodObject['spec']): boolean {
  const listSettings = (spec: PodObject['spec']): string[] => [
    ...listConfigMapNames({ spec }),
    ...listReferences(spec).map((reference) => JSON.stringify(reference)),
    ...spec.containers
      .map(summarizeContainer)
      .flatMap(({ name, image, text, ports }) =>
        [image, ...text.split('\n'), ...ports].map((setting) => `${name}: ${setting}`),
      ),
  ];
  const present = new Set(listSettings(pod));
  return listSettings(template).every((setting) => present.has(setting));
}

/** Lists the fields that decide which keys and files the containers see, and where. */
function listReferences({ containers, initContainers, volumes }: PodObject['spec']): unknown[] {
  return [
    ...(volumes ?? []).filter(({ configMap, projected }) => configMap ?? projected),
    ...[...containers, ...(initContainers ?? [])].flatMap(({ name, env, envFrom, volumeMounts }) =>
      [env, envFrom, volumeMounts].flatMap((entries) =>
        (entries ?? []).map((entry) => [name, entry]),
      ),
    ),
  ];
}
