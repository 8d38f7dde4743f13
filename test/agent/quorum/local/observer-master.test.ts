import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMemberReport } from '../../../../src/agent/quorum/ensemble/view.ts';
import { readDeclaredPorts } from '../../../../src/cli/shared/declared-ports.ts';
import { formatPorts, overridePorts } from '../../../../src/common/model/profile.ts';
import type { Report } from '../../../../src/common/model/report.ts';
import {
  createServerStatus,
  recordServerStatus,
} from '../../../../src/common/model/server-status.ts';
import type { Socket } from '../../../../src/common/model/socket.ts';
import {
  parseMembersFile,
  resolveConfigFilePorts,
} from '../../../../src/systems/zookeeper/members/parse-members-file.ts';
import { zookeeper } from '../../../../src/systems/zookeeper/profile.ts';
import { listens, member, row, unanswered } from '../../connections/rows.ts';
import { peers } from '../asked-evidence.ts';
import { scanOnce } from '../scans.ts';

const [LEADER, FOLLOWER, OTHER, OBSERVER] = ['10.0.0.1', '10.0.0.2', '10.0.0.3', '10.0.0.4'];
const ZOO_CFG = `observerMasterPort=2191
server.1=${LEADER}:2888:3888
server.2=${FOLLOWER}:2888:3888
server.3=${OTHER}:2888:3888
server.4=${OBSERVER}:2888:3888:observer
`;
const RELAY_LINK = row(`${OBSERVER}:40000`, `${FOLLOWER}:2191`);
const LEADER_LINKS = [FOLLOWER, OTHER].map((peer) => row(`${LEADER}:2888`, `${peer}:40000`));

function scan(self: string, rows: readonly Socket[], zooCfg = ZOO_CFG, queryResults = {}): Report {
  const file = parseMembersFile(zooCfg, self);
  assert.equal(file.kind, 'members');
  const profile = overridePorts(zookeeper, resolveConfigFilePorts(zookeeper, file.ports, []));
  return scanOnce(
    [...member(self, self === LEADER ? 'leader' : 'other'), ...rows],
    { profile, ensemble: file.ensemble, podName: self },
    { podAddresses: [self], queryResults },
  );
}

const summarize = ({ role, ready, verdict }: Report) => [role, ready, verdict];

test('an observer is ready only while its connection to the observer master works', () => {
  assert.deepEqual(summarize(scan(OBSERVER, [RELAY_LINK])), ['learner', true, 'healthy']);
  assert.equal(scan(OBSERVER, [unanswered(RELAY_LINK, 5)]).ready, false);
  assert.equal(scan(OBSERVER, []).ready, false);
});

test('a follower that listens on observerMasterPort is not the leader', () => {
  const rows = [
    listens('*:2191'),
    row(`${FOLLOWER}:2191`, `${OBSERVER}:40000`),
    row(`${FOLLOWER}:40000`, `${LEADER}:2888`),
  ];
  assert.deepEqual(summarize(scan(FOLLOWER, rows)), ['learner', true, 'healthy']);
});

test('the leader expects no connection from an observer if observerMasterPort is set', () => {
  const report = scan(LEADER, LEADER_LINKS);
  assert.deepEqual(summarize(report), ['leader', true, 'healthy']);
  assert.ok(report.ensemble.troubles.every(({ kind }) => kind !== 'absent'));
});

test("if the port is not configured, the observer's own status decides", () => {
  const zooCfg = ZOO_CFG.replace('observerMasterPort=2191', '');
  const server = recordServerStatus(null, createServerStatus('serving', { role: 'observer' }), 0);
  const observer = scan(OBSERVER, [], zooCfg, { server });
  assert.deepEqual(summarize(observer), ['learner', true, 'healthy']);
  const responses = new Map([
    [OBSERVER, { kind: 'answered', rttMs: 1, report: toMemberReport(observer) } as const],
  ]);
  assert.equal(
    scan(LEADER, LEADER_LINKS, zooCfg, peers([], responses)).ensemble.verdict,
    'healthy',
  );
  assert.equal(scan(LEADER, LEADER_LINKS, zooCfg).verdict, 'degraded');
});

test("inject and diagnose find the port in the server's settings", () => {
  const settings = [{ key: 'observermasterport', name: 'observerMasterPort', value: '2191' }];
  assert.equal(
    formatPorts(readDeclaredPorts(zookeeper, [settings], []).ports),
    'observer-master=2191',
  );
});
