/** Takes this member's sentence for the page from its findings. The alerting rules choose among the sentences of all members. */

import { hasFindingTrait } from '../../common/problems/findings.ts';
import type { Evaluation } from '../quorum/evaluation.ts';
import type { Outages } from '../quorum/outages.ts';
import type { OutageCause, RankedFinding } from './findings/ranking.ts';

/** No finding exists while a member that keeps losing its quorum is back in it. */
const FLAPPING = 'keeps-leaving';

export function findOutageCause(
  { quorumStatus }: Evaluation,
  ranked: readonly RankedFinding[],
  outages: Outages,
): OutageCause | undefined {
  // These findings come first because of their danger, and do not say why the members have separated.
  const causes = ranked
    .toSorted((a, b) => Number(isDanger(a)) - Number(isDanger(b)))
    .flatMap(({ cause }) => cause ?? []);
  if (quorumStatus.inQuorum.kind !== 'in') return causes[0];
  // A member that is in a quorum has not caused an outage, unless it keeps leaving. It can still name a lost peer.
  const isFlapping = outages.reported.includes('quorum');
  return isFlapping
    ? (causes[0] ?? { code: FLAPPING })
    : causes.find(({ peers }) => peers !== undefined);
}

function isDanger({ finding }: RankedFinding): boolean {
  return hasFindingTrait(finding.code, 'discards-writes');
}
