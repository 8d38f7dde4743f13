import type { ContainerSummary } from '../shared/containers.ts';
import type { DeclaredPort } from '../shared/declared-ports.ts';
import type { ContainerObject, PodObject } from './objects.ts';

/** Returns the regular containers and the native sidecars of a pod. */
export function listLongRunningContainers({ spec }: Pick<PodObject, 'spec'>): ContainerObject[] {
  const sidecars = (spec.initContainers ?? []).filter(
    ({ restartPolicy }) => restartPolicy === 'Always',
  );
  return [...spec.containers, ...sidecars];
}

export function isQuorumProbeContainer({ name }: { readonly name: string }): boolean {
  return name === CONTAINER_NAME || name.startsWith(`${CONTAINER_NAME}-`);
}

/** Extracts the fields of a container that identify the system it runs. */
export function summarizeContainer(container: ContainerObject): ContainerSummary {
  const { name, image, command, args, env, ports } = container;
  const variables = (env ?? []).map((one) => `${one.name}=${one.value ?? ''}`);
  return {
    name,
    image,
    text: [...(command ?? []), ...(args ?? []), ...variables].join('\n'),
    ports: (ports ?? []).map(({ containerPort }) => containerPort),
  };
}

export function listDeclaredPorts({ ports }: ContainerObject): DeclaredPort[] {
  return (ports ?? []).map(({ name, containerPort }) => ({
    name: name ?? '',
    port: containerPort,
  }));
}

/** Returns the names of the ConfigMaps that a pod mounts or takes environment variables from. */
export function listConfigMapNames({ spec }: Pick<PodObject, 'spec'>): string[] {
  const volumes = (spec.volumes ?? []).flatMap(({ configMap: own, projected }) => [
    own?.name,
    ...(projected?.sources ?? []).map((source) => source.configMap?.name),
  ]);
  const variables = spec.containers.flatMap(({ env, envFrom }) => [
    ...(env ?? []).map((one) => one.valueFrom?.configMapKeyRef?.name),
    ...(envFrom ?? []).map((one) => one.configMapRef?.name),
  ]);
  const named = [...volumes, ...variables].flatMap((name) => name || []);
  return [...new Set(named)].filter((name) => name !== 'kube-root-ca.crt');
}

/** Returns the name of the StatefulSet that controls a pod. */
export function getOwningStatefulSet({ metadata: { ownerReferences } }: PodObject): string | null {
  const owner = (ownerReferences ?? []).find(
    ({ kind, controller }) => kind === 'StatefulSet' && controller === true,
  );
  return owner?.name ?? null;
}

export const CONTAINER_NAME = 'quorum-probe';
