import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import * as fc from 'fast-check';
import { diagnoseLogFile } from '../../../../src/cli/diagnose/explain-log.ts';
import { createChronologicalBuffer } from '../../../../src/cli/diagnose/logs/chronological.ts';
import { createEntrySplitter } from '../../../../src/cli/diagnose/logs/export-formats.ts';
import { createJsonParser } from '../../../../src/cli/diagnose/logs/json-parser.ts';
import { createTempFolder, LOG_FIXTURES } from '../fake-cluster.ts';

const readCase = (name: string) => readFileSync(join(LOG_FIXTURES, '../log-exports', name), 'utf8');

async function explain(t: TestContext, log: string) {
  const path = join(createTempFolder(t), 'log');
  writeFileSync(path, log);
  const diagnosis = await diagnoseLogFile(path, null);
  const critical = diagnosis.causes.filter(({ severity }) => severity === 'critical');
  return { ...diagnosis, found: critical.map((c) => [c.code, ...c.members].join(' ')).join() };
}

for (const name of [
  'cloudwatch-insights.csv',
  'grafana-labels.csv',
  'k9s-timestamps.txt',
  'loki-api.json',
  'ok-comma.csv',
  'ok-k9s.txt',
  'semicolons.csv',
  'splunk.csv',
]) {
  test(`a healthy pod does not hide the crashed one in two-pods.${name}`, async (t) => {
    const { summary, gaps } = await explain(t, readCase(`two-pods.${name}`));
    assert.match(summary, /^etcd-2: the data directory is corrupt/);
    assert.deepEqual(gaps, []);
  });
}

test('--log finds a crash at the end of a long response of get-log-events', async (t) => {
  const log = readCase('aws-get-log-events.json');
  for (const form of [log, JSON.stringify(JSON.parse(log))]) {
    const { found, gaps } = await explain(t, form);
    assert.deepEqual([found, gaps], ['corrupt-snapshot', []]);
  }
});

interface Row {
  readonly pod: string;
  readonly line: string;
  readonly ms: number;
  readonly time: string;
}

const START = 'INFO  [main:QuorumPeerConfig@177] - Reading configuration from: /conf/zoo.cfg';
const ERROR = 'ERROR [main:QuorumPeer@1200] - Unable to load database on disk';
const EXCEPTION = 'java.io.IOException: Not able to find valid snapshots in /data/version-2';
const JOIN = 'INFO  [main:QuorumPeer@906] - Peer state changed: following - broadcast';

/** Both pods crash, and only zk-0 recovers. */
const ROWS = [
  ...[START, ERROR, EXCEPTION].map((line) => ({ pod: 'zk-2', line })),
  ...[START, ERROR, EXCEPTION, START, JOIN].map((line) => ({ pod: 'zk-0', line })),
].map(({ pod, line }, at): Row => {
  const time = `2026-03-01T03:00:0${at}.000Z`;
  const prefix = line === EXCEPTION ? '' : `2026-03-01 03:00:0${at},000 - `;
  return { pod, line: prefix + line, time, ms: Date.parse(time) };
});

const buildPath = (pod: string) => `/var/log/containers/${pod}_prod_zk-${'0a'.repeat(32)}.log`;

/** Loki returns one stream for each set of labels, so the errors of a pod are in a stream of their own. */
function buildStreams(rows: readonly Row[], label: string) {
  return ['zk-2', 'zk-0'].flatMap((pod) =>
    ['info', 'error'].map((level) => ({
      stream: { detected_level: level, [label]: pod },
      values: rows
        .filter((row) => row.pod === pod && row.line.includes('INFO') === (level === 'info'))
        .map(({ ms, line }) => [`${ms}000000`, line]),
    })),
  );
}

