/** Detects that the server still uses the address that a member had before its pod was replaced. */

import type { TroubleshootingAdvice } from '../../../common/model/profile.ts';
import { FINDING_STEPS } from '../../../common/problems/finding-remedies.ts';
import {
  addRequirement,
  createStep,
  fillInSteps,
  type Step,
} from '../../../common/problems/steps.ts';
import { formatNameList, truncateList } from '../../../common/util/pure/lists.ts';
import { isOneShotScan } from '../../quorum/conditions.ts';
import type { Evaluation } from '../../quorum/evaluation.ts';
import type { OldAddress } from '../../quorum/local/old-addresses.ts';
import {
  DNS_RECHECK_DELAY_MS,
  findFormerAddressOwner,
} from '../../quorum/members/resolve-members.ts';
import { formatSocketEvidence } from '../format.ts';
import { getRequiredDurationMs } from './durations.ts';
import type { CauseAndRemedy, FindingWithoutSeverity } from './finding.ts';
import { describeSteps } from './finding.ts';
import { formatDnsResults } from './member-dns.ts';
import { isTargetSuperseded } from './peer-facts.ts';

export function listStaleAddresses(evaluation: Evaluation): OldAddress[] {
  return evaluation.oldAddresses.filter(
    (old) => !isHarmless(old, evaluation) && isConfirmed(old, evaluation),
  );
}

function isHarmless(old: OldAddress, evaluation: Evaluation): boolean {
  if (old.source !== 'sockets') return false;
  const isConnected = evaluation.sockets.links.some(
    ({ peer, port, state }) => peer === old.address && port === old.port && state === 'up',
  );
  return !isConnected && isTargetSuperseded(evaluation, old);
}

/**
 * Returns true if the server has used the address for the whole grace period, or has dialed it after two
 * DNS lookups have shown the member's new address.
 */
function isConfirmed(old: OldAddress, { history, addressHistory, members }: Evaluation): boolean {
  if (
    isOneShotScan(history) ||
    old.lastSeenMs - old.sinceMs >= getRequiredDurationMs('stale-peer-address')
  )
    return true;
  const former = findFormerAddressOwner(addressHistory, members, old.address);
  const answer = former?.member.answer;
  if (old.source !== 'sockets' || former === null || answer?.kind !== 'published') return false;
  return Math.min(answer.atMs, old.lastSeenMs) >= former.leftMs + DNS_RECHECK_DELAY_MS;
}

/** Gives a finding about a replica that has not synced its cause, if the replica dials an old address. */
export function blameOldPrimaryAddress(evaluation: Evaluation): Pick<CauseAndRemedy, 'sentence'> {
  return listStaleAddresses(evaluation).some(({ source }) => source === 'replication')
    ? { sentence: { id: 'old-addresses' } }
    : {};
}

export function detectStaleAddresses(evaluation: Evaluation): FindingWithoutSeverity | null {
  const stale = listStaleAddresses(evaluation);
  if (stale.length === 0) return null;
  const { members, addressHistory, sockets } = evaluation;
  const addresses = new Set(stale.map(({ address }) => address));
  const labels = [...addresses].map((address) => {
    const member = findFormerAddressOwner(addressHistory, members, address)?.member;
    return member
      ? `${address} (${member.name} is ${formatNameList(member.addresses)} now)`
      : address;
  });
  const links = sockets.links.filter(
    ({ direction, peer }) => direction === 'outbound' && addresses.has(peer ?? ''),
  );
  const statements = stale.flatMap(({ source, address }) =>
    source === 'sockets' ? [] : `server status: ${STATEMENTS[source]} ${address}`,
  );
  return {
    code: 'stale-peer-address',
    certainty: 'confirmed',
    summary: `This member is connected, or connecting, to addresses that no member has: ${formatNameList(labels)}.`,
    evidence: [
      ...formatSocketEvidence(links),
      ...truncateList(statements),
      ...formatDnsResults(members),
    ],
    ...explainStaleAddresses(stale, evaluation),
  };
}

const STATEMENTS = {
  'member-list': 'the member list has',
  replication: 'the replica cannot sync with its primary at',
};

export function explainStaleAddresses(
  stale: readonly OldAddress[],
  { settings, addressHistory, members }: Evaluation,
): CauseAndRemedy {
  const sources = {
    hasOldPeer: stale.some(({ source }) => source !== 'replication'),
    hasOldPrimary: stale.some(({ source }) => source === 'replication'),
  };
  const areOwnersKnown = stale.every(
    ({ address }) => findFormerAddressOwner(addressHistory, members, address) !== null,
  );
  return {
    cause: `The peer's pod was replaced and got another address, and this server still uses the one it resolved before${areOwnersKnown ? '' : "; or quorum-probe's list of members is out of date"}.`,
    ...describeSteps('stale-peer-address', listStaleAddressSteps(settings.profile.advice, sources)),
  };
}

/** The system's own repair comes first, because a restart does not help a server that stores the addresses. */
export function listStaleAddressSteps(
  { resolvesNames, staleAddress, staleAddressNeedsQuorum, stalePrimary }: TroubleshootingAdvice,
  { hasOldPeer, hasOldPrimary }: { readonly hasOldPeer: boolean; readonly hasOldPrimary: boolean },
): Step[] {
  const forget = hasOldPeer && staleAddress ? [createStep('configure', staleAddress)] : [];
  return [
    ...(staleAddressNeedsQuorum ? addRequirement('quorum', forget) : forget),
    ...(hasOldPrimary && stalePrimary ? [createStep('force', stalePrimary)] : []),
    ...fillInSteps(FINDING_STEPS['stale-peer-address'], { NOTE: resolvesNames }),
  ];
}
