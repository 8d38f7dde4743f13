import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { parse, stringify } from 'yaml';
import * as z from 'zod';
import { skipWithout, toolPath } from '../support/tools.ts';
import { deployFolder } from './render.ts';
import { run } from './tools.ts';

const skip = skipWithout('promtool');
const rulesFile = join(deployFolder, 'prometheus/rules.yaml');
const unitTestsFile = join(deployFolder, 'prometheus/rules.test.yaml');

function promtool(...args: string[]): string {
  return run(toolPath('promtool'), args);
}

test('promtool finds nothing wrong with the rules', { skip }, () => {
  assert.match(promtool('check', 'rules', rulesFile), /SUCCESS/);
});

test('the rules pass their unit tests', { skip }, () => {
  assert.match(promtool('test', 'rules', unitTestsFile), /SUCCESS/);
});

test('the unit tests fail if a rule is broken', { skip }, () => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-rules-'));
  try {
    const rules = readFileSync(rulesFile, 'utf8');
    const broken = rules.replace(/has_quorum:max\[70s\]\).* == 0$/m, '$& + 1');
    assert.notEqual(broken, rules, 'the pattern no longer finds the rule for all-members-out');
    writeFileSync(join(folder, 'rules.yaml'), broken);
    // One of the tests is enough to show that, and takes a fraction of the time.
    const suite = z
      .looseObject({ tests: z.array(z.looseObject({ name: z.string() })) })
      .parse(parse(readFileSync(unitTestsFile, 'utf8')));
    const tests = suite.tests.filter(({ name }) => name === 'No member in a quorum.');
    writeFileSync(join(folder, 'rules.test.yaml'), stringify({ ...suite, tests }));
    assert.throws(() => promtool('test', 'rules', join(folder, 'rules.test.yaml')), /QuorumLost/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test('Prometheus accepts the scrape configuration', { skip }, () => {
  const file = join(deployFolder, 'prometheus/scrape-config.yaml');
  const { scrape_configs } = z
    .strictObject({ scrape_configs: z.array(z.looseObject({ job_name: z.string() })) })
    .parse(parse(readFileSync(file, 'utf8')));
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-scrape-'));
  try {
    // Debian builds Prometheus without Kubernetes service discovery, so that part is replaced.
    const checked = scrape_configs.map(({ kubernetes_sd_configs, ...rest }) => {
      assert.deepEqual(kubernetes_sd_configs, [{ role: 'pod' }]);
      return { ...rest, static_configs: [{ targets: ['127.0.0.1:4888'] }] };
    });
    writeFileSync(join(folder, 'prometheus.yml'), stringify({ scrape_configs: checked }));
    assert.match(promtool('check', 'config', join(folder, 'prometheus.yml')), /SUCCESS/);
  } finally {
    rmSync(folder, { recursive: true });
  }
});

test('Prometheus accepts the configuration of the Compose example', { skip }, (t) => {
  const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-compose-'));
  t.after(() => rmSync(folder, { recursive: true }));
  // The example mounts this folder next to its configuration.
  cpSync(join(deployFolder, 'prometheus'), join(folder, 'quorum-probe'), { recursive: true });
  const { scrape_config_files: files, ...config } = parse(
    readFileSync(join(deployFolder, 'compose/prometheus.yaml'), 'utf8'),
  );
  // Debian's Prometheus is older than `scrape_config_files`, so the file is included here.
  const included = parse(readFileSync(join(folder, files[0]), 'utf8'));
  writeFileSync(join(folder, 'prometheus.yml'), stringify({ ...config, ...included }));
  assert.match(promtool('check', 'config', join(folder, 'prometheus.yml')), /1 rule files found/);
});
