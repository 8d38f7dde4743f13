/** Explains `--set members-file` for a file that may not exist yet when the sidecar starts. */

import { isWithin } from '../kubectl/paths.ts';
import type { StatefulSet } from './manifest.ts';
import { type Advice, createNote } from './messages.ts';
import type { SidecarPlan } from './sidecar-plan.ts';

/** The kubelet fills these kinds of volumes before it starts any container. */
const PROVIDED_VOLUME_KINDS = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'];

export function adviseOnMembersFile(
  set: StatefulSet,
  { settings, fileMounts = [] }: SidecarPlan,
): Advice {
  const path = settings?.get('members-file');
  const [mount] = fileMounts
    .filter(({ mountPath }) => path !== undefined && isWithin(path, mountPath))
    .sort((one, other) => other.mountPath.length - one.mountPath.length);
  if (mount === undefined) return null;
  const volume = set.spec.template.spec.volumes?.find(({ name }) => name === mount.name) ?? {};
  if (PROVIDED_VOLUME_KINDS.some((kind) => kind in volume)) return null;
  return createNote(
    `the members file is in the volume ${mount.name}, so it may not exist yet when the sidecar starts. The sidecar waits for the file, and /readyz fails until then`,
  );
}
