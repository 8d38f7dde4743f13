import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildEnsembleView } from '../../src/agent/quorum/ensemble/view.ts';
import type { PeerResponse } from '../../src/common/model/evidence.ts';
import {
  EMPTY_ENSEMBLE_HISTORY,
  MAX_CHANGES,
  recordEnsemble,
  restorePodNames,
} from '../../src/page/ensemble-history.ts';
import type { PageState } from '../../src/page/view.ts';
import {
  answered,
  buildEvidence,
  capturedReports,
  PODS,
} from '../agent/report/captured-ensemble.ts';
import { createPageState, renderSection, STATES } from './states.ts';

const SILENT: PeerResponse = { kind: 'timeout', reason: 'no answer' };

/** Builds the page of pod 1, whose members are configured by address and report names such as `zk-0`. */
async function loadState(moment: string, silentPod?: number): Promise<PageState> {
  const reports = (await capturedReports(`none-basic/${moment}`)).map((report, pod) => ({
    ...report,
    member: { ...report.member, name: `zk-${pod}` },
  }));
  const own = reports[1];
  assert.ok(own);
  const answers = new Map(
    reports.flatMap((report, pod) =>
      report === own
        ? []
        : [[PODS[pod] ?? '', pod === silentPod ? SILENT : answered(report)] as const],
    ),
  );
  return createPageState(own, {
    ensemble: buildEnsembleView({ ...buildEvidence([own]), answers }),
  });
}

/** Returns the last state with the history of all of them. */
function replay(...states: readonly PageState[]): PageState {
  const history = states.reduce(recordEnsemble, EMPTY_ENSEMBLE_HISTORY);
  const last = states.at(-1);
  assert.ok(last);
  return { ...last, history, ensemble: restorePodNames(last.ensemble, history) };
}

function listChanges(state: PageState): readonly string[] {
  const lines = renderSection(state, 'transitions').match(/<span title.*?<\/li>/g) ?? [];
  return lines.map((line) => line.replace(/<[^>]*>/g, '')).reverse();
}

test("a member's loss and return are listed, but an unchanged ensemble adds nothing", async () => {
  const moments = ['healthy', 'healthy', 'follower-down-3s', 'follower-down-3s', 'follower-back'];
  const states = await Promise.all(moments.map((moment) => loadState(moment)));
  assert.deepEqual(listChanges(replay(...states)), [
    'leader: unknown → zk-2',
    'zk-0 is absent',
    'zk-0 is back in the quorum',
  ]);
});

test('a new leader is listed', async () => {
  const changes = listChanges(replay(await loadState('healthy'), await loadState('leader-back')));
  assert.match(changes.at(-1) ?? '', /^leader: zk-2 → zk-[01]$/);
});

test('a follower that does not query its peers knows the last leader', () => {
  const banner = renderSection(replay(STATES.learner, STATES.looking), 'verdict');
  assert.match(banner, /Last known leader: <strong>zk-2</);
  assert.doesNotMatch(renderSection(replay(STATES.looking), 'verdict'), /class="leader"/);
});

test('a silent sidecar or a failed scan is no change of a member', async () => {
  const healthy = await loadState('healthy');
  const state = replay(healthy, await loadState('healthy', 0), healthy);
  assert.deepEqual(listChanges(state), ['leader: unknown → zk-2']);
  assert.equal(replay(STATES.leader, STATES.unknown, STATES.leader).history.changes.length, 1);
});

test('a member keeps its name when its sidecar falls silent', async () => {
  const silent = await loadState('follower-down-3s', 0);
  assert.doesNotMatch(renderSection(silent, 'graph'), />zk-0</);
  const state = replay(await loadState('healthy'), silent);
  assert.match(renderSection(state, 'graph'), />zk-0</);
  assert.match(renderSection(state, 'verdict'), /zk-0 \(10\.96\.8\.10\)/);
});

test('the history is bounded and forgets removed members', async () => {
  const pair = [await loadState('healthy'), await loadState('follower-down-3s')];
  const { history } = replay(
    ...Array.from({ length: MAX_CHANGES }, () => pair).flat(),
    STATES.leader,
  );
  assert.equal(history.changes.length, MAX_CHANGES);
  assert.deepEqual([history.pods.has(PODS[0]), history.states.has(PODS[0])], [false, false]);
});
