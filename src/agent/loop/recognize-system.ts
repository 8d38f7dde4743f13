/** Chooses the profile for a server from the listening ports, if the user has named none. */

import type { PortOverride, Profile } from '../../common/model/profile.ts';
import type { SystemRecognition } from '../../common/model/settings.ts';
import { formatNameList } from '../../common/util/pure/lists.ts';
import { DEFAULT_PROFILE } from '../../systems/index.ts';
import { areForks, COMMON_PORTS, guessSystem, listExtraPorts } from '../config/guess-system.ts';
import {
  describeListeners,
  detectSystemFromListeningPorts,
  type Listener,
  listMatchingSystems,
  MAX_LISTENING_SOCKETS_FOR_DETECTION,
} from '../config/listening-ports.ts';
import { isExporterPort, mayBelongToServer } from '../report/findings/other-ports.ts';

export interface Match {
  /** A tentative match rests on one port, which another program may use too. */
  readonly kind: 'recognized' | 'tentative';
  readonly profile: Profile;
  /** Names the ports. */
  readonly by: string;
  readonly isDistribution?: boolean;
}

type Recognition = Match | Extract<SystemRecognition, { kind: 'unknown' | 'no-server' }>;

/**
 * `hosts` has the listeners of each host, without the sidecar's own. `given` has the ports that the user has
 * set, which only the systems with these names of ports can match.
 */
export function recognizeSystem(
  hosts: readonly (readonly Listener[])[],
  given: PortOverride = new Map(),
): Recognition {
  const limited = hosts.map((all) => all.slice(0, MAX_LISTENING_SOCKETS_FOR_DETECTION));
  const listeners = limited.flat();
  const matches = listMatchingSystems(limited, given);
  // Other servers embed the default system, so it is the one that users want to watch.
  const embedded = matches.find(({ profile }) => hosts.length === 1 && isDefault(profile));
  if (embedded !== undefined) return { kind: 'recognized', ...embedded };
  const [match, ...others] = matches;
  if (match !== undefined && others.every(({ profile }) => areForks(profile, match.profile)))
    return { kind: 'recognized', ...match };
  if (match === undefined && given.size === 0) {
    const guess = guessSystem(listeners.map(({ local }) => local.port));
    if (guess !== null)
      return { kind: 'tentative', profile: guess.profile, by: describeListeners([guess.port]) };
  }
  const found = detectSystemFromListeningPorts(limited, given);
  const ports = [...new Set(listeners.filter(mayBelongToServer).map(({ local }) => local.port))];
  // A common port, such as 8080, is no reason to name a system.
  if (found.kind === 'unclear' && (match !== undefined || hasDistinctivePort(listeners, given))) {
    const options = found.profiles.map((name) => `--profile ${name}`).join(' or ');
    const condition = found.profiles.length === 1 ? `if the server is ${found.profiles[0]}, ` : '';
    return { kind: 'unknown', reason: `${found.why}; ${condition}specify ${options}` };
  }
  if (ports.every(isExporterPort)) return { kind: 'no-server', otherPorts: ports };
  return {
    kind: 'unknown',
    reason: `no known server listens, and the open ports (${formatNameList(ports.map(String))}) identify no supported system; start the server, or specify its system with --profile NAME and its ports with --ports`,
  };
}

function hasDistinctivePort(listeners: readonly Listener[], given: PortOverride): boolean {
  const others = listeners.filter(({ local }) => !COMMON_PORTS.includes(local.port));
  return detectSystemFromListeningPorts([others], given).kind !== 'nothing';
}

/** Relates a match to the other listeners of its host. */
export function describeMatch(
  { kind, profile, by }: Match,
  all: readonly Listener[],
): SystemRecognition {
  const listeners = all.slice(0, MAX_LISTENING_SOCKETS_FOR_DETECTION);
  const others = listMatchingSystems([listeners])
    .map((match) => match.profile)
    .filter((other) => other.name !== profile.name && !areForks(other, profile))
    .map(({ name }) => name);
  return { kind, by, others, extraPorts: listExtraPorts(profile) };
}

export function isDefault({ name }: Profile): boolean {
  return name === DEFAULT_PROFILE;
}
