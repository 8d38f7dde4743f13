import assert from 'node:assert/strict';

import { test } from 'node:test';
import { buildEnsembleView } from '../../src/agent/quorum/ensemble/view.ts';
import { FINDING_CODES, type FindingCode } from '../../src/common/problems/findings.ts';
import { renderPage } from '../../src/page/render.ts';
import { addStatusesToTimeline, EMPTY_TIMELINE, MEMBER_STATUSES } from '../../src/page/timeline.ts';
import type { PageState } from '../../src/page/view.ts';
import { zookeeper } from '../../src/systems/zookeeper/profile.ts';
import { answered } from '../agent/report/captured-ensemble.ts';
import { HOSTILE, hostileState } from './hostile.ts';
import {
  createCheck,
  createFinding,
  createLeaderState,
  createLink,
  createPageState,
  createPort,
  NOW_MS,
  renderSection,
  STATES,
} from './states.ts';

const MAX_BYTES = 80 * 1024;

test('every page is one self-contained document under 80 KiB', () => {
  for (const [name, state] of Object.entries({
    ...STATES,
    nine: createLeaderState(9),
    many: createLeaderState(40),
  })) {
    const page = renderPage(state);
    assert.match(page, /^<!doctype html>\n<html lang="en"/, name);
    assert.doesNotMatch(
      page,
      /\b(src|srcset|data|poster)=|<link rel="stylesheet|@import|url\(/,
      name,
    );
    assert.doesNotMatch(page, /\s(style|on\w+)=/i, `${name}: inline style or handler`);
    assert.ok(Buffer.byteLength(page) < MAX_BYTES, `${name}: ${Buffer.byteLength(page)} bytes`);
  }
});

