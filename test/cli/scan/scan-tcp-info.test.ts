import assert from 'node:assert/strict';
import { test } from 'node:test';
import { formatScanTable } from '../../../src/cli/scan/scan-table.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { TCP_INFO as HEALTHY } from '../../agent/connections/tcp-info.ts';
import { createLeaderReport } from '../../agent/http/sample-report.ts';

const TCP_INFO = { ...HEALTHY, lastHeardMs: 640, rttMs: 0.47 };

function formatLinkTable(report: Report): string[] {
  const lines = formatScanTable(report, { colour: false, width: 100 }).split('\n');
  const from = lines.findIndex((line) => line.startsWith('LINK'));
  return lines.slice(from, from + 1 + report.links.length);
}

test('with netlink, the table shows the time since the last data and the round-trip time', () => {
  const report = createLeaderReport();
  const [first, ...others] = report.links;
  assert.ok(first !== undefined);
  const [head = '', line = ''] = formatLinkTable({
    ...report,
    links: [{ ...first, vitals: TCP_INFO }, ...others],
  });
  assert.match(head, / STALLED +HEARD +RTT$/);
  assert.match(line, / 0\.6s +0\.5ms$/);
});

test('without netlink, the table omits those columns', () => {
  const [head = ''] = formatLinkTable(createLeaderReport());
  assert.match(head, / STALLED$/);
});
