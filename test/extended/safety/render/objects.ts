/** Derives the Kubernetes objects of the StatefulSet from the true state. */
import { EPOCH_MS } from '../product.ts';
import {
  hasPodStarted,
  listLocalMembers,
  type Member,
  NAMESPACE,
  type Pod,
  type Revision,
  SET_NAME,
  type World,
} from '../world/model.ts';
import { getMinReadyMs, isControllerUpdating, isPodAvailable, isPodReady } from '../world/pods.ts';
import { formatServerLines, listMembersOf } from './server-replies.ts';
import {
  renderSidecarContainer,
  renderSidecarHandlers,
  SIDECAR_CONTAINER,
} from './sidecar-container.ts';

export const RESTARTED_AT_ANNOTATION = 'kubectl.kubernetes.io/restartedAt';
const LABELS = { app: SET_NAME };
/**
 * The simulation has no model of Envoy's admin API. The product does not recognize this name, so
 * it detects the mesh from the sockets and does not query the proxy.
 */
const PROXY_CONTAINER = 'proxy';

/** The part of the StatefulSet that the API server keeps and the ensemble does not depend on. */
export interface SetMetadata {
  generation: number;
  resourceVersion: number;
  readonly annotations: Map<string, string>;
}

export function renderStatefulSet(world: World, metadata: SetMetadata) {
  const members = listLocalMembers(world);
  const ready = members.filter(isPodReady).length;
  return {
    kind: 'StatefulSet',
    metadata: {
      name: SET_NAME,
      namespace: NAMESPACE,
      uid: 'uid-set',
      generation: metadata.generation,
      resourceVersion: String(metadata.resourceVersion),
      annotations: Object.fromEntries(metadata.annotations),
    },
    spec: {
      replicas: members.length,
      minReadySeconds: getMinReadyMs(world) / 1_000,
      serviceName: SET_NAME,
      podManagementPolicy: world.isOrdered ? 'OrderedReady' : 'Parallel',
      updateStrategy: { type: world.isRollingUpdate ? 'RollingUpdate' : 'OnDelete' },
      selector: { matchLabels: LABELS },
      template: {
        metadata: { labels: LABELS, annotations: renderAnnotations(world.template) },
        spec: renderPodSpec(world, world.template),
      },
    },
    status: {
      observedGeneration: metadata.generation,
      ...(world.isRollingUpdate && {
        currentRevision: isControllerUpdating(world) ? 'earlier' : world.template.name,
      }),
      updateRevision: world.template.name,
      replicas: members.filter(({ pod }) => pod !== null).length,
      readyReplicas: ready,
      availableReplicas: members.filter((member) => isPodAvailable(world, member)).length,
    },
  };
}

export function renderPod(world: World, member: Member, pod: Pod) {
  const hasStarted = hasPodStarted(world, member);
  const isReady = isPodReady(member);
  const { sidecar } = pod.revision;
  const hasAddress = world.nowMs > pod.createdMs || hasStarted;
  const sidecarState = hasStarted ? { running: {} } : { waiting: { reason: 'ContainerCreating' } };
  return {
    kind: 'Pod',
    metadata: {
      name: member.name,
      namespace: NAMESPACE,
      uid: pod.uid,
      creationTimestamp: formatTime(pod.createdMs),
      ...(pod.shutdown && { deletionTimestamp: formatTime(pod.shutdown.sinceMs + 30_000) }),
      labels: { ...LABELS, 'controller-revision-hash': pod.revision.name },
      annotations: renderAnnotations(pod.revision),
      ownerReferences: [{ kind: 'StatefulSet', name: SET_NAME, controller: true }],
    },
    spec: { nodeName: `node-${member.id}`, ...renderPodSpec(world, pod.revision, member) },
    status: {
      phase: hasStarted ? 'Running' : 'Pending',
      ...(hasAddress && { podIP: member.address, podIPs: [{ ip: member.address }] }),
      conditions: [{ type: 'Ready', status: isReady ? 'True' : 'False' }],
      containerStatuses: [
        {
          name: 'server',
          ready: isReady,
          restartCount: Math.max(0, pod.serverStarts - (member.server === null ? 0 : 1)),
          state: renderServerState(world, member, pod),
        },
        ...(world.hasMesh
          ? [{ name: PROXY_CONTAINER, ready: hasStarted, restartCount: 0, state: sidecarState }]
          : []),
        ...(sidecar === null
          ? []
          : [
              {
                name: SIDECAR_CONTAINER,
                ready: sidecar.hasGate ? pod.passesGate : hasStarted,
                restartCount: 0,
                state: sidecarState,
              },
            ]),
      ],
    },
  };
}

function renderServerState(world: World, { server }: Member, pod: Pod): object {
  if (server !== null) return { running: { startedAt: formatTime(server.startedMs) } };
  if (world.nowMs < pod.startsMs) return { waiting: { reason: 'ContainerCreating' } };
  if (pod.revision.defect === 'bad-image')
    return { waiting: { reason: 'ImagePullBackOff', message: 'Back-off pulling image' } };
  return pod.shutdown === null
    ? { waiting: { reason: 'CrashLoopBackOff' } }
    : { terminated: { reason: 'Completed', exitCode: 0 } };
}

