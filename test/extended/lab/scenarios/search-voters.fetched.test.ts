import assert from 'node:assert/strict';
import { test } from 'node:test';
import { startEnsemble } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { type Place, waitUntil } from '../harness/system.ts';
import { fetchElasticsearch, findElectedMaster } from '../systems/elasticsearch/elasticsearch.ts';
import { sendRequest } from './shared/search-requests.ts';
import { readStopDecision } from './shared/stop-decisions.ts';
import { expectToStayReady } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.elasticsearch);

test('two of four nodes are ready while they are a majority of the voters', { skip }, async (t) => {
  const nodes = await fetchElasticsearch();
  const system = {
    ...nodes,
    label: 'elastic-voters',
    size: 4,
    pollIntervalMs: 3_000,
    // Four JVMs can need more than the usual time to start on a busy machine.
    async form(places: readonly Place[]) {
      for (const place of places)
        await waitUntil(`${place.pod.name} has joined`, () => nodes.isServing(place));
    },
  };
  const ensemble = await startEnsemble(system, ['--ask=server,peers']);
  t.after(() => ensemble.stop());
  const { members, watch, fabric } = ensemble;
  const master = getMember(ensemble, await findElectedMaster(ensemble));
  const [follower, ...leaving] = members.filter((member) => member !== master);
  assert.ok(follower);
  for (const [index, { server }] of leaving.entries()) {
    await server.stop('SIGKILL');
    const path = `/_cluster/health?wait_for_events=languid&wait_for_nodes=${3 - index}`;
    await waitUntil('the master has removed the node and updated the voters', async () =>
      (await sendRequest(master, 'GET', path)).includes('"timed_out":false'),
    );
  }
  assert.match(await sendRequest(follower, 'PUT', '/written'), /"acknowledged":true/);

  const remaining = [master, follower];
  await watch.until('both nodes are ready and degraded', 30_000, (states) =>
    remaining
      .map(({ pod }) => states[pod.index])
      .every(
        (state) =>
          state?.readyz === 200 &&
          state.report?.verdict === 'degraded' &&
          state.report.quorum.majority === 2,
      ),
  );
  await expectToStayReady(ensemble, remaining, 6_000)();
  for (const member of remaining)
    assert.match(await readStopDecision(member), /^held.*majority needs 3/);

  await fabric.isolate(follower.pod);
  await watch.until('both sides of the network partition are unready', 30_000, (states) =>
    remaining.every(({ pod }) => states[pod.index]?.readyz === 503),
  );
});
