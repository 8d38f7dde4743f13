// A liveness probe that asks a closed port kills every working server about a minute after its start.

import assert from 'node:assert/strict';
import { diagnosisSchema } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { listPlanCommands } from '../../../cli/diagnose/analyze/plan-commands.ts';
import { eventually } from '../../../support/eventually.ts';
import { ALL_PODS, changeTemplate } from '../faults/ensemble.ts';
import { withNamespace } from '../faults/fault.ts';
import { clusterCase } from '../harness/case.ts';
import { diagnose, HEALTHY, waitForFirstLine } from '../harness/diagnosing.ts';
import { completeRollout } from '../harness/rollout-fixture.ts';
import { openShell } from '../harness/shell.ts';

const livenessProbe = { httpGet: { port: 8081 }, initialDelaySeconds: 30 };

clusterCase(
  'whole',
  'diagnose prints the rollback between two kills, and rollout ends the loop',
  () =>
    withNamespace(async (namespace) => {
      await changeTemplate({ container: { livenessProbe } }, ALL_PODS)(namespace);
      const { health, summary, causes } = await eventually({
        what: 'all members work after two kills',
        withinMs: 400_000,
        async check() {
          const diagnosis = diagnosisSchema.parse(
            JSON.parse((await diagnose(namespace, ['--json'])).out),
          );
          const isBetweenKills = diagnosis.members.every(
            ({ restarts, report }) => restarts >= 2 && report?.verdict === 'healthy',
          );
          return isBetweenKills ? diagnosis : null;
        },
      });
      const commands = listPlanCommands(causes);
      console.log(`  ${[summary, ...commands].join('\n  ')}`);
      assert.deepEqual([health, causes[0]?.code], ['not-healthy', 'liveness-probe-failed']);
      assert.match(commands.join('\n'), /rollout undo/);
      const shell = await openShell(namespace);
      for (const command of commands) await shell.run(command);
      const evicted = await completeRollout(namespace);
      await waitForFirstLine(namespace, { line: HEALTHY, code: 0 });
      return `printed the rollback, and rollout replaced ${evicted.join(', ')}`;
    }),
);