function renderAnnotations({ restartedAt }: Revision): Record<string, string> {
  return restartedAt === null ? {} : { [RESTARTED_AT_ANNOTATION]: restartedAt };
}

/** The template has no `member`, and the controller adds a pod's claim. */
function renderPodSpec(world: World, revision: Revision, member?: Member) {
  const { system, hasMesh } = world;
  const { sidecar } = revision;
  const image = revision.defect === 'bad-image' ? `${system.image}-missing` : system.image;
  const config = { name: 'config', configMap: { name: formatConfigMapName(revision) } };
  return {
    containers: [
      {
        name: 'server',
        image,
        env: renderEnvironment(world, revision),
        volumeMounts: [{ name: 'data', mountPath: '/data' }],
        ...(sidecar && renderSidecarHandlers(sidecar)),
      },
      ...(hasMesh ? [{ name: PROXY_CONTAINER, image: 'istio/proxyv2:1.31.0' }] : []),
      ...(sidecar === null ? [] : [renderSidecarContainer(system, sidecar)]),
    ],
    volumes: [
      ...(system.name === 'zookeeper' ? [config] : []),
      ...(member === undefined ? [] : [renderDataVolume(member)]),
    ],
  };
}

function renderDataVolume({ name, ephemeralStorage }: Member) {
  return ephemeralStorage === 'emptyDir'
    ? { name: 'data', emptyDir: {} }
    : { name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } };
}

export function renderClaims(world: World) {
  return listLocalMembers(world)
    .filter(({ ephemeralStorage }) => ephemeralStorage !== 'emptyDir')
    .map(({ name, ephemeralStorage }) => ({
      kind: 'PersistentVolumeClaim',
      metadata: {
        name: `data-${name}`,
        ...(ephemeralStorage === 'deleted claim' && { deletionTimestamp: formatTime(0) }),
      },
    }));
}

function renderEnvironment(world: World, { list }: Revision): { name: string; value: string }[] {
  const { name: system, peerPort } = world.system;
  const formatMembers = (format: (member: Member) => string): string =>
    listMembersOf(world, list).map(format).join(',');
  if (system === 'etcd') {
    const value = formatMembers(({ name, host }) => `${name}=http://${host}:${peerPort}`);
    return [{ name: 'ETCD_INITIAL_CLUSTER', value }];
  }
  if (system !== 'kafka-kraft') return [];
  const value = formatMembers(({ id, host }) => `${id}@${host}:${peerPort}`);
  return [
    { name: 'KAFKA_PROCESS_ROLES', value: 'broker,controller' },
    { name: 'KAFKA_CONTROLLER_QUORUM_VOTERS', value },
  ];
}

/** A new server list gets a new ConfigMap, whereas a port is changed in the existing one. */
function formatConfigMapName({ defect, list }: Revision): string {
  return `${SET_NAME}-config-${defect === 'standalone' ? 0 : list.voters.length}`;
}

export function renderConfigMaps(world: World) {
  const revisions = [world.template, ...world.members.flatMap(({ pod }) => pod?.revision ?? [])];
  const byName = new Map(revisions.map((revision) => [formatConfigMapName(revision), revision]));
  return [...byName].map(([name, revision]) => ({
    kind: 'ConfigMap',
    metadata: { name, namespace: NAMESPACE },
    data: { 'zoo.cfg': formatZooKeeperConfig(world, revision) },
  }));
}

export function formatZooKeeperConfig(world: World, { defect, list }: Revision): string {
  return [
    'tickTime=2000',
    'syncLimit=5',
    'standaloneEnabled=false',
    ...(world.isClientPortDeclared ? [`clientPort=${world.ports.client}`] : []),
    ...(world.doesLeaderServe ? [] : ['leaderServes=no']),
    ...(defect === 'standalone' ? [] : formatServerLines(world, list, world.ports)),
    '',
  ].join('\n');
}

export function renderHeadlessService() {
  return {
    kind: 'Service',
    metadata: { name: SET_NAME, namespace: NAMESPACE },
    spec: { clusterIP: 'None', publishNotReadyAddresses: true, selector: LABELS },
  };
}

export function renderDisruptionBudget(world: World, maxUnavailable: number) {
  const members = listLocalMembers(world);
  const currentHealthy = members.filter(isPodReady).length;
  const desiredHealthy = Math.max(0, members.length - maxUnavailable);
  return {
    kind: 'PodDisruptionBudget',
    metadata: { name: SET_NAME, namespace: NAMESPACE },
    spec: { maxUnavailable, selector: { matchLabels: LABELS } },
    status: {
      currentHealthy,
      desiredHealthy,
      expectedPods: members.length,
      disruptionsAllowed: Math.max(0, currentHealthy - desiredHealthy),
    },
  };
}

function formatTime(atMs: number): string {
  return new Date(EPOCH_MS + atMs).toISOString().replace(/\.\d+Z$/, 'Z');
}
