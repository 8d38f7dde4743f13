import assert from 'node:assert/strict';
import { test } from 'node:test';
import { getFinding, listCodes, scanOnce } from '../quorum/scans.ts';
import { LEARNER } from '../quorum/zookeeper-rows.ts';

const DAY_MS = 86_400_000;
/** The wall-clock time of the scans in these tests. */
const NOW_MS = Date.UTC(2026, 0, 1);

/** Creates a certificate that is valid for `days` and expires in `left` days. */
function certificate(days: number, left: number) {
  return {
    subject: 'CN=zk-0',
    notBefore: new Date(NOW_MS - (days - left) * DAY_MS).toISOString(),
    notAfter: new Date(NOW_MS + left * DAY_MS).toISOString(),
  };
}

for (const [days, left, isFound] of [
  [90, 15, false],
  [90, 14, true],
  [365, 15, false],
  [365, 14, true],
  [1, 0.25, false],
  [1, 0.19, true],
  [90, -1, true],
] as const) {
  test(`a ${days}-day certificate with ${left} days left is ${isFound ? 'reported' : 'not reported'}`, () => {
    const report = scanOnce(LEARNER, {}, { certificate: certificate(days, left) });
    assert.equal(listCodes(report).includes('certificate-expiring'), isFound);
    assert.equal(report.certificate?.subject, 'CN=zk-0');
  });
}

test('the finding gives the time until or since expiry', () => {
  const summary = (days: number, left: number): string =>
    getFinding(
      scanOnce(LEARNER, {}, { certificate: certificate(days, left) }),
      'certificate-expiring',
    ).summary;
  assert.equal(
    summary(90, 3),
    'The certificate of CN=zk-0 expires in 3 days, on 2026-01-04T00:00:00.000Z.',
  );
  assert.match(summary(1, 0.125), /expires in 3 h 0 min,/);
  assert.match(summary(90, -2.5), /expired 2 days ago/);
});

test('no certificate is reported without --certificate', () => {
  const report = scanOnce(LEARNER);
  assert.ok(!listCodes(report).includes('certificate-expiring'));
  assert.equal(report.certificate, null);
});