test("failing writes replace the ensemble's verdict, and link to the remedy", () => {
  assert.match(renderPage(STATES.leader), /Ensemble healthy/);
  const blocked = renderSection(STATES.writesBlocked, 'verdict');
  assert.match(blocked, /Writes are failing<\/strong> because .*#memory-full"/);
  assert.doesNotMatch(blocked, /Ensemble healthy/);

  const quorum = { ...STATES.leader.report.quorum, writesFailing: 'save-failed' } as const;
  const intermittent = renderSection(createPageState({ quorum }), 'verdict');
  assert.match(intermittent, /Writes keep failing<\/strong> because .*#save-failed"/);
});

test('only a finding that an election explains is called expected', () => {
  const isCalledExpected = (code: FindingCode) =>
    renderPage(createPageState({ findings: [createFinding(code, 'info')] })).includes(
      'expected during a start or an election',
    );
  assert.equal(isCalledExpected('no-quorum'), true);
  assert.equal(isCalledExpected('server-login-rejected'), false);
  assert.equal(isCalledExpected('server-status-incomplete'), false);
  assert.equal(isCalledExpected('unlisted-followers'), false);
});

test('hundreds of findings and connections still produce a page under 80 KiB', () => {
  const nine = createLeaderState(9).report;
  const crowded = createPageState({
    ...nine,
    findings: FINDING_CODES.map(({ code }) =>
      createFinding(code, 'critical', {
        evidence: Array(50).fill('ESTAB 0 0 10.0.0.1:1 10.0.0.2:2'),
      }),
    ),
    links: Array.from({ length: 500 }, (_, i) => createLink('election', 'inbound', i % 9)),
  });
  const bytes = Buffer.byteLength(renderPage(crowded));
  assert.ok(bytes < MAX_BYTES, `${bytes} bytes`);
});

test('nine constantly changing members produce a page under 160 KiB', () => {
  const own = createLeaderState(9).report;
  const names = [own.member.name, ...own.peers.map(({ name }) => name)];
  let timeline = EMPTY_TIMELINE;
  for (let column = 300; column >= 0; column -= 1) {
    const samples = names.map((name, row) => {
      const status = MEMBER_STATUSES[(column + row) % MEMBER_STATUSES.length] ?? 'unknown';
      return [name, { status, isLeader: column % 2 === 0 }] as const;
    });
    timeline = addStatusesToTimeline(timeline, new Map(samples), NOW_MS - column * 6_000);
  }
  const answers = new Map(
    own.peers.map(({ name }) => [name, answered({ ...own, role: 'learner' })]),
  );
  const evidence = { own, answers, profile: zookeeper, observers: new Set<string>() };
  const page = renderPage(
    createPageState(own, { ensemble: buildEnsembleView(evidence), timeline }),
  );
  assert.ok(Buffer.byteLength(page) < 2 * MAX_BYTES, `${Buffer.byteLength(page)} bytes`);
});

test('untrusted text cannot become markup', () => {
  const page = renderPage(hostileState);
  assert.ok(!page.includes(HOSTILE));
  assert.doesNotMatch(page, /<img|<\/script>.*<\/script>|alert\(1\)<\/script>/s, 'markup');
  assert.equal(page.match(/<script/g)?.length, 1);
  assert.equal(page.match(/<\/style>/g)?.length, 1);
  assert.doesNotMatch(page, /[\p{Cf}\p{Cs}\r]/u);
  assert.match(page, /\\u\{202e\}/);
});

test('the title shows the verdict and the member', () => {
  assert.match(renderPage(STATES.leader), /<title>✓ healthy · zk-0</);
  assert.match(renderPage(STATES.broken), /<title>✗ broken · zk-0</);
});

test('a finding shows evidence, cause, remedy and its section of the runbook', () => {
  const findings = renderSection(STATES.broken, 'findings');
  for (const text of ['Istiod is older', 'Upgrade Istiod', 'AttemptFails rose by 14']) {
    assert.ok(findings.includes(text), text);
  }
  assert.ok(
    findings.includes('href="https://example.org/quorum-probe/RUNBOOK.md#mesh-loopback-delivery"'),
  );
});

test('the page does not claim health if the sidecar cannot read the sockets', () => {
  assert.doesNotMatch(renderPage(STATES.unknown), /found no problem/);
  assert.match(renderPage(STATES.leader), /found no problem/);
});

test('an unknown quorum is distinguished from unreadable sockets', () => {
  const checks = STATES.leader.report.checks.map((one) =>
    one.name === 'majority'
      ? createCheck('majority', 'unknown', 'the size is not known: set members')
      : one,
  );
  const quorum = { size: null, majority: null, votes: 3, margin: null };
  const state = createPageState({
    verdict: 'unknown',
    inQuorum: null,
    ready: false,
    checks,
    quorum,
  });
  const [verdict, findings] = [renderSection(state, 'verdict'), renderSection(state, 'findings')];
  assert.match(verdict, /the sockets do not show whether there is a quorum/);
  assert.match(verdict, /The size is not known: set members\./);
  assert.doesNotMatch(`${verdict}${findings}`, /cannot read the sockets/);
});

test('the port table omits unused alternative ports', () => {
  const tls = { ...createPort('client'), port: 2281 };
  const drawn = (first: boolean, second: boolean) => {
    const ports = [
      createPort('client', first ? {} : { listener: null }),
      second ? tls : { ...tls, listener: null },
    ];
    const html = renderSection(createPageState({ ports }), 'ports');
    return [2181, 2281].filter((number) => html.includes(`${number}<small>client`));
  };
  assert.deepEqual(
    [drawn(true, false), drawn(false, true), drawn(true, true), drawn(false, false)],
    [[2181], [2281], [2181, 2281], [2181]],
  );
});

test('a truncated list of peers keeps those with a problem', () => {
  const { report } = createLeaderState(19);
  const peers = report.peers.map((peer, i) =>
    i === 17 ? { ...peer, status: 'missing' as const } : peer,
  );
  const html = renderSection(createPageState({ ...report, peers }), 'picture');
  assert.match(html, /3 more in the <a href="api\/v1\/report">report/);
  assert.match(html, /title="zk-18\.zk-headless[^"]*">zk-18<[\s\S]*?missing/);
});

test("the ensemble's verdict is shown if it is known", () => {
  const verdict = (state: PageState) => renderSection(state, 'verdict');
  assert.match(verdict(STATES.leader), /Ensemble healthy<\/strong> 3 of 3 voters in quorum; /);
  assert.doesNotMatch(verdict(STATES.learner), /Ensemble/);
  assert.match(verdict(STATES.asked), /Ensemble degraded<\/strong> /);
});

test('an unknown verdict of the ensemble is shown if the voters are unknown', () => {
  const { report } = STATES.learner;
  const state = createPageState({ ...report, quorum: { ...report.quorum, votersAssumed: true } });
  assert.match(renderSection(state, 'verdict'), /Ensemble unknown/);
});

test('the page shows no failure before the first scan', () => {
  const page = renderPage(STATES.starting);
  assert.match(page, /<title>◔ starting · zk-0</);
  assert.match(page, /The first socket scan has not finished yet/);
  assert.doesNotMatch(page, /not listening|unknown proxy|class="(?:port|finding|peer)/);
});

test('symptoms are listed under the main finding', () => {
  const findings = renderSection(STATES.broken, 'findings');
  assert.equal(findings.split('<article').length, 2);
  assert.match(findings, /class="symptoms".*<li><a [^>]*>no-quorum<\/a>/);
});

test('a broken member shows its cause and remedy even while the finding is informational', () => {
  for (const code of ['no-quorum', 'peer-port-closed'] as const) {
    const state = createPageState({
      ...STATES.looking.report,
      findings: [createFinding(code, 'info')],
    });
    assert.match(renderSection(state, 'verdict'), /class="verdict broken"/);
    assert.match(renderSection(state, 'findings'), /A cause\..*A remedy\./s);
    assert.doesNotMatch(renderSection(state, 'findings'), /<details|no problem|Nothing is wrong/);
  }
});

test('the findings and the port table directly follow the verdict', () => {
  const ids = renderPage(STATES.broken).match(/(?<=<section id=")\w+/g);
  assert.deepEqual(ids?.slice(0, 3), ['verdict', 'findings', 'ports']);
});

test('the port table shows listeners, connections, queues and strict mutual TLS', () => {
  const html = renderSection(STATES.hung, 'ports');
  assert.match(html, /10\.96\.8\.10:2888.*?2 in, 0 out.*?"status warn">8\.4 KiB/);
  assert.doesNotMatch(html, /mTLS/);
  assert.equal(renderSection(STATES.mesh, 'ports').match(/mTLS/g)?.length, 2);
});

test('the tables list every peer and connection', () => {
  const { peers, links } = STATES.stalled.report;
  const html = renderSection(STATES.stalled, 'tables');
  assert.equal(html.match(/scope="row"/g)?.length, peers.length + links.length);
  assert.match(html, /stalled for 12 s.*?468 B/);
});

test('a command in a remedy names this pod and has a copy button', () => {
  const findings = [
    createFinding('no-quorum', 'critical', { remedy: 'Run `kubectl exec POD -- id`.' }),
  ];
  assert.match(
    renderSection(createPageState({ findings }), 'findings'),
    /<code>kubectl exec -n prod zk-0 -- id<\/code> <button/,
  );
});

test("the page shows a syncing voter and the server's status", () => {
  const { report } = STATES.learner;
  const state = createPageState({
    role: 'learner',
    verdict: 'broken',
    ready: false,
    inQuorum: false,
    quorum: { ...report.quorum, fault: 'syncing' },
    asked: {
      ...report.asked,
      server: {
        state: 'not-serving',
        reason: 'a reason',
        warning: null,
        role: null,
        leader: null,
        clusterId: null,
      },
    },
  });
  assert.match(renderSection(state, 'verdict'), /<h1>Syncing/);
  assert.match(renderSection(state, 'graph'), /class="node syncing self".*not serving.*a reason/s);
});

test('the card of a member that is out of the quorum never has the badge "info"', () => {
  const electing = Object.values(STATES).filter(
    ({ report }) => report.verdict === 'broken' && report.findings[0]?.severity === 'info',
  );
  assert.ok(electing.length > 0);
  for (const state of electing) {
    const card = /<article class="finding">.*?<\/article>/s.exec(renderPage(state))?.[0] ?? '';
    assert.match(card, /expected during a start or an election/);
    assert.doesNotMatch(card, /badge info/);
  }
});

test("the leader's duration continues while followers fail and return", () => {
  const change = (kind: 'role' | 'verdict', from: string, to: string, ageMs: number) => ({
    at: new Date(NOW_MS - ageMs).toISOString(),
    kind,
    from,
    to,
    lastedMs: null,
    detail: '',
  });
  const renderAfter = (verdict: string) =>
    renderPage({
      ...STATES.leader,
      transitions: [
        change('role', 'looking', 'leader', 600_000),
        change('verdict', 'healthy', verdict, 60_000),
        change('verdict', verdict, 'healthy', 5_000),
      ],
    });
  assert.match(renderAfter('degraded'), /Leading the quorum <small>for 10 min/);
  assert.match(renderAfter('broken'), /Leading the quorum <small>for 5(?:\.0)? s/);
});

test('the header names no system until one is recognized', () => {
  const { leader } = STATES;
  assert.match(renderPage(leader), /Apache ZooKeeper · quorum-probe/);
  const report = { ...leader.report, profile: 'unknown' };
  assert.doesNotMatch(renderPage({ ...leader, report }), /Apache ZooKeeper/);
});

test('a follower that knows no other member names its leader, and counts only a lower bound', () => {
  const { report: named, profile } = STATES.learner;
  const report = {
    ...named,
    peers: [],
    links: [createLink('quorum', 'outbound', null, { peer: '10.9.8.7' })],
    ensemble: { ...named.ensemble, size: 3, inQuorum: 2, voters: [] },
  };
  const ensemble = buildEnsembleView({ own: report, answers: null, profile, observers: new Set() });
  const page = renderPage({ ...STATES.learner, report, ensemble });
  assert.match(page, /Leader: <strong>10\.9\.8\.7</);
  assert.match(page, /Working<\/dt><dd>at least 2</);
});
