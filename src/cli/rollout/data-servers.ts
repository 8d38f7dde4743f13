/** Reads what an inspection shows about the servers that replicate data outside the quorum. */
import { getStopRequirements } from '../../agent/evidence/server/stop-requirements.ts';
import type { Profile } from '../../common/model/profile.ts';
import type { Replication } from '../../common/model/server-status.ts';
import { type DataPresence, detectClientData } from '../../hold/checks/client-data.ts';
import { isMemberDown, type ParsedMemberData } from '../diagnose/analyze/evaluate-member.ts';
import { findQuorumProbeSidecarPort } from '../diagnose/collect/detect-profile.ts';
import { findDataContainer } from '../diagnose/collect/pod-details.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import type { PodObject } from '../kubectl/objects.ts';

/** The pods share one template, so a data server in any of them means that each should have one. */
export function detectDataInPods(
  inspection: EnsembleInspectionResult,
  earlier: DataPresence,
): DataPresence {
  const {
    members,
    settings: { profile },
  } = inspection.parsed;
  const tables = members.flatMap(({ reads }) => reads.at(-1)?.table ?? []);
  const isUnread =
    tables.length === 0 && members.some((member) => !isMemberDown({ ...member, report: null }));
  const sidecarPorts = listSidecarPorts(inspection);
  const openPorts = tables
    .flatMap(({ listeners }) => listeners.map(({ local }) => local.port))
    .filter((port) => !sidecarPorts.includes(port));
  return detectClientData(profile, getStopRequirements(profile), {
    openPorts: isUnread ? null : openPorts,
    failovers: members.flatMap(({ server }) => server?.failover ?? []),
    earlier,
  });
}

export function listSidecarPorts({ located, parsed }: EnsembleInspectionResult): number[] {
  return located.pods.flatMap(
    (pod) => findQuorumProbeSidecarPort(pod, parsed.settings.profile) ?? [],
  );
}

/**
 * Returns true if the other servers show that a member is not a primary. Only primaries vote in these systems.
 * If a server's list lacks the member's address, the other pods must run as many primaries as that list has voters.
 */
export function arePrimariesElsewhere(
  { name, addresses }: ParsedMemberData,
  all: readonly ParsedMemberData[],
): boolean {
  const servers = all.filter((other) => other.name !== name).flatMap(({ server }) => server ?? []);
  const lists = servers.flatMap(({ members }) => (members === null ? [] : [members]));
  const primaries = servers.filter(
    ({ state, replication }) => state === 'serving' && replication?.role === 'primary',
  );
  return (
    lists.length > 0 &&
    lists.every((list) => {
      const own = list.filter(({ hosts }) => hosts.some((host) => addresses.includes(host)));
      return own.length > 0
        ? own.every(({ voter }) => !voter)
        : list.filter(({ voter }) => voter).length === primaries.length;
    })
  );
}

/** Returns undefined if the data server has not answered, and `mayBePrimary` is false. */
export function readReplication(
  { located, collection, parsed }: EnsembleInspectionResult,
  { terminatingClaims }: { readonly terminatingClaims: readonly string[] | null },
  { name, server }: ParsedMemberData,
  mayBePrimary: boolean,
): Replication | undefined {
  const replication =
    server?.replication ?? collection.pods.find(({ facts }) => facts.name === name)?.dataServer;
  if (replication === undefined)
    return mayBePrimary ? { role: 'unknown', problem: 'cannot be read' } : undefined;
  if (!replication.isPersistent) return replication;
  const pod = located.pods.find(({ metadata }) => metadata.name === name);
  const isPersistent =
    pod !== undefined &&
    doesFolderOutlivePod(
      pod,
      parsed.settings.profile,
      replication.dataFolder,
      terminatingClaims ?? [],
    );
  return { ...replication, isPersistent };
}

/** A restricted login cannot read the server's folder, so any persistent volume of its container must then do. */
function doesFolderOutlivePod(
  pod: PodObject,
  profile: Profile,
  folder: string | undefined,
  terminatingClaims: readonly string[],
): boolean {
  const mounts = (findDataContainer(pod, profile)?.volumeMounts ?? [])
    .map(({ name, mountPath }) => ({ name, path: `${mountPath}/`.replace(/\/\/$/, '/') }))
    .filter(({ path }) => folder === undefined || `${folder}/`.startsWith(path))
    .toSorted((a, b) => b.path.length - a.path.length);
  return (folder === undefined ? mounts : mounts.slice(0, 1)).some(({ name }) => {
    const volume = pod.spec.volumes?.find((one) => one.name === name);
    const claim = volume?.persistentVolumeClaim;
    return claim
      ? !terminatingClaims.includes(claim.claimName ?? '')
      : Boolean(volume?.nfs ?? volume?.hostPath);
  });
}
