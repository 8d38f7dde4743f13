import assert from 'node:assert/strict';
import { test } from 'node:test';
import { deriveStatusFromHttpResponses } from '../../../../src/agent/evidence/server/http-rules.ts';
import { recordServerStatus } from '../../../../src/common/model/server-status.ts';
import { etcd } from '../../../../src/systems/etcd/profile.ts';
import { buildTable, listens, PEERS, POD, row } from '../../connections/rows.ts';
import { withTcpInfo } from '../../connections/tcp-info.ts';
import { startScans } from '../scans.ts';

const [FIRST, SECOND] = PEERS;
const IDS = ['8e9e05c52164694d', '91bc3c398fb3c146', 'fd422379fda50e48'];
const toDecimal = (index: number) => BigInt(`0x${IDS[index]}`).toString();
const formatGauge = (index: number, value: number) =>
  `etcd_network_active_peers{Local="${IDS[0]}",Remote="${IDS[index]}"} ${value}\n`;

function readStatus(metrics: string) {
  assert.ok(etcd.status?.protocol === 'http');
  const json = (value: object) => ({ code: 200, text: '', json: value });
  const members = [POD, ...PEERS].map((host, index) => ({
    ID: toDecimal(index),
    peerURLs: [`http://${host}:2380`],
  }));
  const responses = {
    health: json({ health: 'true' }),
    status: json({ header: { member_id: toDecimal(0) }, leader: toDecimal(0) }),
    members: json({ members }),
    metrics: { code: 200, text: metrics, json: undefined },
  };
  return deriveStatusFromHttpResponses(etcd.status, responses, 200);
}

/** The second peer either streams to this member, or only replies to its repeated requests. */
function computeMargin(metrics: string, second: 'streams' | 'replies' | 'no TCP info') {
  const rows = PEERS.flatMap((peer) => [
    row(`${POD}:40000`, `${peer}:2380`),
    row(`${POD}:2380`, `${peer}:40000`),
  ]);
  const table = buildTable([listens('*:2379'), listens('*:2380'), ...rows], 4096, etcd);
  const scanned = withTcpInfo(table, ({ remote }) => {
    if (remote.address === FIRST || second === 'streams')
      return { lastHeardMs: 50, lastSentMs: 60_000 };
    return second === 'replies' ? { lastHeardMs: 50, lastSentMs: 51 } : null;
  });
  const agent = startScans({ profile: etcd, ensemble: { kind: 'unset' } });
  for (let nowMs = 0; nowMs < 20_000; nowMs += 1_000)
    agent.scan(nowMs, scanned, {
      queryResults: { server: recordServerStatus(null, readStatus(metrics), nowMs) },
    });
  const { ready, quorum } = agent.last().report;
  assert.ok(ready);
  return quorum.margin;
}

const ONE_ACTIVE = formatGauge(1, 1) + formatGauge(2, 0);

test('a member whose connections etcd rejects has no vote', () => {
  assert.deepEqual(readStatus(ONE_ACTIVE).inactivePeers, [SECOND]);
  assert.equal(computeMargin(ONE_ACTIVE, 'replies'), 0);
  assert.equal(computeMargin(formatGauge(1, 1), 'replies'), 0, 'the peer has never been active');
});

test('a member keeps its vote unless the metric and the sockets agree', () => {
  assert.equal(computeMargin(formatGauge(1, 1) + formatGauge(2, 1), 'replies'), 1);
  assert.equal(computeMargin('etcd_server_has_leader 1\n', 'replies'), 1);
  assert.equal(computeMargin(ONE_ACTIVE, 'streams'), 1);
  assert.equal(computeMargin(ONE_ACTIVE, 'no TCP info'), 1);
});
