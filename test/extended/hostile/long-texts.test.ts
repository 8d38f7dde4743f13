import { test } from 'node:test';
import { parseYamlFile } from '../../../src/agent/config/config-file.ts';
import { parsePodIdentity } from '../../../src/agent/config/ensemble.ts';
import { SERVE_AND_SCAN_OPTIONS } from '../../../src/agent/config/options.ts';
import { readEnvironment } from '../../../src/agent/config/sources.ts';
import {
  parseInterfaceCounters,
  parseKernelTcpCounters,
  parseSocketsInUse,
} from '../../../src/agent/sockets/counters.ts';
import { parseSocketToolOutput } from '../../../src/cli/scan/listings/listing.ts';
import { parseBoundedJson } from '../../../src/common/io/bounded.ts';
import { parseMembersFile } from '../../../src/systems/zookeeper/members/parse-members-file.ts';
import { parseSrvr } from '../../../src/systems/zookeeper/status/srvr.ts';
import { assertWithin } from '../../support/timing.ts';

const BYTES = 100_000;

/**
 * The CPU time limit for parsing 100 KB, in milliseconds. A linear parser takes a few milliseconds
 * and the YAML parser up to a second. Regular expressions with catastrophic backtracking took
 * between four seconds and hours.
 */
const MAX_MS = 3_500;

type Reader = (text: string) => unknown;

/** Each parser under test, followed by prefixes of its input. */
const READERS: Readonly<Record<string, readonly [Reader, ...string[]]>> = {
  snmp: [(text) => parseKernelTcpCounters(text, text), 'Tcp: '],
  sockstat: [(text) => parseSocketsInUse(text, 'TCP'), 'TCP: inuse '],
  'net/dev': [parseInterfaceCounters, 'eth0:'],
  'members file': [
    (text) => parseMembersFile(text, 'zk-0'),
    ...['server.1=', 'server.1=zk:2888:3888;'],
  ],
  YAML: [(text) => parseYamlFile('file', text), 'members: ', '"'],
  'hosts file': [(text) => parsePodIdentity(text, 'zk-0'), '10.0.0.1 zk-0.'],
  environment: [(text) => readEnvironment({ [`QUORUM_PROBE_${text.slice(0, 1_000)}`]: text })],
  srvr: [parseSrvr, 'Zookeeper version: ', 'Mode: '],
  JSON: [(text) => parseBoundedJson(text, 20_000), '"'],
  listing: [parseSocketToolOutput, 'tcp 0 0 ', 'tcp6 ', '  0: ', '10.0.0.1 zk-0.'],
  ...Object.fromEntries(
    SERVE_AND_SCAN_OPTIONS.map(({ name, type }) => [
      `--${name}`,
      [(text: string) => type.parse(text), 'client=', '10.0.0.1:', '[::1'],
    ]),
  ),
};

/** A regression case in which each additional digit used to double the parsing time. */
const NET_DEV = `  eth0: ${'1'.repeat(40)}x`;

const REPEATED = [
  '1',
  '1 ',
  ' ',
  '\t',
  ':1',
  '1:',
  ':',
  '::',
  '[',
  '[:',
  ']',
  '%',
  '.',
  'a.',
  '-',
  'a-',
  'a',
  'A',
  ',',
  'a,',
  ';',
  '|',
  '=',
  '= ',
  '#',
  '\\',
  '\\\\',
  '"',
  "'",
  '{',
  '- ',
  '&a ',
  '*a ',
  '\\\n',
  'a\\\n',
  '\r',
  '\r\n',
  '\n',
  ' \n',
  'a:\n',
  'tcp6 ',
  'tcp ',
  'tcp 0 ',
  '0: ',
  'server.1=',
  'a: 1\n',
  '1/2/',
  '(',
  'timer:(',
  'LISTEN ',
  '\u0000',
  'é',
];

/**
 * Generates texts that provoke regular expression backtracking: a long repetition followed by a
 * suffix that does not match.
 */
function* longTexts(beginnings: readonly string[]): Generator<string> {
  yield NET_DEV;
  for (const beginning of ['', ...beginnings]) {
    for (const one of REPEATED) {
      const run = one.repeat(Math.ceil(BYTES / one.length));
      yield `${beginning}${run}!`;
    }
  }
}

function cpuMs(work: () => unknown): number {
  const before = process.cpuUsage();
  try {
    work();
  } catch {
    // The parser may reject the text, because only the duration matters.
  }
  const { user, system } = process.cpuUsage(before);
  return (user + system) / 1_000;
}

for (const [name, [read, ...beginnings]] of Object.entries(READERS)) {
  test(`no long text makes the reader of ${name} slow`, () => {
    for (const text of longTexts(beginnings)) {
      const tookMs = cpuMs(() => read(text));
      assertWithin(tookMs, MAX_MS, `parsing ${JSON.stringify(text.slice(0, 60))}…`);
    }
  });
}
