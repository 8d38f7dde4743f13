import { startAgent } from '../harness/agent.ts';
import type { Pod } from '../harness/fabric.ts';
import { buildMemberArguments, hasMemberList } from '../harness/members.ts';
import { combineProcesses, type RunningProcess } from '../harness/processes.ts';
import type { Place } from '../harness/system.ts';
import { PROBE_PORTS } from './sampler.ts';
import type { EnsembleSpec, ProbeName } from './types.ts';

/** The build of the probe that is measured. */
export interface ProbeBuild {
  readonly directory: string;
  /** The flags that correspond to the environment of the build's gate component. */
  readonly gateArguments: readonly string[];
}

/** Starts the passive and the gated sidecar of one member. */
export function startSidecars(spec: EnsembleSpec, place: Place, build: ProbeBuild): RunningProcess {
  const start = (probe: ProbeName): RunningProcess => {
    const extra = spec.buildProbeArguments?.(place, probe) ?? [];
    const args = [
      `--profile=${spec.profile}`,
      `--listen=${PROBE_PORTS[probe]}`,
      ...(hasMemberList(extra)
        ? []
        : buildMemberArguments(spec, listKnownPods(place, spec.initialSize))),
      ...(probe === 'gated' ? build.gateArguments : []),
      ...extra,
    ];
    return startAgent(build.directory, place.directory, place.pod, args, undefined, probe);
  };
  return combineProcesses(start('passive'), start('gated'));
}

/** As after a real scale-up, only the added members know about the added members. */
export function listKnownPods(
  { pod, fabric }: Pick<Place, 'pod' | 'fabric'>,
  initialSize = fabric.pods.length,
): readonly Pod[] {
  return pod.index < initialSize ? fabric.pods.slice(0, initialSize) : fabric.pods;
}
