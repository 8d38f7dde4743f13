/** Decides whether the sidecar can log in to its server, and explains what it lacks. */

import { getBuiltInProfile } from '../../agent/config/profile-names.ts';
import { UsageError } from '../../common/input/usage-error.ts';
import { CLI_RULES } from '../../systems/cli.ts';
import { describeAccess, describeLogin } from '../kubectl/pod-login.ts';
import { type Advice, createNote } from './messages.ts';
import { getMountedLogin } from './sidecar.ts';
import type { SidecarPlan } from './sidecar-plan.ts';

export type LoginOptions = Pick<SidecarPlan, 'podLogin' | 'loginKeys'>;

const FALLBACK = '--server-client-secret';

export function hasLogin(plan: SidecarPlan): boolean {
  return plan.serverClientSecret !== null || getMountedLogin(plan) !== null;
}

/** Whether only the server's status shows which pods vote, because only the current masters do. */
export function needsStatusForVoters({ profile, overrides }: SidecarPlan): boolean {
  const { quorum } = getBuiltInProfile(profile);
  const hasMovingVotes = quorum.kind === 'pairwise' && quorum.voters === 'moving';
  return hasMovingVotes && overrides.QUORUM_PROBE_OBSERVERS === undefined;
}

function findMissingLogin(plan: SidecarPlan): { problem: string; remedy: string } | null {
  const { access } = plan;
  if (hasLogin(plan) || (access?.kind !== 'derived' && access?.kind !== 'incomplete')) return null;
  const source = plan.ask.includes('server') ? '' : ', and add server to --ask';
  const problem = `the sidecar needs ${access.needs} to read the server's status`;
  if (access.kind === 'derived' && plan.podLogin)
    return {
      problem,
      remedy: `${describeAccess(access, FALLBACK)}. Add server to --ask, so that the sidecar uses that login`,
    };
  return {
    problem,
    remedy:
      access.kind === 'derived'
        ? `Set --pod-login to use the pod's own login, or --server-client-secret for a restricted one${source}`
        : `${describeAccess(access, FALLBACK)}${source && '. Also add server to --ask'}`,
  };
}

export function adviseOnLogin(plan: SidecarPlan): Advice {
  const { access, ask, podLogin } = plan;
  const login = getMountedLogin(plan);
  if (login !== null) return createNote(`the sidecar reads ${describeLogin(login)}`);
  if (access === undefined && podLogin && !hasLogin(plan))
    return '--pod-login cannot derive a login, because the input has no pod template. If the server requires a password or TLS, add --server-client-secret';
  if (access?.kind === 'unsupported' && ask.includes('server') && !plan.usesDefaultSources)
    return `${access.reason}. The sidecar judges the server by its connections, and the server may log the rejected requests. Remove server from --ask`;
  if (podLogin && !hasLogin(plan) && access !== undefined && !('needs' in access)) {
    const text = describeAccess(access, FALLBACK);
    const mayNeedPassword = access.kind === 'unknown' && CLI_RULES.get(plan.profile)?.login != null;
    return mayNeedPassword ? text : createNote(text);
  }
  const missing = findMissingLogin(plan);
  return (
    missing !== null &&
    (podLogin === true || ask.includes('server') || ask.includes('srvr')) &&
    `${missing.problem}. Without them, it judges the server mainly by its connections, and the server may log the rejected requests. ${missing.remedy}`
  );
}

/** The smallest cluster has three masters, so only a larger one has replicas. */
const MAX_MEMBERS_WITHOUT_REPLICAS = 3;

/** Throws a UsageError if readiness would depend on a status that the sidecar cannot read. */
export function assertGateHasLogin(title: string, plan: SidecarPlan): void {
  const missing = plan.gate && needsStatusForVoters(plan) ? findMissingLogin(plan) : null;
  const members = plan.overrides.QUORUM_PROBE_MEMBERS?.split(',').length ?? plan.replicas;
  if (missing === null || members <= MAX_MEMBERS_WITHOUT_REPLICAS) return;
  throw new UsageError(
    `${title}: --gate: ${missing.problem}. Without them, it cannot tell masters from replicas, so failed replicas could keep a working master unready. ${missing.remedy}`,
  );
}