const DOCUMENTS: Readonly<Record<string, (rows: readonly Row[]) => unknown>> = {
  'filter-log-events': (rows) => ({
    events: rows.map(({ pod, line, ms }) => ({
      logStreamName: pod,
      timestamp: ms,
      message: line,
      eventId: `3${ms}`,
    })),
    searchedLogStreams: [{ logStreamName: 'zk-0', searchedCompletely: true }],
  }),
  'get-query-results': (rows) => ({
    results: rows.map(({ pod, line, time }) => [
      { field: '@timestamp', value: time },
      { field: '@message', value: JSON.stringify({ log: line, kubernetes: { pod_name: pod } }) },
    ]),
    status: 'Complete',
  }),
  Loki: (rows) => ({ status: 'success', data: { result: buildStreams(rows, 'pod'), stats: {} } }),
  Elasticsearch: (rows) => ({
    hits: {
      total: { value: rows.length, relation: 'eq' },
      hits: rows.map(({ pod, line, time, ms }) => ({
        _index: 'logs-1',
        _source: {
          '@timestamp': time,
          message: line,
          host: { name: 'node-1' },
          kubernetes: { pod: { name: pod } },
        },
        sort: [ms],
      })),
    },
  }),
  'Cloud Logging': (rows) => ({
    entries: rows.map(({ pod, line, time }) => ({
      jsonPayload: { message: line },
      resource: { labels: { pod_name: pod } },
      severity: 'ERROR',
      timestamp: time,
    })),
  }),
  Datadog: (rows) => ({
    data: rows.map(({ pod, line, time }) => ({
      type: 'log',
      attributes: {
        host: 'node-1',
        message: line,
        tags: ['env:prod', `pod_name:${pod}`],
        timestamp: time,
      },
    })),
    meta: { status: 'done' },
  }),
  Splunk: (rows) => ({
    messages: [],
    fields: [{ name: '_raw' }],
    results: rows.map(({ pod, line, time }) => ({
      _time: time,
      host: 'node-1',
      source: buildPath(pod),
      _raw: line,
    })),
  }),
  'Azure Monitor': (rows) => ({
    tables: [
      {
        name: 'PrimaryResult',
        columns: ['TimeGenerated', 'Computer', 'PodName', 'LogMessage'].map((name) => ({ name })),
        rows: rows.map(({ pod, line, time }) => [time, 'node-1', pod, line]),
      },
    ],
  }),
  OpenTelemetry: (rows) => ({
    resourceLogs: rows.map(({ pod, line, ms }) => ({
      resource: { attributes: [{ key: 'k8s.pod.name', value: { stringValue: pod } }] },
      scopeLogs: [{ logRecords: [{ timeUnixNano: `${ms}000000`, body: { stringValue: line } }] }],
    })),
  }),
  'unknown names': (rows) => ({
    message: 'ok',
    items: rows.map(({ pod, line, time }) => ({ time, replica: pod, text: line })),
  }),
};

const SHUFFLED = [7, 2, 3, 0, 6, 5, 1, 4].flatMap((at) => ROWS[at] ?? []);

async function assertOnlyCrashedPod(t: TestContext, log: string): Promise<void> {
  const { found, gaps } = await explain(t, log);
  assert.deepEqual([found, gaps], ['corrupt-snapshot zk-2', []], log.slice(0, 2_000));
}

for (const [name, build] of Object.entries(DOCUMENTS)) {
  test(`--log separates the pods of a JSON response in any order: ${name}`, async (t) => {
    for (const rows of [ROWS, ROWS.toReversed(), SHUFFLED]) {
      for (const indent of [0, 2]) {
        const log = JSON.stringify(build(rows), null, indent);
        await assertOnlyCrashedPod(t, log);
        await assertOnlyCrashedPod(t, `$ cat export.json\n${log}\n$ exit\n`);
      }
    }
  });
}

test('--log separates streams that name no pod by their job', async (t) => {
  const log = JSON.stringify({ result: buildStreams(ROWS, 'job') }).replaceAll('zk-', 'zk');
  assert.equal((await explain(t, log)).found, 'corrupt-snapshot job=zk2');
});

