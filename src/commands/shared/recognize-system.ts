/** Chooses the profile for a server from the pod's listening ports, if the user has named none. */
import { getBuiltInProfile } from '../../config/values.ts';
import type { Profile } from '../../model/profile.ts';
import { DEFAULT_PROFILE, overridePorts } from '../../profiles/index.ts';
import {
  detectSystemFromListeningPorts,
  type Listener,
  MAX_LISTENING_SOCKETS_FOR_DETECTION,
  type SystemDetectionFromPorts,
} from '../../profiles/listening-ports.ts';
import { mayBelongToServer } from '../../report/findings/other-ports.ts';
import { formatNameList } from '../../util/pure/lists.ts';

export type Recognition =
  /** `by` names the ports. A tentative result rests on one port, which another system may use too. */
  | {
      readonly kind: 'known';
      readonly profile: Profile;
      readonly by: string;
      readonly isTentative?: boolean;
    }
  | { readonly kind: 'unknown'; readonly reason: string }
  /** No program listens that could be a server, so any profile reports that the server is not running. */
  | { readonly kind: 'no-server' };

/** `all` must not include the sidecar's own listeners. */
export function recognizeSystem(all: readonly Listener[]): Recognition {
  const listeners = all.slice(0, MAX_LISTENING_SOCKETS_FOR_DETECTION);
  const found = detectSystemFromListeningPorts([listeners]);
  if (found.kind === 'known') {
    const profile = getBuiltInProfile(found.name);
    return {
      kind: 'known',
      profile: found.ports ? overridePorts(profile, found.ports) : profile,
      by: found.by,
    };
  }
  if (found.kind === 'unclear') {
    const candidates = found.profiles.map(getBuiltInProfile);
    const profile = findOriginalOfForks(candidates) ?? candidates.find(isDefault);
    const openPorts =
      profile?.ports.filter(({ ports }) =>
        listeners.some(({ local }) => ports.includes(local.port)),
      ) ?? [];
    // Other servers embed the default system, and a single server of it opens only its client port.
    return profile !== undefined && (isDefault(profile) || openPorts.length > 1)
      ? { kind: 'known', profile, by: found.by, isTentative: openPorts.length === 1 }
      : { kind: 'unknown', reason: explainDetectionFailure(found) };
  }
  const ports = new Set(listeners.filter(mayBelongToServer).map(({ local }) => String(local.port)));
  if (ports.size === 0) return { kind: 'no-server' };
  return {
    kind: 'unknown',
    reason: `no supported system uses the listening ports (${formatNameList([...ports])}); start the server, or specify its system with --profile NAME and its ports with --ports`,
  };
}

export function isDefault({ name }: Profile): boolean {
  return name === DEFAULT_PROFILE;
}

/** The ports cannot tell a system from its forks, but all of those profiles give the same verdict. */
function findOriginalOfForks([first, ...others]: readonly Profile[]): Profile | undefined {
  const areForks =
    others.length > 0 &&
    others.every(({ ports, status }) => ports === first?.ports && status === first.status);
  return areForks ? first : undefined;
}

/** Says why the listening ports do not identify exactly one supported system, and what to set. */
export function explainDetectionFailure(
  found: Exclude<SystemDetectionFromPorts, { kind: 'known' }>,
): string {
  if (found.kind === 'nothing')
    return 'no listening port matches a supported system; specify the system with --profile NAME';
  const { profiles, why } = found;
  const [only = '', ...others] = profiles;
  return others.length === 0
    ? `${why}; if the server is ${only}, specify --profile ${only}`
    : `${why}; specify ${profiles.map((name) => `--profile ${name}`).join(' or ')}`;
}
