/** Finds the evidence about a pod that `rollout` cannot read until a person changes an option or a permission. */

import { listDataServerPorts } from '../../agent/evidence/server/stop-requirements.ts';
import { formatRefusalRemedy } from '../../common/problems/refusal-remedies.ts';
import type { ParsedMemberData } from '../diagnose/analyze/evaluate-member.ts';
import { adviseOnGivenLogin } from '../diagnose/collect/login-advice.ts';
import { describeMissingProgram } from '../diagnose/collect/read-pod.ts';
import type { EnsembleInspectionResult } from '../diagnose/inspect.ts';
import { findStatusGap } from './evidence.ts';

export interface AccessProblem {
  /** What cannot be read. */
  readonly evidence: 'sockets' | 'status';
  /** A sentence that says what to change. */
  readonly fix: string;
  readonly cause: string;
}

const LOGIN_FIX = formatRefusalRemedy('status-unreadable');

export function findAccessProblem(
  inspection: EnsembleInspectionResult,
  name: string,
): AccessProblem | null {
  const member = inspection.parsed.members.find((each) => each.name === name);
  if (member === undefined) return null;
  return findSocketProblem(member) ?? findStatusProblem(inspection, member);
}

function findSocketProblem({
  unread: cause,
  failure,
  probe,
}: ParsedMemberData): AccessProblem | null {
  // The report of a sidecar stands in for the sockets.
  if (cause === null || probe !== null) return null;
  if (failure === 'forbidden')
    return { evidence: 'sockets', fix: 'Request the RBAC permission to create pods/exec.', cause };
  if (!cause.includes(describeMissingProgram('cat'))) return null;
  const fix =
    'Add --debug-image with the image of quorum-probe or busybox, which needs the RBAC permission to patch pods/ephemeralcontainers.';
  return { evidence: 'sockets', fix, cause };
}

function findStatusProblem(
  inspection: EnsembleInspectionResult,
  { name, server }: ParsedMemberData,
): AccessProblem | null {
  const describe = (fix: string, cause: string): AccessProblem => ({
    evidence: 'status',
    fix,
    cause,
  });
  const { profile } = inspection.parsed.settings;
  const chooseLoginFix = (isRejected: boolean): string => {
    const advice = adviseOnGivenLogin(inspection.login ?? {}, profile, isRejected);
    return advice === null ? LOGIN_FIX : `${advice}.`;
  };
  const gap = findStatusGap(inspection, name);
  if (gap !== undefined && gap.kind !== 'failed') {
    // The advice that follows the cause would repeat the fix.
    const [cause = ''] = gap.reason.split('; ');
    if (gap.isClosedOnLoopback)
      return describe(
        'Make the servers also listen for status requests on a loopback address.',
        cause,
      );
    return describe(
      gap.kind === 'unavailable'
        ? 'Allow the status requests, which need the RBAC permission to create pods/portforward.'
        : chooseLoginFix(gap.isLoginRejected === true),
      cause,
    );
  }
  const { isPermissionMissing, unreadStopRisk, replication, failover } = server ?? {};
  if (isPermissionMissing && unreadStopRisk !== undefined)
    return describe(chooseLoginFix(false), unreadStopRisk);
  if (replication?.isDenied)
    return describe(chooseLoginFix(true), `the data server ${replication.problem}`);
  const declared = listDataServerPorts(profile);
  const [port] = failover?.ports ?? [];
  if (
    port === undefined ||
    declared.includes(port) ||
    (replication?.role ?? 'unknown') !== 'unknown'
  )
    return null;
  const role = profile.ports.find(({ ports }) => ports.some((one) => declared.includes(one)))?.role;
  return describe(`Add --ports ${role}=${port}.`, `the data server uses port ${port}`);
}
