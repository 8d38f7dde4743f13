import { listFindingCodes } from '../../../src/model/findings.ts';
import { maxBy, selectFiring } from './alert.ts';
import type { RecordingRule, RecordingRules } from './records.ts';
import { getGroupingLabels, type RuleSettings } from './settings.ts';

/** The recording rules that say whether an ensemble works. */
export interface AvailabilityRecords {
  /** The number of leaders, without those that are known to be out of the quorum. */
  readonly activeLeaders: RecordingRule;
  /** 1 if the ensemble has a quorum, 0 if it has none, and absent if there is no evidence. */
  readonly hasQuorum: RecordingRule;
  /** 1 if the ensemble can commit a write, 0 if it cannot, and absent if there is no evidence. */
  readonly writable: RecordingRule;
}

const LEADERS = 'quorum_probe_member_role{role="leader"} == 1';
const WRITES_BLOCKED = 'quorum_probe_writes_blocked';
const OUT_OF_QUORUM = 'quorum_probe_in_quorum == 0';

/** Builds the availability rules in the order in which Prometheus must evaluate them. */
export function buildAvailabilityRecords(
  settings: RuleSettings,
  { inQuorumMax, lostReplicas }: Pick<RecordingRules, 'inQuorumMax' | 'lostReplicas'>,
): AvailabilityRecords {
  const level = settings.by.join('_');
  const activeLeaders = `${level}:active_leaders:count`;
  const hasQuorum = `${level}:has_quorum:max`;
  return {
    activeLeaders: {
      record: activeLeaders,
      expr: `count by (${getGroupingLabels(settings).join(', ')}) (${LEADERS} unless ignoring (role) ${OUT_OF_QUORUM})`,
    },
    hasQuorum: {
      record: hasQuorum,
      expr: [
        // The comparison drops NaN, which is the maximum only if no member knows its state.
        `${inQuorumMax.record} >= 0`,
        `or 0 * ${lostReplicas.record}`,
        `or 0 * (${selectLostPeers(settings, hasQuorum)})`,
      ].join('\n'),
    },
    writable: {
      record: `${level}:writable:max`,
      expr: [
        `0 * ${selectBlockedWrites(settings)}`,
        `or 0 * (${selectStalledLeader(settings)} unless ${activeLeaders})`,
        `or ${hasQuorum}`,
      ].join('\n'),
    },
  };
}

/**
 * Selects the ensembles that had a quorum and have lost members since. If no member can confirm the
 * quorum any more, it counts as lost. Sidecars that never could confirm it are no evidence of an outage,
 * and neither are sidecars that still see all their peers.
 */
function selectLostPeers(settings: RuleSettings, hasQuorum: string): string {
  const codes = ['peer-missing', ...listFindingCodes('network-fault')].join('|');
  const lostPeers = `quorum_probe_peer_linked == 0 or quorum_probe_finding{code=~"${codes}"} == 1`;
  return `${maxBy(settings, [], lostPeers)} and (max_over_time(${hasQuorum}[1h]) == 1 or ${selectFiring(settings, 'QuorumLost')})`;
}

/**
 * Sidecars before 0.6.0 have no gauge for blocked writes, so their finding stands in for it. It does not
 * count for a member that is out of the quorum, because the others may have chosen another primary.
 */
function selectBlockedWrites(settings: RuleSettings): string {
  const finding = 'max without (code, severity) (quorum_probe_finding{code="server-rejects-work"})';
  return maxBy(settings, [], `(${WRITES_BLOCKED} or (${finding} unless ${OUT_OF_QUORUM})) == 1`);
}

/**
 * A follower without clients stays in the quorum if its leader stalls, because no request waits in it.
 * Only sidecars before 0.6.0 need this query, because later ones report the stall as blocked writes.
 */
function selectStalledLeader(settings: RuleSettings): string {
  const stalled = 'quorum_probe_finding{code="commits-stalled"} == 1';
  return maxBy(
    settings,
    [],
    `${LEADERS} and ignoring (role, code, severity) ${stalled} unless ignoring (role) ${WRITES_BLOCKED}`,
  );
}
