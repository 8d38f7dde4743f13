import assert from 'node:assert/strict';
import { clusterCase } from '../harness/case.ts';
import {
  type Controller,
  RELEASES,
  type Release,
  startController,
} from '../simulation/controller.ts';
import { PARALLEL, readShippedGate } from '../simulation/gates.ts';
import { formatOutcomes, simulateSeeds } from '../simulation/outcomes.ts';
import { SCENARIOS } from '../simulation/scenarios.ts';
import type { Gate } from '../simulation/world.ts';

const RUNS = 10;

async function withController<T>(
  release: Release,
  use: (controller: Controller) => Promise<T>,
): Promise<T> {
  const controller = startController(release);
  try {
    return await use(controller);
  } finally {
    await controller.stop();
  }
}

/** `inject --gate` gives a Parallel StatefulSet OnDelete, and turns the missing-pod rule off. */
const SUPPORTED_GATES: readonly Gate[] = [
  readShippedGate(),
  { ...readShippedGate(), podManagementPolicy: 'Parallel', isOnDelete: true },
];

for (const release of RELEASES) {
  for (const gate of SUPPORTED_GATES) {
    for (const size of [3, 5]) {
      clusterCase(
        'whole',
        `the Kubernetes ${release} controller causes no avoidable quorum loss in a simulation of ${size} gated members with ${gate.podManagementPolicy}`,
        () => withController(release, (controller) => assertGateIsSafe(gate, size, controller)),
      );
    }
  }
}

/** Asserts that no deletion causes an avoidable quorum loss and that the quorum always returns. */
async function assertGateIsSafe(gate: Gate, size: number, controller: Controller): Promise<string> {
  const results = await Promise.all(
    SCENARIOS.map(async ({ name, ...scenario }) => {
      const setting = { gate, size, runs: RUNS };
      return { name, ...(await simulateSeeds({ name, ...scenario }, setting, controller)) };
    }),
  );
  const wrong = results
    .filter(({ avoidableLosses, deadlocked }) => avoidableLosses + deadlocked > 0)
    .map((outcomes) => `${outcomes.name}: ${formatOutcomes(outcomes)}`);
  const unseen = results.reduce((sum, { undetectableLosses }) => sum + undetectableLosses, 0);
  assert.deepEqual(wrong, []);
  return `no avoidable quorum loss in ${RUNS * SCENARIOS.length} runs; in ${unseen} a pod was deleted before a fault could be detected`;
}

clusterCase('whole', 'the simulation detects that a Parallel set loses its quorum on 1.37', () =>
  withController('1.37', async (controller) => {
    const scenario = SCENARIOS.find(({ name }) => name === 'three rollouts');
    assert.ok(scenario !== undefined);
    const outcomes = await simulateSeeds(
      scenario,
      { gate: PARALLEL, size: 3, runs: RUNS },
      controller,
    );
    assert.ok(outcomes.avoidableLosses > 0, formatOutcomes(outcomes));
    return `${outcomes.avoidableLosses} of ${RUNS} runs lost the quorum`;
  }),
);
