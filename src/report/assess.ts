import type { Observation } from '../model/observation.ts';
import type { Report } from '../model/report.ts';
import type { JudgeSettings } from '../model/settings.ts';
import { type FollowUp, followUpOf, judge, NOTHING_TO_DO } from '../quorum/judge.ts';
import { type Memory, remember } from '../quorum/memory.ts';
import { buildUnobservableReport } from './unobservable.ts';
import { writeReport } from './write-report.ts';

export interface Assessment extends FollowUp {
  readonly report: Report;
  readonly memory: Memory;
}

/**
 * Judges one scan of the pod and explains it. Pure: what must be remembered comes in as `memory` and goes out anew.
 * The same function serves the agent, one scan of a capture, and every test.
 */
export function assess(
  observation: Observation,
  memory: Memory,
  settings: JudgeSettings,
): Assessment {
  const { table } = observation;
  if (table === null) {
    // What was known before is kept for the next scan.
    return { ...NOTHING_TO_DO, report: buildUnobservableReport(observation, settings), memory };
  }
  const scene = judge(table, observation, memory, settings);
  const report = writeReport(scene);
  // Last, since findings say what holds now.
  return { ...followUpOf(scene), report, memory: remember(memory, scene) };
}
