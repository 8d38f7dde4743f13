/**
 * The states of a pod's life, a row for each profile, and what the sidecars must report in each cell.
 * `life.test.ts` stages all cells on modelled sockets, and the lab's `life*` files on real servers.
 */

import { areForks } from '../../../src/agent/config/guess-system.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { PROFILES } from '../../../src/systems/index.ts';

interface Expectation {
  /** `split` means that a server accepts writes as a cluster of its own. */
  readonly writes: 'commit' | 'fail' | 'split';
  /** The last pod belongs to another cluster, and `writes` describes only that pod. The others keep their quorum. */
  readonly hasStranger?: true;
  /** Some pods have no running server, although writes commit. */
  readonly hasStoppedServers?: true;
  /** OrderedReady creates the second pod only after the first is ready. */
  readonly isReady?: true;
  /** A finding must name this system. */
  readonly names?: string;
}

export const SECOND_SYSTEM = { name: 'hazelcast', port: 5701 } as const;
export const EXPORTER_PORT = 9141;

export const STATES = {
  'never starts': { writes: 'fail' },
  'never starts beside an exporter': { writes: 'fail' },
  'starts cold behind the gate': { writes: 'fail', isReady: true },
  healthy: { writes: 'commit' },
  'healthy without any setting': { writes: 'commit' },
  'healthy without the password': { writes: 'commit' },
  'loses the quorum': { writes: 'fail' },
  'loses the quorum, and the sidecar restarts': { writes: 'fail' },
  'loses the quorum, and the pod is replaced': { writes: 'fail' },
  'is alone although DNS lists other pods': { writes: 'split' },
  'has a member of another cluster': { writes: 'split', hasStranger: true },
  'has another client port': { writes: 'commit' },
  'has another peer port': { writes: 'commit' },
  'shares the pod with a second system': { writes: 'commit', names: SECOND_SYSTEM.name },
} as const satisfies Record<string, Expectation>;

export type State = keyof typeof STATES;

export interface Row {
  /** The settings that the sidecar asks for beside a healthy server, and that the user has therefore set. */
  readonly settings?: readonly string[];
  /** The roles of the ports that a server keeps closed if it starts without a quorum. */
  readonly opensLate?: readonly string[];
  /** What the server's status shows without a login. Absent if the sidecar reads no status. */
  readonly status?: 'members' | 'state';
  /** The servers keep their connections to a member of another cluster, which waits for them. */
  readonly keepsStrangers?: true;
  /** The row also runs behind a mesh proxy, with clients that are idle or have vanished. */
  readonly runsBehindProxy?: true;
  /** The states in which the system behaves differently. */
  readonly expects?: Readonly<Partial<Record<State, Expectation>>>;
  /** The states that the system cannot have, each with the reason. */
  readonly lacks?: Readonly<Partial<Record<State, string>>>;
}

const SIZE = ['--replicas=3'];
const NO_LOGIN = { 'healthy without the password': 'The sidecar needs no login.' };
const ONE_PORT = { 'has another client port': 'Clients use the port of the members.' };

