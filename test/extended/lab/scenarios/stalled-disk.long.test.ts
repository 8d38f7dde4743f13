import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { getField } from '../../../../src/common/util/pure/json-fields.ts';
import { eventually } from '../../../support/eventually.ts';
import { run } from '../../../support/programs.ts';
import { assertWithin } from '../../../support/timing.ts';
import { buildStallLibrary, resumeDisk, stallDisk } from '../accuracy/zookeeper/storage.ts';
import { AGENT_PORT, stageAgent } from '../harness/agent.ts';
import { createEnsemble, type Ensemble, startTogether } from '../harness/ensemble.ts';
import { startInFabric } from '../harness/fabric-program.ts';
import type { Member } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { groupByRole, waitUntilSettled } from '../harness/scenario.ts';
import { runInPod } from '../harness/system.ts';
import {
  DEBIAN,
  defineZooKeeper,
  PORTS,
  type ServerOptions,
} from '../systems/zookeeper/zookeeper.ts';

const TIMEOUT_MS = 90_000;
const skip = await checkRequirements(NEEDS.ensemble);

const SOURCES = {
  mntr: { configuration: ['4lw.commands.whitelist=srvr,mntr,hash'] },
  // These are ZooKeeper's own defaults. Debian's manifest omits a library that the AdminServer needs.
  'the AdminServer': {
    configuration: ['admin.enableServer=true'],
    release: { ...DEBIAN, classPath: [...DEBIAN.classPath, '/usr/share/java/servlet-api.jar'] },
  },
};

async function startStallable(
  t: TestContext,
  label: string,
  args: readonly string[],
  source: Partial<ServerOptions> = SOURCES.mntr,
) {
  const library = await buildStallLibrary();
  const system = defineZooKeeper({
    label,
    server: {
      ...source,
      jvm: ['-Dzookeeper.forceSync=yes'],
      within: (command) => ['env', `LD_PRELOAD=${library}`, ...command],
    },
  });
  const ensemble = await createEnsemble(system, { agentArguments: () => args });
  t.after(() => ensemble.stop());
  await startTogether(ensemble);
  await waitUntilSettled(ensemble);
  return ensemble;
}

function startWriter({ fabric }: Ensemble, { pod }: Member): void {
  const args = [String(PORTS.client), pod.address, '--pause-ms=200'];
  startInFabric(fabric, 'extended/lab/harness/writer.ts', args, () => {});
}

/** Resolves to the time until a dry run of the member's stop has the expected result. */
async function waitForStop(member: Member, isSafe: boolean): Promise<number> {
  const startMs = performance.now();
  const url = `http://127.0.0.1:${AGENT_PORT}/stop-allowed?format=json`;
  await eventually({
    what: `the stop of ${member.pod.name} is ${isSafe ? '' : 'not '}safe`,
    withinMs: TIMEOUT_MS,
    check: async () => {
      const text = await runInPod(member, ['curl', '-s', url], 10);
      const answer = JSON.parse(text ?? 'null');
      assert.equal(getField(answer, 'safe'), isSafe, text ?? '');
      // Either source also has the digests, so a safe answer has no gap.
      if (isSafe) assert.deepEqual(getField(answer, 'notCovered'), [], text ?? '');
      return true;
    },
  });
  return performance.now() - startMs;
}

for (const [title, source] of Object.entries(SOURCES))
  test(
    `with ${title}, a leader that cannot write its log stays ready, and makes only a follower's stop unsafe`,
    { skip },
    (t) => testStalledLeader(t, source),
  );

async function testStalledLeader(t: TestContext, source: Partial<ServerOptions>): Promise<void> {
  // Only the peers' reports can make a stop safe.
  const ensemble = await startStallable(t, 'stalled-leader', ['--ask=server,peers'], source);
  const { leader, followers } = groupByRole(ensemble);
  startWriter(ensemble, followers[1]);
  await waitForStop(followers[0], true);
  await stallDisk(leader);
  const detectedMs = await waitForStop(followers[0], false);
  t.diagnostic(`the follower's stop was unsafe after ${Math.round(detectedMs)} ms`);
  await waitForStop(leader, true);
  await waitForStop(followers[0], false);
  assert.deepEqual(
    ensemble.watch.states.map(({ readyz }) => readyz),
    [200, 200, 200],
  );
  // `scan` queries the server once, as `rollout` does.
  const scan = [
    process.execPath,
    `${await stageAgent()}/dist/main.js`,
    'scan',
    '--ask=server',
    '--output=json',
  ];
  const report = await run('ip', [
    'netns',
    'exec',
    leader.pod.namespace,
    'sh',
    '-c',
    '"$@" || true',
    'sh',
    ...scan,
  ]);
  assert.match(report, /"evidence": ?"none"/);
  await resumeDisk(leader);
  await waitForStop(followers[0], true);
  assertWithin(detectedMs, 10_000, "the follower's stop becomes unsafe");
}

test('a sidecar that asks only by default notices stalled commits and a hang within 15 s', {
  skip,
}, async (t) => {
  const ensemble = await startStallable(t, 'stalled-default', []);
  const { leader, followers } = groupByRole(ensemble);
  const detect = ({ pod }: Member) =>
    ensemble.watch.when(pod.index, TIMEOUT_MS, ({ readyz }) => readyz === 503);
  startWriter(ensemble, leader);
  startWriter(ensemble, followers[0]);
  await ensemble.watch.until('both writers are connected', TIMEOUT_MS, (states) =>
    [leader, followers[0]].every(({ pod }) =>
      states[pod.index]?.report?.ports.some(
        ({ role, links }) => role === 'client' && links.inbound > 0,
      ),
    ),
  );
  const stalls = [detect(leader), detect(followers[0])];
  await Promise.all(ensemble.members.map(stallDisk));
  const stallsMs = await Promise.all(stalls);
  await Promise.all(ensemble.members.map(resumeDisk));
  await waitUntilSettled(ensemble);
  const [frozen] = groupByRole(ensemble).followers;
  const hang = detect(frozen);
  frozen.server.signal('SIGSTOP');
  const hangMs = await hang;
  t.diagnostic(`stalled commits: ${stallsMs.join(' and ')} ms; hang: ${hangMs} ms`);
  for (const ms of [...stallsMs, hangMs]) assertWithin(ms, 15_000, 'the member becomes unready');
});
