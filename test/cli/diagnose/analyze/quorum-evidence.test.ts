// The incidents are from a Redis Cluster with three masters and three replicas. The sidecars have a login, and
// `diagnose` has none. CLUSTER FAILOVER FORCE needs a majority of the masters, and TAKEOVER does not.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CollectedPod } from '../../../../src/cli/diagnose/collect/collection.ts';
import { diagnoseSaved } from './saved-diagnosis.ts';

type Edit = (member: CollectedPod) => CollectedPod;

const TWO_DOWN = 'two-of-three-masters-corrupt';
const ONE_DOWN = 'one-of-three-masters-corrupt';

const keepSidecar: Edit = (member) => member;
const removeSidecar: Edit = ({ sidecarState: _state, sidecarFindings: _findings, ...member }) => ({
  ...member,
  report: null,
});

function reportQuorum(hasLogin: boolean): Edit {
  return (member) =>
    member.facts.name === 'db-4' && member.report && member.sidecarState
      ? {
          ...member,
          report: { ...member.report, inQuorum: true, ...(!hasLogin && { votersAssumed: true }) },
          sidecarState: {
            ...member.sidecarState,
            lost: undefined,
            serverState: hasLogin ? 'serving' : 'unauthorized',
          },
        }
      : removeSidecar(member);
}

for (const [title, edit] of [
  ['the sidecars report the loss', keepSidecar],
  ['there is no sidecar', removeSidecar],
  ['a sidecar without a login counts the replicas too', reportQuorum(false)],
] as const)
  test(`four of six connected members do not prove a quorum if ${title}`, async (t) => {
    const { causes } = await diagnoseSaved(t, TWO_DOWN, edit);
    assert.match(causes[0]?.remedy ?? '', /If db-1 is still a master[^.]*FAILOVER TAKEOVER/);
    assert.doesNotMatch(
      JSON.stringify(causes),
      /The other members have a quorum|keep losing their quorum/,
    );
  });

for (const [title, incident, edit] of [
  ['only one member is missing', ONE_DOWN, keepSidecar],
  ['only one member is missing and there is no sidecar', ONE_DOWN, removeSidecar],
  ['a sidecar with a login confirms it', TWO_DOWN, reportQuorum(true)],
] as const)
  test(`the repair relies on the quorum if ${title}`, async (t) => {
    const { causes } = await diagnoseSaved(t, incident, edit);
    assert.match(causes[0]?.remedy ?? '', /^The other members have a quorum.*FAILOVER FORCE/);
  });
