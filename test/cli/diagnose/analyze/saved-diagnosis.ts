import { execFileSync } from 'node:child_process';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import type { ChangeHistory } from '../../../../src/cli/diagnose/collect/change-history.ts';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { loadCollectedData } from '../../../../src/cli/diagnose/collect/folder.ts';
import { analyzeCollectedData } from '../../../../src/cli/diagnose/inspect.ts';
import { createTempFolder } from '../fake-cluster.ts';

export const NO_OVERRIDES = {
  profile: null,
  auto: false,
  ports: null,
  members: null,
  observers: [],
  size: null,
  mesh: 'auto',
} as const;

export function loadSaved(t: TestContext, name: string) {
  const folder = createTempFolder(t);
  const archive = join(import.meta.dirname, `../../../fixtures/saved/${name}.tar.gz`);
  execFileSync('tar', ['-xzf', archive, '-C', folder]);
  return loadCollectedData(folder);
}

/** Diagnoses a saved incident after changing some of its data. */
export async function diagnoseSaved(
  t: TestContext,
  name: string,
  editPod = (pod: CollectedPod) => pod,
  editHistory = (history: ChangeHistory) => history,
) {
  const saved = await loadSaved(t, name);
  const edited = {
    ...saved,
    pods: saved.pods.map(editPod),
    changes: saved.changes && editHistory(saved.changes),
  };
  return analyzeCollectedData(edited, NO_OVERRIDES).diagnosis;
}
