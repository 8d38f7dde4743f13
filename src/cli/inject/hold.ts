import { getBuiltInProfile } from '../../agent/config/profile-names.ts';
import { portOverrideOptionType } from '../../common/input/values.ts';
import { listOptionalDataPorts, overridePorts } from '../../common/model/profile.ts';
import type { ContainerObject } from '../kubectl/objects.ts';
import { listDeclaredPorts } from '../kubectl/pods.ts';
import { findServerInTemplate, listAppContainers, type StatefulSet } from './manifest.ts';
import { PROXY } from './mesh.ts';
import type { SidecarPlan } from './sidecar-plan.ts';

/**
 * Lists the containers whose stop `--hold` must delay: the voter, and any data server beside it. The
 * kubelet stops containers in parallel, so a data server without the hook would exit at once.
 */
export function listHeldContainers(set: StatefulSet, plan: SidecarPlan): ContainerObject[] {
  const server = findServerInTemplate(set, plan.profile);
  if (!plan.hold || server === null) return [];
  const ports = plan.overrides.QUORUM_PROBE_PORTS;
  const base = getBuiltInProfile(plan.profile);
  const profile =
    ports === undefined ? base : overridePorts(base, portOverrideOptionType.parse(ports));
  if (profile.dataCheck !== 'status' || listOptionalDataPorts(profile).length === 0)
    return [server];
  const containers = listAppContainers(set).filter(({ name }) => name !== PROXY);
  const owners = profile.ports.map((spec) =>
    containers.filter((one) =>
      listDeclaredPorts(one).some(({ port }) => spec.ports.includes(port)),
    ),
  );
  // If no container declares one of the ports, any container may run that server.
  if (owners.some(({ length }) => length === 0)) return containers;
  return [...new Set([server, ...owners.flat()])];
}
