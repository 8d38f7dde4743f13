/**
 * A container reads its Secrets when it starts. After an edit, any restart therefore gives one member other values
 * than the running ones, and the change that caused the restart looks like the fault.
 */
import { createStep, hasAction } from '../../../../common/problems/steps.ts';
import { joinWithAnd } from '../../../../common/util/pure/lists.ts';
import { isKnownSidecar } from '../../collect/pod-details.ts';
import { listCauseSteps } from '../../problems/cause-remedies.ts';
import { hasRole, hasTrait } from '../../problems/causes.ts';
import { listRotationSteps, membersShareLogin } from '../../problems/password-rotation.ts';
import { hasExitedWithError, isContainerFailing } from '../containers.ts';
import {
  type CauseContext,
  createDiagnosedProblem,
  type EvaluatedMember,
} from '../evaluate-member.ts';
import { isWarningOrCritical } from '../ranking.ts';
import type { DiagnosedProblem } from '../schema.ts';
import { isQuotedError } from './log-causes.ts';

const LOGIN_ERROR =
  /NOAUTH|WRONGPASS|\b401\b|unauthorized|authentication (?:failed|required)|(?:unable|failed) to auth|invalid (?:user\S* )?password/i;

/** Returns true if a wrong value in a Secret can lead to this problem. */
export function mayFollowFromSecret(cause: DiagnosedProblem): boolean {
  const isDamage = hasAction(cause.steps, 'protect-copies', 'back-up');
  return (
    isQuotedError(cause) ||
    hasRole(cause.code, 'state', 'symptom') ||
    ['restart-loop', 'replica-not-synced', 'init-container-failed', 'pod-not-ready'].includes(
      cause.code,
    ) ||
    (hasAction(cause.steps, 'change-setting') && !isDamage)
  );
}

/** Reports the members that have started with a password which the running servers reject. */
export function findRejectedSecret({
  members,
  podCauses,
  profile,
}: CauseContext): DiagnosedProblem[] {
  const rejecting = members.filter(({ rejectedSecret }) => rejectedSecret !== undefined);
  const secret = rejecting[0]?.rejectedSecret;
  if (secret === undefined) return [];
  const hasOtherFault = ({ name }: EvaluatedMember): boolean =>
    podCauses.some(
      (one) => one.members.includes(name) && !one.follows && !mayFollowFromSecret(one),
    );
  // In other systems, a password is often changed only in the servers, and a restart then does no harm.
  const failing = members.filter(
    (one) =>
      !rejecting.includes(one) &&
      failsAfterStart(one) &&
      !hasOtherFault(one) &&
      (membersShareLogin(profile.name) || findLoginError(one) !== undefined),
  );
  if (failing.length === 0) return [];
  const [running, restarted] = [rejecting, failing].map((list) =>
    joinWithAnd(list.map(({ name }) => name)),
  );
  const logged = failing.flatMap((one) => {
    const line = findLoginError(one);
    return line === undefined ? [] : `${one.name}: ${line}`;
  });
  const rotation = listRotationSteps(profile);
  const names = failing.map(({ name }) => name);
  return [
    createDiagnosedProblem({
      code: 'secret-rejected',
      certainty: logged.length > 0 ? 'confirmed' : 'suspected',
      members: names,
      headline: `the running servers reject the password in Secret ${secret}, with which ${restarted} started`,
      summary: `The password in Secret ${secret} does not work on ${running}, so ${restarted} cannot log in there.`,
      evidence: logged,
      cause:
        'The Secret has changed since the running servers started. A rollback of the pod template does not restore it.',
      steps: [
        ...(rotation.length > 0 ? rotation : listCauseSteps('secret-rejected', { SECRET: secret })),
        createStep('replace-pods', 'Then restart the failing pods.', { pods: names }),
      ],
    }),
  ];
}

function failsAfterStart({ details, server, ready }: EvaluatedMember): boolean {
  const own = details.containers.filter(({ name }) => !isKnownSidecar(name));
  const { role, problem } = server?.replication ?? {};
  return (
    !details.isTerminating &&
    (own.some((one) => isContainerFailing(one) && hasExitedWithError(one)) ||
      (role === 'replica' && Boolean(problem)) ||
      (ready === false &&
        own.some(({ isReady }) => !isReady) &&
        findLoginErrorInEvents(details) !== undefined))
  );
}

function findLoginErrorInEvents({ events }: EvaluatedMember['details']): string | undefined {
  return events.map(({ message }) => message).find((line) => LOGIN_ERROR.test(line));
}

function findLoginError({ log, dataLog, details }: EvaluatedMember): string | undefined {
  const lines = [
    ...[dataLog, log].flatMap((one) => [one?.match?.lines, one?.unrecognized, one?.tail]),
    ...details.containers.map(({ logTail }) => logTail),
  ].flatMap((list) => list ?? []);
  return lines.find((line) => LOGIN_ERROR.test(line)) ?? findLoginErrorInEvents(details);
}

/** Lists the Secrets that the failing containers of a cause read, if a wrong value in one could be that cause. */
export function listSuspectedSecrets(
  cause: DiagnosedProblem,
  members: readonly EvaluatedMember[],
): string[] {
  if (!mayFollowFromSecret(cause) && !hasTrait(cause.code, 'names-change')) return [];
  const secrets = members
    .filter((one) => cause.members.includes(one.name) && failsAfterStart(one))
    .flatMap(({ details }) => details.containers)
    .filter(
      (one) =>
        !isKnownSidecar(one.name) &&
        (isContainerFailing(one) || one.isDataServer || one.role === 'server'),
    )
    .flatMap(({ secrets = [] }) => secrets);
  return [...new Set(secrets)];
}

/** `diagnose` cannot see that a Secret was edited, so the first cause says which ones to check. */
export function nameSuspectedSecrets(
  causes: readonly DiagnosedProblem[],
  members: readonly EvaluatedMember[],
): readonly DiagnosedProblem[] {
  const first = causes.find(isWarningOrCritical);
  const secrets = first === undefined ? [] : listSuspectedSecrets(first, members);
  if (secrets.length === 0) return causes;
  const check = createStep(
    'check',
    `The failing container reads ${secrets.length === 1 ? 'Secret' : 'the Secrets'} ${joinWithAnd(secrets)}. Check first whether a value there was edited after the working servers started, because a rollback does not restore it.`,
  );
  return causes.map((one) => (one === first ? { ...one, steps: [check, ...one.steps] } : one));
}
