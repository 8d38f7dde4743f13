import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listOtherMembers } from '../../../../src/agent/loop/current-members.ts';
import { type MemberReport, NO_QUERY_RESULTS } from '../../../../src/common/model/evidence.ts';
import { createMemberReport } from '../../../../src/common/model/member-report.ts';
import type { DnsAnswer } from '../../../../src/common/model/names.ts';
import {
  createServerStatus,
  recordServerStatus,
  type ServerStatus,
} from '../../../../src/common/model/server-status.ts';
import type { Ensemble } from '../../../../src/common/model/settings.ts';
import { listens, member, POD } from '../../connections/rows.ts';
import { peers, silent } from '../asked-evidence.ts';
import { published, unpublished } from '../observation.ts';
import {
  createSizedEnsemble,
  getFinding,
  getLastReport,
  listByAddress,
  listCodes,
  ONE_SHOT,
  repeatScan,
  scanOnce,
} from '../scans.ts';
import { LEARNER, OTHER, PEER } from '../zookeeper-rows.ts';

function ask(fields: Partial<ServerStatus>, peerReport?: Partial<MemberReport>) {
  const report = createMemberReport(peerReport ?? {});
  return {
    ...NO_QUERY_RESULTS,
    server: recordServerStatus(null, createServerStatus('serving', fields), 0),
    ...(peerReport && peers([], new Map([[PEER, { kind: 'answered', rttMs: 1, report }]]))),
  };
}

const ALONE = { role: 'leader', members: [{ hosts: [POD], voter: true, self: true }] } as const;
const LEADS_THREE = { role: 'leader', inQuorum: true, quorum: { size: 3, votes: 2 } } as const;

test('a server that lists only itself is unready while another member leads a quorum', () => {
  const queryResults = ask(ALONE, LEADS_THREE);
  const report = scanOnce(member(POD, 'leader'), {}, { queryResults });
  // The other sidecars would take a shorter list for the list before a scale-up.
  assert.deepEqual([report.ready, report.quorum.size], [false, 3]);
});

test('the last member after a scale-down is ready, and keeps asking the configured members', () => {
  const queryResults = { ...ask(ALONE), ...peers([silent(0, 9), silent(0, 9)]) };
  assert.equal(scanOnce(member(POD, 'leader'), {}, { queryResults }).ready, true);
  const context = {
    queryResults,
    ensemble: ONE_SHOT.ensemble,
    names: new Map(),
    podAddresses: [POD],
  };
  assert.deepEqual(
    listOtherMembers('pod', context).map(({ name }) => name),
    [PEER, OTHER],
  );
});

test('a voter that a reconfiguration added is ready although a sidecar has the old list', () => {
  const old = [PEER, OTHER, '10.9.9.3'];
  const ensemble = listByAddress(...old, '10.9.9.4', POD);
  const entries = old
    .slice(1)
    .map((name) => ({ name, status: 'linked' as const, reach: null, addresses: [name] }));
  const leader = { ...LEADS_THREE, voters: old, peers: { entries, isWhole: true } };
  const isReady = (isMemberListDynamic: boolean) =>
    scanOnce(LEARNER, { ensemble }, { queryResults: ask({ isMemberListDynamic }, leader) }).ready;
  assert.deepEqual([isReady(true), isReady(false)], [true, false]);
});

test('a standalone server is ready if it says so, and otherwise the remedy names the option', () => {
  const settings = { ensemble: { kind: 'unset' } } as const;
  const queryResults = scanOnce([listens('*:2181')], settings, {
    queryResults: ask({ role: 'standalone' }),
  });
  assert.deepEqual([queryResults.ready, listCodes(queryResults)], [true, []]);
  const { certainty, remedy } = getFinding(
    scanOnce([listens('*:2181')], settings),
    'peer-port-closed',
  );
  assert.equal(certainty, 'suspected');
  assert.match(remedy, /--ensemble-size 1/);
});

test('without a size, a standalone server is ready only if DNS shows no other pod of its StatefulSet', () => {
  const watch = (
    pod: string,
    answers: Record<string, DnsAnswer>,
    ensemble: Ensemble = { kind: 'unset' },
  ) => {
    const identity = {
      kind: 'known',
      pod,
      service: 'zk',
      namespace: 'data',
      domain: 'cluster.local',
    } as const;
    const names = new Map(
      Object.entries(answers).map(([name, answer]) => [
        `${name}.zk.data.svc.cluster.local.`,
        answer,
      ]),
    );
    const steps = repeatScan([listens('*:2181')], 20, { names }).map((step) => {
      const status = createServerStatus('serving', { role: 'standalone' });
      return {
        ...step,
        queryResults: { server: { status, atMs: step.atMs ?? 0, consecutive: 9, stalledMs: 0 } },
      };
    });
    const report = getLastReport(steps, { ensemble, identity, podName: pod });
    return [report.ready, listCodes(report).includes('accepts-writes-alone')];
  };
  const found = published(0, '10.0.0.2');
  assert.deepEqual(watch('zk-0', { 'zk-1': found }), [false, true]);
  assert.deepEqual(watch('zk-2', { 'zk-1': found }), [false, true]);
  assert.deepEqual(watch('zk-0', { 'zk-1': unpublished(0, 0) }), [true, false]);
  assert.deepEqual(
    watch('zk-0', { 'zk-1': { kind: 'failed', addresses: [], atMs: 0, reason: 'EAI_AGAIN' } }),
    [true, false],
  );
  assert.deepEqual(watch('zk-0', { 'zk-1': found }, createSizedEnsemble(1)), [true, false]);
});
