import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { renderPage } from '../../../src/http/page/render.ts';
import {
  COLUMN_MS,
  NO_TIMELINE,
  rememberStandings,
  STAGES,
} from '../../../src/http/page/timeline.ts';
import type { PageState } from '../../../src/http/page/view.ts';
import { FINDING_CODES } from '../../../src/model/findings.ts';
import { zookeeper } from '../../../src/profiles/zookeeper.ts';
import { buildEnsembleView } from '../../../src/quorum/ensemble/view.ts';
import { answered } from '../../report/captured-ensemble.ts';
import { HOSTILE, hostileState } from './hostile.ts';
import {
  createCheck,
  createFinding,
  createLeaderState,
  createPageState,
  link,
  NOW_MS,
  port,
  renderSection,
  STATES,
} from './states.ts';

const MOST_BYTES = 60 * 1024;
const SCRIPT = readFileSync(new URL('../../../src/http/page/live.js', import.meta.url), 'utf8');

test('every state’s page is one document under 60 KiB that loads nothing', () => {
  for (const [name, state] of Object.entries({
    ...STATES,
    nine: createLeaderState(9),
    many: createLeaderState(40),
  })) {
    const page = renderPage(state, SCRIPT);
    assert.match(page, /^<!doctype html>\n<html lang="en"/, name);
    assert.doesNotMatch(
      page,
      /\b(src|srcset|data|poster)=|<link rel="stylesheet|@import|url\(/i,
      name,
    );
    assert.doesNotMatch(page, /\s(style|on\w+)=/i, `${name}: inline style or handler`);
    assert.ok(Buffer.byteLength(page) < MOST_BYTES, `${name}: ${Buffer.byteLength(page)} bytes`);
  }
});

test('a report with more of everything than fits still makes a page under 60 KiB', () => {
  const nine = createLeaderState(9).report;
  const crowded = createPageState({
    ...nine,
    findings: FINDING_CODES.map(({ code }) =>
      createFinding(code, 'critical', {
        evidence: Array(50).fill('ESTAB 0 0 10.0.0.1:1 10.0.0.2:2'),
      }),
    ),
    links: Array.from({ length: 500 }, (_, i) => link('election', 'inbound', i % 9)),
  });
  const bytes = Buffer.byteLength(renderPage(crowded, SCRIPT));
  assert.ok(bytes < MOST_BYTES, `${bytes} bytes`);
});

test('nine members that are asked and never stand still make a page under 120 KiB', () => {
  const own = createLeaderState(9).report;
  const names = [own.member.name, ...own.peers.map(({ name }) => name)];
  let timeline = NO_TIMELINE;
  for (let column = 300; column >= 0; column -= 1) {
    const standings = names.map((name, row) => {
      const stage = STAGES[(column + row) % STAGES.length] ?? 'unknown';
      return [name, { stage, leads: column % 2 === 0 }] as const;
    });
    timeline = rememberStandings(timeline, new Map(standings), NOW_MS - column * COLUMN_MS);
  }
  const answers = new Map(
    own.peers.map(({ name }) => [name, answered({ ...own, role: 'learner' })]),
  );
  const evidence = { own, answers, profile: zookeeper, observers: new Set<string>() };
  const page = renderPage(
    createPageState(own, { ensemble: buildEnsembleView(evidence), timeline }),
    SCRIPT,
  );
  assert.ok(Buffer.byteLength(page) < 2 * MOST_BYTES, `${Buffer.byteLength(page)} bytes`);
});

test('no text from outside can become markup', () => {
  const page = renderPage(hostileState, SCRIPT);
  assert.ok(!page.includes(HOSTILE));
  assert.doesNotMatch(page, /<img|<\/script>.*<\/script>|alert\(1\)<\/script>/s, 'markup');
  assert.equal(page.match(/<script/g)?.length, 1);
  assert.equal(page.match(/<\/style>/g)?.length, 1);
  assert.doesNotMatch(page, /[\p{Cf}\p{Cs}\r]/u);
  assert.match(page, /\\u\{202e\}/, 'what does not show is spelled out');
});

test('the title tells verdict and member', () => {
  assert.match(renderPage(STATES.leader, ''), /<title>✓ healthy · zk-0</);
  assert.match(renderPage(STATES.broken, ''), /<title>✗ broken · zk-0</);
});

