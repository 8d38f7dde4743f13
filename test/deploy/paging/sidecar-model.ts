/** Turns what a sidecar sees into its series. The timers are the product's own. */
import { ALWAYS_EXPORTED_FINDINGS } from '../../../src/agent/http/metrics/member.ts';
import { ENDED_SERIES_MS } from '../../../src/agent/http/metrics.ts';
import {
  IDLE_OUTAGE_TIMER,
  isOutage,
  updateOutageTimer,
} from '../../../src/agent/quorum/outage-timer.ts';
import { listFindingCodes } from '../../../src/common/problems/findings.ts';
import type { History, Member } from './history.ts';

/** The keys have the form `metric` or `metric,label="value"`. */
export type Samples = Readonly<Record<string, number>>;

/** A pod's target in one second. The address changes when the pod is replaced. */
export interface Target {
  readonly address: number;
  /** This is null if the scrape fails. */
  readonly samples: Samples | null;
}

const LOST_PEERS: readonly string[] = ['peer-missing', ...listFindingCodes('network-fault')];

/** Returns the pod's target for each second, or null while the pod is gone. */
export function simulatePod({ states }: History, index: number): (Target | null)[] {
  const timeline = states.map(({ pods }) => pods[index] ?? 'gone');
  const members = [...new Set(timeline)].filter((pod) => typeof pod !== 'string');
  let address = 0;
  let scan = createSidecar(members, 0);
  let seen: Member | null = null;
  return timeline.map((pod, second) => {
    if (pod === 'gone') return null;
    const previous = timeline[second - 1];
    if (previous === 'gone') address += 1;
    if (pod === 'rebooting') return { address, samples: null };
    if (previous === 'gone' || previous === 'rebooting') {
      scan = createSidecar(members, second);
      seen = null;
    }
    // While its scrapes fail, a sidecar goes on seeing the last state.
    if (pod !== 'unreached') seen = pod;
    const samples = seen && scan(seen, second * 1000);
    return { address, samples: pod === 'unreached' ? null : samples };
  });
}

/** A label value that applies to none of the `members` would always be 0, and is left out to save time. */
function createSidecar(
  members: readonly Member[],
  startedAtSeconds: number,
): (member: Member, nowMs: number) => Samples {
  const codes = [...new Set(members.flatMap(({ findings = [] }) => findings))];
  const reasons = [...new Set(members.flatMap(({ blockedBy }) => blockedBy ?? []))];
  const roles = [...new Set(['leader', ...members.flatMap(({ role }) => role ?? [])])];
  let quorumTimer = IDLE_OUTAGE_TIMER;
  let writesTimer = IDLE_OUTAGE_TIMER;
  let hasHadQuorum = false;
  let wasInQuorum = false;
  let losses = 0;
  let latestReason: string | undefined;
  const lastActiveMs = new Map<string, number>();
  return (member, nowMs) => {
    const { inQuorum, role, findings = [], blockedBy, isPrimary = false } = member;
    const samples: Record<string, number> = {
      process_start_time_seconds: startedAtSeconds,
      quorum_probe_in_quorum: inQuorum === null ? Number.NaN : Number(inQuorum),
      quorum_probe_ready: Number(inQuorum === true),
      quorum_probe_voters: member.isOnlyVoter ? 1 : 3,
      quorum_probe_majority: member.isOnlyVoter ? 1 : 2,
    };
    const setWhileActive = (series: string, isActive: boolean, isAlwaysExported = false): void => {
      if (isActive) lastActiveMs.set(series, nowMs);
      const isRecent = nowMs - (lastActiveMs.get(series) ?? -Infinity) <= ENDED_SERIES_MS;
      if (isRecent || isAlwaysExported) samples[series] = Number(isActive);
    };
    for (const each of roles)
      samples[`quorum_probe_member_role,role="${each}"`] = Number(each === role);
    for (const code of codes) {
      const series = `quorum_probe_finding,code="${code}"`;
      setWhileActive(series, findings.includes(code), ALWAYS_EXPORTED_FINDINGS.includes(code));
    }
    samples['quorum_probe_writes_blocked'] = Number(blockedBy !== undefined);

    hasHadQuorum ||= inQuorum === true;
    latestReason = blockedBy ?? latestReason;
    const isLost = seesNoQuorum(member, hasHadQuorum);
    const isInterrupted = hasHadQuorum && (isLost || inQuorum === false);
    quorumTimer = updateOutageTimer(quorumTimer, nowMs, isLost, isInterrupted);
    writesTimer = updateOutageTimer(writesTimer, nowMs, blockedBy !== undefined);
    samples['quorum_probe_quorum_lost'] = Number(isOutage(quorumTimer));
    setWhileActive('quorum_probe_outage_cause,cause="A member has no quorum"', isLost);
    samples['quorum_probe_primary'] = Number(isPrimary);
    for (const reason of reasons) {
      const isFailing = isOutage(writesTimer) && reason === latestReason;
      setWhileActive(`quorum_probe_writes_failing,reason="${reason}"`, isFailing);
    }

    samples['quorum_probe_primary_group'] = member.primaryGroup ?? 0;
    if (wasInQuorum && inQuorum === false) losses += 1;
    wasInQuorum = inQuorum ?? wasInQuorum;
    samples['quorum_probe_quorum_losses_total'] = losses;
    return samples;
  };
}

function seesNoQuorum(member: Member, hasHadQuorum: boolean): boolean {
  const { inQuorum, role, findings = [], isOnlyVoter = false } = member;
  // A stopped server says nothing about the other members.
  if (role === 'absent' && !isOnlyVoter) return false;
  if (inQuorum !== null) return !inQuorum;
  return hasHadQuorum && findings.some((code) => LOST_PEERS.includes(code));
}
