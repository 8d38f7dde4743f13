/** Says what to do about a status that cannot be read, without advising an option that the user has given. */
import type { Profile } from '../../../common/model/profile.ts';
import type { ServerStatus } from '../../../common/model/server-status.ts';
import { describeAccess, describeLogin, suggestNamingPassword } from '../../kubectl/pod-login.ts';
import type { DetectionOverrides } from '../request.ts';

export const CLIENT_CONFIG_FLAG = '--server-client-config';

export type GivenLogin = Pick<DetectionOverrides, 'podLogin' | 'podAccess' | 'serverClient'>;

/** Returns sentences without the final period, or null if the user has given no option for a login. */
export function adviseOnGivenLogin(
  { podLogin, podAccess, serverClient }: GivenLogin,
  { advice }: Profile,
  isRejected: boolean,
): string | null {
  if (serverClient !== undefined) {
    const login =
      podAccess?.kind === 'derived'
        ? `the pods' login (${describeLogin(podAccess.login)})`
        : `the login from ${CLIENT_CONFIG_FLAG}`;
    if (!isRejected)
      return `Check that ${login} has the right TLS settings and may read the status`;
    const remedy =
      'Check that the running servers have this password, and that the user may read the status.';
    return `The server rejected ${login}. ${remedy} ${advice.rejectedLogin ?? ''}`.replace(
      /\. ?$/,
      '',
    );
  }
  if (!podLogin) return null;
  if (podAccess?.kind === 'derived')
    return `--pod-login could not read ${describeLogin(podAccess.login)}. Make that readable, or set ${CLIENT_CONFIG_FLAG}`;
  return podAccess === undefined || podAccess.kind === 'open'
    ? `--pod-login found no login in the pods. ${suggestNamingPassword(CLIENT_CONFIG_FLAG)}`
    : describeAccess(podAccess, CLIENT_CONFIG_FLAG);
}

/** A user who lacks a permission has still logged in, so the password is right. */
export function isPermissionError(reason: string): boolean {
  return /NOPERM|\b403\b|permission denied/i.test(reason);
}

/** Returns the Secret that has the password of `--pod-login`, if a server has rejected that password. */
export function findRejectedSecret(
  { podAccess, serverClient }: GivenLogin,
  { state, reason, replication }: ServerStatus,
): string | undefined {
  const denial = state === 'unauthorized' ? reason : replication?.isDenied && replication.problem;
  if (!denial || isPermissionError(denial)) return undefined;
  if (podAccess?.kind !== 'derived' || serverClient === undefined) return undefined;
  return podAccess.login.files.find(({ kind, file }) => kind === 'secret' && file === 'password')
    ?.name;
}
