import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createServerStatus } from '../../../src/common/model/server-status.ts';
import { listens } from '../connections/rows.ts';
import { queryStatus, serveTcp } from '../evidence/server/fake-servers.ts';
import { peers, silent } from '../quorum/asked-evidence.ts';
import { published } from '../quorum/observation.ts';
import { getLastReport, listByName, listCodes, repeatScan } from '../quorum/scans.ts';
import { NIFI_LISTENERS, NIFI_PAIR, scanUntilHeartbeatsEnd } from './coordinator-scans.ts';

test('the coordinator counts as missing once no member sees heartbeats, and the node stays ready', () => {
  assert.deepEqual(listCodes(scanUntilHeartbeatsEnd(60)), []);
  assert.deepEqual(listCodes(scanUntilHeartbeatsEnd(-1)), []);
  const report = scanUntilHeartbeatsEnd(20);
  assert.deepEqual([listCodes(report), report.ready], [['coordinator-missing'], true]);
});

test("a timeout of NiFi's status request is no hang", async (t) => {
  const status = await queryStatus('nifi', await serveTcp(t, () => {}), { timeoutMs: 100 });
  assert.deepEqual([status.state, status.isAwaitingPeer], ['unknown', true]);
});

test('such a timeout makes a node unready only if it accepts no other connections either', () => {
  const status = createServerStatus('unknown', { isAwaitingPeer: true });
  const queryResults = {
    server: { status, atMs: 0, consecutive: 9, stalledMs: 0, wasReadable: true },
  };
  const waiting = getLastReport(repeatScan(NIFI_LISTENERS, 30, { queryResults }), NIFI_PAIR);
  assert.deepEqual([listCodes(waiting), waiting.ready], [['coordinator-missing'], true]);
  assert.equal(waiting.quorum.evidence, 'none');
  const stuck = [listens('*:8443', undefined, 3), listens('*:11443')];
  const hung = getLastReport(repeatScan(stuck, 30, { queryResults }), NIFI_PAIR);
  assert.deepEqual([listCodes(hung)[0], hung.ready], ['server-unresponsive', false]);
});

test('an isolated node stays unready until DNS shows that its peer was removed', () => {
  const steps = [{ rows: NIFI_LISTENERS }, { rows: NIFI_LISTENERS, atMs: 600_000 }];
  const ensemble = listByName('pod', '10.96.6.11');
  const queryResults = peers([silent(0, 300)]);
  const scan = (answer: ReturnType<typeof published>) => {
    const names = new Map([
      ['pod', published(0, '10.96.8.10')],
      ['10.96.6.11', answer],
    ]);
    return getLastReport(
      steps.map((step) => ({ ...step, queryResults, names })),
      { ...NIFI_PAIR, ensemble },
    );
  };
  assert.equal(scan(published(0, '10.96.6.11')).inQuorum, false);
  const gone = {
    kind: 'unpublished',
    addresses: [],
    atMs: 599_000,
    sinceMs: 9_000,
    deniedSinceMs: 9_000,
  } as const;
  assert.equal(scan(gone).inQuorum, true);
});
