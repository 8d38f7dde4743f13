import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildEnsembleView } from '../../src/agent/quorum/ensemble/view.ts';
import { renderMemberPageAccess } from '../../src/page/pod-commands.ts';
import type { PageState } from '../../src/page/view.ts';
import { buildEvidence, capturedReports } from '../agent/report/captured-ensemble.ts';
import { createEnsembleMember, createPageState, renderSection, STATES } from './states.ts';

const renderDiagram = (state: PageState): string => renderSection(state, 'picture');

/** Builds the page state of a follower with `--ask peers` from a capture. */
async function loadState(moment: string): Promise<PageState> {
  const [dead, own, leader] = await capturedReports(moment);
  assert.ok(dead && own && leader);
  return createPageState(own, { ensemble: buildEnsembleView(buildEvidence([own, dead, leader])) });
}

test('the leader is still marked if its probe does not respond', async () => {
  const [other, own, leader] = await capturedReports('none-basic/healthy');
  assert.ok(other && own && leader);
  const evidence = buildEvidence([own, other, leader]);
  const silent = { kind: 'timeout', reason: 'no answer' } as const;
  const answers = new Map(evidence.answers).set(leader.member.addresses[0] ?? '', silent);
  const text = renderDiagram(
    createPageState(own, { ensemble: buildEnsembleView({ ...evidence, answers }) }),
  );

  assert.equal(text.split('class="star"').length, 2);
  assert.match(text, /class="line up outbound"/);
});

test('the graph, matrix and diagram of a follower all show a dead voter', async () => {
  const state = await loadState('none-basic/follower-down-3s');
  assert.match(renderSection(state, 'graph'), /class="edge missing".*class="node absent"/s);
  assert.match(
    renderSection(state, 'ensemble'),
    /class="status missing">10\.96\.7\.10 – 10\.96\.8\.10</,
  );
  assert.match(renderDiagram(state), /class="peer absent"/);
  assert.doesNotMatch(renderDiagram(state), /needed/);
});

test('the graph of a healthy ensemble marks one leader and no fault', async () => {
  const state = await loadState('none-basic/healthy');
  const graph = renderSection(state, 'graph');
  assert.equal(graph.match(/★/g)?.length, 1);
  assert.deepEqual(graph.match(/(?<=class="edge )\w+/g)?.sort(), ['linked', 'linked', 'optional']);
  assert.doesNotMatch(renderSection(state, 'ensemble'), /faulty-links/);
});

test('the matrix requires --ask peers and names the end that sees a one-sided connection', () => {
  assert.equal(renderSection(STATES.leader, 'ensemble'), '');
  const { ensemble } = STATES.asked;
  const links = ensemble.links.map((link) => ({ ...link, need: 'needed' as const }));
  const html = renderSection(createPageState({}, { ensemble: { ...ensemble, links } }), 'ensemble');
  assert.equal(html.match(/<b class/g)?.length, 3 * 2 * ensemble.roles.length);
  assert.match(html, /"status one-sided">zk-0 – zk-1<\/span>[^<]*only by zk-0/);
});

test('port-forward commands contain the real pod and namespace, and only valid names', () => {
  for (const [name, pod, expected] of [
    ['zk-1.zk.prod.svc.cluster.local', null, '-n prod pod/zk-1'],
    ['zk-1.zk.prod', null, '-n prod pod/zk-1'],
    ['announce-1.prod.svc', 'redis-1', '-n prod pod/redis-1'],
    ['zk-1.zk', null, 'pod/zk-1'],
    ['10.0.0.1', 'zk-1', 'pod/zk-1'],
    ['10.0.0.1', null, undefined],
    ['10.0.0.1', 'zk; date', undefined],
  ] as const) {
    const [command] = renderMemberPageAccess(
      [{ ...createEnsembleMember(name, 'answered', 'leader'), pod }],
      4888,
    );
    assert.equal(command?.text.match(/port-forward (.*) :4888/)?.[1], expected);
  }
});

test('a member on a loopback address gets a link instead of a kubectl command', () => {
  const render = (name: string) =>
    renderMemberPageAccess(
      [{ ...createEnsembleMember(name, 'answered', 'leader'), pod: 'zk-3' }],
      4888,
    )[0]?.text ?? '';
  assert.match(render('127.0.0.13'), /href="\/\/127\.0\.0\.13:4888\/"/);
  assert.doesNotMatch(render('127.0.0.13'), /kubectl/);
  assert.doesNotMatch(render('127.example.com'), /href/);
});

test('the ports and the matrix agree whether an election connection is needed', async () => {
  for (const [moment, isNeeded] of [
    ['none-basic/follower-down-3s', false],
    ['none-basic/two-down-12', true],
  ] as const) {
    const reports = await capturedReports(moment);
    const running = reports.filter(({ role }) => role !== 'absent');
    assert.ok(running.length > 0, moment);
    for (const own of running) {
      const others = reports.filter((report) => report !== own);
      const ensemble = buildEnsembleView(buildEvidence([own, ...others]));
      const needs = ensemble.links
        .filter(({ role, between }) => role === 'election' && between.includes(own.member.name))
        .map(({ need }) => need === 'needed');
      const [, row = ''] = renderSection(createPageState(own, { ensemble }), 'ports').split(
        '<small>election',
      );
      assert.equal(row.includes('of 2 expected'), needs.every(Boolean), moment);
      assert.equal(row.includes('only in an election'), !isNeeded, moment);
    }
  }
});

test('the banner names the leader that only the server knows, but not without a quorum', () => {
  const server = {
    state: 'serving',
    reason: null,
    warning: null,
    role: null,
    leader: '10.96.8.12',
    clusterId: null,
  } as const;
  const render = (inQuorum: boolean) => {
    const asked = { ...STATES.leader.report.asked, server };
    return renderSection(createPageState({ role: 'member', inQuorum, asked }), 'verdict');
  };
  assert.match(render(true), /Leader: <strong>zk-2</);
  assert.doesNotMatch(render(false), /class="leader"/);
});

test('the banner names every leader of a split brain', () => {
  const { ensemble } = STATES.asked;
  const leaders = ensemble.members.slice(1).map(({ name }) => name);
  const state = { ...STATES.asked, ensemble: { ...ensemble, leaders } };
  assert.match(renderSection(state, 'verdict'), /Leaders: <strong>zk-1.+zk-2</);
});