test("--log does not take a peer in a server's own entries for their source", async (t) => {
  const crash = { level: 'fatal', msg: 'discovery failed', error: 'walpb: crc mismatch' };
  const entries = [
    { ...crash, host: 'a-1', to: 'a-2' },
    { level: 'info', msg: 'starting an etcd server' },
    { level: 'info', msg: 'ready to serve client requests' },
  ].map((entry) => ({ caller: 'etcdmain/etcd.go:271', ...entry }));
  assert.equal((await explain(t, JSON.stringify(entries.slice(0, 2)))).found, 'corrupt-data');
  assert.equal((await explain(t, JSON.stringify(entries))).found, '');
});

const formatLines = (rows: readonly Row[], format: (row: Row, at: number) => string): string =>
  `${rows.map(format).join('\n')}\n`;
const formatTable = (column: string, rows: readonly Row[], getValue: (at: number) => string) =>
  `time,${column},message\n${formatLines(rows, (row, at) => `${row.time},${getValue(at)},"${row.line}"`)}`;

/** The first three rows are a crash, and the others are the recovery of the same server. */
const RECOVERED = ROWS.filter(({ pod }) => pod === 'zk-0');

for (const [name, log] of Object.entries({
  'rotated files': formatTable('file', RECOVERED, (at) => `zookeeper.log.${at < 3 ? 2 : 1}`),
  'rotated files under headings': formatLines(
    RECOVERED,
    ({ line }, at) => `==> zk${at < 3 ? '-2026-02-28' : ''}.log <==\n${line}`,
  ),
  'a column that only some rows have': formatTable('node', RECOVERED, (at) =>
    at === 2 ? 'zk-0' : '',
  ),
  'a column of threads': formatTable('worker', RECOVERED, (at) => `pool-${at < 3 ? 1 : 2}`),
  'threads after the timestamp': formatLines(RECOVERED, ({ line }, at) =>
    line.replace(' - ', at < 3 ? ' [main-1] ' : ' [sync-2] '),
  ),
  'its own namespaces': formatLines(RECOVERED, ({ line }, at) =>
    JSON.stringify({
      namespace: `team${at}`,
      log: line,
      kubernetes: { pod_name: 'zk-0', namespace_name: 'prod' },
    }),
  ),
  'labels that a query parsed from the lines': JSON.stringify({
    result: RECOVERED.map(({ ms, line }, at) => ({
      stream: { job: 'zk', caller: `main.go:${at}` },
      values: [[`${ms}000000`, line]],
    })),
  }),
})) {
  test(`--log does not split a recovered server by ${name}`, async (t) => {
    const { found, summary, gaps } = await explain(t, log);
    assert.deepEqual([found, gaps], ['', []]);
    assert.match(summary, /joined/);
  });
}

test('--log uses an unknown column only if its values are the pods of one ensemble', async (t) => {
  await assertOnlyCrashedPod(
    t,
    formatTable('who', ROWS, (at) => (at < 3 ? 'zk-2' : 'zk-0')),
  );
  const { found, gaps } = await explain(
    t,
    formatTable('who', ROWS, (at) => (at < 3 ? 'a-1' : 'b-1')),
  );
  assert.equal(found, '');
  assert.match(gaps.join(), /several servers/);
});

test('--log separates pods with the same name in different namespaces', async (t) => {
  const getNamespace = (at: number) => (at < 3 ? 'prod' : 'test');
  for (const log of [
    formatTable('namespace,pod', ROWS, (at) => `${getNamespace(at)},zk-0`),
    formatLines(ROWS, ({ line }, at) => `${getNamespace(at)} zk-0 zookeeper ${line}`),
    formatLines(ROWS, ({ line }, at) =>
      JSON.stringify({
        log: line,
        kubernetes: { pod_name: 'zk-0', namespace_name: getNamespace(at) },
      }),
    ),
  ]) {
    assert.equal((await explain(t, log)).found, 'corrupt-snapshot prod/zk-0');
  }
});

