// runner.test.ts checks that CI runs every part. The parts `lab` and `cluster` run only some of their files there.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { parse } from 'yaml';
import * as z from 'zod';
import { selectClusterFiles } from '../extended/cluster/selection.ts';
import { selectLabFiles } from '../extended/lab/selection.ts';
import { groupFilesByPart } from './parts.ts';

const job = z.object({
  strategy: z.object({ matrix: z.object({ shard: z.array(z.string()) }) }).optional(),
  steps: z.array(z.object({ run: z.string().default('') })),
});
const scheduledWorkflow = z.object({
  on: z.object({ schedule: z.array(z.unknown()).min(1) }),
  jobs: z.record(z.string(), job),
});

function listScheduledCommands(): string[] {
  const { jobs } = scheduledWorkflow.parse(
    parse(readFileSync('.github/workflows/long.yml', 'utf8')),
  );
  return Object.values(jobs).flatMap(({ strategy, steps }) =>
    (strategy?.matrix.shard ?? ['']).flatMap((shard) =>
      steps.map(({ run }) => run.replace(/\$\{\{ matrix\.shard \}\}/, shard)),
    ),
  );
}

for (const [part, select] of [
  ['lab', selectLabFiles],
  ['cluster', selectClusterFiles],
] as const) {
  test(`the scheduled workflow runs every test file of the part ${part}`, () => {
    const selected = listScheduledCommands()
      .flatMap((command) => command.split(`npm run test:${part} -- `).slice(1))
      .flatMap((args) => select(args.split(' ')).files)
      .map((file) => `extended/${part}/scenarios/${file}`);
    assert.deepEqual(new Set(selected), new Set(groupFilesByPart().get(part)));
  });
}
