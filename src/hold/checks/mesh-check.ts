/**
 * Checks that new connections between the members cross the service mesh. The open connections do not
 * show that, because a proxy applies most configuration changes only to new ones.
 */
import {
  type CheckOutcome,
  failCheck,
  leaveCheckUnknown,
  NOT_NEEDED,
  type OptionalOutcome,
  passCheck,
  pickWorst,
} from '../../common/model/stop-checks.ts';
import { AMBIENT_TUNNEL_PORT } from '../../common/problems/mesh-advice.ts';
import type { StopMember } from './stop-facts.ts';
import { formatMemberNames, listWorking, type Stop } from './vote-checks.ts';

const risk = 'quorum-at-risk';

export function checkMesh(stop: Stop): OptionalOutcome {
  const { facts } = stop;
  if (facts.mesh === null) return NOT_NEEDED;
  const { needsTest, ownConfiguration } = facts.mesh;
  const others = listWorking(stop).filter(({ isVoter }) => isVoter);
  const outcomes = [
    checkAmbientPaths(stop, others),
    needsTest ? checkOwnTests(stop, others) : null,
    ownConfiguration,
    ...others.map((member) => checkPathsFrom(member, stop, others)),
    checkOtherProxies(stop, others),
  ];
  return pickWorst(outcomes) ?? passCheck('new connections between the members cross the mesh');
}

/**
 * Ambient mode never passes. A test travels through a tunnel that is already open, and a port that a policy
 * denies looks like the closed replication port of a follower.
 */
function checkAmbientPaths({ facts }: Stop, others: readonly StopMember[]): CheckOutcome | null {
  if (!facts.mesh?.ambient) return null;
  const { leaderPort, awaitsFollowers } = facts.mesh.ambient;
  const theirs = others.map(({ meshPaths }) => meshPaths?.leaderPort);
  if ([leaderPort, ...theirs].includes('failed'))
    return failCheck(
      "new connections through the mesh to the leader's replication port fail, so check the AuthorizationPolicies",
      risk,
    );
  const needed = awaitsFollowers ? theirs : [leaderPort];
  if (needed.includes('unknown'))
    return leaveCheckUnknown(
      'pending',
      "the leader's replication port is still being tested",
      risk,
    );
  const untested = needed.includes('passed')
    ? 'the replication port of a future leader'
    : "the members' ports";
  return leaveCheckUnknown(
    'not-covered',
    `in ambient mode, no test shows whether a new tunnel can reach port ${AMBIENT_TUNNEL_PORT}, or whether the policies allow ${untested}`,
    risk,
  );
}

function checkOwnTests({ facts }: Stop, others: readonly StopMember[]): CheckOutcome | null {
  const mustWait = facts.testsElectionPorts;
  const failed = others.filter(({ electionPort }) => electionPort === 'failed');
  if (mustWait && failed.length > 0) {
    const names = formatMemberNames(facts, failed);
    return failCheck(`new connections through the mesh to ${names} fail`, risk);
  }
  return others.every(({ electionPort }) => electionPort === 'passed')
    ? null
    : leaveCheckUnknown(
        mustWait ? 'pending' : 'not-covered',
        'no test connection has crossed the mesh',
        risk,
      );
}

/** The paths between the remaining members matter most, and only their own sidecars can test them. */
function checkPathsFrom(
  member: StopMember,
  { facts }: Stop,
  others: readonly StopMember[],
): CheckOutcome | null {
  const failed = others.filter(({ name }) => member.meshPaths?.failedPeers.includes(name));
  if (failed.length === 0) return null;
  const path = `from ${formatMemberNames(facts, [member])} to ${formatMemberNames(facts, failed)}`;
  return failCheck(`new connections through the mesh ${path} fail`, risk);
}

function checkOtherProxies({ facts }: Stop, others: readonly StopMember[]): CheckOutcome | null {
  const describe = (members: readonly StopMember[]): string =>
    `the mesh configuration of ${formatMemberNames(facts, members)}`;
  const faulty = others.filter(({ meshPaths }) => meshPaths?.configuration === 'failed');
  if (faulty.length > 0) return failCheck(`${describe(faulty)} breaks new connections`, risk);
  const doubted = others.filter(({ meshPaths }) => meshPaths?.holdsStops);
  if (doubted.length > 0)
    return leaveCheckUnknown('pending', `${describe(doubted)} may break new connections`, risk);
  const unverified = others.filter(({ meshPaths }) => meshPaths?.configuration !== 'passed');
  return unverified.length === 0
    ? null
    : leaveCheckUnknown('not-covered', `${describe(unverified)} is not verified`, risk);
}
