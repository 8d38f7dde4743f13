// Compares the README's examples with what the sidecar reports for captures of a real ZooKeeper.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as z from 'zod';
import { readPage } from '../../deploy/generate/docs/blocks.ts';
import type { Report } from '../../src/common/model/report.ts';
import { createFakeView } from '../agent/http/sample-report.ts';
import { serve } from '../agent/http/test-server.ts';
import { capturedReports } from '../agent/report/captured-ensemble.ts';
import {
  readCurlExamples,
  readInstallCommands,
  readPastedStatefulSet,
  readPortForwardCommand,
  readRemovalCommands,
} from '../extended/cluster/harness/manual.ts';

async function loadFirstPod(moment: 'healthy' | 'two-down-12'): Promise<Report> {
  const [report] = await capturedReports(`none-basic/${moment}`);
  assert.ok(report !== undefined);
  return report;
}

const health = z.looseObject({ checks: z.array(z.looseObject({ name: z.string() })) });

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
  assert.equal(examples.length, 3);
  for (const { command, output } of examples) {
    const [, path, pattern = ''] =
      /^curl -s '?localhost:4888([^\s']+)'?(?: \| grep -E '(.+)')?$/.exec(command) ?? [];
    assert.ok(path !== undefined, command);
    const { body } = await get(path, { accept: '*/*' });
    if (output.startsWith('{')) {
      const [printed, served] = [health.parse(JSON.parse(output)), health.parse(JSON.parse(body))];
      const names = printed.checks.map(({ name }) => name);
      const checks = served.checks.filter(({ name }) => names.includes(name));
      assert.deepEqual(printed, { ...served, checks });
    } else {
      const lines = body.split('\n').filter((line) => new RegExp(pattern).test(line));
      assert.equal(output, lines.join('\n'));
    }
  }
});

test("the metric in the README's alert is 0 only without a quorum", async (t) => {
  const [, metric] = /^ +expr: .*?\b(quorum_probe_in_quorum)\b/ms.exec(readPage('README.md')) ?? [];
  for (const [moment, value] of [
    ['healthy', 1],
    ['two-down-12', 0],
  ] as const) {
    const { get } = await serve(t, createFakeView(await loadFirstPod(moment)));
    assert.ok((await get('/metrics')).body.includes(`\n${metric} ${value}\n`), moment);
  }
});

test('the cluster tests find the commands that install, reach and remove the sidecar', () => {
  for (const [lines, expected] of [
    [readInstallCommands(), /inject statefulset\.yaml .*--image /],
    [readRemovalCommands(), /inject --remove /],
  ] as const) {
    const commands = lines.map((line) => /quorum-probe (\w+)/.exec(line)?.[1]);
    assert.deepEqual(commands, ['inject', 'rollout']);
    assert.match(lines.join('\n'), expected);
  }
  assert.equal(readPortForwardCommand(), 'kubectl port-forward zookeeper-0 4888');
});

test("the README's first manifest has at most 15 lines and no probe", () => {
  const [, fields = ''] = readPastedStatefulSet('monitoring').split(/^(?=spec:)/m);
  assert.ok(fields.trimEnd().split('\n').length <= 15, fields);
  assert.match(fields, /containerPort: 4888.*resources:/s);
  assert.doesNotMatch(fields, /Probe:/);
});

test('the sidecar serves every metric that the README names', async (t) => {
  const { get } = await serve(t, createFakeView(await loadFirstPod('healthy')));
  const { body } = await get('/metrics');
  const names = readPage('README.md').match(/\bquorum_probe_\w+/g);
  assert.ok(names !== null);
  for (const name of names) assert.ok(body.includes(`# TYPE ${name} `), name);
});
