import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const SS_HEADER = 'State Recv-Q Send-Q Local Address:Port Peer Address:Port Process';
const CLIENT_LISTENER = 'LISTEN 0 50 *:2181 *:*';
const ELECTION_LISTENER = 'LISTEN 0 50 10.96.8.10:3888 *:*';
const LEADER_CONNECTION = 'ESTAB 0 0 10.96.8.10:46992 10.96.7.10:2888';

const SS_WITHOUT_QUORUM = [SS_HEADER, CLIENT_LISTENER, ELECTION_LISTENER].join('\n');
const LSOF_WITHOUT_QUORUM = `COMMAND PID USER FD TYPE DEVICE SIZE/OFF NODE NAME
java 1 zookeeper 50u IPv6 25000 0t0 TCP *:2181 (LISTEN)
java 1 zookeeper 51u IPv6 25003 0t0 TCP 10.96.8.10:3888 (LISTEN)`;

/** These filters hide no socket that matters, so `scan` can still report the lost quorum. */
export const FILTERED_COMMANDS = [
  "ss -tan '( sport = :2181 or sport = :2888 or sport = :3888 or dport = :2888 or dport = :3888 )'",
  'ss -tan state all',
  'ss -tan exclude time-wait',
  'lsof -nP -iTCP:2181,2888-3888',
];

const FIXTURES = [
  '04-zk-follower',
  '54-zk-networkpolicy-syn-sent',
  'mini-lsof',
  'own-zk-absent',
  '43-docker-ps-not-a-listing',
];

/** Returns the pasted listings that every release is given as `scan --input`, by name. */
export function readListings(): Record<string, string> {
  return Object.fromEntries([
    ...['ss -tan', ...FILTERED_COMMANDS].map((command) => [
      command,
      `$ ${command}\n${command.startsWith('ss') ? SS_WITHOUT_QUORUM : LSOF_WITHOUT_QUORUM}\n`,
    ]),
    [
      'follower with a closed election port',
      ['$ ss -tan', SS_HEADER, CLIENT_LISTENER, LEADER_CONNECTION, ''].join('\n'),
    ],
    ...FIXTURES.map((name) => [
      name,
      readFileSync(join(import.meta.dirname, '../fixtures/cases', name, 'input.txt'), 'utf8'),
    ]),
  ]);
}
