/** Finds the health checks of a liveness probe that fail during an outage, and advises others. */

import { CLI_RULES } from '../../systems/cli.ts';
import { type AdvisedProbe, type QuorumCheck, TCP_CHECK } from '../../systems/shared/liveness.ts';

/** A test of a response is expected within this many lines after its request. */
const MAX_TEST_DISTANCE = 10;

export function listAdvisedProbes(profile: string): readonly AdvisedProbe[] {
  return CLI_RULES.get(profile)?.liveness.alternatives ?? [TCP_CHECK];
}

export function describeProbe(probe: AdvisedProbe): string {
  const condition = probe.condition === undefined ? '' : ` (${probe.condition})`;
  if (probe.kind === 'tcpSocket') return `a tcpSocket probe of ${probe.port}${condition}`;
  return `${probe.path}${condition}`;
}

/** Returns the first check in a probe's lines that fails on every member during an outage. */
export function findQuorumCheck(
  profile: string,
  lines: readonly string[],
): Pick<QuorumCheck, 'title' | 'flaw'> | undefined {
  return CLI_RULES.get(profile)?.liveness.checks.find(({ request, test, unless }) =>
    lines.some(
      (line, index) =>
        request.test(line) &&
        !unless?.test(line) &&
        (test?.test(
          lines
            .slice(index, index + MAX_TEST_DISTANCE)
            .join('\n')
            .replace(request, ''),
        ) ??
          true),
    ),
  );
}
