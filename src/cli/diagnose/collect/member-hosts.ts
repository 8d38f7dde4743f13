/** Finds the evidence that the members know each other by host names, and not only by addresses. */
import { isIP } from 'node:net';
import { isQuorumProbeContainer } from '../../kubectl/pods.ts';
import { readServerSettings } from '../../kubectl/server-settings.ts';
import type { CollectedEnsembleData } from './collection.ts';
import type { EnsembleKubernetesObjects } from './locate.ts';

/** A bare Service name is often also the name of a program, a user or a group of servers. It counts as a host only in such a setting. */
const HOST_SETTING = /addr|discovery|dns|domain|headless|host|join|peer|seed|service|svc/;

export function usesHostNames(
  located: EnsembleKubernetesObjects,
  { pods }: CollectedEnsembleData,
): boolean {
  const hasOnlyNames = ({ hosts }: { readonly hosts: readonly string[] }): boolean =>
    hosts.length > 0 && hosts.every((host) => isIP(host) === 0);
  return (
    pods.some(({ configuredMembers, server }) =>
      [...(configuredMembers ?? []), ...(server?.status.members ?? [])].some(hasOnlyNames),
    ) || mentionsHeadlessService(located)
  );
}

/** Lists the host names in the member lists, as the servers look them up. */
export function listMemberHostNames({ pods }: CollectedEnsembleData): string[] {
  const hosts = pods
    .flatMap(({ configuredMembers, server }) => [
      ...(server?.status.members ?? []),
      ...(configuredMembers ?? []),
    ])
    .flatMap(({ hosts }) => hosts);
  // A server is the source of these names, and each may become the argument of a command.
  return [...new Set(hosts)].filter((host) => isIP(host) === 0 && /^[a-z0-9][\w.-]*$/i.test(host));
}

/** Returns true if a setting or a start script has the StatefulSet's Service in a host name, such as that of a seed. */
export function mentionsHeadlessService({
  set,
  pods,
  configMaps,
  namespace,
}: EnsembleKubernetesObjects): boolean {
  const service = set?.spec.serviceName;
  if (!service) return false;
  const servers = pods.flatMap(({ spec }) =>
    spec.containers.filter((one) => !isQuorumProbeContainer(one)),
  );
  const settings = readServerSettings(servers, configMaps, configMaps).flat();
  const scripts = servers
    .flatMap(({ command, args }) => [...(command ?? []), ...(args ?? [])])
    .map((script) => script.replace(/^\s*#.*/gm, ''));
  const isPodOrVariable = (label = ''): boolean =>
    label.startsWith(`${set.metadata.name}-`) || label.includes('$');
  const isDomainOrVariable = (label = ''): boolean => label === namespace || label.startsWith('$');
  const isQualifiedHost = (word: string): boolean => {
    const labels = word.split('.');
    const at = labels.indexOf(service);
    return at !== -1 && (isPodOrVariable(labels[at - 1]) || isDomainOrVariable(labels[at + 1]));
  };
  return (
    [...settings.map(({ value }) => value), ...scripts].flatMap(splitWords).some(isQualifiedHost) ||
    settings.some(({ key, value }) => HOST_SETTING.test(key) && splitWords(value).includes(service))
  );
}

function splitWords(text: string): string[] {
  return text.split(/[\s,;:=@/"'[\]]+/);
}
