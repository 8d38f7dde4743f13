import type { Profile } from '../../../common/model/profile.ts';
import { createStep, fillInSteps, type Step } from '../../../common/problems/steps.ts';
import { CLI_RULES } from '../../../systems/cli.ts';

/** Returns true if a member with another password cannot work with the others. */
export function membersShareLogin(profile: string): boolean {
  return CLI_RULES.get(profile)?.membersShareLogin === true;
}

/** Returns the step that finishes a rotation without a restart, if a test runs that procedure on the real system. */
export function listRotationSteps({ name, advice }: Profile): Step[] {
  if (!membersShareLogin(name) || advice.rejectedLogin === undefined) return [];
  return fillInSteps([
    createStep(
      'configure',
      `NEW is the password in the Secret, and the running servers still need the old one for the login. ${advice.rejectedLogin}`,
    ),
  ]);
}
