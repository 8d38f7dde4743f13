import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MESH_DETECTION_PORTS, MESH_REDIRECT_PORTS } from '../../../src/agent/connections/mesh.ts';
import {
  buildSocketPriorityFilter,
  STATE_BEFORE_FIRST_SCAN,
  type StateBetweenScans,
} from '../../../src/agent/quorum/state.ts';
import { assessMemberHealth } from '../../../src/agent/report/assess.ts';
import { createProcNetTcpParser } from '../../../src/agent/sockets/proc.ts';
import { groupPortsByPurpose } from '../../../src/agent/sockets/table.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { Ensemble } from '../../../src/common/model/settings.ts';
import type { Socket, SocketTable } from '../../../src/common/model/socket.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { listens, PEERS, POD, row } from '../../agent/connections/rows.ts';
import { observe } from '../../agent/quorum/observation.ts';
import { AGENT, createSizedEnsemble, listByAddress } from '../../agent/quorum/scans.ts';
import { LEADER, LEARNER } from '../../agent/quorum/zookeeper-rows.ts';
import { fileText, getSocketFamily } from '../../agent/sockets/kernel-text.ts';

const MATE = 2000;
const FLOOD_SIZE = 4_500;

/**
 * Scans the same sockets several times, one second apart. Each scan uses the state from the
 * previous one.
 */
function watch(rows: readonly Socket[], before: readonly Socket[], ensemble: Ensemble): Report {
  let memory: StateBetweenScans = STATE_BEFORE_FIRST_SCAN;
  const settings = { ...AGENT, ensemble };
  let report: Report | null = null;
  for (let nowMs = 0; nowMs < 11_000; nowMs += 1_000) {
    const present = nowMs < 8_000 ? before : rows;
    const table = scanned(present, buildSocketPriorityFilter(settings, new Map(), memory));
    const assessment = assessMemberHealth({ ...observe(table), nowMs }, memory, settings);
    ({ state: memory, report } = assessment);
  }
  assert.ok(report);
  return report;
}

function scanned(
  rows: readonly Socket[],
  rowFilter: ReturnType<typeof buildSocketPriorityFilter>,
): SocketTable {
  const watched = groupPortsByPurpose(zookeeper, MESH_REDIRECT_PORTS, MESH_DETECTION_PORTS);
  const scanner = createProcNetTcpParser({
    watched,
    rowCap: 4_096,
    littleEndian: true,
    rowFilter: rowFilter,
  });
  for (const family of ['tcp', 'tcp6'] as const) {
    scanner.push(Buffer.from(fileText(rows.filter((one) => getSocketFamily(one) === family))));
    scanner.end();
  }
  return scanner.table();
}

const port = (at: number): number => 1_024 + at;

/** Socket floods that another container in the pod or a remote host can cause. */
const FLOODS: Readonly<Record<string, readonly Socket[]>> = {
  'connections within the pod over loopback': Array.from({ length: FLOOD_SIZE }, (_, index) => [
    row(`127.0.0.1:${port(index)}`, '127.0.0.1:3888', MATE),
    row('127.0.0.1:3888', `127.0.0.1:${port(index)}`, MATE),
  ]).flat(),
  'connections within the pod to the server': Array.from({ length: FLOOD_SIZE }, (_, index) => [
    row(`${POD}:${port(index)}`, `${POD}:3888`, MATE),
    row(`${POD}:3888`, `${POD}:${port(index)}`),
  ]).flat(),
  'connections from as many loopback addresses': Array.from({ length: FLOOD_SIZE }, (_, index) => [
    row(`127.1.${index >> 8}.${index & 255}:5`, '127.0.0.1:3888', MATE),
    row('127.0.0.1:3888', `127.1.${index >> 8}.${index & 255}:5`),
  ]).flat(),
  'connections from one foreign host to the server': Array.from(
    { length: FLOOD_SIZE },
    (_, index) => row(`${POD}:2888`, `192.0.2.1:${port(index)}`),
  ),
  'connections from as many foreign hosts to the server': Array.from(
    { length: FLOOD_SIZE },
    (_, index) => row(`${POD}:3888`, `198.18.${index >> 8}.${index & 255}:5`),
  ),
  'listeners on watched ports': Array.from({ length: FLOOD_SIZE }, (_, index) =>
    listens(`127.2.${index >> 8}.${index & 255}:3888`, MATE),
  ),
  'listeners elsewhere': Array.from({ length: FLOOD_SIZE }, (_, index) =>
    listens(`127.0.0.1:${10_000 + index}`, MATE),
  ),
};

for (const [what, flood] of Object.entries(FLOODS)) {
  test(`${what} ahead of the server's rows do not make a healthy member unready`, () => {
    const leader = watch([...flood, ...LEADER], LEADER, listByAddress(POD, ...PEERS));
    assert.deepEqual([leader.role, leader.ready, leader.quorum.votes], ['leader', true, 3]);
    const learner = watch([...flood, ...LEARNER], LEARNER, listByAddress(POD, ...PEERS));
    assert.deepEqual([learner.role, learner.ready], ['learner', true]);
  });

  test(`${what} do not make a member without a quorum ready`, () => {
    const alone = LEADER.filter(({ state }) => state === 'listen');
    const report = watch([...flood, ...alone], alone, listByAddress(POD, ...PEERS));
    assert.equal(report.ready, false);
    assert.notEqual(report.verdict, 'healthy');
  });
}

test('with only --ensemble-size, a flood from one address does not displace the others', () => {
  const flood = FLOODS['connections from one foreign host to the server'] ?? [];
  const report = watch([...flood, ...LEADER], LEADER, createSizedEnsemble(3));
  assert.deepEqual([report.role, report.ready], ['leader', true]);
});