test('--log separates pods by headings, and in a table without known column names', async (t) => {
  const formats: readonly ((row: Row) => string)[] = [
    ({ pod, line }) => `==> ${pod}.log <==\n${line}`,
    ({ pod, line }) =>
      `==== START logs for container zk of pod prod/${pod} ====\n${line}\n==== END logs for container zk of pod prod/${pod} ====`,
    ({ time, pod, line }) => `${time};${pod};"${line}"`,
  ];
  for (const format of formats) await assertOnlyCrashedPod(t, formatLines(ROWS, format));
});

test('--log keeps the labels of a stream that is longer than the buffer', async (t) => {
  const streams = buildStreams(ROWS.toReversed(), 'pod');
  const filler = ['1772330000000000000', `INFO ${'x'.repeat(20_000)}`];
  streams.at(1)?.values.unshift(...Array.from({ length: 450 }, () => filler));
  await assertOnlyCrashedPod(t, JSON.stringify({ data: { result: streams } }));
  const swapped = streams.map(({ stream, values }) => ({ values, stream }));
  const { gaps } = await explain(t, JSON.stringify({ data: { result: swapped } }));
  assert.match(gaps.join(), /before the name of its pod/);
});

test('--log reads a table with any separator, title and column names', async (t) => {
  const quote = (text: string) => `"${text.replaceAll('"', '""')}"`;
  const tables: readonly (readonly [readonly string[], (row: Row) => readonly string[]])[] = [
    [['Time', ' Pod Name', ' Log Message '], ({ time, pod, line }) => [time, pod, quote(line)]],
    [['TimeGenerated [UTC]', 'LogMessage', 'Computer'], ({ time, pod, line }) => [time, line, pod]],
    [['_TIME', 'HOST', 'Raw'], ({ time, pod, line }) => [time, pod, line]],
    [['Date', 'level', 'Server', 'Content'], ({ time, pod, line }) => [time, 'info', pod, line]],
    [
      ['labels', 'Time', 'Line'],
      ({ time, pod, line }) => [quote(`{app="zk", pod="${pod}"}`), time, line],
    ],
  ];
  for (const separator of [',', ';', '\t', '|']) {
    for (const title of ['', `sep=${separator}\r\n`, `Log${separator} exported today\r\n\r\n`]) {
      for (const [header, format] of tables) {
        const rows = [header, ...ROWS.toReversed().map(format)];
        await assertOnlyCrashedPod(t, title + rows.map((row) => row.join(separator)).join('\r\n'));
      }
    }
  }
});

test('--log finds the pod after a leading timestamp', async (t) => {
  const sources: readonly ((pod: string) => string)[] = [
    (pod) => pod,
    (pod) => `${pod} zookeeper`,
    (pod) => `prod/${pod}`,
    (pod) => `[pod/${pod}/zookeeper]`,
    (pod) => `kube${buildPath(pod).replaceAll('/', '.')}`,
  ];
  for (const format of sources) {
    for (const rows of [ROWS, ROWS.toReversed()]) {
      const lines = rows.map(({ time, pod, line }) => `${time} ${format(pod)} ${line}`);
      await assertOnlyCrashedPod(t, lines.join('\n'));
    }
  }
});

const LONG = `INFO ${'x'.repeat(70_000)}`;
const EVENTS = JSON.stringify({ events: [{ message: JOIN }] });

