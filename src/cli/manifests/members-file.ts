/** Checks `--set members-file` for a file that does not exist yet when the sidecar starts. */
import { UsageError } from '../../config/usage-error.ts';
import { FIRST_RELEASES, isOlderThan, STATE_RELEASE_ADVICE } from './image-release.ts';
import type { StatefulSet } from './manifest.ts';
import { type Advice, createNote } from './messages.ts';
import type { SidecarPlan } from './sidecar.ts';
import { isWithin } from './sidecar-settings.ts';

/** The kubelet fills these kinds of volumes before it starts any container. */
const PROVIDED_VOLUME_KINDS = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'];
const FIRST_RELEASE = FIRST_RELEASES.waitsForMembersFile;

/** Returns the volume of the members file if a container must write that file, and null otherwise. */
function findWrittenVolume(set: StatefulSet, { settings, fileMounts = [] }: SidecarPlan) {
  const path = settings?.get('members-file');
  const [mount] = fileMounts
    .filter(({ mountPath }) => path !== undefined && isWithin(path, mountPath))
    .sort((one, other) => other.mountPath.length - one.mountPath.length);
  if (mount === undefined) return null;
  const { volumes, initContainers } = set.spec.template.spec;
  const volume = volumes?.find(({ name }) => name === mount.name) ?? {};
  if (PROVIDED_VOLUME_KINDS.some((kind) => kind in volume)) return null;
  const hasEarlierWriter = initContainers?.some(({ volumeMounts }) =>
    volumeMounts?.some(({ name, readOnly }) => name === mount.name && !readOnly),
  );
  return { name: mount.name, isEmptyAtStart: 'emptyDir' in volume && !hasEarlierWriter };
}

/** Throws a UsageError if the sidecar is certain to exit, and the server would wait for it forever. */
export function assertMembersFileCanAppear(set: StatefulSet, plan: SidecarPlan): void {
  const volume = findWrittenVolume(set, plan);
  const isBlocking =
    plan.placement === 'native-sidecar' && isOlderThan(plan.release, FIRST_RELEASE);
  if (!volume?.isEmptyAtStart || !isBlocking) return;
  throw new UsageError(
    `--set members-file: the volume ${volume.name} is empty until the server starts, and a native sidecar of ${plan.release} exits without the file, so the server would never start; use an image of ${FIRST_RELEASE} or newer, which waits for the file, or omit the option. ${STATE_RELEASE_ADVICE}`,
  );
}

export function adviseOnMembersFile(set: StatefulSet, plan: SidecarPlan): Advice {
  const volume = findWrittenVolume(set, plan);
  if (volume === null) return null;
  const { release, placement } = plan;
  const lead = `the members file is in the volume ${volume.name}, so it may not exist yet when the sidecar starts`;
  if (release !== undefined && !isOlderThan(release, FIRST_RELEASE))
    return createNote(`${lead}. The sidecar waits for the file, and /readyz fails until then`);
  const effect =
    placement === 'native-sidecar'
      ? 'keeps the server from starting'
      : 'keeps the pod unready until a restart of the sidecar finds the file';
  return `${lead}. A sidecar older than ${FIRST_RELEASE} then exits, which ${effect}. Use an image of ${FIRST_RELEASE} or newer, which waits for the file`;
}
