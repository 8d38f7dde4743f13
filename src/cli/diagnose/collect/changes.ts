/** Collects how the pods' revisions differ, and when their ConfigMaps and volume claims were written. */

import * as z from 'zod';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { listClaimNames } from '../../kubectl/claims.ts';
import { isManagedByFlux } from '../../kubectl/field-manager.ts';
import { getObjects, type Kubectl } from '../../kubectl/kubectl.ts';
import {
  type ConfigMapObject,
  type ControllerRevisionObject,
  type PodObject,
  parseConfigMaps,
  parseControllerRevisions,
  type StatefulSetObject,
} from '../../kubectl/objects.ts';
import { listConfigMapNames } from '../../kubectl/pods.ts';
import {
  findOperatorResource,
  formatStrategyPatchCommand,
  REVISION_LABEL,
  requiresManualPodReplacement,
} from '../../kubectl/stateful-set.ts';
import { type ChangeHistory, MAX_HISTORY_ITEMS, type ObjectOwner } from './change-history.ts';
import type { CollectedEnsembleData, CollectedPod } from './collection.ts';
import type { GapReporter } from './gaps.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';
import { findServerContainer } from './pod-details.ts';
import { isInjected, listUniqueFields, removePerPodFields } from './pod-differences.ts';
import { listSpecDifferences } from './spec-differences.ts';

const MAX_COMPARED_REVISIONS = 6;

export function getAgeMs(now: string, time: string | null | undefined): number | null {
  const ageMs = Date.parse(now) - Date.parse(time ?? '');
  return Number.isNaN(ageMs) ? null : ageMs;
}

export async function fetchChangeHistory(
  kubectl: Kubectl,
  located: EnsembleKubernetesObjects,
  { at, profileName }: { readonly at: string; readonly profileName: string },
  reportGap: GapReporter,
): Promise<ChangeHistory> {
  const { set, pods } = located;
  const [revisions, configMaps, claims] = await Promise.all([
    fetchRevisions(kubectl, set, reportGap),
    fetchRewrittenConfigMaps(kubectl, located, reportGap),
    fetchClaimAges(kubectl, located, at),
  ]);
  return {
    set: set && {
      name: set.metadata.name,
      owner: findOwner(set),
      updateRevision: set.status?.updateRevision ?? null,
      currentRevision: set.status?.currentRevision ?? null,
      ...(requiresManualPodReplacement(set)
        ? { pauseCommand: null }
        : {
            pauseCommand: formatStrategyPatchCommand(set, {
              type: 'OnDelete',
              rollingUpdate: null,
            }),
            resumeCommand: formatStrategyPatchCommand(set, {
              type: 'RollingUpdate',
              rollingUpdate: set.spec.updateStrategy?.rollingUpdate ?? undefined,
            }),
          }),
    },
    pods: pods.slice(0, MAX_HISTORY_ITEMS).map((pod) => ({
      name: pod.metadata.name,
      revision: getRevision(pod),
      ageMs: getAgeMs(at, pod.metadata.creationTimestamp),
      serverAgeMs: getAgeMs(
        at,
        findServerStart(pod, profileName) ?? pod.metadata.creationTimestamp,
      ),
      uniqueFields: listUniqueFields(pod, pods),
    })),
    revisions: revisions.map((one) => ({
      name: one.metadata.name,
      number: one.revision,
      ageMs: getAgeMs(at, findLastWrite(one)),
      creationAgeMs: getAgeMs(at, one.metadata.creationTimestamp),
    })),
    comparisons: compareRevisions(located, revisions),
    configMaps: configMaps.flatMap((map) => {
      const { name } = map.metadata;
      const ageMs = getAgeMs(at, findLastWrite(map));
      const users = pods
        .filter((pod) => listConfigMapNames(pod).includes(name))
        .map(({ metadata }) => metadata.name);
      return ageMs === null ? [] : { name, ageMs, owner: findOwner(map), pods: users };
    }),
    claims,
  };
}

/** Builds a history from the pods' revision names, for the case that the revisions themselves were not read. */
export function deriveChangeHistory({
  pods,
  surroundings,
}: Pick<CollectedEnsembleData, 'surroundings'> & {
  readonly pods: readonly Pick<CollectedPod, 'facts' | 'revision'>[];
}): ChangeHistory {
  const evidence = surroundings.find(({ code }) => code === 'pods-outdated')?.evidence[0] ?? '';
  const [, name, updateRevision = null] =
    /^statefulset\/(\S+): updateRevision: (\S+)$/.exec(evidence) ?? [];
  return {
    set: name
      ? { name, updateRevision, currentRevision: null, owner: null, pauseCommand: null }
      : null,
    pods: pods.map(({ facts, revision }) => ({
      name: facts.name,
      revision,
      ageMs: null,
      serverAgeMs: null,
      uniqueFields: [],
    })),
    revisions: [],
    comparisons: [],
    configMaps: [],
  };
}

async function fetchRevisions(
  kubectl: Kubectl,
  set: StatefulSetObject | null,
  reportGap: GapReporter,
): Promise<ControllerRevisionObject[]> {
  if (!set?.status?.updateRevision) return [];
  const labels = Object.entries(set.spec.selector?.matchLabels ?? {}).map((pair) => pair.join('='));
  const { objects, failure } = await getObjects(
    kubectl,
    ['controllerrevisions', '-l', labels.join(','), '--show-managed-fields'],
    parseControllerRevisions,
  );
  if (failure !== null && failure.why !== 'no-such-kind')
    reportGap(`controllerrevisions cannot be read: ${failure.reason}`);
  return objects
    .filter(({ metadata }) =>
      metadata.ownerReferences?.some(
        ({ kind, name }) => kind === set.kind && name === set.metadata.name,
      ),
    )
    .toSorted((a, b) => b.revision - a.revision)
    .slice(0, MAX_HISTORY_ITEMS);
}

