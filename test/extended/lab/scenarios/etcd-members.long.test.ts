// Runs the command that `diagnose` prints for a voter that was registered but never started.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { listUnstartedVoterSteps } from '../../../../src/systems/etcd/voters.ts';
import { startEnsemble } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { runInPod, waitUntil } from '../harness/system.ts';
import { etcd } from '../systems/etcd/etcd.ts';

const skip = await checkRequirements(NEEDS.etcd);

const TIMEOUT_SECONDS = 15;

function formatRemoval(name: string): string {
  const exec = 'env ETCDCTL_API=3';
  const [step] = listUnstartedVoterSteps({ name, exec, scaling: [] });
  return step?.commands?.[0] ?? assert.fail('the step has no command');
}

it('the printed command removes an unstarted voter, and no member that has run', {
  skip,
}, async (t) => {
  const ensemble = await startEnsemble(etcd);
  t.after(() => ensemble.stop());
  const member = getMember(ensemble, 0);
  const run = (script: string) => runInPod(member, ['sh', '-c', script], TIMEOUT_SECONDS);
  const etcdctl = (args: string) => run(`ETCDCTL_API=3 etcdctl ${args}`);
  const countMembers = async () => (await etcdctl('member list'))?.trim().split('\n').length;
  assert.notEqual(await etcdctl('put key kept'), null);
  // etcd refuses a new member until the others have been connected for five seconds.
  await waitUntil('etcd has a fourth voter', async () => {
    await etcdctl('member add db-3 --peer-urls=http://db-3.invalid:2380');
    return (await countMembers()) === 4;
  });

  // The peer URLs of the running members have addresses instead of names.
  assert.equal(await run(formatRemoval(getMember(ensemble, 1).pod.address)), null);
  assert.equal(await countMembers(), 4);

  assert.notEqual(await run(formatRemoval('db-3')), null);
  assert.equal(await countMembers(), 3);
  assert.match((await etcdctl('get key')) ?? '', /kept/);
  assert.notEqual(await etcdctl('put key new'), null);
});
