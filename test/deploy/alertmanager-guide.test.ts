/** Follows the guide's steps for Alertmanager, from the default configuration of kube-prometheus-stack. */
import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { parse, stringify } from 'yaml';
import * as z from 'zod';
import { readCodeBlocks, readSection } from '../extended/cluster/harness/manual.ts';
import { eventually } from '../support/eventually.ts';
import { freePort } from '../support/free-port.ts';
import { startProgram } from '../support/programs.ts';
import { skipWithout, toolPath } from '../support/tools.ts';
import { deployFolder } from './render.ts';

const skip = skipWithout('prometheus-alertmanager');
const SECTION = 'Route the alerts';

/** The chart sends everything to a receiver that discards it, and lets alerts inhibit their milder variants. */
const CHART_DEFAULTS = {
  route: {
    receiver: 'null',
    group_by: ['namespace'],
    routes: [{ receiver: 'null', matchers: ['alertname="Watchdog"'] }],
  },
  receivers: [{ name: 'null' }],
  inhibit_rules: [
    {
      source_matchers: ['severity="critical"'],
      target_matchers: ['severity=~"warning|info"'],
      equal: ['namespace', 'alertname'],
    },
  ],
};

const routesSchema = z.array(z.looseObject({ receiver: z.string() }));
const receiversSchema = z.array(z.looseObject({ name: z.string() }));
const shippedSchema = z.object({
  route: z.object({ routes: routesSchema }),
  inhibit_rules: z.array(z.unknown()),
});

function followGuide() {
  const [receivers, pageRoutes] = z
    .tuple([receiversSchema, routesSchema])
    .parse(readCodeBlocks(SECTION, 'yaml').map((block) => parse(block)));
  const [, file = '', receiver] =
    /\]\((\S+)\), add the child route for `(\w+)` to `route\.routes`, and the `inhibit_rules`/.exec(
      readSection(SECTION),
    ) ?? assert.fail('the guide has no step that copies from the shipped configuration');
  const shipped = shippedSchema.parse(parse(readFileSync(join(deployFolder, file), 'utf8')));
  const copiedRoutes = shipped.route.routes.filter((route) => route.receiver === receiver);
  const { route } = CHART_DEFAULTS;
  return {
    route: { ...route, routes: [...pageRoutes, ...route.routes, ...copiedRoutes] },
    receivers: [...CHART_DEFAULTS.receivers, ...receivers],
    inhibit_rules: [...CHART_DEFAULTS.inhibit_rules, ...shipped.inhibit_rules],
  };
}

function createConfigFile(t: TestContext, config: object): string {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-alertmanager-'));
  t.after(() => rmSync(folder, { recursive: true }));
  const file = join(folder, 'alertmanager.yaml');
  writeFileSync(file, stringify(config));
  return file;
}

/** Runs a script in which `kubectl exec` runs its command here. Debian ships amtool beside Alertmanager. */
function runScript(script: string) {
  const functions = [
    `amtool() { '${join(dirname(toolPath('prometheus-alertmanager')), 'amtool')}' "$@"; }`,
    'kubectl() { while [ $# -gt 0 ] && [ "$1" != -- ]; do shift; done; shift; "$@"; }',
  ];
  return spawnSync('bash', ['-c', [...functions, script].join('\n')], { encoding: 'utf8' });
}

test("amtool accepts the guide's configuration, which routes only our alerts", { skip }, (t) => {
  const file = createConfigFile(t, followGuide());
  const { status, stdout, stderr } = runScript(`amtool check-config ${file}`);
  assert.equal(status, 0, stdout + stderr);
  for (const [labels, receiver] of [
    ['alertname=QuorumLost severity=critical', 'pages'],
    ['alertname=QuorumMemberOut severity=warning', 'tickets'],
    ['alertname=Watchdog severity=none', 'null'],
    ['alertname=KubeAPIDown severity=critical', 'null'],
  ]) {
    const routed = runScript(`amtool config routes test --config.file=${file} ${labels}`);
    assert.equal(routed.stdout.trim(), receiver, labels);
  }
});

test("the guide's check passes only if Alertmanager sends pages by our route", {
  skip,
}, async (t) => {
  const file = createConfigFile(t, CHART_DEFAULTS);
  const address = `127.0.0.1:${await freePort()}`;
  const alertmanager = startProgram([
    toolPath('prometheus-alertmanager'),
    `--config.file=${file}`,
    `--storage.path=${join(dirname(file), 'data')}`,
    `--web.listen-address=${address}`,
    '--cluster.listen-address=',
    '--log.level=error',
  ]);
  const check = readCodeBlocks(SECTION, 'sh').find((block) => block.includes('amtool'));
  const loadAndCheck = async (config: object) => {
    writeFileSync(file, stringify(config));
    const { ok } = await fetch(`http://${address}/-/reload`, { method: 'POST' });
    const { status, stderr } = runScript(check?.replace('localhost:9093', address) ?? '');
    assert.equal(stderr, '');
    return { isLoaded: ok, isConfirmed: status === 0 };
  };
  try {
    assert.match(check ?? '', /localhost:9093/);
    await eventually({
      what: 'Alertmanager is ready',
      withinMs: 60_000,
      check: async () => (await fetch(`http://${address}/-/ready`)).ok || null,
    });
    const complete = followGuide();
    const { route, receivers } = complete;
    const withoutTickets = receivers.filter(({ name }) => name !== 'tickets');
    assert.deepEqual(await loadAndCheck({ ...complete, receivers: withoutTickets }), {
      isLoaded: false,
      isConfirmed: false,
    });
    // An earlier route of the user takes the pages, and groups them in its own way.
    const routes = [{ receiver: 'pages', matchers: ['severity="critical"'] }, ...route.routes];
    assert.deepEqual(await loadAndCheck({ ...complete, route: { ...route, routes } }), {
      isLoaded: true,
      isConfirmed: false,
    });
    assert.deepEqual(await loadAndCheck(complete), { isLoaded: true, isConfirmed: true });
  } finally {
    await alertmanager.stop();
  }
});
