/** Lists the sources of an inspection's evidence, so that `rollout` can tell when it has lost one. */

import { isReadable } from '../../common/model/server-status.ts';
import type { RolloutRisk } from '../../common/problems/rollout-risks.ts';
import { joinWithAnd } from '../../common/util/pure/lists.ts';
import type { CollectedEnsembleData, CollectedPod } from '../diagnose/collect/collection.ts';
import { removeServerStatus } from '../diagnose/decode.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import { getPodUid } from './memory.ts';

export interface Source {
  /** The sources of a pod have its UID in their ID, so they end with that pod. */
  readonly id: string;
  /** The subject of a message, such as "the status". */
  readonly title: string;
  /** Null if the source does not belong to a pod. */
  readonly pod: string | null;
  /** The risk that a person accepts to continue without the source. */
  readonly risk: RolloutRisk;
  /** How much of the source the inspection has read. Only the order of the values matters. */
  readonly completeness: number;
  /** Returns the data as if the source could never have been read. */
  remove(collection: CollectedEnsembleData): CollectedEnsembleData;
}

type SourceKind<Data> = Pick<Source, 'title' | 'risk'> & {
  readonly rate: (data: Data) => number;
  readonly remove: (data: Data) => Data;
};

const REMOVED = 'the source has been lost';
const UNREAD_SOCKETS = { kind: 'failed', why: 'unreadable', reason: REMOVED } as const;

const POD_SOURCES: readonly SourceKind<CollectedPod>[] = [
  {
    title: 'the status',
    risk: 'status-unreadable',
    rate: rateStatus,
    remove: ({ dataServer: _, ...pod }) => ({
      ...removeServerStatus(pod),
      statusGap: { kind: 'unavailable', reason: REMOVED },
    }),
  },
  {
    title: 'the sockets',
    risk: 'status-unreadable',
    rate: ({ reads }) => reads.filter(({ kind }) => kind === 'read').length,
    remove: (pod) => ({ ...pod, reads: [UNREAD_SOCKETS, UNREAD_SOCKETS] }),
  },
  {
    title: 'the mesh proxy',
    risk: 'quorum-at-risk',
    rate: ({ envoy }) => Number(envoy?.kind === 'answered'),
    remove: (pod) => ({ ...pod, envoy: null }),
  },
  {
    title: 'the sidecar',
    risk: 'sidecar-objects',
    rate: ({ report }) => Number(report !== null),
    remove: ({ sidecarFindings: _findings, sidecarState: _state, ...pod }) => ({
      ...pod,
      report: null,
    }),
  },
];

/** A timeout is evidence too, and a status can lack the part that shows the risk of a stop. */
function rateStatus({ server, dataServer }: CollectedPod): number {
  const status = server?.status;
  const { role = 'unknown' } = status?.replication ?? dataServer ?? {};
  return [
    isReadable(status) || status?.state === 'unresponsive',
    isReadable(status),
    isReadable(status) && status?.unreadStopRisk === undefined,
    role !== 'unknown',
  ].filter(Boolean).length;
}

const CLUSTER_SOURCES: readonly SourceKind<CollectedEnsembleData>[] = [
  {
    title: 'the NetworkPolicies or their tests',
    risk: 'policy-blocks-peers',
    rate({ networkPolicies: { listError, peers, clients, dns } = {} }) {
      const results = [peers, clients, dns];
      const untested = results.filter((result) => result?.test === 'untested');
      return listError === undefined ? -untested.length : -1 - results.length;
    },
    remove: (collection) => ({ ...collection, networkPolicies: { listError: REMOVED } }),
  },
  {
    title: 'the resources of the mesh',
    risk: 'rejoin-at-risk',
    rate: ({ meshResources }) =>
      meshResources === undefined
        ? Number.NEGATIVE_INFINITY
        : meshResources.kinds.length - (meshResources.unchecked?.length ?? 0),
    remove: ({ meshResources: _, ...collection }) => collection,
  },
  {
    title: 'the other objects of the namespace',
    risk: 'rejoin-at-risk',
    rate: ({ unreadKinds = [] }) => -unreadKinds.length,
    remove: (collection) => ({ ...collection, surroundings: [] }),
  },
];

export function listSources(inspection: EnsembleInspectionResult): Source[] {
  const { collection } = inspection;
  const ofPods = collection.pods.flatMap((pod) => {
    const { name } = pod.facts;
    return POD_SOURCES.map(
      ({ title, risk, rate, remove }): Source => ({
        id: `${getPodUid(inspection, name)} ${title}`,
        title,
        pod: name,
        risk,
        completeness: rate(pod),
        remove: (data) => ({
          ...data,
          pods: data.pods.map((one) => (one.facts.name === name ? remove(one) : one)),
        }),
      }),
    );
  });
  const ofCluster = CLUSTER_SOURCES.map(
    ({ rate, ...kind }): Source => ({
      ...kind,
      id: kind.title,
      pod: null,
      completeness: rate(collection),
    }),
  );
  return [...ofPods, ...ofCluster];
}

/** Returns a subject such as "the status of db-0 and db-1". */
export function formatSources(sources: readonly Source[]): string {
  return joinWithAnd(
    [...Map.groupBy(sources, ({ title }) => title)].map(([title, group]) => {
      const pods = group.flatMap(({ pod }) => pod ?? []);
      return pods.length === 0 ? title : `${title} of ${joinWithAnd(pods)}`;
    }),
  );
}
