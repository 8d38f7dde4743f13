/** Finds the data that a pod loses when it is replaced. */

import { getBuiltInProfile } from '../../agent/config/profile-names.ts';
import { CLI_RULES } from '../../systems/cli.ts';
import { describeEphemeralMounts, listWritableMounts } from '../kubectl/ephemeral-data.ts';
import type { ContainerObject } from '../kubectl/objects.ts';
import { summarizeContainer } from '../kubectl/pods.ts';
import { listClaimTemplateNames } from '../kubectl/stateful-set.ts';
import { isContainerRunningDataServer } from '../shared/containers.ts';
import { explainMissingQuorumOfSet, listServerSettings } from './declared-config.ts';
import type { Manifests } from './grouped-manifests.ts';
import { findServerInTemplate, listAppContainers, type StatefulSet } from './manifest.ts';
import type { Advice } from './messages.ts';

/** Returns null if the system keeps its data in a second server, and the pods run none. */
export function findDataContainerInTemplate(
  set: StatefulSet,
  profile: string,
): ContainerObject | null {
  const voter = findServerInTemplate(set, profile);
  const dataPorts = getBuiltInProfile(profile)
    .ports.filter(({ role }) => CLI_RULES.get(profile)?.detection.ports[role]?.neighbor)
    .flatMap(({ ports }) => ports);
  if (dataPorts.length === 0) return voter;
  const dataServer = listAppContainers(set).find((container) => {
    const summary = summarizeContainer(container);
    return (
      summary.ports.some((port) => dataPorts.includes(port)) ||
      (container !== voter && isContainerRunningDataServer(profile, summary))
    );
  });
  return dataServer ?? null;
}

/** Returns a clause that names the data on no persistent volume, or null if the manifest shows none. */
export function describeEphemeralData(
  set: StatefulSet,
  profile: string,
  manifests: Manifests,
): string | null {
  const container = findDataContainerInTemplate(set, profile);
  if (container === null || explainMissingQuorumOfSet(set, profile, manifests) !== null)
    return null;
  const claims = listClaimTemplateNames(set);
  // A claim template replaces the volume of the same name.
  const volumes = set.spec.template.spec.volumes?.filter(
    ({ name }) => !claims.includes(name ?? ''),
  );
  const mounts = listWritableMounts(container, volumes);
  return describeEphemeralMounts(
    container.name,
    mounts,
    listServerSettings(set, profile, manifests),
  );
}

export function warnAboutEphemeralData(
  set: StatefulSet,
  profile: string,
  manifests: Manifests,
): Advice {
  const data = describeEphemeralData(set, profile, manifests);
  return (
    data !== null &&
    `${data}, so each replaced pod loses its data, and only another member can restore it. Replace the pods with \`quorum-probe rollout\`, and back up any data that has no second copy`
  );
}
