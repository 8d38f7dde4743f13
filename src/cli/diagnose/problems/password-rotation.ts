import type { Profile } from '../../../common/model/profile.ts';
import { createStep, fillInSteps, type Step } from '../../../common/problems/steps.ts';

/** The replicas and the Sentinels of these systems log in to the other members with the clients' password. */
const SYSTEMS_WITH_MEMBER_LOGIN = ['redis-cluster', 'redis-sentinel'];

/** Returns true if a member with another password cannot work with the others. */
export function membersShareLogin(profile: string): boolean {
  return SYSTEMS_WITH_MEMBER_LOGIN.includes(profile);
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
