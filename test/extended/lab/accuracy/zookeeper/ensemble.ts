import assert from 'node:assert/strict';
import { join } from 'node:path';
import { eventually } from '../../../../support/eventually.ts';
import type { Pod } from '../../harness/fabric.ts';
import type { Member } from '../../harness/members.ts';
import { disableSegmentationOffload } from '../../harness/network.ts';
import type { Place } from '../../harness/system.ts';
import {
  createClient,
  DEFAULT_WRITER,
  sendCommand,
  type WriterSettings,
} from '../../systems/zookeeper/client.ts';
import { DEBIAN, defineZooKeeper, PORTS, type Release } from '../../systems/zookeeper/zookeeper.ts';
import { listKnownPods } from '../sidecars.ts';
import type { EnsembleSpec, Lab } from '../types.ts';

export interface ZooKeeperOptions
  extends Partial<Omit<EnsembleSpec, 'profile' | 'start' | 'createClient'>> {
  readonly release?: Release;
  /** Extra lines of zoo.cfg. */
  readonly configuration?: readonly string[];
  readonly jvm?: readonly string[];
  /** The address of the client port. The default is the wildcard address. */
  readonly clientAddress?: string;
  /** Omits the server list, so that every server runs alone. */
  readonly standalone?: boolean;
  /** Returns the hosts in a member's `server.N` line. The default is the pod's address. */
  readonly getHosts?: (pod: Pod) => readonly string[];
  /** A command that the server's command is appended to, such as `env NAME=VALUE`. */
  readonly wrapper?: readonly string[];
}

interface MemberSettings {
  readonly writer: WriterSettings;
  /** Extra JVM options for this server's next start. */
  readonly jvm: string[];
}

export type ZooKeeperMember = Member & MemberSettings;

export interface Roles {
  readonly leader: ZooKeeperMember;
  readonly follower: ZooKeeperMember;
  readonly other: ZooKeeperMember;
  readonly members: readonly ZooKeeperMember[];
}

const JVM_OPTIONS = [
  '-XX:-UsePerfData',
  // Otherwise every health check adds lines to the log.
  '-Dorg.slf4j.simpleLogger.log.org.apache.zookeeper.server.NIOServerCnxn=error',
];

export function formatServerLine(
  pod: Pod,
  { getHosts, observers, clientAddress }: ZooKeeperOptions = {},
): string {
  const addresses = (getHosts?.(pod) ?? [pod.address]).map(
    (host) => `${host}:${PORTS.quorum}:${PORTS.election}`,
  );
  const type = observers?.includes(pod.index) ? ':observer' : '';
  const client = clientAddress === undefined ? PORTS.client : `${clientAddress}:${PORTS.client}`;
  return `server.${pod.index + 1}=${addresses.join('|')}${type};${client}`;
}

/** Returns the probe arguments that read the member list from the server's zoo.cfg. */
export function useConfigFile({ directory }: Place): string[] {
  return [`--members-file=${join(directory, 'zoo.cfg')}`];
}

export async function startMembers(
  lab: Lab,
  options: ZooKeeperOptions,
): Promise<ZooKeeperMember[]> {
  const {
    size = 3,
    initialSize = size,
    release = DEBIAN,
    observers = [],
    configuration = [],
    jvm = [],
    wrapper = [],
  } = options;
  const settings: MemberSettings[] = [];
  const getSettings = ({ index }: Pod): MemberSettings => {
    settings[index] ??= { writer: { ...DEFAULT_WRITER }, jvm: [] };
    return settings[index];
  };
  const system = defineZooKeeper({
    label: 'zookeeper',
    size,
    server: {
      release,
      observers,
      configuration: [
        '4lw.commands.whitelist=srvr,ruok',
        ...(options.clientAddress ? [`clientPortAddress=${options.clientAddress}`] : []),
        ...configuration,
      ],
      within: (command) => [...wrapper, ...command],
    },
    serverOfPod: (pod, fabric) => ({
      jvm: [...JVM_OPTIONS, ...jvm, ...getSettings(pod).jvm],
      serverLines: options.standalone
        ? []
        : listKnownPods({ pod, fabric }, initialSize).map((known) =>
            formatServerLine(known, options),
          ),
    }),
  });
  const members = await lab.start({
    ...options,
    ...system,
    async prepare(place) {
      await disableSegmentationOffload(place.pod);
      await system.prepare(place);
      await options.prepare?.(place);
    },
    createClient: (place) => createClient(place, getSettings(place.pod).writer),
  });
  // The lab recognizes members by identity, so they are extended rather than copied.
  return members.map((member) => Object.assign(member, getSettings(member.pod)));
}

export async function startZooKeeper(lab: Lab, options: ZooKeeperOptions = {}): Promise<Roles> {
  return findRoles(await startMembers(lab, options));
}

export async function findRoles(members: readonly ZooKeeperMember[]): Promise<Roles> {
  const leader = await eventually({
    what: 'a leader',
    withinMs: 30_000,
    async check() {
      for (const member of members) {
        if ((await sendCommand(member, 'srvr')).includes('Mode: leader')) return member;
      }
      return null;
    },
  });
  const [follower, other] = members.filter((member) => member !== leader);
  assert.ok(follower && other, 'the ensemble needs three members');
  return { leader, follower, other, members };
}