test('a finding shows evidence, cause, remedy and its section of the runbook', () => {
  const findings = renderSection(STATES.broken, 'findings');
  for (const text of ['STATIC 127.0.0.1', 'quorumListenOnAllIPs=true', 'AttemptFails +14']) {
    assert.ok(findings.includes(text), text);
  }
  assert.ok(
    findings.includes('href="https://example.org/quorum-probe/RUNBOOK.md#mesh-loopback-delivery"'),
  );
});

test('the page never says that nothing is wrong when it could not look', () => {
  assert.doesNotMatch(renderPage(STATES.unknown, SCRIPT), /Nothing is wrong/);
  assert.match(renderPage(STATES.leader, SCRIPT), /Nothing is wrong/);
});

test('a member whose sockets are seen and leave the quorum open is not said to be out of sight', () => {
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
  assert.doesNotMatch(`${verdict}${findings}`, /cannot see the sockets/);
});

test('the padlock stands where mTLS is strict and nowhere else', () => {
  const locks = (state: typeof STATES.mesh) =>
    renderSection(state, 'picture').split('class="lock"').length;
  assert.equal(locks(STATES.leader), 1);
  assert.equal(locks(STATES.mesh), 1 + 2);
});

test('of ports that serve one role, only those that listen are drawn', () => {
  const tls = { ...port('client'), port: 2281 };
  const drawn = (first: boolean, second: boolean) => {
    const ports = [
      port('client', first ? {} : { listener: null }),
      second ? tls : { ...tls, listener: null },
    ];
    const picture = renderSection(createPageState({ ports }), 'picture');
    return [2181, 2281].filter((number) => picture.includes(`client ${number}`));
  };
  assert.deepEqual(
    [drawn(true, false), drawn(false, true), drawn(true, true), drawn(false, false)],
    [[2181], [2281], [2181, 2281], [2181]],
  );
});

test('more peers than fit are counted, those in trouble drawn first', () => {
  const { report } = createLeaderState(19);
  const peers = report.peers.map((peer, i) =>
    i === 17 ? { ...peer, status: 'missing' as const } : peer,
  );
  const picture = renderSection(createPageState({ ...report, peers }), 'picture');
  assert.match(picture, /3 more in the <a href="api\/v1\/report">report/);
  assert.match(picture, /title="zk-18\.zk-headless[^"]*">zk-18<[\s\S]*?missing/);
});

test('links that do not work are shown only when members were asked, each with the end that has it', () => {
  assert.doesNotMatch(renderSection(STATES.leader, 'picture'), /Links that do not work/);
  const { ensemble } = STATES.asked;
  const links = ensemble.links.map((one) => ({ ...one, need: 'needed' as const }));
  const picture = renderSection(
    createPageState({}, { ensemble: { ...ensemble, links } }),
    'picture',
  );
  assert.match(picture, /zk-1 – zk-2<\/strong> quorum missing</);
  assert.match(picture, /zk-0 – zk-1<\/strong> election one-sided: only zk-0 has it</);
});

test('the state of the ensemble stands above the member’s own, where it is known', () => {
  const verdict = (state: PageState) => renderSection(state, 'verdict');
  assert.match(verdict(STATES.leader), /Ensemble healthy<\/strong> 3 of 3 voters in quorum; /);
  assert.doesNotMatch(verdict(STATES.learner), /Ensemble/, 'what was never asked is no news');
  assert.match(verdict(STATES.asked), /Ensemble degraded<\/strong> /);
});

test('a probe that has not looked yet shows a start and no failure', () => {
  const page = renderPage(STATES.starting, '');
  assert.match(page, /<title>◔ starting · zk-0</);
  assert.match(page, /The first scan is under way/);
  assert.doesNotMatch(page, /not listening|unknown proxy|class="(?:port|finding|peer)/);
});

test('an election among members that reach each other is a state and no failure', () => {
  const verdict = renderSection(STATES.electing, 'verdict');
  assert.match(verdict, /class="verdict settling"[\s\S]*>electing<[\s\S]*Electing a leader/);
  assert.doesNotMatch(verdict, /broken/);
});

test('what follows from a cause stands under it', () => {
  const findings = renderSection(STATES.broken, 'findings');
  assert.equal(findings.split('<article').length, 2);
  assert.match(findings, /for the same reason:<\/p><ul class="also"><li><a [^>]*>no-quorum<\/a>/);
});
