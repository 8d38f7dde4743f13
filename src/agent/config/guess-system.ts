/** Guesses the system from single ports, because some servers open their other ports only in a quorum. */

import { isPeerPort, overridePorts, type Profile } from '../../common/model/profile.ts';
import { PROFILES, SYSTEMS } from '../../systems/index.ts';

/** Ports of supported systems that many other programs use too, so that they alone indicate no system. */
export const COMMON_PORTS: readonly number[] = [8080, 8443, 9090, 9093, 9094];

interface Guess {
  readonly profile: Profile;
  readonly port: number;
  readonly isPeerPort: boolean;
}

/**
 * Returns the system that alone uses one of the open ports. A peer port outranks a client port, because
 * systems that share a client protocol also share its port. Returns null unless exactly one system remains.
 */
export function guessSystem(openPorts: readonly number[]): Guess | null {
  const all = openPorts.flatMap(guessFromPort);
  const extraPorts = all.flatMap(({ profile }) => listExtraPorts(profile));
  const guesses = all.filter(({ port }) => !extraPorts.includes(port));
  const byPeerPort = guesses.filter((guess) => guess.isPeerPort);
  const [first, ...others] = byPeerPort.length > 0 ? byPeerPort : guesses;
  return others.every(({ profile }) => profile.name === first?.profile.name)
    ? (first ?? null)
    : null;
}

/** Lists the ports that the system's server opens for other purposes, such as metrics. */
export function listExtraPorts({ name }: Profile): readonly number[] {
  return SYSTEMS.get(name)?.extraPorts ?? [];
}

/** The ports cannot tell a system from its forks, but their profiles give the same verdict. */
export function areForks(one: Profile, other: Profile): boolean {
  return one.status !== undefined && one.status === other.status;
}

function guessFromPort(port: number): Guess[] {
  if (COMMON_PORTS.includes(port)) return [];
  const findUsers = (profiles: readonly Profile[]) =>
    profiles.flatMap((profile) =>
      profile.ports.filter(({ ports }) => ports.includes(port)).map((spec) => ({ profile, spec })),
    );
  const byDefault = findUsers([...PROFILES.values()]);
  const [first, ...others] = byDefault.length > 0 ? byDefault : findUsers(listDistributions());
  // An optional port may also belong to a program that is no member, such as the system's agent.
  if (first === undefined || first.spec.listens === 'optional') return [];
  const { profile, spec } = first;
  return others.every((other) => areForks(other.profile, profile))
    ? [{ profile, port, isPeerPort: isPeerPort(spec) }]
    : [];
}

function listDistributions(): Profile[] {
  return [...PROFILES.values()].flatMap((profile) =>
    (SYSTEMS.get(profile.name)?.distributions ?? []).map(({ ports }) =>
      overridePorts(profile, new Map(Object.entries(ports))),
    ),
  );
}
