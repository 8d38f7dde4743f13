import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import * as z from 'zod';
import type { Gate } from './world.ts';

/** The time to detect a network partition, without and with `--ask peers`. */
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

/** Reads the gate's settings from its component in `deploy/`. */
export function readShippedGate(): Gate {
  const file = join(import.meta.dirname, '../../../../deploy/components/gate/gate.yaml');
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

/** The gate of the first release, which made the StatefulSet Parallel. */
export const PARALLEL: Gate = {
  podManagementPolicy: 'Parallel',
  minReadySeconds: 20,
  periodSeconds: 3,
  failureThreshold: 2,
  detectionMs: DETECTION_MS.alone,
};
const ordered: Gate = { ...PARALLEL, podManagementPolicy: 'OrderedReady' };

/** The designs that the table compares. */
export const GATES: Readonly<Record<string, Gate>> = {
  Parallel: PARALLEL,
  OrderedReady: ordered,
  'OrderedReady, --ask peers': { ...ordered, detectionMs: DETECTION_MS.peersAsked },
  'the gate': readShippedGate(),
};
