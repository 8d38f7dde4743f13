/** Says why the health of an ensemble is unknown, and what to try next. */

import { getFirstDnsLabel } from '../../../common/model/member-names.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { quoteShellArgument } from '../../../common/util/pure/shell.ts';
import type { EnsembleSize } from '../collect/collection.ts';
import { describeMissingProgram } from '../collect/read-pod.ts';
import type { EvaluatedMember } from './evaluate-member.ts';

export const EXEC_FORBIDDEN =
  'kubectl exec is forbidden (it needs the RBAC permission to create pods/exec)';

const RETRY_ADVICE =
  'check the load of the nodes and the connection to the cluster, and run diagnose again';

/** Returns at least one reason. A next step follows each reason. */
export function explainUnknownHealth(
  members: readonly EvaluatedMember[],
  size: EnsembleSize,
): string[] {
  const clauses = [...explainFailedRequests(members), ...explainUnseenMembers(members, size)];
  if (clauses.length > 0) return clauses;
  const unclear = members.filter(({ report }) => report?.verdict !== 'healthy');
  return [
    `the sockets of ${unclear.length === 0 ? 'the members' : joinNames(unclear)} do not show whether the quorum works`,
    'run diagnose again, and check --profile, --ports and the login (--pod-login or --server-client-config) if the result is the same',
  ];
}

function explainFailedRequests(members: readonly EvaluatedMember[]): string[] {
  const unread = members.filter((member) => member.unread !== null);
  const [first] = unread;
  if (first === undefined) {
    const slow = members.filter(({ isStatusInconclusive }) => isStatusInconclusive);
    return slow.length === 0
      ? []
      : [
          `the status of ${joinNames(slow)} timed out, but other requests were slow too`,
          RETRY_ADVICE,
        ];
  }
  const isForbidden = unread.every(({ failure }) => failure === 'forbidden');
  const reason = isForbidden ? `because ${EXEC_FORBIDDEN}` : `(${first.unread})`;
  const outcome = unread.every(({ reads }) => reads.length > 0)
    ? 'could be read only once'
    : 'could not be read';
  return [`${joinNames(unread)} ${outcome} ${reason}`, suggestHowToRead(first)];
}

export function suggestHowToRead({
  name,
  unread,
  failure,
  isKubeletSilent,
  reads,
}: EvaluatedMember): string {
  if (failure === 'forbidden') return 'run diagnose with an account that has this permission';
  if (unread === null) return 'check --profile and --ports';
  // Saved folders record a missing program only as text.
  if (unread.includes(describeMissingProgram('cat')))
    return 'set --debug-image busybox to read the sockets in an ephemeral container';
  return isKubeletSilent || reads.length > 0
    ? RETRY_ADVICE
    : `check that kubectl exec ${quoteShellArgument(name)} -- cat /proc/net/tcp works`;
}

function explainUnseenMembers(members: readonly EvaluatedMember[], size: EnsembleSize): string[] {
  if (size.kind === 'unknown') return ['the number of members is unknown', 'set --ensemble-size'];
  const count = size.members - members.length;
  if (count <= 0) return [];
  const hosts = members
    .flatMap(({ server }) => server?.members ?? [])
    .filter(({ voter, self }) => voter && !self)
    .flatMap((entry) => entry.hosts.slice(0, 1))
    .filter((host) => !members.some(({ addresses }) => addresses.includes(host)))
    .map((host) => (/^[a-z][^:]*$/i.test(host) ? getFirstDnsLabel(host) : host))
    .filter((host) => !members.some(({ name }) => name === host));
  const names = [...new Set(hosts)];
  const subject =
    names.length === count
      ? `the ${count === 1 ? 'voter' : 'voters'} ${joinWithAnd(names)}`
      : `${count} of ${size.members} members`;
  return [
    `${subject} ${count === 1 ? 'is' : 'are'} not among the inspected pods`,
    'select the pods of all members with -l, or run diagnose where the others run',
  ];
}

function joinNames(members: readonly EvaluatedMember[]): string {
  return joinWithAnd(members.map(({ name }) => name));
}
