// Runs the command that `diagnose` prints for a voter whose pod a scale-down has removed.
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { createVoterRemoval } from '../../../../src/systems/zookeeper/voters.ts';
import { RECONFIGURABLE } from '../accuracy/zookeeper/membership.ts';
import { createEnsemble } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { runInPod, waitUntil } from '../harness/system.ts';
import { defineZooKeeper, PORTS } from '../systems/zookeeper/zookeeper.ts';

const skip = await checkRequirements(NEEDS.ensemble);

const TIMEOUT_SECONDS = 120;
const EXEC =
  'env PATH=/usr/share/zookeeper/bin:/usr/bin:/bin CLIENT_JVMFLAGS=-XX:TieredStopAtLevel=1';

function formatRemoval(name: string): string {
  const step = createVoterRemoval({ name, exec: EXEC, clientPort: PORTS.client });
  return step.commands?.[0] ?? assert.fail('the step has no command');
}

it('the printed command removes only the missing voter, and restores the margin', {
  skip,
}, async (t) => {
  const ensemble = await createEnsemble(
    defineZooKeeper({ label: 'members', size: 4, server: { configuration: RECONFIGURABLE } }),
  );
  t.after(() => ensemble.stop());
  const member = getMember(ensemble, 0);
  const run = (script: string) => runInPod(member, ['sh', '-c', script], TIMEOUT_SECONDS);
  await Promise.all(ensemble.members.slice(0, 3).map(({ server }) => server.start()));
  await ensemble.serverStatus.until(TIMEOUT_SECONDS * 1000, (serving) =>
    serving.slice(0, 3).every(Boolean),
  );
  assert.notEqual(await run(`${EXEC} zkCli.sh create /key kept`), null);

  // The member list has addresses instead of names. The command finds no ID for a part of one.
  const { address } = getMember(ensemble, 3).pod;
  await run(formatRemoval(address.slice(0, -1)));
  assert.equal((await run(`${EXEC} zkCli.sh config`))?.match(/^server\./gm)?.length, 4);

  const output = await run(formatRemoval(address));
  assert.deepEqual(output?.match(/^server\.\d/gm), ['server.1', 'server.2', 'server.3']);

  // Two of four voters would have no quorum.
  await getMember(ensemble, 2).server.stop('SIGKILL');
  await waitUntil(
    'the remaining members accept a write',
    async () => (await run(`${EXEC} zkCli.sh set /zookeeper new`)) !== null,
  );
  assert.match((await run(`${EXEC} zkCli.sh get /key`)) ?? '', /^kept$/m);
});
