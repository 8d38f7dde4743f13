// `diagnose` must agree with the page that sent the user to it, although its own view looks healthy.

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildRuleFile } from '../../../../deploy/generate/prometheus/rules.ts';
import { DEFAULT_SETTINGS } from '../../../../deploy/generate/prometheus/settings.ts';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import {
  readLastHealthyStart,
  type SidecarState,
} from '../../../../src/cli/diagnose/collect/sidecar-state.ts';
import { formatEnsembleTable } from '../../../../src/cli/shared/ensemble-table.ts';
import type { MemberReport } from '../../../../src/common/model/evidence.ts';
import { FINDING_CODES, type FindingDefinition } from '../../../../src/common/problems/findings.ts';
import { OUTAGE_REASONS } from '../../../../src/common/problems/outage-reasons.ts';
import { SERVER_REFUSALS } from '../../../../src/common/problems/write-effects.ts';
import { diagnoseAsJson } from '../fake-cluster.ts';
import { addSidecar, createFinding } from './fake-sidecar.ts';
import { diagnoseSaved } from './saved-diagnosis.ts';

const PAGES = buildRuleFile(DEFAULT_SETTINGS)
  .groups.flatMap(({ rules }) => rules)
  .flatMap((rule) => ('alert' in rule && rule.labels['severity'] === 'critical' ? rule.alert : []));

function raisesPage({ alerts }: FindingDefinition): boolean {
  if ('noneBecause' in alerts) return false;
  return ('coveredBy' in alerts ? [alerts.coveredBy] : alerts).some((name) => PAGES.includes(name));
}

function listReasons({ code, writes }: FindingDefinition): string[] {
  const refusals = Object.entries(SERVER_REFUSALS).flatMap(([name, effect]) =>
    name.endsWith('-connections') === code.endsWith('-connections') ? effect : [],
  );
  const effects = writes === 'by-refusal' ? refusals : [writes];
  return [...new Set(effects.flatMap((effect) => ('reason' in effect ? effect.reason : [])))];
}

test('the rules have pages that select findings', () => assert.ok(FINDING_CODES.some(raisesPage)));

for (const definition of FINDING_CODES) {
  const { code, severity } = definition;
  const reasons = listReasons(definition);
  const isUrgent = raisesPage(definition) || severity === 'critical';
  for (const reason of reasons.length === 0 && isUrgent ? [undefined] : reasons) {
    test(`a sidecar's ${code} leads the diagnosis (${reason ?? 'no outage reason'})`, async () => {
      const quorum = { writesBlockedBy: reason, writesFailing: reason };
      const { health, codes, summary } = await diagnoseAsJson(
        addSidecar([createFinding(code, { severity })], { quorum }),
      );
      assert.deepEqual([health, codes[0]], ['not-healthy', code]);
      assert.ok(reason === undefined || summary.includes(`(${reason})`), summary);
    });
  }
}

for (const [reason, quorum] of [
  ...[...OUTAGE_REASONS, 'from-a-later-release'].map(
    (name) => [name, { writesFailing: name }] as const,
  ),
  ['no-majority', { lost: true }],
  ['writes-refused', { writesBlockedBy: 'writes-refused' }],
] as const) {
  test(`the outage ${reason} in ${Object.keys(quorum)} is reported in a pause between its failures`, async () => {
    const { health, summary, causes } = await diagnoseAsJson(addSidecar([], { quorum }));
    assert.deepEqual([health, causes[0]?.code], ['not-healthy', 'reported-outage']);
    assert.ok(summary.includes(`(${reason})`), summary);
    assert.ok(causes[0]?.remedy.includes(`explain ${reason}`));
  });
}

for (const [situation, quorum] of Object.entries({
  'blocks no write': {},
  'has ended by the time that diagnose queries the server': { writesBlockedBy: 'memory-full' },
  'has a reason that is no code': { writesFailing: '$(text)' },
})) {
  test(`a refusal is only a note if it ${situation}`, async () => {
    const { health } = await diagnoseAsJson(
      addSidecar([createFinding('server-rejects-work')], { quorum }),
    );
    assert.equal(health, 'healthy');
  });
}

const MEMORY_FULL = 'redis-memory-full-no-login';

function setMasterState(state: SidecarState) {
  return (pod: CollectedPod) => ({ ...pod, sidecarState: pod.report?.primary ? state : {} });
}

test("the remedy is only the one for the page's reason", async (t) => {
  const { summary, causes } = await diagnoseSaved(
    t,
    MEMORY_FULL,
    setMasterState({ writesFailing: 'memory-full' }),
  );
  assert.match(summary, /^Writes are failing \(memory-full\)/);
  assert.match(causes[0]?.remedy ?? '', /Do not restart.*raise maxmemory/);
  assert.doesNotMatch(causes[0]?.remedy ?? '', /min-replicas|free space/);
});

test('the table of scan --ensemble shows which data server is the primary', async (t) => {
  const reports = new Map<string, MemberReport>();
  const { ensemble } = await diagnoseSaved(t, MEMORY_FULL, (pod) => {
    if (pod.report !== null) reports.set(pod.facts.name, pod.report);
    return pod;
  });
  assert.ok(ensemble);
  const table = formatEnsembleTable(ensemble, { colour: false, width: 100 }, null, reports);
  assert.deepEqual(table.match(/^\S+(?= .*, primary)/gm), ['r-redis-node-2']);
});

test('one member that has just rejoined is no lost quorum', async (t) => {
  const { health, summary } = await diagnoseSaved(t, MEMORY_FULL, setMasterState({ lost: true }));
  assert.equal(health, 'healthy');
  assert.doesNotMatch(summary, /not checked/);
});

test('the first line says that writes were not checked if nothing could query the master', async (t) => {
  for (const hasReplicaReports of [true, false]) {
    const { health, summary } = await diagnoseSaved(t, MEMORY_FULL, (pod) =>
      hasReplicaReports && !pod.report?.primary
        ? pod
        : { ...pod, report: null, sidecarFindings: [], sidecarState: undefined },
    );
    assert.equal(health, 'healthy');
    assert.match(summary, /writes were not checked/);
  }
});

const END_OF_HEALTH = {
  kind: 'verdict',
  from: 'healthy',
  at: '2026-01-01T00:10:00Z',
  lastedMs: 300_000,
};

test("a member's log is read from the time at which it last became healthy", async () => {
  const cluster = addSidecar([], { verdict: 'broken', inQuorum: false }, undefined, [
    END_OF_HEALTH,
  ]);
  const pods = JSON.parse(JSON.stringify(cluster.objects['pods']));
  pods[1].status.containerStatuses = [{ name: 'zookeeper', state: { running: {} } }];
  const { calls } = await diagnoseAsJson({
    ...cluster,
    objects: { ...cluster.objects, pods },
    permissions: ['pods', 'statefulsets', 'pods/portforward', 'pods/log'],
  });
  assert.match(calls.join('\n'), /^logs zookeeper-1 .*--since-time=2026-01-01T00:05:00/m);
});

test('a short or malformed period does not show that a member has worked', () => {
  for (const change of [{ lastedMs: 2_000 }, { at: '--all' }, { from: 'broken' }])
    assert.equal(readLastHealthyStart({ transitions: [{ ...END_OF_HEALTH, ...change }] }), null);
});
