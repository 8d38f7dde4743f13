// The installation guide's own drill. It needs no Prometheus, so that CI can afford it.
import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import { deployFolder } from '../../../deploy/render.ts';
import { type Ensemble, waitForReports } from '../harness/ensemble.ts';
import { readCodeBlocks } from '../harness/manual.ts';
import type { Fixture } from '../harness/rollout-fixture.ts';
import { openShell } from '../harness/shell.ts';
import { checkScreens } from './observer.ts';
import { createResponder } from './responder.ts';

const TIMEOUT_MS = 240_000;

const ruleSchema = z.object({
  alert: z.string().optional(),
  annotations: z.object({ description: z.string() }).optional(),
});
const ruleFileSchema = z.object({ groups: z.array(z.object({ rules: z.array(ruleSchema) })) });

/**
 * Returns the guide's commands that destroy the quorum of the StatefulSet `zookeeper`. A scale-down alone is not
 * enough. The controller of 1.34 stops waiting for `minReadySeconds` once `availableReplicas` equals `replicas`,
 * even if only the pod that it must delete is available (kubernetes/kubernetes#135428).
 */
export function readGuideFault(): string {
  const fault = readCodeBlocks('Test the page', 'sh').find((block) =>
    block.includes('--replicas=1'),
  );
  return fault ?? assert.fail('the guide has no drill');
}

/** Fills in the parts of the shipped annotation that make up its command. */
function renderDescription(namespace: string): string {
  const { groups } = ruleFileSchema.parse(
    parse(readFileSync(join(deployFolder, 'prometheus/rules.yaml'), 'utf8')),
  );
  const rule = groups.flatMap(({ rules }) => rules).find(({ alert }) => alert === 'QuorumLost');
  return (rule?.annotations?.description ?? '')
    .replace(/{{ if \$labels\.namespace }}(.*?){{ else }}.*?{{ end }}/g, '$1')
    .replace(/{{ or \$labels\.ensemble .*?}}/g, 'zookeeper')
    .replaceAll('{{ $labels.namespace }}', namespace);
}

/** The caller's ledger shows at its end whether a write was lost. */
export async function runGuideDrill({ api, namespace, ledger }: Fixture): Promise<void> {
  const survivor: Ensemble = { api, namespace, pods: ['zookeeper-0'] };
  const shell = await openShell(namespace);
  await shell.run(readGuideFault());
  await waitForReports(survivor, 'the condition of QuorumLost holds', TIMEOUT_MS, ({ quorum }) =>
    assert.ok(quorum.lost),
  );
  const onScreen = checkScreens({ headline: /No quorum/, cause: 'scaled-below-voters' });
  await createResponder(shell, renderDescription(namespace), { onScreen }).followScreen();
  await ledger.waitForMembers(3);
  await ledger.waitForWrites();
  await waitForReports(
    survivor,
    'the condition of QuorumLost has ended',
    TIMEOUT_MS,
    ({ quorum }) => assert.ok(!quorum.lost),
  );
}
