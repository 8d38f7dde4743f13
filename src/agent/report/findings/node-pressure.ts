import type { NodeLoad } from '../../../common/model/report.ts';
import { hasFindingTrait } from '../../../common/problems/findings.ts';
import type { FindingWithoutSeverity } from './finding.ts';

/**
 * A node counts as short of CPU if its load average per CPU reaches this value. Tasks then spend as
 * much time waiting for a CPU as running.
 */
const MAX_LOAD_PER_CPU = 2;
/** Below this share of available memory, the kernel spends much of its time reclaiming pages. */
const MIN_AVAILABLE_RATIO = 0.03;
const MEBIBYTE = 1024 * 1024;
/** The kubelet's default eviction threshold. */
const MIN_AVAILABLE_BYTES = 100 * MEBIBYTE;

/**
 * Appends a note about the node's CPU or memory pressure to a diagnosed problem that the pressure
 * could cause, such as missed heartbeats.
 */
export function appendNodePressureNote(
  draft: FindingWithoutSeverity,
  node: NodeLoad | null,
): FindingWithoutSeverity {
  if (node === null || !hasFindingTrait(draft.code, 'slowness')) return draft;
  const { load, cpus, availableBytes, memoryBytes } = node;
  const toMebibytes = (bytes: number): number => Math.round(bytes / MEBIBYTE);
  const shortages: string[] = [];
  if (load >= MAX_LOAD_PER_CPU * cpus)
    shortages.push(`CPU (load ${load.toFixed(1)}, CPU count ${cpus})`);
  if (availableBytes < Math.max(MIN_AVAILABLE_BYTES, MIN_AVAILABLE_RATIO * memoryBytes)) {
    shortages.push(
      `memory (${toMebibytes(availableBytes)} of ${toMebibytes(memoryBytes)} MiB left)`,
    );
  }
  if (shortages.length === 0) return draft;
  return {
    ...draft,
    summary: `${draft.summary} This pod's node is short of ${shortages.join(' and ')}.`,
  };
}
