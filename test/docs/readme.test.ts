// Compares the README's examples with what the sidecar reports for captures of a real ZooKeeper.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readPage } from '../../deploy/generate/docs/blocks.ts';
import type { Report } from '../../src/common/model/report.ts';
import { createFakeView } from '../agent/http/sample-report.ts';
import { serve } from '../agent/http/test-server.ts';
import { capturedReports } from '../agent/report/captured-ensemble.ts';
import {
  readAlertRuleFile,
  readCodeBlocks,
  readCurlExamples,
} from '../extended/cluster/harness/manual.ts';

async function loadFirstPod(moment: 'healthy' | 'two-down-12'): Promise<Report> {
  const [report] = await capturedReports(`none-basic/${moment}`);
  assert.ok(report !== undefined);
  return report;
}

test("the README's table shows a real follower with and without a quorum", async () => {
  const [follower, alone] = [await loadFirstPod('healthy'), await loadFirstPod('two-down-12')];
  assert.deepEqual([follower.role, follower.ready, alone.ready], ['learner', true, false]);
  const rows = readPage('README.md').matchAll(/^\| (\d{4}) \| [^|]+ \|(.*)$/gm);
  const printed = [...rows].map(([, port, cells = '']) =>
    [port, ...(cells.match(/\d+/g) ?? [])].map(Number),
  );
  const expected = [2181, 2888, 3888].map((port) => [
    port,
    ...[follower, alone].flatMap(({ ports }) => {
      const states = ports.find((one) => one.port === port)?.states;
      return [states?.['listen'], states?.['established']];
    }),
  ]);
  assert.deepEqual(printed, expected);
});

test("the README's curl commands print what it shows", async (t) => {
  const { get } = await serve(t, createFakeView(await loadFirstPod('healthy')));
  const examples = readCurlExamples();
  assert.equal(examples.length, 2);
  for (const { command, output } of examples) {
    const [, path, pattern = ''] =
      /^curl -s '?localhost:4888([^\s']+)'?(?: \| grep -E '(.+)')?$/.exec(command) ?? [];
    assert.ok(path !== undefined, command);
    const { body } = await get(path, { accept: '*/*' });
    const lines = body
      .trimEnd()
      .split('\n')
      .filter((line) => new RegExp(pattern).test(line));
    assert.equal(output, lines.join('\n'));
  }
});

test("the metric in the README's alert is 0 only without a quorum", async (t) => {
  const [, metric] = /^ +expr: .*?\b(quorum_probe_in_quorum)\b/ms.exec(readAlertRuleFile()) ?? [];
  for (const [moment, value] of [
    ['healthy', 1],
    ['two-down-12', 0],
  ] as const) {
    const { get } = await serve(t, createFakeView(await loadFirstPod(moment)));
    assert.ok((await get('/metrics')).body.includes(`\n${metric} ${value}\n`), moment);
  }
});

test("the README's first manifest has at most 15 lines and no probe, and the server is first", () => {
  const [fields = ''] = readCodeBlocks('1. Add a monitoring container', 'yaml');
  assert.ok(fields.split('\n').length <= 15, fields);
  assert.match(fields, /containers:\s+- name: zookeeper .*containerPort: 4888.*resources:/s);
  assert.doesNotMatch(fields, /Probe:/);
});

test('the sidecar serves every metric that the README and its rules name', async (t) => {
  const { get } = await serve(t, createFakeView(await loadFirstPod('healthy')));
  const { body } = await get('/metrics');
  const names = (readPage('README.md') + readAlertRuleFile()).match(/\bquorum_probe_\w+/g);
  assert.ok(names !== null);
  for (const name of names) assert.ok(body.includes(`# TYPE ${name} `), name);
});
