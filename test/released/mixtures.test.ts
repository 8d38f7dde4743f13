import assert from 'node:assert/strict';
import { copyFileSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test from 'node:test';
import { stringify } from 'yaml';
import * as z from 'zod';
import { deployFolder } from '../deploy/render.ts';
import { run } from '../deploy/tools.ts';
import { skipWithout, toolPath } from '../support/tools.ts';
import { FROZEN_OVERLAYS } from './overlays.ts';

const FIRST_RELEASE_RULES = join(import.meta.dirname, 'inputs/rules-a2ed94f.yaml');
const CURRENT_RULES = join(deployFolder, 'prometheus/rules.yaml');

/** Builds the series of two ensembles in one namespace. The ensemble `zk` has lost its quorum. */
function buildSeries(formatLabels: (ensemble: string) => string) {
  return ['zk', 'kafka'].flatMap((ensemble) =>
    [0, 1, 2].map((pod) => ({
      series: `quorum_probe_in_quorum{namespace="data",pod="${ensemble}-${pod}",${formatLabels(ensemble)}}`,
      values: ensemble === 'zk' ? '0x40' : '1x40',
    })),
  );
}

for (const [what, rules, formatLabels, named] of [
  [
    'the rules of the first release with the labels of today',
    FIRST_RELEASE_RULES,
    (name: string) => `ensemble="${name}",statefulset="${name}"`,
    'statefulset="zk"',
  ],
  [
    'the rules of today with the labels of the first release',
    CURRENT_RULES,
    (name: string) => `statefulset="${name}"`,
    'statefulset="zk"',
  ],
  [
    'the rules of today with the labels of the second release',
    CURRENT_RULES,
    (name: string) => `ensemble="${name}"`,
    'ensemble="zk"',
  ],
  [
    'the rules of today with the labels of today',
    CURRENT_RULES,
    (name: string) => `ensemble="${name}",statefulset="${name}"`,
    'ensemble="zk",statefulset="zk"',
  ],
] as const) {
  test(`${what}: QuorumLost fires for the ensemble that lost it, and for no other`, {
    skip: skipWithout('promtool'),
  }, () => {
    const folder = mkdtempSync(join(tmpdir(), 'quorum-probe-mixture-'));
    try {
      copyFileSync(rules, join(folder, 'rules.yaml'));
      const lost = `{alertname="QuorumLost",alertstate="firing",severity="critical",namespace="data",${named}}`;
      const unitTest = {
        interval: '15s',
        input_series: buildSeries(formatLabels),
        promql_expr_test: [
          {
            expr: 'max without (reason) (ALERTS{alertname="QuorumLost"})',
            eval_time: '5m',
            exp_samples: [{ labels: lost, value: 1 }],
          },
        ],
      };
      const file = join(folder, 'test.yaml');
      writeFileSync(file, stringify({ rule_files: ['rules.yaml'], tests: [unitTest] }));
      assert.match(run(toolPath('promtool'), ['test', 'rules', file]), /SUCCESS/);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
}

const RELEASED_CONTAINERS = z
  .record(z.string(), z.array(z.string()))
  .parse(JSON.parse(readFileSync(join(import.meta.dirname, 'frozen-overlays.json'), 'utf8')));

/** The example's server has this variable after the released ones, where no patch is affected. */
const APPENDED_HEAP = /, ZK_SERVER_HEAP=\d+$/;

// Users' patches address containers by index and variables by name, so neither may change.
for (const [title, containers] of Object.entries(RELEASED_CONTAINERS)) {
  const { tool, describe } =
    FROZEN_OVERLAYS.find((overlay) => overlay.title === title) ?? assert.fail(`${title} is gone`);
  test(
    `${title} has the same containers and variables as with 0.6.0`,
    { skip: skipWithout(tool) },
    () =>
      assert.deepEqual(
        describe().map((container) => container.replace(APPENDED_HEAP, '')),
        containers,
      ),
  );
}
