import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildFailedScanReport, markReportStale } from '../../../src/agent/report/failed-scan.ts';
import type { ReadinessReport } from '../../../src/common/model/readiness.ts';
import { observe } from '../quorum/observation.ts';
import { ONE_SHOT } from '../quorum/scans.ts';
import {
  createBlankReport,
  createCheck,
  createFakeView,
  createFinding,
  createLeaderReport,
  createLookingReport,
  WATCHED,
} from './sample-report.ts';
import { serve } from './test-server.ts';

test('a ready member responds with ok, and lists its checks with ?verbose', async (t) => {
  const { get } = await serve(t, createFakeView());
  const plain = await get('/readyz');
  assert.equal(plain.status, 200);
  assert.equal(plain.body, 'ok');
  assert.match(String(plain.headers['content-type']), /^text\/plain/);
  const verbose = await get('/readyz?verbose');
  assert.equal(verbose.status, 200);
  assert.equal(
    verbose.body,
    `${WATCHED.checks.map((name) => `[+]${name} ok\n`).join('')}readyz check passed\n`,
  );
});

test('a member without a quorum responds with 503 and starts with the cause and remedy', async (t) => {
  const { get } = await serve(t, createFakeView(createLookingReport()));
  const { status, body } = await get('/readyz');
  assert.equal(status, 503);
  const lines = body.split('\n');
  assert.ok(
    lines.includes('[-]quorum-link failed: no connection to a leader (role: looking)'),
    body,
  );
  assert.ok(lines.includes('[+]client-port ok'), body);
  assert.equal(
    lines[0],
    'peer-connecting: The summary of peer-connecting. Remedy: The remedy for peer-connecting.',
  );
  assert.equal(lines.at(-2), 'readyz check failed');
  assert.equal(lines.at(-1), '');
});

test('without a critical finding the first warning explains the failure', async (t) => {
  const findings = [
    createFinding('keepalive-off', 'info'),
    createFinding('stalled-link', 'warning'),
  ];
  const { get } = await serve(t, createFakeView(createLookingReport({ findings })));
  assert.match(
    (await get('/readyz')).body,
    /^stalled-link: .* Remedy: The remedy for stalled-link\.$/m,
  );
});

test('a member that passes every check reports that it is still settling', async (t) => {
  const { get } = await serve(
    t,
    createFakeView(createLeaderReport({ ready: false, readiness: settling(Date.now() + 30_000) })),
  );
  const { status, body } = await get('/readyz');
  assert.equal(status, 503);
  assert.match(body, /^settling, ready in \d+ s$/m);
});

test('a member that is ready without a quorum reports the reason', async (t) => {
  const report = createLookingReport({ ready: true, bootstrap: true, verdict: 'degraded' });
  const { get } = await serve(t, createFakeView(report));
  assert.equal((await get('/readyz')).body, 'ok');
  const { status, body } = await get('/readyz?verbose');
  assert.equal(status, 200);
  assert.match(body, /^\[-\]quorum-link failed/m);
  assert.match(body, /^ready without a quorum \(bootstrap\)/m);
});

test('a warning check is ok, an unknown one is neither ok nor failed', async (t) => {
  const checks = [
    createCheck('peers', 'warn', 'one is missing'),
    createCheck('majority', 'unknown', 'not ours'),
  ];
  const { get } = await serve(t, createFakeView(createLeaderReport({ checks })));
  const { body } = await get('/readyz?verbose');
  assert.match(body, /^\[\+\]peers ok, with a warning: one is missing$/m);
  assert.match(body, /^\[\?\]majority unknown: not ours$/m);
});

test('before the first scan, every check is unknown and the member is not ready', async (t) => {
  const { get } = await serve(t, createFakeView(createBlankReport()));
  const { status, body } = await get('/readyz');
  assert.equal(status, 503);
  for (const name of WATCHED.checks) {
    assert.ok(
      body.includes(`[?]${name} unknown: the first socket scan has not finished yet\n`),
      name,
    );
  }
  assert.equal((await get('/livez')).status, 200);
});

test('readiness fails during shutdown, but liveness does not', async (t) => {
  const view = createFakeView();
  const { get } = await serve(t, view);
  view.isStopping = true;
  const { status, body } = await get('/readyz');
  assert.equal(status, 503);
  assert.match(body, /^quorum-probe is shutting down/m);
  assert.equal((await get('/livez')).status, 200);
});

test('liveness depends on the scan loop and never on the quorum', async (t) => {
  const view = createFakeView(createLookingReport());
  const { get } = await serve(t, view);
  assert.equal((await get('/livez')).status, 200);
  view.current = createLeaderReport();
  view.isAlive = false;
  const { status, body } = await get('/livez');
  assert.equal(status, 503);
  assert.equal(
    body,
    '[-]scan-loop failed: quorum-probe has not started a socket scan in the last 60 s\nlivez check failed\n',
  );
});

