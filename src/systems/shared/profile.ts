import type { PortSpec, StatusQuery, TroubleshootingAdvice } from '../../common/model/profile.ts';
import type { OutageReason } from '../../common/problems/outage-reasons.ts';
import { fillInRemedy } from '../../common/problems/remedy.ts';

/**
 * Default values (all null) for the optional system-specific hints that appear in problem
 * descriptions. Each system's profile overrides the hints that apply to it.
 */
export const DEFAULT_TROUBLESHOOTING_HINTS = {
  keepalive: null,
  memberListChanges: null,
  resolvesNames: null,
  staleAddress: null,
  givesUp: null,
} satisfies Partial<TroubleshootingAdvice>;

/**
 * Describes one port of a clustered system. The default is a client port on which every member
 * listens. Closing an idle connection counts as harmless, unless the port carries permanent
 * connections between members.
 */
export function definePort(
  role: string,
  ports: readonly number[],
  title: string,
  defaultBind: PortSpec['defaultBind'],
  { links = { kind: 'clients' }, ...others }: Partial<PortSpec> = {},
): PortSpec {
  const mayBeIdleCut = !('perPair' in links);
  const defaults = { listens: 'every-member', links, defaultBind, title, mayBeIdleCut } as const;
  return { role, ports, ...defaults, heartbeat: null, ...others };
}

/** Returns true if the server's own status can show that its stop would be harmful. */
export function canShowStopRisk(status: StatusQuery | undefined): boolean {
  if (status?.protocol === 'http')
    return status.rules.some(({ stopRisk }) => stopRisk !== undefined);
  const protocol = status?.protocol;
  return protocol === 'cassandra' || protocol === 'redis-cluster' || protocol === 'redis-sentinel';
}

/** The remedy for each reason for which a system's server refuses writes. */
export type OutageRemedies = Readonly<Partial<Record<OutageReason, string>>>;

export function joinRemedies(remedies: OutageRemedies): string {
  return Object.values(remedies)
    .map((remedy) => fillInRemedy(remedy))
    .join(' ');
}
