import type { MemberReport } from '../../../common/model/evidence.ts';
import type { Observation } from '../../../common/model/observation.ts';

/**
 * Returns the latest report from the quorum-probe sidecar of the named peer. Returns `null` if that
 * sidecar did not respond or uses another schema version.
 */
export function getPeerReport({ queryResults }: Observation, name: string): MemberReport | null {
  const response = queryResults.peers?.answer.answers.get(name);
  return response?.kind === 'answered' && response.report.schema === 'same'
    ? response.report
    : null;
}
