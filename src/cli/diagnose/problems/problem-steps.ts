import { listStaleAddressSteps } from '../../../agent/report/findings/stale-addresses.ts';
import {
  readSignatureSteps,
  type Sentences,
  splitText,
  type TextRemedy,
} from '../../../agent/report/text-remedies.ts';
import type { LogSignature } from '../../../common/model/log-schema.ts';
import type { TroubleshootingAdvice } from '../../../common/model/profile.ts';
import { FINDING_STEPS } from '../../../common/problems/finding-remedies.ts';
import type { FindingCode } from '../../../common/problems/findings.ts';
import { addCopyProtection } from '../../../common/problems/rebuild.ts';
import {
  addRequirement,
  fillInSteps,
  hasAction,
  type StepAction,
  type Steps,
} from '../../../common/problems/steps.ts';
import { KEEP_RUNNING_MEMBERS } from './cause-remedies.ts';

/** The findings whose remedy is one step that is a backup, a restart, or a change that a restart must follow. */
const ACTION_BY_FINDING: Readonly<Record<string, StepAction>> = {
  'multiple-writers': 'back-up',
  'accepts-writes-alone': 'back-up',
  'loopback-only-listener': 'change-setting',
  'listener-address-mismatch': 'change-setting',
  'duplicate-leader': 'restart',
  'split-brain-risk': 'restart',
  'marked-down': 'restart',
  'accept-queue-backlog': 'restart',
} satisfies Partial<Record<FindingCode, StepAction>>;

/**
 * Returns the steps of a sidecar's finding, or of a problem in a Kubernetes object. Each of `sentencesByTopic` that
 * the text contains becomes a step of its own, so that the caller can leave it out.
 */
export function readProblemSteps(
  problem: TextRemedy,
  advice: TroubleshootingAdvice,
  sentencesByTopic: Sentences = {},
): Steps {
  if (problem.steps !== undefined) return problem.steps;
  const { code } = problem;
  const action = Object.hasOwn(ACTION_BY_FINDING, code) ? ACTION_BY_FINDING[code] : undefined;
  const steps = splitText(problem, action ?? 'advise', sentencesByTopic);
  const alternative = listStepsWithoutQuorum(code, advice).filter(
    ({ requires }) => !requires?.includes('quorum'),
  );
  return alternative.length === 0
    ? steps
    : [...addRequirement('quorum', steps), ...addRequirement('no-quorum', alternative)];
}

/** A text has no conditions, and the usual remedy for these codes presupposes a quorum. */
function listStepsWithoutQuorum(code: string, advice: TroubleshootingAdvice): Steps {
  if (code === 'stale-peer-address')
    return listStaleAddressSteps(advice, { hasOldPeer: true, hasOldPrimary: false });
  if (code === 'data-diverged' || code === 'certificate-expiring')
    return fillInSteps(FINDING_STEPS[code]);
  return code === 'pods-outdated' || code === 'parallel-gated-set' ? [KEEP_RUNNING_MEMBERS] : [];
}

export function readLogSteps(signature: LogSignature): Steps {
  const steps = readSignatureSteps(signature);
  return signature.steps === undefined ? steps : addCopyProtection(steps);
}

/** Returns true if the signature shows that the member's data is damaged or gone. */
export function needsRebuild(signature: LogSignature): boolean {
  return signature.rebuild !== undefined || hasAction(readLogSteps(signature), 'protect-copies');
}
