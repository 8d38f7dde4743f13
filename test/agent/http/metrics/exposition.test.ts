import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import type {
  MetricDefinition,
  MetricsInput,
} from '../../../../src/agent/http/metrics/definition.ts';
import { createMetricsRenderer, ENDED_SERIES_MS } from '../../../../src/agent/http/metrics.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import { BUILD, createLeaderReport, TOTALS, WATCHED } from '../sample-report.ts';
import { parseExposition } from './parse.ts';

function source(report: Report): MetricsInput {
  return {
    report,
    ready: report.ready,
    totals: TOTALS,
    watched: WATCHED,
    build: BUILD,
    logLinesDropped: 0,
    process: {
      cpuSeconds: 1,
      residentBytes: 2,
      heapUsedBytes: 3,
      startedAtSeconds: 4,
      eventLoopLagSeconds: 0,
    },
  };
}

function definition(
  type: MetricDefinition['type'],
  samples: MetricDefinition['samples'],
): MetricDefinition {
  return {
    name: `shown${type === 'counter' ? '_total' : ''}`,
    type,
    labels: ['of'],
    help: 'Shown.',
    samples,
  };
}

test('overlapping scrapes each show their own data', async () => {
  const rows = definition('gauge', ({ report }) => [
    { labels: { of: 'a' }, value: report.scan.rows },
    { labels: { of: report.role }, value: report.scan.rows },
  ]);
  const { render } = createMetricsRenderer([rows], assert.fail);
  const scan = createLeaderReport().scan;
  const [first, second] = await Promise.all([
    render(source(createLeaderReport({ scan: { ...scan, rows: 1 } }))),
    render(source(createLeaderReport({ scan: { ...scan, rows: 2 }, role: 'looking' }))),
  ]);
  const head = '# HELP shown Shown.\n# TYPE shown gauge\n';
  assert.equal(first, `${head}shown{of="a"} 1\nshown{of="leader"} 1\n`);
  assert.equal(second, `${head}shown{of="a"} 2\nshown{of="looking"} 2\n`);
});

test('a gauge that fails after a good scrape turns NaN and comes back', async () => {
  let failures = 0;
  const flaky = definition('gauge', ({ report }) => {
    if (report.role === 'unknown') {
      throw new Error('lost');
    }
    return [{ labels: { of: 'a' }, value: 7 }];
  });
  const { render } = createMetricsRenderer([flaky], () => {
    failures += 1;
  });
  const shown = async (report: Report) => (await render(source(report))).split('\n')[2];
  assert.equal(await shown(createLeaderReport()), 'shown{of="a"} 7');
  assert.equal(await shown(createLeaderReport({ role: 'unknown' })), 'shown{of="a"} NaN');
  assert.equal(failures, 1);
  assert.equal(await shown(createLeaderReport()), 'shown{of="a"} 7');
});

test('a counter follows its source, even downwards, and keeps its value if the source fails', async () => {
  const values = new Map<string, number | null>([
    ['a', 5],
    ['b', null],
  ]);
  const counted = definition('counter', () =>
    [...values].map(([of, value]) => ({ labels: { of }, value })),
  );
  const { render } = createMetricsRenderer([counted], assert.fail);
  const shown = async () =>
    (await render(source(createLeaderReport()))).trimEnd().split('\n').slice(2);
  assert.deepEqual(await shown(), ['shown_total{of="a"} 5']);
  values.set('a', null);
  values.set('b', 3);
  assert.deepEqual(await shown(), ['shown_total{of="a"} 5', 'shown_total{of="b"} 3']);
  values.set('a', 2);
  assert.deepEqual(await shown(), ['shown_total{of="a"} 2', 'shown_total{of="b"} 3']);
});

test('an ended series is 0 for five minutes from the scrape that finds it ended', async () => {
  let nowMs = 0;
  const whileLooking = definition('gauge', ({ report }) =>
    report.role === 'looking' ? [{ labels: { of: 'a' }, value: 1 }] : [],
  );
  const definitions = [{ ...whileLooking, endsWithZero: true }] as const;
  const { render } = createMetricsRenderer(definitions, assert.fail, () => nowMs);
  for (const [afterMs, role, expected] of [
    [0, 'leader', []],
    [1, 'looking', ['1']],
    [2 * ENDED_SERIES_MS, 'leader', ['0']],
    [1, 'looking', ['1']],
    [1, 'leader', ['0']],
    [ENDED_SERIES_MS - 1, 'leader', ['0']],
    [1, 'leader', []],
  ] as const) {
    nowMs += afterMs;
    const series = parseExposition(await render(source(createLeaderReport({ role }))));
    assert.deepEqual(
      series.map(({ value }) => value),
      expected,
      `at ${nowMs} ms`,
    );
  }
});

test('any label value survives escaping and parsing', async () => {
  await fc.assert(
    fc.property(fc.string({ unit: 'binary' }), async (of) => {
      const named = definition('gauge', () => [{ labels: { of }, value: 1 }]);
      const text = await createMetricsRenderer([named], assert.fail).render(
        source(createLeaderReport()),
      );
      assert.deepEqual(parseExposition(text), [{ name: 'shown', labels: { of }, value: '1' }]);
    }),
  );
});

test('earlier scrapes do not affect the result of a scrape', async () => {
  const label = fc.constantFrom('a', 'b', 'c');
  const value = fc.constantFrom(0, 1, 2.5, Number.NaN, null);
  const samples = fc.array(fc.tuple(label, value), { maxLength: 3 }).map((pairs) =>
    // prom-client takes one value for each label.
    [...new Map(pairs)].map(([of, value]) => ({ labels: { of }, value })),
  );
  await fc.assert(
    fc.property(fc.array(samples, { minLength: 1, maxLength: 8 }), async (scrapes) => {
      let next: (typeof scrapes)[number] = [];
      const shown = definition('gauge', () => next);
      const { render } = createMetricsRenderer([shown], assert.fail);
      for (const scrape of scrapes) {
        next = scrape;
        const first = await createMetricsRenderer([shown], assert.fail).render(
          source(createLeaderReport()),
        );
        assert.equal(await render(source(createLeaderReport())), first);
      }
    }),
  );
});