test('health follows the verdict', async (t) => {
  const view = createFakeView();
  const { get } = await serve(t, view);
  for (const [verdict, status] of [
    ['healthy', 200],
    ['degraded', 200],
    ['broken', 503],
    ['unknown', 503],
  ] as const) {
    view.current = createLeaderReport({ verdict });
    assert.equal((await get('/healthz')).status, status, verdict);
  }
  view.current = createLeaderReport({
    verdict: 'degraded',
    findings: [createFinding('stalled-link', 'warning')],
  });
  assert.match(
    (await get('/healthz?verbose')).body,
    /^stalled-link: .*\n(?:\[\+\].*\n)+healthz check passed\n$/,
  );
});

test('/healthz fails while writes are blocked, although the member stays ready', async (t) => {
  const { quorum } = createLeaderReport();
  const report = createLeaderReport({
    verdict: 'degraded',
    quorum: { ...quorum, writesBlocked: true, writesBlockedBy: 'database-full' },
  });
  const { get } = await serve(t, createFakeView(report));
  const { status, body } = await get('/healthz');
  assert.equal(status, 503);
  assert.match(body, /^writes fail, because the database has reached its quota/);
  assert.equal((await get('/readyz')).status, 200);
});

test('a single check passes or warns with 200, else 503, and an unknown name is 404', async (t) => {
  const checks = [
    createCheck('client-port'),
    createCheck('peers', 'warn', 'one is missing'),
    createCheck('quorum-link', 'fail', 'no link'),
    createCheck('majority', 'unknown', 'not ours'),
  ];
  const { get } = await serve(t, createFakeView(createLeaderReport({ checks })));
  assert.deepEqual(await statusAndBody('client-port'), [200, 'ok']);
  assert.deepEqual(await statusAndBody('peers'), [200, 'ok']);
  assert.deepEqual(await statusAndBody('quorum-link'), [
    503,
    '[-]quorum-link failed: no link\nreadyz/quorum-link check failed\n',
  ]);
  assert.deepEqual(await statusAndBody('majority'), [
    503,
    '[?]majority unknown: not ours\nreadyz/majority check failed\n',
  ]);
  assert.equal((await get('/readyz/queues')).status, 503, 'a check that is known and not yet seen');
  const unknown = await get('/readyz/quorum');
  assert.equal(unknown.status, 404);
  assert.match(unknown.body, /^no such check; the checks are: client-port, peers, /);

  async function statusAndBody(name: string): Promise<[number, string]> {
    const { status, body } = await get(`/readyz/${name}`);
    return [status, body];
  }
});

test('excluding a check hides it but never makes a member ready', async (t) => {
  const { get } = await serve(t, createFakeView(createLookingReport()));
  const { status, body } = await get('/readyz?exclude=quorum-link&exclude=peers');
  assert.equal(status, 503);
  assert.match(body, /^\[\+\]quorum-link excluded: ok$/m);
  assert.match(body, /^\[\+\]peers excluded: ok$/m);
  assert.match(body, /^peer-connecting: /m);
  assert.match(
    body,
    /^warn: \?exclude only hides the output of a check; it does not change the result/m,
  );
});

test('an excluded check leaves a ready member ready', async (t) => {
  const { get } = await serve(t, createFakeView());
  const { status, body } = await get('/readyz/?verbose&exclude=peers');
  assert.equal(status, 200);
  assert.match(body, /^\[\+\]peers excluded: ok$/m);
  assert.doesNotMatch(body, /warn:/);
});

test('excluding an unknown check produces a one-line warning', async (t) => {
  const { get } = await serve(t, createFakeView());
  const { status, body } = await get('/readyz?verbose&exclude=foo&exclude=a%0A[-]b&exclude[x]=y');
  assert.equal(status, 200);
  assert.ok(
    body.includes(
      'warn: some health checks cannot be excluded: no matches for "foo","a\\n[-]b"\nreadyz check',
    ),
    body,
  );
  const long = await get(`/readyz?verbose&exclude=${'x'.repeat(1000)}`);
  assert.ok(long.body.length < 600);
});

