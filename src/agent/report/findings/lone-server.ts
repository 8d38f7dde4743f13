/** Explains the findings of a server that says that it knows no other member. */
import { isReadable } from '../../../common/model/server-status.ts';
import type { FindingCode } from '../../../common/problems/findings.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { getFreshServerStatus } from '../../quorum/local/server-faults.ts';
import { countVoters } from '../../quorum/members/resolve-members.ts';
import { isServerListedAlone } from '../../quorum/members/server-voters.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from './finding.ts';

/** Such a server dials no member, so its missing connections say nothing about the network. */
export function explainLoneServer({
  observation,
  settings,
  configuredEnsemble,
}: Evaluation): CauseAndRemedy | null {
  const status = getFreshServerStatus(observation)?.status;
  const isAlone = status?.isAlone || (isReadable(status) && isServerListedAlone(observation));
  if (!isAlone || countVoters(configuredEnsemble) === 1) return null;
  const { memberList, joinCluster } = settings.profile.advice;
  return {
    cause:
      'The server has started without its former data, its configuration names no other member, or it has not been added to the cluster yet.',
    remedy: `The server says that it knows no other member, so it has not joined their cluster. ${joinCluster ?? `Read its log, and compare its member list with those of the other members (${memberList}).`}`,
    sentence: { id: 'server-alone' },
  };
}

const SYMPTOMS: ReadonlySet<FindingCode> = new Set([
  'server-not-serving',
  'handshake-fails',
  'member-list-mismatch',
]);

/** Replaces the general explanation of a finding that follows from the server's being alone. */
export function attributeToLoneServer(
  draft: FindingWithoutSeverity,
  evaluation: Evaluation,
): FindingWithoutSeverity {
  const explanation =
    evaluation.quorumStatus.inQuorum.kind === 'out' ? explainLoneServer(evaluation) : null;
  if (explanation?.sentence === undefined) return draft;
  if (SYMPTOMS.has(draft.code)) return { ...draft, ...explanation };
  // The text of `peer-port-closed` already mentions a standalone server, so only its sentence for the page changes.
  return draft.code === 'peer-port-closed' ? { ...draft, sentence: explanation.sentence } : draft;
}
