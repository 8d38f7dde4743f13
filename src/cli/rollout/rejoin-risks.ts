/**
 * Decides which of the faults in Kubernetes objects are certain to keep a restarted member from
 * rejoining. Those may refuse a stop. The others rest on a guess, and may only warn.
 */

import { hasTrait } from '../../model/findings.ts';
import type { RolloutRisk } from '../../model/rollout-risks.ts';
import type { DiagnosedProblem } from '../inspection/analyze/schema.ts';
import type { EnsembleInspectionResult } from '../inspection/inspect.ts';
import { isUnchangedSince } from '../kubernetes/last-change.ts';
import type { PodObject } from '../kubernetes/objects.ts';
import { listConfigMapNames, summarizeContainer } from '../kubernetes/pods.ts';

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

/** A cause without a rule only warns. For example, a mesh can exempt ports from strict mutual TLS in many ways. */
const RULES: ReadonlyMap<string, Rule> = new Map<string, Rule>([
  [
    'policy-blocks-peers',
    { risk: 'policy-blocks-peers', isCertain: isConfirmed, mayBeRepaired: opensPeerPorts },
  ],
  ['policy-blocks-clients', { risk: 'policy-blocks-clients', isCertain: isConfirmed }],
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

/** A member list can name each member by an address or by a Service of its own. */
function needsHeadlessService({ collection, located }: EnsembleInspectionResult): boolean {
  const isPodName = (host: string): boolean => {
    const [name = '', service] = host.split('.');
    const { serviceName } = located.set?.spec ?? {};
    return service === undefined ? located.names.includes(name) : service === serviceName;
  };
  return collection.pods.some(
    ({ configuredMembers }) =>
      configuredMembers?.some(({ hosts }) => hosts.some(isPodName)) ?? true,
  );
}

/**
 * The cause comes from a search of all text in the pods and their ConfigMaps, which also finds comments
 * and unused files. A name that the serving members use resolves, for example through a search domain.
 */
function listsUnusableHost(
  { collection: { pods } }: EnsembleInspectionResult,
  { evidence }: DiagnosedProblem,
): boolean {
  const inUse = pods.every(({ server }) => server?.status.state === 'serving')
    ? pods.flatMap(({ server }) => server?.status.members ?? []).flatMap(({ hosts }) => hosts)
    : [];
  return pods
    .flatMap(({ configuredMembers }) => configuredMembers ?? [])
    .flatMap(({ hosts }) => hosts)
    .filter((host) => !inUse.includes(host))
    .some((host) => evidence.some((row) => row.includes(`: ${host.replace(/\.$/, '')}: `)));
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
    ...spec.containers
      .map(summarizeContainer)
      .flatMap(({ name, image, text, ports }) =>
        [image, ...text.split('\n'), ...ports].map((setting) => `${name}: ${setting}`),
      ),
  ];
  const present = new Set(listSettings(pod));
  return listSettings(template).every((setting) => present.has(setting));
}
