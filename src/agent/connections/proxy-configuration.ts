/** Judges whether a mesh proxy's configuration lets new connections between the members through. */

import type { EnvoyPortConfig, EnvoyResponse } from '../../common/model/evidence.ts';
import type { Profile } from '../../common/model/profile.ts';
import { listPeerPorts } from '../../common/model/profile.ts';
import type { CheckOutcome } from '../../common/model/stop-checks.ts';
import { leaveCheckUnknown, passCheck, pickWorst } from '../../common/model/stop-checks.ts';
import { getTestedPort } from '../../common/model/test-connection.ts';
import { formatNameList } from '../../common/util/pure/lists.ts';

const risk = 'quorum-at-risk';

/**
 * Checks that a proxy's configuration covers every peer port that no test connection covers. The result
 * is never `failed`, because the findings name the known faults.
 */
export function checkProxyConfiguration(
  envoy: EnvoyResponse | undefined,
  profile: Profile,
  hasTest: boolean,
): CheckOutcome {
  if (envoy?.kind !== 'answered')
    return leaveCheckUnknown('not-covered', "the mesh proxy's configuration was not read", risk);
  const testedNumber = hasTest ? getTestedPort(profile) : null;
  const tested = testedNumber === null ? undefined : envoy.ports.get(testedNumber);
  const outcomes = listPeerPorts(profile)
    .filter((number) => number !== testedNumber)
    .map((number) => checkUntestedPort(number, envoy.ports.get(number), tested));
  return pickWorst(outcomes) ?? passCheck("the mesh proxy's configuration shows no fault");
}

/**
 * A test of one port also holds for a port that is configured alike. The quorum port has no test of its
 * own, because only the leader listens on it, and logs an error for each test.
 */
function checkUntestedPort(
  number: number,
  port: EnvoyPortConfig | undefined,
  tested: EnvoyPortConfig | undefined,
): CheckOutcome | null {
  const [digest, testedDigest] = [port, tested].map((one) =>
    one?.sending.kind === 'past' ? undefined : one?.pathDigest,
  );
  const isComparable = digest !== undefined && testedDigest !== undefined;
  const differs = isComparable && digest !== testedDigest;
  const isComplete = port?.isPathComplete === true;
  if (isComparable ? !differs && port?.denial === undefined : isComplete) return null;
  const resources = formatMeshResources(port);
  const doubt = differs
    ? `the mesh treats port ${number} differently from the tested port`
    : `the mesh proxy's configuration does not show the whole path on port ${number}`;
  // If only the untested port has settings that are not known to work, a person must judge them.
  const mustWait = differs && !isComplete;
  return leaveCheckUnknown(
    mustWait ? 'pending' : 'not-covered',
    resources === null ? doubt : `${doubt} (${resources})`,
    risk,
  );
}

/** Names the mesh resources that apply to a port, or returns null if the proxy names none. */
export function formatMeshResources(port: EnvoyPortConfig | undefined): string | null {
  const names = port?.resources?.map(({ kind, namespace, name }) => `${kind} ${namespace}/${name}`);
  return names?.length ? formatNameList(names) : null;
}
