/** Detects a leader whose connections contradict its member list. */

import type { Link } from '../../../common/model/link.ts';
import { formatFindingRemedy } from '../../../common/problems/finding-remedies.ts';
import { formatNameList } from '../../../common/util/pure/lists.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import { formatSocketEvidence } from '../format.ts';
import type { FindingWithoutSeverity } from './finding.ts';

/**
 * NAT or a replaced pod can give a listed member an unknown address. The addresses therefore count only if
 * the leader has more followers than its list has other members. A real follower also connects for the
 * election, which a port scanner does not do at the same time.
 */
function listUnlistedLinks(evaluation: Evaluation): Link[] {
  const { settings, quorumStatus, peerTable, members, voterSource } = evaluation;
  const { quorum } = settings.profile;
  if (quorum.kind !== 'hub' || quorumStatus.role !== 'leader') return [];
  if (voterSource === 'server' || !members.some(({ self }) => self)) return [];
  const isInbound = ({ direction, state }: Link): boolean =>
    direction === 'inbound' && state === 'up';
  const followers = peerTable.rows.filter(
    ({ address, links }) => address !== null && links.some(isInbound),
  );
  if (followers.length < members.length) return [];
  return followers
    .filter(
      ({ member, allLinks }) => !member && allLinks.some(({ role }) => role === quorum.election),
    )
    .flatMap(({ links }) => links.filter(isInbound));
}

export function detectUnlistedFollowers(evaluation: Evaluation): FindingWithoutSeverity | null {
  const links = listUnlistedLinks(evaluation);
  if (links.length === 0) return null;
  const addresses = [...new Set(links.flatMap(({ peer }) => peer ?? []))];
  return {
    code: 'unlisted-followers',
    // A few unlisted servers are usually observers in another StatefulSet.
    hasReducedSeverity: addresses.length < evaluation.members.length,
    certainty: 'suspected',
    summary: `These servers replicate from this leader, but its member list omits them: ${formatNameList(addresses)}.`,
    evidence: formatSocketEvidence(links),
    cause:
      'Unless they are observers, the member list is out of date, for example because the server writes newer versions to another file. The margin and the stop decisions are then wrong.',
    remedy: formatFindingRemedy('unlisted-followers', {
      SETTING: evaluation.settings.profile.advice.memberList,
    }),
  };
}
