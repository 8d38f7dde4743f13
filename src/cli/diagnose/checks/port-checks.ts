import { isPeerPort } from '../../../common/model/profile.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import type { KubernetesResourceProblem } from '../collect/collection.ts';
import type { PortDifference } from '../collect/ports-in-use.ts';
import { listCauseSteps } from '../problems/cause-remedies.ts';
import { createResourceFinding } from './resource-finding.ts';

/** Reports ports that will change when the pods restart. Returns null if there are none. */
export function describePortChange(
  differences: readonly PortDifference[],
): KubernetesResourceProblem | null {
  if (differences.length === 0) return null;
  const pods = joinWithAnd([...new Set(differences.map(({ pod }) => pod))]);
  const evidence = differences.map(
    ({ pod, configured, inUse }) =>
      `${pod}: the ${configured.title} is ${inUse.join(' or ')}, but the configuration says ${configured.ports.join(' or ')}`,
  );
  if (!differences.some(({ configured }) => isPeerPort(configured))) {
    return createResourceFinding({
      code: 'client-port-changed',
      headline: `the client port of ${pods} will change at the next restart`,
      evidence,
      cause: 'The configuration changed after these servers had started.',
      steps: listCauseSteps('client-port-changed'),
    });
  }
  return createResourceFinding({
    code: 'peer-ports-changed',
    headline: `the peer ports of ${pods} will change at the next restart`,
    summary: `The configuration names other peer ports than those of ${pods}, so a restarted member cannot join the running ones.`,
    evidence,
    cause: 'The configuration changed after these servers had started.',
    steps: listCauseSteps('peer-ports-changed'),
  });
}