for (const [name, log, problem] of [
  ['a long line', `${JOIN}\n${LONG}\n${LONG}`, /cut 2 lines/],
  ['a long JSON value', JSON.stringify({ events: [{ message: LONG }] }), /cut 1 line/],
  ['a long cell', `pod,message\nzk-0,${LONG}`, /cut 1 line/],
  ['a truncated document', readCase('aws-get-log-events.json').slice(0, 70_000), /is truncated/],
  ['a document without its end', EVENTS.slice(0, -2), /is truncated/],
  ['a truncated JSON line', `${JOIN}\n{"level":"fatal","msg":"disc`, /truncated JSON/],
  ['an edited document', EVENTS.replace(']}', ', ...]}'), /invalid/],
  ['deep nesting', `[{"message":"INFO a","a":${'['.repeat(99)}${']'.repeat(99)}}]`, /too deeply/],
  ['a truncated table', `pod,message\nzk-0,"${JOIN}`, /inside a quoted value/],
  ['a stray quote', `pod,message\nzk-0,"INFO a\nzk-1,"${JOIN}"`, /inside a quoted value/],
  ['entries without a message', '{"events":[{"a":"INFO b"}]}', /no message in 1 entry/],
  ['a table without a message', `time,pod,what\n1,zk-0,${JOIN}`, /no message in 1 entry/],
  ['a further page', EVENTS.replace(/}$/, ',"nextToken":"a"}'), /only a part/],
  ['further hits', `{"hits":{"total":{"value":9},"hits":[{"message":"${JOIN}"}]}}`, /only a part/],
  ['a table without times', `pod,message\nzk-0,${START}\nzk-0,${JOIN}`, /order of the entries/],
] as const) {
  test(`--log reports ${name} in the gaps and in the first line`, async (t) => {
    const { summary, gaps } = await explain(t, log);
    assert.match(summary, problem);
    assert.equal(gaps.length, 1, gaps.join());
    assert.match(gaps.join(), problem);
  });
}

test('--log reports a cut only in the gaps if it found a cause', async (t) => {
  const { found, summary, gaps } = await explain(
    t,
    readCase('aws-get-log-events.json').slice(0, -30),
  );
  assert.equal(found, 'corrupt-snapshot');
  assert.doesNotMatch(summary, /truncated/);
  assert.match(gaps.join(), /truncated/);
});

test('entries that are out of order after the buffer is full are reported', () => {
  const reported: string[] = [];
  const buffer = createChronologicalBuffer({
    preview() {},
    consume() {},
    report: (kind) => reported.push(kind),
  });
  const entry = { pod: '', container: '', isQueryResult: true, text: 'x'.repeat(65_536) };
  for (let timeMs = 1; timeMs < 1_100; timeMs += 1) buffer.push({ ...entry, timeMs });
  buffer.push({ ...entry, timeMs: 0 });
  assert.deepEqual(reported, ['unsorted']);
});

test('the JSON parser agrees with JSON.parse, wherever the chunks end', async () => {
  const values = fc.array(fc.jsonValue({ maxDepth: 4 }), { size: 'medium' });
  await fc.assert(
    fc.property(values, fc.integer({ min: 1, max: 40 }), (list, size) => {
      const text = JSON.stringify({ list });
      const parsed: string[] = [];
      const onValue = (value: object) => parsed.push(JSON.stringify(value));
      const parser = createJsonParser({
        onValue,
        onText: assert.fail,
        report: assert.fail,
        originals: null,
      });
      for (let at = 0; at < text.length; at += size) parser.write(text.slice(at, at + size));
      parser.end();
      assert.deepEqual(parsed, [text]);
    }),
  );
});

test('a JSON document that is cut anywhere after its first entry is reported', () => {
  const log = JSON.stringify({ data: { result: buildStreams(ROWS, 'pod') } });
  for (let end = log.indexOf('"]') + 2; end < log.length; end += 1) {
    const reported: string[] = [];
    const text = log.slice(0, end);
    const splitter = createEntrySplitter(text, {
      onEntry() {},
      report: (kind) => reported.push(kind),
      keepsOriginal: false,
    });
    splitter.write(text);
    splitter.end();
    assert.ok(reported.includes('truncated-json'), text);
  }
});
