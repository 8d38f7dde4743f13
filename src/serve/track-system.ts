/** Follows the listening ports and the server's answers, which identify the system that the pod runs. */

import { isDeepStrictEqual } from 'node:util';
import type { Listener } from '../agent/config/listening-ports.ts';
import {
  describeMatch,
  isDefault,
  type Match,
  recognizeSystem,
} from '../agent/loop/recognize-system.ts';
import {
  formatPorts,
  overridePorts,
  type PortOverride,
  type Profile,
} from '../common/model/profile.ts';
import { isReadable, type ServerStatus } from '../common/model/server-status.ts';
import type { SystemRecognition } from '../common/model/settings.ts';

interface TrackerActions {
  readonly warn: (reason: string) => void;
  readonly switchTo: (profile: Profile, by: string) => void;
}

/** `watched` is the profile with which the scan was made, and with which the server was asked for `status`. */
export type SystemTracker = (
  watched: Profile,
  listeners: readonly Listener[],
  status: ServerStatus | undefined,
) => SystemRecognition;

/**
 * Returns a function for each scan, which says how certain the system is. A recognized system stays, so that a
 * second server in the pod cannot hide its outage. A tentative one stays once its server has answered.
 */
export function trackSystem({ warn, switchTo }: TrackerActions): SystemTracker {
  let match: Match | null = null;
  let hasAnswered = false;
  let serverPorts: PortOverride = new Map();
  let requested: Profile | undefined;
  let lastListeners: string | null = null;
  let recognition: SystemRecognition = { kind: 'no-server', otherPorts: [] };

  function update(listeners: readonly Listener[]): void {
    const found = recognizeSystem([listeners]);
    const before = match;
    if ('profile' in found) {
      if (match === null || replaces(found, match, hasAnswered)) match = found;
    } else if (match?.kind !== 'recognized' && !hasAnswered) {
      [match, recognition] = [null, found];
      if (found.kind === 'unknown') warn(found.reason);
    }
    if (match?.profile.name !== before?.profile.name)
      [hasAnswered, serverPorts] = [false, new Map()];
    if (match !== null) recognition = describeMatch(match, listeners);
  }

  return (watched, listeners, status) => {
    const key = listeners.map(({ local }) => local.port).join();
    if (key !== lastListeners) update(listeners);
    lastListeners = key;
    if (match === null) return recognition;
    if (watched.name === match.profile.name && isReadable(status)) {
      hasAnswered = true;
      if (status?.ports !== undefined) serverPorts = new Map(Object.entries(status.ports));
    }
    const wanted = overridePorts(match.profile, serverPorts);
    if (isSame(wanted, watched))
      return hasAnswered && recognition.kind === 'tentative'
        ? { ...recognition, kind: 'recognized' }
        : recognition;
    if (requested === undefined || !isSame(wanted, requested)) {
      const ports = formatPorts(serverPorts);
      switchTo(wanted, ports === null ? match.by : `the server states its ports (${ports})`);
    }
    requested = wanted;
    return { kind: 'unknown', reason: `quorum-probe is switching to the profile ${wanted.name}` };
  };
}

function replaces(found: Match, current: Match, hasAnswered: boolean): boolean {
  if (current.kind === 'tentative') return found.kind === 'recognized' || !hasAnswered;
  if (found.kind === 'tentative') return false;
  // A port that opens late can reveal a distribution, whose ports stay when that port closes again.
  if (found.profile.name === current.profile.name) return found.isDistribution === true;
  // A server that embeds the default system may open its own ports first.
  return isDefault(found.profile);
}

function isSame(one: Profile, other: Profile): boolean {
  const listPorts = ({ ports }: Profile) => ports.map((spec) => spec.ports);
  return one.name === other.name && isDeepStrictEqual(listPorts(one), listPorts(other));
}
