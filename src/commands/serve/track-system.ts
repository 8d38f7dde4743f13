/** Follows the listening ports until they have identified the system that the pod runs. */
import { isDeepStrictEqual } from 'node:util';
import type { Profile } from '../../model/profile.ts';
import type { Listener } from '../../profiles/listening-ports.ts';
import { isDefault, recognizeSystem } from '../shared/recognize-system.ts';

interface TrackerActions {
  readonly warn: (reason: string) => void;
  readonly switchTo: (profile: Profile, by: string) => void;
}

/**
 * Returns a function for the listeners of each scan, which says why the system is unknown, if it is. A
 * recognized system stays, so that a second server in the pod cannot hide its outage. Only the default
 * system can replace it, because a server that embeds that system may open its own ports first.
 */
export function trackSystem(
  initial: Profile,
  { warn, switchTo }: TrackerActions,
): (listeners: readonly Listener[]) => string | undefined {
  let profile = initial;
  let state: 'assumed' | 'tentative' | 'recognized' = 'assumed';
  let lastPorts: string | null = null;
  let unknownReason: string | undefined;
  return (listeners) => {
    if (state === 'recognized' && isDefault(profile)) return undefined;
    const ports = listeners.map(({ local }) => local.port).join();
    if (ports === lastPorts) return unknownReason;
    lastPorts = ports;
    const found = recognizeSystem(listeners);
    if (found.kind !== 'known') {
      unknownReason = state === 'assumed' && found.kind === 'unknown' ? found.reason : undefined;
      if (unknownReason !== undefined) warn(unknownReason);
      return unknownReason;
    }
    unknownReason = undefined;
    if (state === 'recognized' && (found.isTentative || !isDefault(found.profile)))
      return undefined;
    state = found.isTentative ? 'tentative' : 'recognized';
    if (isDeepStrictEqual(found.profile, profile)) return undefined;
    profile = found.profile;
    switchTo(profile, found.by);
    return `quorum-probe is switching to the profile ${profile.name}`;
  };
}
