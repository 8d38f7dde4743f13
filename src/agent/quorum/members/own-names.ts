/**
 * A pod that starts during an outage gets no member list from its server. DNS still has the names that /etc/hosts gives
 * it: its own, and that of its headless Service. Their answers only explain an outage, because they cannot give the size.
 */
import {
  type DnsAnswer,
  formatPodFqdn,
  formatServiceName,
  type PodIdentity,
} from '../../../common/model/names.ts';
import type { Observation } from '../../../common/model/observation.ts';
import type { Report } from '../../../common/model/report.ts';
import type { EvaluationSettings } from '../../../common/model/settings.ts';
import type { Member } from './resolve-members.ts';

/** Lists the names to look up after this report. */
export function listOwnNames(identity: PodIdentity, { inQuorum, role, peers }: Report): string[] {
  const isNeeded = inQuorum === false && role !== 'absent' && peers.length === 0;
  return isNeeded && identity.kind === 'known'
    ? [`${formatPodFqdn(identity)}`, formatServiceName(identity)]
    : [];
}

interface NameInput {
  readonly settings: Pick<EvaluationSettings, 'identity'>;
  readonly observation: Pick<Observation, 'names'>;
  readonly members: readonly Member[];
  readonly history: { readonly everLinked: boolean };
}

interface OwnNames {
  readonly name: string;
  readonly pod: DnsAnswer;
  readonly service: DnsAnswer | undefined;
}

/** Returns null if a member list names the pods, or if the server has found a peer without one. */
export function findOwnNames({
  settings: { identity },
  observation: { names },
  members,
  history,
}: NameInput): OwnNames | null {
  const name = formatPodFqdn(identity);
  const pod = names.get(name ?? '');
  if (identity.kind === 'unknown' || name === null || pod === undefined) return null;
  if (members.length > 0 || history.everLinked) return null;
  return { name, pod, service: names.get(formatServiceName(identity)) };
}
