import { startAgent } from '../harness/agent.ts';
import type { Pod } from '../harness/fabric.ts';
import { buildMemberArguments, hasMemberList } from '../harness/members.ts';
import { combineProcesses, type RunningProcess } from '../harness/processes.ts';
import type { Place } from '../harness/system.ts';
import { PROBE_PORTS, type SidecarName } from './sampler.ts';
import type { EnsembleSpec } from './types.ts';

/** The build of the probe that is measured. */
export interface ProbeBuild {
  readonly directory: string;
  /** The build that it is compared with, of which only the readiness is scored. */
  readonly otherDirectory: string | null;
  /** The flags that correspond to the environment of the build's gate component. */
  readonly gateArguments: readonly string[];
  /** The metrics have only the text of a page's first sentence, which can change between releases. */
  readonly codeBySentence: Readonly<Record<string, string>>;
}

/** Starts the sidecars of one member. Those without settings get only their port, because they share the pod. */
export function startSidecars(spec: EnsembleSpec, place: Place, build: ProbeBuild): RunningProcess {
  const start = (code: string, probe: SidecarName, settings: readonly string[]): RunningProcess => {
    const profile = spec.needsProfile ? [`--profile=${spec.profile}`] : [];
    const args = [`--listen=${PROBE_PORTS[probe]}`, ...profile, ...settings];
    return startAgent(code, place.directory, place.pod, args, undefined, probe);
  };
  const extra = spec.buildProbeArguments?.(place) ?? [];
  const members = hasMemberList(extra)
    ? []
    : buildMemberArguments(spec, listKnownPods(place, spec.initialSize));
  return combineProcesses(
    start(build.directory, 'default', []),
    start(build.directory, 'gated', [...members, ...build.gateArguments, ...extra]),
    ...(build.otherDirectory === null ? [] : [start(build.otherDirectory, 'other', [])]),
  );
}

/** As after a real scale-up, only the added members know about the added members. */
export function listKnownPods(
  { pod, fabric }: Pick<Place, 'pod' | 'fabric'>,
  initialSize = fabric.pods.length,
): readonly Pod[] {
  return pod.index < initialSize ? fabric.pods.slice(0, initialSize) : fabric.pods;
}
