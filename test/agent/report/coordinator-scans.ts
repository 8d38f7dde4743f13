import type { Report } from '../../../src/common/model/report.ts';
import { nifi } from '../../../src/systems/nifi/profile.ts';
import { listens, orphan, PEERS, POD, row } from '../connections/rows.ts';
import { peers, silent } from '../quorum/asked-evidence.ts';
import { listByAddress, startScans } from '../quorum/scans.ts';
import { answered } from './captured-ensemble.ts';

const [PEER] = PEERS;
export const NIFI_LISTENERS = [listens('*:8443'), listens('*:11443')];
export const NIFI_PAIR = { profile: nifi, ensemble: listByAddress(POD, PEER) };

export function scanUntilHeartbeatsEnd(lastHeartbeatSecond: number): Report {
  return scanCoordinatorAndNode(lastHeartbeatSecond).own;
}

/** Scans two NiFi nodes for a minute. The peer is the coordinator, and only it sees the heartbeats. */
export function scanCoordinatorAndNode(lastHeartbeatSecond: number) {
  const [own, coordinator] = [startScans(NIFI_PAIR), startScans({ ...NIFI_PAIR, podName: PEER })];
  const closed = [];
  let queryResults = peers([]);
  for (let second = 0; second <= 60; second += 5) {
    if (second <= lastHeartbeatSecond)
      closed.push(orphan(row(`${PEER}:11443`, `${POD}:${40_000 + second}`), 'time_wait'));
    const atMs = second * 1_000;
    const report = coordinator.scan(atMs, [...NIFI_LISTENERS, ...closed], { podAddresses: [PEER] });
    queryResults = peers([silent(atMs, 0)], new Map([[PEER, answered(report)]]));
    own.scan(atMs, NIFI_LISTENERS, { queryResults });
  }
  return { own: own.last().report, queryResults };
}