export const ROWS: Readonly<Record<string, Row>> = {
  zookeeper: { status: 'members', runsBehindProxy: true, lacks: NO_LOGIN },
  cassandra: { settings: SIZE, status: 'state' },
  'clickhouse-keeper': { settings: SIZE, opensLate: ['client'], status: 'state', lacks: NO_LOGIN },
  consul: {
    settings: SIZE,
    status: 'members',
    lacks: { 'has another client port': 'The HTTP port is optional.' },
  },
  elasticsearch: { status: 'members' },
  etcd: {
    status: 'members',
    keepsStrangers: true,
    runsBehindProxy: true,
    expects: { 'has a member of another cluster': { writes: 'fail', hasStranger: true } },
  },
  galera: { settings: SIZE, opensLate: ['client'], lacks: NO_LOGIN },
  hazelcast: {
    settings: SIZE,
    // A member that finds no other one forms a cluster and accepts writes.
    expects: {
      'starts cold behind the gate': { writes: 'commit', isReady: true },
      'loses the quorum, and the sidecar restarts': { writes: 'commit', hasStoppedServers: true },
      'loses the quorum, and the pod is replaced': { writes: 'commit', hasStoppedServers: true },
    },
    lacks: {
      ...NO_LOGIN,
      ...ONE_PORT,
      'shares the pod with a second system': 'It is the second system.',
    },
  },
  'kafka-kraft': {
    settings: ['--profile=kafka-kraft', ...SIZE],
    status: 'members',
    lacks: {
      'has another client port': 'The broker port is optional.',
      'has another peer port': 'With --profile, the user has chosen the ports.',
      'shares the pod with a second system': 'With --profile, the user has chosen the system.',
    },
  },
  nats: { settings: SIZE, status: 'state', lacks: NO_LOGIN },
  nifi: {
    settings: SIZE,
    status: 'state',
    lacks: {
      ...NO_LOGIN,
      'is alone although DNS lists other pods': 'The nodes do not vote.',
      'has a member of another cluster': 'The nodes do not vote.',
    },
  },
  opensearch: { status: 'members' },
  rabbitmq: { settings: SIZE, opensLate: ['client'], lacks: NO_LOGIN },
  'redis-cluster': { status: 'members', runsBehindProxy: true },
  'redis-sentinel': { status: 'members', lacks: ONE_PORT },
  vault: { settings: SIZE, opensLate: ['cluster'], status: 'state', lacks: NO_LOGIN },
};

export function listSettings({ settings = [] }: Row, state: State): string[] {
  if (state === 'healthy without any setting') return [];
  // A lone member is only in doubt without a size.
  if (state === 'is alone although DNS lists other pods')
    return settings.filter((one) => !SIZE.includes(one));
  // The size is the only setting of the README's readiness probe.
  return [...new Set([...settings, ...(state === 'starts cold behind the gate' ? SIZE : [])])];
}

export function getExpectation(profile: string, state: State): Expectation {
  return ROWS[profile]?.expects?.[state] ?? STATES[state];
}

/** Lists what is wrong in the reports of the running sidecars. */
export function listMistakes(profile: string, state: State, reports: readonly Report[]): string[] {
  const expected = getExpectation(profile, state);
  return reports.flatMap((report, index) =>
    (expected.hasStranger && index < reports.length - 1
      ? judgeBesideStranger(profile, report)
      : judge(profile, expected, report)
    ).map(
      (mistake) =>
        `${report.member.name} ${mistake}: ${report.verdict}, ${report.readiness.reason}`,
    ),
  );
}

function judgeBesideStranger(name: string, report: Report): string[] {
  const mistakes = judge(name, { writes: 'commit' }, report);
  return (report.quorum.margin ?? 0) > 0
    ? [...mistakes, 'counts the stranger as a vote']
    : mistakes;
}

function judge(
  name: string,
  { writes, isReady, names, hasStoppedServers: isStopped }: Expectation,
  report: Report,
): string[] {
  const { verdict, inQuorum, findings, checks, readiness } = report;
  const text = [
    readiness.reason,
    ...findings.flatMap(({ summary, remedy }) => [summary, remedy]),
    ...checks.map(({ reason }) => reason),
  ].join('\n');
  const [own, watched] = [PROFILES.get(name), PROFILES.get(report.profile)];
  const isOwn =
    own === undefined || watched === undefined || own === watched || areForks(own, watched);
  const namesSetting = /--(?:profile|ports|ensemble-size|members|replicas)\b|QUORUM_PROBE_\w+/.test(
    text,
  );
  const isRight = {
    commit:
      report.role === 'absent'
        ? verdict === 'broken' && isStopped
        : inQuorum === true && findings.every(({ severity }) => severity !== 'critical'),
    fail: verdict === 'broken',
    split: verdict === 'broken' || verdict === 'degraded',
  }[writes];
  return Object.entries({
    'names another system': !isOwn && verdict !== 'unknown',
    'has the wrong verdict': verdict !== 'unknown' && !isRight,
    'is unknown, and names no setting': verdict === 'unknown' && !namesSetting,
    'is not ready, so the next pod is never created': isReady === true && !report.ready,
    'does not name the second system': names !== undefined && !text.includes(names),
  }).flatMap(([mistake, applies]) => (applies ? mistake : []));
}

export function listStates({ lacks = {} }: Row): State[] {
  return Object.keys(STATES).filter((name): name is State => !(name in lacks));
}
