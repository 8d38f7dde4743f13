/** Explains why a server that works at this moment keeps restarting. */

import type { Profile } from '../../../../common/model/profile.ts';
import { createStep } from '../../../../common/problems/steps.ts';
import { quoteShellArgument } from '../../../../common/util/pure/shell.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { needsRebuild } from '../../problems/problem-steps.ts';
import type { RestartLoop } from '../containers.ts';
import type { EvaluatedMember } from '../evaluate-member.ts';
import { explainLoggedError, type MemberFailureExplanation } from '../explanations.ts';
import { explainProbeKill, PROBE_KILL } from './event-causes.ts';
import { advisesChangingData } from './volume-causes.ts';

const SIGTERM_EXIT_CODE = 143;

/** `fromStatus` is the explanation that the container's status gives by itself, such as an OOM kill. */
export function explainRestartLoop(
  member: EvaluatedMember,
  loop: RestartLoop,
  fromStatus: MemberFailureExplanation | null,
  profile: Profile,
): MemberFailureExplanation {
  const explanation =
    fromStatus ??
    explainProbeKill(member, loop.container) ??
    explainLoggedExit(member, profile) ??
    explainExitCode(member, loop);
  return {
    ...explanation,
    summary: `The server in ${member.name} runs at this moment, but it keeps restarting. ${explanation.summary}`,
    evidence: [describeRestarts(loop), ...explanation.evidence],
  };
}

/** The server has started with its files since it logged the error, so no error justifies changing them. */
function explainLoggedExit(
  { name, exitLog }: EvaluatedMember,
  profile: Profile,
): MemberFailureExplanation | null {
  const match = exitLog?.match;
  if (!match) return null;
  const { symptom, notice, advisory } = match.signature;
  if (
    symptom ||
    notice ||
    advisory ||
    needsRebuild(match.signature) ||
    advisesChangingData(match.signature, profile)
  )
    return null;
  return explainLoggedError(name, match, true);
}

function explainExitCode(
  { name, exitLog }: EvaluatedMember,
  { container, exit }: RestartLoop,
): MemberFailureExplanation {
  const summary = `Container ${container.name} last exited with code ${exit.code}.`;
  const mayBeProbe = container.runs?.hasProbe !== false;
  // The kubelet sends SIGTERM to a container of a pod that stays only if a probe or a hook has failed.
  if (exit.code === SIGTERM_EXIT_CODE && mayBeProbe) {
    return {
      ...PROBE_KILL,
      member: name,
      certainty: 'suspected',
      title:
        'the server keeps restarting after SIGTERM (exit code 143), probably because a liveness or startup probe fails',
      summary: `${summary} That code means SIGTERM, which the kubelet sends after a failed probe.`,
      steps: [
        createStep(
          'check',
          `Compare the probes and the events in kubectl describe pod ${quoteShellArgument(name)}.`,
        ),
        ...PROBE_KILL.steps,
      ],
      evidence: [],
    };
  }
  return {
    member: name,
    code: 'restart-loop',
    title: `container ${container.name} keeps restarting (last exit code ${exit.code})`,
    summary,
    cause: mayBeProbe
      ? 'The server exits by itself, or the kubelet stops it because a liveness or startup probe fails.'
      : 'The server exits by itself, or another process kills it. The container has no liveness or startup probe.',
    steps: listCauseSteps('restart-loop', {
      POD: quoteShellArgument(name),
      CONTAINER: quoteShellArgument(container.name),
    }),
    evidence: exitLog?.unrecognized ?? exitLog?.match?.lines ?? exitLog?.tail ?? [],
  };
}

function describeRestarts({ container, exit, restarts, uptimeMs }: RestartLoop): string {
  const count = restarts === 1 ? 'once' : `${restarts} times`;
  const time =
    uptimeMs === null ? 'within 10 min' : `${Math.max(0, Math.round(uptimeMs / 1000))} s ago`;
  return `container ${container.name} has restarted ${count}, most recently ${time} (${exit.reason}, exit code ${exit.code})`;
}
