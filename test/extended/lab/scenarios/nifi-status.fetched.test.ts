/** Tests NiFi with the real management server of NiFi 2 and the gate's queries. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble, waitUntilHealthy } from '../harness/ensemble.ts';
import { getMember } from '../harness/members.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { hasFinding } from '../harness/watch.ts';
import { fetchManagedNifi, findNodeRoles, PORTS } from '../systems/nifi/nifi.ts';
import { readStopDecision, waitForStopDecision } from './shared/stop-decisions.ts';
import { expectToStayReady } from './shared/system-scenarios.ts';

const skip = await checkRequirements([...NEEDS.nifi, ...NEEDS.conda]);

describe('three nodes of NiFi with a management server', { skip }, () => {
  let ensemble: Ensemble;

  before(async () => {
    ensemble = await startEnsemble(await fetchManagedNifi(), ['--ask=server,peers']);
  });
  after(() => ensemble.stop());

  // An isolated coordinator can be replaced before a status request waits for it. Here it keeps its role.
  it('stay ready and hold stops while the status request waits for the coordinator', async () => {
    await waitUntilHealthy(ensemble);
    const { coordinator, other, third } = await findNodeRoles(ensemble);
    const member = getMember(ensemble, other);
    await waitForStopDecision(getMember(ensemble, third), /^allowed/);
    const block = await ensemble.fabric.blockPort(
      member.pod,
      getMember(ensemble, coordinator).pod,
      PORTS.web,
    );
    try {
      const stayed = expectToStayReady(ensemble, [member], 45_000);
      await ensemble.watch.until(
        'the status request has timed out',
        45_000,
        (states) => states[other]?.report?.quorum.evidence === 'none',
      );
      // The node itself may stop, but no other stop may rely on it.
      await waitForStopDecision(getMember(ensemble, third), /^held/);
      await stayed();
    } finally {
      await block.heal();
    }
  });

  it('stay ready and hold stops while the coordinator is isolated, which stays unready', async () => {
    await waitUntilHealthy(ensemble);
    const { coordinator, other, third } = await findNodeRoles(ensemble);
    const others = [other, third].map((index) => getMember(ensemble, index));
    await waitForStopDecision(getMember(ensemble, other), /^allowed/);
    const stayed = expectToStayReady(ensemble, others, 45_000);
    const partition = await ensemble.fabric.isolate(getMember(ensemble, coordinator).pod);
    try {
      await ensemble.watch.until(
        'the coordinator is unready',
        15_000,
        (states) => states[coordinator]?.readyz === 503,
      );
      const becameReady = ensemble.watch.when(coordinator, 40_000, ({ readyz }) => readyz === 200);
      assert.match(await readStopDecision(getMember(ensemble, other)), /^held/);
      await stayed();
      assert.equal(await becameReady, null, 'the isolated node must stay unready');
    } finally {
      await partition.heal();
    }
  });

  it('report the lost coordinator and hold stops while ZooKeeper has no quorum', async () => {
    await waitUntilHealthy(ensemble);
    const { fabric } = ensemble;
    const blocks = [];
    for (const [at, from] of fabric.pods.entries())
      for (const to of fabric.pods.slice(at + 1))
        for (const port of [2888, 3888]) blocks.push(await fabric.blockPort(from, to, port));
    try {
      const stayed = expectToStayReady(ensemble, ensemble.members, 40_000);
      // This reason is given only before the finding appears.
      await Promise.all(
        ensemble.members.map((one) => waitForStopDecision(one, /^held.*heartbeat/)),
      );
      await ensemble.watch.until('all sidecars report it', 90_000, (states) =>
        states.every((state) => hasFinding(state, ['coordinator-missing'])),
      );
      for (const member of ensemble.members) assert.match(await readStopDecision(member), /^held/);
      await stayed();
    } finally {
      for (const block of blocks) await block.heal();
    }
  });
});
