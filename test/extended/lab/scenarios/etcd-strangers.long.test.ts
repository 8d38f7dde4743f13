// Members of etcd that run beside their peers without belonging to them.
import assert from 'node:assert/strict';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { it } from 'node:test';
import { createEnsemble, startEnsemble } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import type { System } from '../harness/system.ts';
import { etcd, startEtcd } from '../systems/etcd/etcd.ts';

const skip = await checkRequirements(NEEDS.etcd);
const TIMEOUT_MS = 90_000;

it('a member of another cluster is no vote', { skip }, async (t) => {
  let flags: string[] = [];
  const system: System = { ...etcd, start: (place) => startEtcd(place, { flags }) };
  const ensemble = await startEnsemble(system);
  t.after(() => ensemble.stop());
  const { watch } = ensemble;
  const stranger = getMember(ensemble, 1);
  await stranger.server.stop('SIGKILL');
  await rm(join(stranger.directory, 'data'), { recursive: true });
  flags = ['--initial-cluster-token=second'];
  await stranger.server.start();
  await watch.until('the others are connected to it, and have no margin', TIMEOUT_MS, (states) =>
    [states[0], states[2]].every(
      (state) =>
        state?.report?.ready === true &&
        state.report.quorum.margin === 0 &&
        state.report.peers.some(({ status }) => status === 'not-serving'),
    ),
  );
  const counted = await watch.when(0, 15_000, ({ report }) => report?.quorum.margin === 1);
  assert.equal(counted, null);
});

it('a member that waits for its peers gets only a few requests', { skip }, async (t) => {
  const ensemble = await createEnsemble(etcd);
  t.after(() => ensemble.stop());
  const { server, agent } = getMember(ensemble, 0);
  await server.start();
  await agent.start();
  const { watch } = ensemble;
  const hasQueued = (count: number) => (state: (typeof watch.states)[number] | undefined) =>
    state?.report?.ports.some(({ listener }) => (listener?.acceptQueue ?? 0) >= count) === true;
  await watch.until('three requests wait', TIMEOUT_MS, ([first]) => hasQueued(3)(first));
  assert.equal(await watch.when(0, 20_000, hasQueued(4)), null);
  for (const index of [1, 2]) await getMember(ensemble, index).server.start();
  await watch.until('the member is ready', TIMEOUT_MS, ([first]) => first?.readyz === 200);
});