test('the JSON response has the same content as the text', async (t) => {
  const { get } = await serve(t, createFakeView(createLookingReport()));
  const { status, headers, body } = await get('/readyz?exclude=peers&exclude=foo', {
    accept: 'application/json',
  });
  assert.equal(status, 503);
  assert.match(String(headers['content-type']), /^application\/json/);
  const answer = JSON.parse(body);
  assert.equal(answer.status, 'failed');
  assert.match(answer.reason, /^peer-connecting: /);
  assert.equal(answer.warnings.length, 2);
  assert.deepEqual(
    answer.checks.find(({ name }: { name: string }) => name === 'peers'),
    { ...createCheck('peers'), excluded: true },
  );
  assert.deepEqual(
    answer.checks.find(({ name }: { name: string }) => name === 'quorum-link'),
    {
      ...createCheck('quorum-link', 'fail', 'no connection to a leader (role: looking)'),
      excluded: false,
    },
  );
});

test('any other Accept header gets text', async (t) => {
  const { get } = await serve(t, createFakeView());
  for (const accept of ['*/*', 'text/plain, */*;q=0.8', 'image/png', 'text/html']) {
    assert.equal((await get('/readyz', { accept })).body, 'ok', accept);
  }
});

test('control characters in a finding or reason cannot add a line', async (t) => {
  const hostile = {
    ...createFinding('no-quorum', 'critical'),
    summary: 'a\r\nreadyz check passed\n',
  };
  const checks = [createCheck('peers', 'fail', 'x\n[+]fake ok')];
  const { get } = await serve(
    t,
    createFakeView(createLookingReport({ findings: [hostile], checks })),
  );
  const lines = (await get('/readyz')).body.split('\n');
  assert.ok(!lines.includes('readyz check passed'));
  assert.ok(!lines.includes('[+]fake ok'));
});

test('a member that waits for its server names a known cause first', async (t) => {
  const readiness = {
    state: 'awaiting-server',
    by: null,
    since: null,
    until: null,
    reason: '',
  } as const;
  const text = {
    certainty: 'confirmed',
    summary: 'It is so.',
    evidence: [],
    cause: '',
    remedy: 'Act.',
  } as const;
  const findings = [
    { ...text, code: 'stale-peer-address', severity: 'warning' },
    { ...text, code: 'server-not-serving', severity: 'critical' },
  ] as const;
  const report = createLeaderReport({ ready: false, readiness, findings });
  const { get } = await serve(t, createFakeView(report));
  assert.match((await get('/readyz')).body, /^stale-peer-address: It is so\. Remedy: Act\.\n/);
});

test('a member reports how long it has been waiting for its server', async (t) => {
  const since = new Date(Date.now() - 60_000).toISOString();
  const readiness = { state: 'awaiting-server', by: null, since, until: null, reason: '' } as const;
  const { get } = await serve(t, createFakeView(createLeaderReport({ ready: false, readiness })));
  const { status, body } = await get('/readyz');
  assert.equal(status, 503);
  assert.match(body, /^the server reports that it is not serving yet, for 60 s$/m);
});

function settling(untilMs: number): ReadinessReport {
  const until = new Date(untilMs).toISOString();
  return { state: 'settling', by: null, since: null, until, reason: '' };
}

test('?format=json adds the socket counts to the JSON, and changes nothing else', async (t) => {
  for (const report of [createLeaderReport(), createLookingReport()]) {
    const { get } = await serve(t, createFakeView(report));
    const expected = WATCHED.ports.map(({ port, role }) => {
      const { listen = 0, established = 0 } =
        report.ports.find((one) => one.port === port)?.states ?? {};
      return { port, role, listen, established };
    });
    for (const path of ['/livez', '/readyz', '/healthz', '/readyz/quorum-link']) {
      const byHeader = await get(path, { accept: 'application/json' });
      const byParameter = await get(`${path}?format=json`);
      const { ports, ...others } = JSON.parse(byParameter.body);
      assert.equal(byParameter.status, byHeader.status);
      assert.match(String(byParameter.headers['content-type']), /^application\/json/);
      assert.equal(JSON.stringify(others), byHeader.body);
      assert.deepEqual(ports, expected);
    }
  }
});

test('?format=json has null counts without a recent scan', async (t) => {
  const beforeFirstScan = buildFailedScanReport(observe([]), ONE_SHOT);
  for (const report of [beforeFirstScan, markReportStale(createLeaderReport(), 31_000)]) {
    const { get } = await serve(t, createFakeView(report));
    assert.deepEqual(
      JSON.parse((await get('/readyz?format=json')).body).ports,
      WATCHED.ports.map((port) => ({ ...port, listen: null, established: null })),
    );
  }
});

test('?format=json also applies to an unknown check, and other formats are ignored', async (t) => {
  const { get } = await serve(t, createFakeView());
  const unknown = await get('/readyz/nothing?format=json');
  assert.deepEqual([unknown.status, JSON.parse(unknown.body).status], [404, 'failed']);
  assert.equal((await get('/readyz?format=yaml')).body, 'ok');
});
