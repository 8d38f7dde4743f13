import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import type { Gate } from './world.ts';

/**
 * How long after a cut the probes on both sides of it call it one: by the silence of the connection alone, and with
 * a second sign, the silence of the other's probe.
 */
const DETECTION_MS = { alone: 9000, peersAsked: 3500 };

const probe = z.looseObject({
  env: z.array(z.looseObject({ name: z.string(), value: z.string().optional() })),
  readinessProbe: z.looseObject({ periodSeconds: z.number(), failureThreshold: z.number() }),
});
const component = z.looseObject({
  spec: z.looseObject({
    podManagementPolicy: z.enum(['OrderedReady', 'Parallel']).default('OrderedReady'),
    minReadySeconds: z.number(),
    template: z.looseObject({ spec: z.looseObject({ containers: z.tuple([probe]) }) }),
  }),
});

/** The gate with the figures that its component in `deploy/` has. */
export function readShippedGate(): Gate {
  const file = join(import.meta.dirname, '../../../deploy/components/gate/gate.yaml');
  const { spec } = component.parse(parse(readFileSync(file, 'utf8')));
  const [{ env, readinessProbe }] = spec.template.spec.containers;
  const asked = env.find(({ name }) => name === 'QUORUM_PROBE_ASK')?.value?.split(',') ?? [];
  return {
    podManagementPolicy: spec.podManagementPolicy,
    minReadySeconds: spec.minReadySeconds,
    periodSeconds: readinessProbe.periodSeconds,
    failureThreshold: readinessProbe.failureThreshold,
    detectionMs: asked.includes('peers') ? DETECTION_MS.peersAsked : DETECTION_MS.alone,
  };
}

/** As the gate was up to 0.1.0. */
export const PARALLEL: Gate = {
  ...{ podManagementPolicy: 'Parallel', minReadySeconds: 20 },
  ...{ periodSeconds: 3, failureThreshold: 2, detectionMs: DETECTION_MS.alone },
};
const ordered: Gate = { ...PARALLEL, podManagementPolicy: 'OrderedReady' };

/** Designs to choose from, by their names in the table. */
export const GATES: Readonly<Record<string, Gate>> = {
  'up to 0.1.0': PARALLEL,
  'the same, OrderedReady': ordered,
  '… with peers asked': { ...ordered, detectionMs: DETECTION_MS.peersAsked },
  'the gate': readShippedGate(),
};