const claimSchema = z.object({
  metadata: z.object({ name: z.string(), creationTimestamp: z.string() }),
});

/** The check for claims that are being deleted reports it if the claims cannot be read. */
async function fetchClaimAges(
  kubectl: Kubectl,
  { pods }: EnsembleKubernetesObjects,
  at: string,
): Promise<NonNullable<ChangeHistory['claims']>> {
  // The claims of a StatefulSet differ only in their ordinals, which also finds those of missing pods.
  const removeOrdinal = (name: string) => name.replace(/-\d+$/, '');
  const podPrefixByClaimPrefix = new Map(
    pods.flatMap((pod) =>
      listClaimNames(pod)
        .filter((claim) => claim.endsWith(`-${pod.metadata.name}`))
        .map((claim) => [removeOrdinal(claim), removeOrdinal(pod.metadata.name)] as const),
    ),
  );
  if (podPrefixByClaimPrefix.size === 0) return [];
  const { objects } = await getObjects(kubectl, ['persistentvolumeclaims'], (claims) =>
    claims.flatMap((claim) => claimSchema.safeParse(claim).data?.metadata ?? []),
  );
  return objects
    .flatMap(({ name, creationTimestamp }) => {
      const prefix = podPrefixByClaimPrefix.get(removeOrdinal(name));
      const ageMs = getAgeMs(at, creationTimestamp);
      const pod = sanitizeLine(`${prefix}${name.slice(removeOrdinal(name).length)}`);
      return prefix === undefined || ageMs === null ? [] : { pod, ageMs };
    })
    .slice(0, MAX_HISTORY_ITEMS);
}

/** A ConfigMap that is created within this time after its StatefulSet belongs to the installation. */
const INSTALLATION_MS = 10_000;

async function fetchRewrittenConfigMaps(
  kubectl: Kubectl,
  { set, configMaps }: EnsembleKubernetesObjects,
  reportGap: GapReporter,
): Promise<ConfigMapObject[]> {
  const names = configMaps.map(({ metadata }) => metadata.name).filter((name) => !isInjected(name));
  if (names.length === 0) return [];
  const { objects, failure } = await getObjects(
    kubectl,
    ['configmaps', ...names.slice(0, MAX_HISTORY_ITEMS), '--show-managed-fields'],
    parseConfigMaps,
  );
  if (failure !== null) reportGap(`the ConfigMaps' update times cannot be read: ${failure.reason}`);
  const installedMs = Date.parse(set?.metadata.creationTimestamp ?? '') + INSTALLATION_MS;
  return objects.filter((map) => {
    const createdMs = Date.parse(map.metadata.creationTimestamp ?? '');
    return Date.parse(findLastWrite(map) ?? '') > createdMs || createdMs > installedMs;
  });
}

/** Kubernetes records the time of an update only for each field manager, and not for each field. */
function findLastWrite({ metadata }: Pick<ConfigMapObject, 'metadata'>): string | undefined {
  const times = (metadata.managedFields ?? [])
    .filter(({ fieldsV1 }) => Object.keys(fieldsV1 ?? {}).some((key) => key !== 'f:metadata'))
    .flatMap(({ time }) => time ?? []);
  return [metadata.creationTimestamp ?? '', ...times].sort().at(-1);
}

function findServerStart(pod: PodObject, profileName: string): string | null | undefined {
  const server = findServerContainer(pod, profileName);
  const { state, lastState } =
    pod.status.containerStatuses?.find(({ name }) => name === server?.name) ?? {};
  return (state?.running ?? state?.terminated ?? lastState?.terminated)?.startedAt;
}

function getRevision({ metadata }: PodObject): string | null {
  return metadata.labels?.[REVISION_LABEL] ?? null;
}

/** Prefers the templates, because they contain no injected fields and exist even without a pod. */
function compareRevisions(
  { pods }: EnsembleKubernetesObjects,
  revisions: readonly ControllerRevisionObject[],
): ChangeHistory['comparisons'] {
  const names = new Set([
    ...revisions.slice(0, 2).map(({ metadata }) => metadata.name),
    ...pods.flatMap((pod) => getRevision(pod) ?? []),
  ]);
  const sources = [...names].slice(0, MAX_COMPARED_REVISIONS).map((name) => ({
    name,
    template: revisions.find(({ metadata }) => metadata.name === name)?.data.spec.template,
    pod: pods.find((pod) => getRevision(pod) === name),
  }));
  return sources.flatMap((from) =>
    sources.flatMap((to) => {
      if (from === to) return [];
      const pair = { from: from.name, to: to.name };
      if (from.template && to.template)
        return { ...pair, fields: listSpecDifferences(from.template, to.template) };
      if (!from.pod || !to.pod) return [];
      const fields = listSpecDifferences(removePerPodFields(from.pod), removePerPodFields(to.pod));
      return { ...pair, fields };
    }),
  );
}

function findOwner(object: StatefulSetObject | ConfigMapObject): ObjectOwner | null {
  const { annotations, labels } = object.metadata;
  const resource = findOperatorResource(object);
  if (resource) return { kind: 'operator', name: resource };
  if (isManagedByFlux(object)) return { kind: 'gitops', name: 'Flux' };
  if (annotations?.['argocd.argoproj.io/tracking-id'] || labels?.['argocd.argoproj.io/instance'])
    return { kind: 'gitops', name: 'Argo CD' };
  const release = annotations?.['meta.helm.sh/release-name'];
  return typeof release === 'string' ? { kind: 'helm', name: sanitizeLine(release) } : null;
}
