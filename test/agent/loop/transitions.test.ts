import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  EMPTY_TRANSITION_HISTORY,
  MAX_RECENT_TRANSITIONS,
  recordHealthTransitions,
} from '../../../src/agent/loop/transitions.ts';
import type { Report } from '../../../src/common/model/report.ts';
import type { Transition } from '../../../src/common/model/transition.ts';
import { createLeaderReport, createLookingReport } from '../http/sample-report.ts';

/** Records reports one second apart and returns the transitions of each. */
function recordReports(...reports: readonly Report[]): (readonly Transition[])[] {
  let memory = EMPTY_TRANSITION_HISTORY;
  return reports.map((report, second) => {
    const recorded = recordHealthTransitions(memory, report, second * 1000);
    memory = recorded.memory;
    return recorded.fresh;
  });
}

const formatTransition = ({ kind, from, to, lastedMs }: Transition): string =>
  `${kind} ${from} > ${to} after ${lastedMs}`;

test('the first report and an identical report produce no transition', () => {
  assert.deepEqual(recordReports(createLeaderReport(), createLeaderReport()), [[], []]);
});

test('losing the quorum changes role, readiness and verdict and brings findings', () => {
  const [, lost] = recordReports(createLeaderReport(), createLookingReport());
  assert.deepEqual(lost?.map(formatTransition), [
    'role leader > looking after null',
    'ready ready > not-ready after null',
    'verdict healthy > broken after null',
    'finding none > peer-connecting after null',
    'finding none > no-quorum after null',
  ]);
  assert.equal(lost[1]?.detail, 'quorum-link: no connection to a leader (role: looking)');
});

test('a transition has a duration if the start of the previous state was observed', () => {
  const reports = [
    createLeaderReport(),
    createLookingReport(),
    createLookingReport(),
    createLeaderReport(),
  ];
  assert.deepEqual(recordReports(...reports)[3]?.map(formatTransition), [
    'role looking > leader after 2000',
    'ready not-ready > ready after 2000',
    'verdict broken > healthy after 2000',
    'finding peer-connecting > none after 2000',
    'finding no-quorum > none after 2000',
  ]);
});

test('a changed summary or a second finding with the same code is not a transition', () => {
  const looking = createLookingReport();
  const [finding] = looking.findings;
  assert.ok(finding);
  const more = [...looking.findings, { ...finding, summary: 'another peer' }];
  const other = looking.findings.map((one) => ({ ...one, summary: 'told otherwise' }));
  const changes = recordReports(
    looking,
    { ...looking, findings: more },
    { ...looking, findings: other },
  );
  assert.deepEqual(changes, [[], [], []]);
});

test('a finding that changes its severity is a transition with the new severity', () => {
  const critical = createLookingReport();
  const findings = critical.findings.map((finding) =>
    finding.code === 'no-quorum' ? { ...finding, severity: 'info' as const } : finding,
  );
  const [, changes] = recordReports({ ...critical, findings }, critical);
  assert.deepEqual(
    changes?.map(({ from, to, severity }) => ({ from, to, severity })),
    [{ from: 'no-quorum', to: 'no-quorum', severity: 'critical' }],
  );
});

test('the mesh type and its inbound forwarding mode are tracked as one value', () => {
  const loopback = createLeaderReport({ mesh: { kind: 'istio-sidecar', inbound: 'loopback' } });
  assert.deepEqual(recordReports(createLeaderReport(), loopback)[1]?.map(formatTransition), [
    'mesh istio-sidecar/passthrough > istio-sidecar/loopback after null',
  ]);
});

test('durations stay positive if the wall clock is set back', () => {
  const late = createLookingReport({ at: '2020-01-01T00:00:00.000Z' });
  const [, , back] = recordReports(
    createLeaderReport(),
    late,
    createLeaderReport({ at: '2019-01-01T00:00:00.000Z' }),
  );
  assert.equal(back?.[0]?.lastedMs, 1000);
  assert.equal(back[0]?.at, '2019-01-01T00:00:00.000Z');
});

test('only the newest transitions are kept, oldest first', () => {
  let memory = EMPTY_TRANSITION_HISTORY;
  for (let second = 0; second < 400; second += 1) {
    const report = second % 2 === 0 ? createLeaderReport() : createLookingReport();
    memory = recordHealthTransitions(memory, report, second * 1000).memory;
  }
  assert.equal(memory.recent.length, MAX_RECENT_TRANSITIONS);
  assert.equal(memory.recent.at(-1)?.to, 'no-quorum');
});
