import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ComparedMember } from '../../../../src/cli/inspection/analyze/change-members.ts';
import { adviseDeletion } from '../../../../src/cli/inspection/analyze/pod-replacement.ts';
import { loadSaved } from './saved-diagnosis.ts';

test('without a quorum and volumes, a pod that has run is deleted only if an empty member can rejoin', async (t) => {
  const history = (await loadSaved(t, 'heap-template-restored')).changes ?? assert.fail();
  const failing: ComparedMember = {
    ...(history.pods[0] ?? assert.fail()),
    name: 'db-0',
    state: 'failing',
    isVoter: true,
    exists: true,
    isDown: true,
    mayVote: false,
    unreadyMs: 60_000,
    loopMs: null,
    hasCrashed: true,
    cannotStart: true,
    hasStarted: true,
    hasOwnFault: true,
    mayHoldOnlyCopy: false,
    hasServerWorked: false,
    hasWorked: true,
  };
  function listCommands(canStartEmpty: boolean, member: ComparedMember): readonly string[] {
    const repair = {
      quorum: 'lost',
      intact: ['db-2'],
      isDataConfirmed: true,
      stopped: [],
      orphanedReplicas: [],
      candidates: ['db-2'],
      majority: 2,
      canStartEmpty,
    } as const;
    const context = { history, members: [member], namespace: null, strategyPatch: undefined };
    return adviseDeletion({ ...context, repair, hasPersistentVolumes: false }, [member]).commands;
  }
  assert.deepEqual(listCommands(true, failing), ['kubectl delete pod db-0']);
  assert.deepEqual(listCommands(false, failing), []);
  assert.deepEqual(listCommands(false, { ...failing, hasStarted: false }), [
    'kubectl delete pod db-0',
  ]);
});
