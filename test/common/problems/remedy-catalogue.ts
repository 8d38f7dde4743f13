// Lists every built-in remedy as steps, and describes the states in which the tests select among them.
import assert from 'node:assert/strict';
import { buildDivergenceFinding } from '../../../src/agent/report/findings/divergence.ts';
import { listStaleAddressSteps } from '../../../src/agent/report/findings/stale-addresses.ts';
import { readSignatureSteps } from '../../../src/agent/report/text-remedies.ts';
import { CAUSE_REMEDIES } from '../../../src/cli/diagnose/problems/cause-remedies.ts';
import { readProblemSteps } from '../../../src/cli/diagnose/problems/problem-steps.ts';
import { FINDING_REMEDIES, FINDING_STEPS } from '../../../src/common/problems/finding-remedies.ts';
import type { PodState, RepairState } from '../../../src/common/problems/repair-state.ts';
import { fillInSteps, type Steps } from '../../../src/common/problems/steps.ts';
import { PROFILES_WITH_LOGS } from '../../../src/systems/logs.ts';

export interface CatalogueEntry {
  /** The name of the profile, or an empty string for a remedy that all systems share. */
  readonly system: string;
  readonly code: string;
  readonly steps: Steps;
  readonly isSideUnknown?: boolean | undefined;
}

const { advice: anyAdvice } = [...PROFILES_WITH_LOGS.values()][0] ?? assert.fail();
const DIVERGENCE = { minority: ['db-0', 'db-1'], compared: [] };

export const REMEDY_CATALOGUE: readonly CatalogueEntry[] = [
  ...Object.entries<Steps>({ ...CAUSE_REMEDIES, ...FINDING_STEPS }).map(([code, steps]) => ({
    system: '',
    code,
    steps: fillInSteps(steps),
  })),
  ...Object.entries(FINDING_REMEDIES).map(([code, remedy]) => ({
    system: '',
    code,
    steps: readProblemSteps({ code, cause: '', remedy }, anyAdvice),
  })),
  ...[...PROFILES_WITH_LOGS.values()].flatMap(({ name: system, logs, advice }) => [
    ...(logs?.signatures ?? []).map((signature) => ({
      system,
      code: signature.code,
      steps: readSignatureSteps(signature),
      isSideUnknown: signature.suspected,
    })),
    {
      system,
      code: 'stale-peer-address',
      steps: listStaleAddressSteps(advice, { hasOldPeer: true, hasOldPrimary: true }),
    },
    {
      system,
      code: 'data-diverged',
      steps: buildDivergenceFinding(DIVERGENCE, 'confirmed', advice).steps ?? [],
    },
  ]),
];

export function createPod(
  name: string,
  state: 'failing' | 'waiting' | 'voting' | 'stopped',
): PodState {
  return {
    name,
    exists: true,
    isDown: state === 'failing' || state === 'stopped',
    mayVote: state === 'voting',
    hasStarted: true,
    hasOwnFault: state === 'failing',
    mayHoldOnlyCopy: false,
  };
}

/** db-0 and db-1 have lost their data, and db-2 has the only copy. A rolling update would start with db-2. */
export const LOST: RepairState = {
  quorum: 'lost',
  intact: ['db-2'],
  isDataConfirmed: true,
  stopped: [],
  withoutData: ['db-0', 'db-1'],
  orphanedReplicas: [],
  candidates: ['db-2'],
  majority: 2,
  canStartEmpty: true,
  hasPersistentVolumes: true,
  pods: [createPod('db-0', 'failing'), createPod('db-1', 'failing'), createPod('db-2', 'waiting')],
  namespace: null,
  rollingUpdate: {
    pauseCommand: 'PAUSE',
    resumeCommand: 'RESUME',
    partitionCommand: undefined,
    hasOwner: false,
  },
  template: { target: 'statefulset/db', container: 'server' },
  code: '',
  affected: ['db-0', 'db-1'],
  isSuspected: false,
  isSideUnknown: false,
  startsNewPods: false,
  confirmation: undefined,
};

/** db-0 and db-1 fail, and the three other members have a quorum. */
export const PRESENT: RepairState = {
  ...LOST,
  quorum: 'present',
  intact: ['db-2', 'db-3', 'db-4'],
  candidates: ['db-2', 'db-3', 'db-4'],
  majority: 3,
  pods: [
    ...LOST.pods.slice(0, 2),
    ...['db-2', 'db-3', 'db-4'].map((name) => createPod(name, 'voting')),
  ],
};
