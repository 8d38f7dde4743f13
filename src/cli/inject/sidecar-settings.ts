/** Checks that the sidecar can start with its settings, and mounts the files that `--set` names. */

import { posix } from 'node:path';
import { listCommandOptions } from '../../agent/config/cli-options.ts';
import { getBuiltInProfile } from '../../agent/config/profile-names.ts';
import { resolveServeCommandSettings } from '../../agent/config/settings.ts';
import { type RawSetting, readEnvironment } from '../../agent/config/sources.ts';
import { quote, UsageError } from '../../common/input/usage-error.ts';
import type { ContainerObject } from '../kubectl/objects.ts';
import { isWithin } from '../kubectl/paths.ts';
import type { Advice } from './messages.ts';
import { buildVariables, listSecretMounts, SIDECAR_HTTP_PORT } from './sidecar.ts';
import type { FileMount, SidecarPlan } from './sidecar-plan.ts';

/** Stands in for the pod, whose namespace and address are not known until it runs. */
function createExampleHost(hostname: string) {
  return {
    hostname,
    hostsFile: () =>
      `# Kubernetes-managed hosts file.\n192.0.2.1 ${hostname}.service.namespace.svc.cluster.local ${hostname}`,
  };
}

/** Throws a UsageError if the sidecar would exit at its start, which would keep its pod unready. */
export function assertSidecarCanStart(plan: SidecarPlan): void {
  // An operator chooses the names of its pods, so only the name of an observer can show them.
  const [observer = 'pod-0'] = plan.overrides.QUORUM_PROBE_OBSERVERS?.match(/[^,.\s]+/) ?? [];
  const host = createExampleHost(plan.firstPod ?? observer);
  const settings = [...readEnvironment(buildVariables(plan))].map(
    ([name, { text, source, where }]): [string, RawSetting] => [
      name,
      {
        source,
        text: text
          .replaceAll('$(POD_NAMESPACE)', 'namespace')
          .replaceAll('$(QUORUM_PROBE_POD_NAME)', host.hostname),
        where: plan.settings?.has(name) ? `--set ${name}` : where,
      },
    ],
  );
  const { listen } = resolveServeCommandSettings(
    new Map(settings),
    host,
    getBuiltInProfile(plan.profile),
  );
  if (listen.port !== SIDECAR_HTTP_PORT) {
    throw new UsageError(
      `--set listen: the generated probes, annotations and NetworkPolicies use port ${SIDECAR_HTTP_PORT}; keep that port`,
    );
  }
  if (plan.healthPort === null && ![null, '0.0.0.0', '::'].includes(listen.host))
    throw new UsageError(
      '--set listen: the kubelet cannot probe that address in every pod; add --listen-health',
    );
}

/** The sidecar needs these folders of its image for its program and for its own mounts. */
const IMAGE_FOLDERS = ['/app/dist', '/nodejs/bin', '/usr/lib', '/etc/quorum-probe/login'];

/** The sidecar has its own file system, so it needs the mounts through which the server sees those files. */
export function listFileMounts(
  plan: SidecarPlan,
  server: ContainerObject | null,
): readonly FileMount[] {
  const mounts = new Map<string, FileMount>();
  for (const option of listCommandOptions('serve')) {
    const path = plan.settings?.get(option.name);
    const isPath = option.type.form === 'FILE' || option.type.form === 'DIR';
    if (!isPath || path === undefined || path === option.default) continue;
    if (!posix.isAbsolute(path))
      throw new UsageError(`--set ${option.name}: the value must be an absolute path in the pod`);
    if (listSecretMounts(plan).some(({ mountPath }) => isWithin(path, mountPath))) continue;
    const [innermost] = (server?.volumeMounts ?? [])
      .filter(({ mountPath }) => mountPath && isWithin(path, mountPath))
      .sort((one, other) => (other.mountPath?.length ?? 0) - (one.mountPath?.length ?? 0));
    // A `subPathExpr` refers to variables that only the server's container has.
    if (!innermost?.name || !innermost.mountPath || innermost.subPathExpr) {
      throw new UsageError(
        `--set ${option.name}: the sidecar could not read ${quote(path)}, because the input shows no volume that it can share at that path; mount the file into the server's container from a volume, without subPathExpr`,
      );
    }
    const { name, mountPath, subPath } = innermost;
    if (IMAGE_FOLDERS.some((folder) => isWithin(folder, mountPath))) {
      throw new UsageError(
        `--set ${option.name}: a volume at ${quote(mountPath)} would hide the sidecar's own files; mount the volume at a second path in the server's container, and use that path`,
      );
    }
    mounts.set(mountPath, { name, mountPath, ...(subPath ? { subPath } : {}), readOnly: true });
  }
  return [...mounts.values()];
}

export function adviseOnFileMounts({ fileMounts = [] }: SidecarPlan): readonly Advice[] {
  return fileMounts.map(
    ({ name, mountPath }) =>
      `the sidecar mounts the server's volume ${name} read-only at ${mountPath}, including any other files in it. Check that the sidecar's user can read the file that --set names, and run inject again if the volume is renamed`,
  );
}
