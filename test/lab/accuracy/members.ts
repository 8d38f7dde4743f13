import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { run } from '../../support/programs.ts';
import { startAgent } from '../harness/agent.ts';
import { createContainer } from '../harness/ensemble.ts';
import type { Fabric, Pod } from '../harness/fabric.ts';
import { installRedirectRules } from '../harness/mesh.ts';
import { UIDS } from '../harness/processes.ts';
import { startProxy } from '../harness/proxy.ts';
import { getWorkspace } from '../harness/workspace.ts';
import { PROBE_PORTS } from './sampler.ts';
import { type EnsembleSpec, type LabMember, PROBES } from './types.ts';

/** The build of the probe that is measured. */
export interface ProbeBuild {
  readonly directory: string;
  /** The flags that correspond to the environment of the build's gate component. */
  readonly gateArguments: readonly string[];
}

/** Writes a member's files and starts its mesh proxy. The server does not run yet. */
export async function createMember(
  spec: EnsembleSpec,
  fabric: Fabric,
  pod: Pod,
): Promise<LabMember> {
  const directory = join(getWorkspace().directory, pod.name);
  const location = { directory, pod, fabric };
  await mkdir(directory);
  await spec.prepare(location);
  await run('chown', ['-R', `${UIDS.application}:${UIDS.application}`, directory]);
  if (spec.mesh !== undefined) {
    const peers = fabric.pods.filter((peer) => peer !== pod);
    await startProxy(directory, pod, peers, spec.mesh);
    await installRedirectRules(pod);
  }
  return { ...location, server: createContainer(async () => spec.start(location)) };
}

export function startProbes(spec: EnsembleSpec, member: LabMember, build: ProbeBuild): void {
  for (const probe of PROBES) {
    const extra = spec.buildProbeArguments?.(member, probe) ?? [];
    const hasMemberList = extra.some((argument) => argument.startsWith('--members'));
    const args = [
      `--profile=${spec.profile}`,
      `--listen=${PROBE_PORTS[probe]}`,
      ...(hasMemberList ? [] : buildMemberArguments(spec, member)),
      ...(probe === 'gated' ? build.gateArguments : []),
      ...extra,
    ];
    startAgent(build.directory, member.directory, member.pod, args, undefined, probe);
  }
}

/** As after a real scale-up, only the probes of added members know about the added members. */
function buildMemberArguments(
  { size, initialSize = size, observers = [] }: EnsembleSpec,
  { pod, fabric }: LabMember,
): string[] {
  const addresses = fabric.pods
    .slice(0, pod.index < initialSize ? initialSize : size)
    .map(({ address }) => address);
  const nonVoters = addresses.filter((_, index) => observers.includes(index));
  return [
    `--members=${addresses.join(',')}`,
    ...(nonVoters.length > 0 ? [`--observers=${nonVoters.join(',')}`] : []),
  ];
}
