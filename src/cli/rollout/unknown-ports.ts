/** Finds the servers that look stopped only because `rollout` watches the wrong ports. */
import { isMeshProxyPort, MESH_DETECTION_PORTS } from '../../agent/connections/mesh.ts';
import { isQuorum } from '../../agent/quorum/ensemble/voter-list.ts';
import { listClientPorts, listPeerPorts } from '../../common/model/profile.ts';
import { findServerContainerState } from '../diagnose/analyze/evaluate-member.ts';
import { findServerContainer } from '../diagnose/collect/pod-details.ts';
import { listListeningPorts, listPodsOnUnknownPorts } from '../diagnose/collect/ports-in-use.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import { listDeclaredPorts, listLongRunningContainers } from '../kubectl/pods.ts';
import { listSidecarPorts } from './data-servers.ts';
import { hasMesh } from './evidence.ts';

/** Lists the members that seem to have no vote, but may have one on ports that are not watched. */
export function listFailedMembersOnUnknownPorts(inspection: EnsembleInspectionResult): string[] {
  const { collection, parsed, diagnosis, facts } = inspection;
  const { profile } = parsed.settings;
  const suspects = facts.members.filter(({ name, vote }) => {
    const member = parsed.members.find((each) => each.name === name);
    const fault = diagnosis.members.find((each) => each.name === name)?.report?.quorum.fault;
    // With the rule `hub`, a follower on an unknown quorum port has all its listeners open.
    const mayBeMisread =
      profile.quorum.kind === 'hub' || fault === 'not-running' || fault === 'port-closed';
    return (
      vote === 'none' &&
      mayBeMisread &&
      member?.server === null &&
      findServerContainerState(member)?.isRunning !== false
    );
  });
  if (suspects.length === 0) return [];
  const sidecarPorts = [...listSidecarPorts(inspection), ...MESH_DETECTION_PORTS];
  // A port such as 15001 belongs to the proxy only in a service mesh. Otherwise the server may use it.
  const isIgnored = (port: number): boolean =>
    sidecarPorts.includes(port) || (hasMesh(inspection) && isMeshProxyPort(port));
  const isQuorumAlone = (name: string): boolean =>
    collection.pods.length === 1 ||
    (facts.voterList !== null && isQuorum(facts.voterList, { names: new Set([name]), unnamed: 0 }));
  const possibleClientPorts = findPossibleClientPorts(inspection);
  const mayServeAlone = (name: string, port: number): boolean =>
    isQuorumAlone(name) || possibleClientPorts.get(name)?.includes(port) === true;
  return listPodsOnUnknownPorts(collection.pods, profile, isIgnored, mayServeAlone).filter((name) =>
    suspects.some((member) => member.name === name),
  );
}

/**
 * Returns, for each pod, the ports on which its server may accept writes alone. In a system whose followers connect
 * only to the leader (`hub`), a server that has lost its member list runs standalone and opens only its client port.
 * If no pod listens on the expected client port, that can be any port that no other container, such as an exporter, declares.
 */
function findPossibleClientPorts({
  collection,
  located,
  parsed,
}: EnsembleInspectionResult): ReadonlyMap<string, readonly number[]> {
  const { profile } = parsed.settings;
  if (profile.quorum.kind !== 'hub') return new Map();
  const openPorts = new Map(
    collection.pods.map(({ facts, reads }) => [facts.name, [...listListeningPorts(reads[1])]]),
  );
  const allOpenPorts = [...openPorts.values()].flat();
  if (listClientPorts(profile).some((port) => allOpenPorts.includes(port))) return new Map();
  return new Map(
    located.pods.map((pod) => {
      const ownPorts = openPorts.get(pod.metadata.name) ?? [];
      const hasPeerPort = listPeerPorts(profile).some((port) => ownPorts.includes(port));
      const server = findServerContainer(pod, profile.name);
      const otherPorts = listLongRunningContainers(pod)
        .filter(({ name }) => name !== server?.name)
        .flatMap(listDeclaredPorts)
        .map(({ port }) => port);
      return [
        pod.metadata.name,
        hasPeerPort ? [] : ownPorts.filter((port) => !otherPorts.includes(port)),
      ];
    }),
  );
}
