import assert from 'node:assert/strict';
import { test } from 'node:test';
import { stripVTControlCharacters } from 'node:util';
import { buildEnsembleView } from '../../../src/agent/quorum/ensemble/view.ts';
import {
  chooseHeadlineLeaders,
  formatEnsembleTable,
} from '../../../src/cli/shared/ensemble-table.ts';
import { cassandra } from '../../../src/systems/cassandra/profile.ts';
import { elasticsearch } from '../../../src/systems/elasticsearch/profile.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { createLeaderReport } from '../../agent/http/sample-report.ts';
import { scanOnce } from '../../agent/quorum/scans.ts';
import {
  buildDocument,
  buildEvidence,
  capturedDocument,
  capturedReports,
} from '../../agent/report/captured-ensemble.ts';

const PLAIN = { colour: false, width: 100 };

test('a healthy ensemble is printed with its members and matrices', async () => {
  assert.equal(
    formatEnsembleTable(await capturedDocument('none-basic/healthy'), PLAIN),
    `HEALTHY  3 of 3 voters in quorum; can tolerate one failure
10.96.7.10 is the leader; received reports from 3 of 3 members

MEMBER      ROLE      QUORUM  READY  PROBE
10.96.6.11  follower  in      yes    1.5 ms
10.96.7.10  leader    in      yes    1.5 ms
pod *       follower  in      yes    this one

QUORUM      10.96.6.11  10.96.7.10  pod
10.96.6.11  .           up          -
10.96.7.10  up          .           up
pod         -           up          .

ELECTION    10.96.6.11  10.96.7.10  pod
10.96.6.11  .           up          up
10.96.7.10  up          .           up
pod         up          up          .

Each row shows that member's connections to the members in the columns. up: connected. missing:
required but absent. troubled: stalled, opening or closing. one-sided: only one end sees it. -: not
needed. ?: unknown. *: this member.
`,
  );
});

test('a one-sided connection is marked in both cells and explained below', async () => {
  const [own, learner, leader] = await capturedReports('none-basic/healthy');
  assert.ok(own && learner && leader);
  const forgetful = { ...leader, links: leader.links.filter(({ peer }) => peer !== '10.96.6.11') };
  const text = formatEnsembleTable(buildDocument(buildEvidence([own, learner, forgetful])), PLAIN);
  assert.match(text, /^10\.96\.6\.11 +\. +one-sided +-$/m);
  assert.match(text, /^10\.96\.7\.10 +one-sided +\. +up$/m);
  assert.match(
    text,
    /^! quorum: 10\.96\.6\.11 sees a connection to 10\.96\.7\.10 that 10\.96\.7\.10 does not see$/m,
  );
});

test('a member whose sidecar did not respond shows only the error', async () => {
  const [own] = await capturedReports('none-basic/healthy');
  assert.ok(own);
  const view = buildDocument({
    own,
    answers: new Map([['10.96.6.11', { kind: 'timeout', reason: 'no answer' }]]),
    profile: zookeeper,
    observers: new Set(),
  });
  const text = formatEnsembleTable(view, PLAIN);
  assert.match(text, /^no leader found; received reports from 1 of 3 members$/m);
  assert.match(text, /^10\.96\.6\.11 +\? +\? +\? +timeout$/m);
  assert.match(text, /^10\.96\.7\.10 +\? +\? +\? +not-asked$/m);
});

test('colour is optional and does not affect the alignment', async () => {
  const view = await capturedDocument('passthrough-basic/healthy');
  const plain = formatEnsembleTable(view, PLAIN);
  const coloured = formatEnsembleTable(view, { ...PLAIN, colour: true });
  assert.ok(!plain.includes('\u001b'));
  assert.ok(coloured.includes('\u001b[32mup\u001b[0m'));
  assert.equal(stripVTControlCharacters(coloured), plain);
});

test('control characters in a name do not reach the terminal', async () => {
  const own = createLeaderReport({
    peers: [
      {
        name: '\u001b[2J\u0007evil\n',
        addresses: [],
        status: 'linked',
        reach: 'unknown',
        vitals: null,
      },
    ],
  });
  const text = formatEnsembleTable(
    buildDocument({ own, answers: new Map(), profile: zookeeper, observers: new Set() }),
    PLAIN,
  );
  assert.ok([...text].every((character) => character === '\n' || character >= ' '));
  assert.match(text, /\?\[2J\?evil /);
});

for (const [profile, leads, expected] of [
  [cassandra, false, /^received reports/m],
  [elasticsearch, false, /^received reports/m],
  [elasticsearch, true, /^pod is the leader; received reports/m],
  [zookeeper, false, /^no leader found; received reports/m],
] as const) {
  test(`the headline suits ${profile.name} if ${leads ? 'a' : 'no'} server says that it leads`, () => {
    const report = scanOnce([], { profile });
    const own = { ...report, quorum: { ...report.quorum, ...(leads && { leads }) } };
    const evidence = { own, answers: null, profile, observers: new Set<string>() };
    const leaders = chooseHeadlineLeaders(buildEnsembleView(evidence), profile.quorum);
    assert.match(formatEnsembleTable(buildDocument(evidence), PLAIN, leaders), expected);
  });
}
