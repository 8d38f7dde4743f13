import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { createEnsemble, type Ensemble, startTogether } from './ensemble.ts';
import type { Pod } from './fabric.ts';
import { checkRequirements, NEEDS } from './requirements.ts';
import { getPodDnsName, type Resolver, startResolver, writeHosts } from './resolver.ts';
import { createEmptyOutcome, record } from './results.ts';
import { waitUntilSettled } from './scenario.ts';
import { type PodState, startWatch, type Watch } from './watch.ts';

const FINDING = 'stale-peer-address';
/** The finding needs a lookup after the member left, and one more 5 s later. */
const FOUND_MS = 45_000;
const JOINED_MS = 90_000;

const skip = await checkRequirements(NEEDS.names);

/**
 * The member with the highest id comes back under another address and is then elected. The members that
 * follow it dial the address that Java gives them, which one that did not restart may have kept.
 */
describe('a member comes back under another address', { skip }, () => {
  it('is named with both addresses by who dials the old one, until that server is restarted', async () => {
    await withMovedLeader('kept', ['-Dsun.net.inetaddr.ttl=-1'], async (moved) => {
      const { ensemble, now, was, watch, fault } = moved;
      const found = watch.when(STAYED, FOUND_MS, (state) => staleIn(state) !== undefined);
      await fault();
      const foundMs = await found;
      const finding = staleIn(watch.states[STAYED]);
      const said = JSON.stringify(finding);
      const text = `${was.address} (${getPodDnsName(was)} is ${now.address} now)`;
      assert.ok(foundMs !== null && finding?.summary.includes(text) === true, said);
      assert.equal(finding.certainty, 'confirmed');
      assert.match(finding.remedy, /restart this member's server/);
      assert.match(finding.remedy, /networkaddress\.cache\.ttl/);
      assert.notEqual(watch.states[STAYED]?.readyz, 200, 'it cannot follow');
      const repaired = Date.now();
      const server = ensemble.members[STAYED]?.server;
      await server?.stop();
      await server?.start();
      await allWell(watch);
      record({
        ...createEmptyOutcome('plain, by names', 'renumbered and elected, addresses kept for ever'),
        finding: { name: FINDING, seconds: foundMs / 1000 },
        readyAgain: (Date.now() - repaired) / 1000,
      });
    });
  });

  it('is followed without a restart where Java asks again, as it does by default', async () => {
    await withMovedLeader('asked', [], async ({ watch, fault }) => {
      const found = watch.when(STAYED, FOUND_MS, (state) => staleIn(state) !== undefined);
      // It loses its leader: what was ready before does not count.
      const lost = watch.when(STAYED, FOUND_MS, ({ readyz }) => readyz === 503);
      const started = Date.now();
      await fault();
      assert.notEqual(await lost, null, 'it loses its leader');
      await allWell(watch);
      const readyAgain = (Date.now() - started) / 1000;
      const foundMs = await found;
      record({
        ...createEmptyOutcome('plain, by names', 'renumbered and elected, addresses asked again'),
        finding: foundMs === null ? null : { name: FINDING, seconds: foundMs / 1000 },
        readyAgain,
      });
    });
  });
});

/** The member that runs on through all of it. */
const STAYED = 0;

function allWell(watch: Watch): Promise<void> {
  return watch.until('all are ready, and no address is stale', JOINED_MS, (states) =>
    states.every((state) => state.readyz === 200 && staleIn(state) === undefined),
  );
}

interface Moved {
  readonly ensemble: Ensemble;
  /** The member with the highest id, before and now. */
  readonly was: Pod;
  readonly now: Pod;
  /** Asks it at its new address. */
  readonly watch: Watch;
  /** Restarts the server that leads, so that the moved member is elected. */
  readonly fault: () => Promise<void>;
}

async function withMovedLeader(
  label: string,
  jvm: readonly string[],
  act: (moved: Moved) => Promise<void>,
): Promise<void> {
  let resolver: Resolver | undefined;
  const ensemble = await createEnsemble({
    label: `moved-${label}`,
    size: 3,
    server: { getHost: getPodDnsName, jvm },
    agentArguments: (pod, fabric) => [
      ...['--members', fabric.pods.map(getPodDnsName).join(',')],
      ...['--pod-name', pod.name],
    ],
    prepare: async (fabric) => {
      resolver = await startResolver(fabric);
      await resolver.publish(fabric.pods);
    },
  });
  let watch: Watch | undefined;
  try {
    const { fabric } = ensemble;
    const [first, second, was] = fabric.pods;
    const [, leading, member] = ensemble.members;
    assert.ok(resolver && first && second && was && leading && member);
    await startTogether(ensemble);
    await waitUntilSettled(ensemble);
    await member.server.stop('SIGKILL');
    await member.agent.stop('SIGKILL');
    const now = await fabric.renumber(was);
    const pods = [first, second, now];
    await writeHosts(now);
    await resolver.publish(pods);
    watch = startWatch({ ...fabric, pods });
    // The other two have a leader before it comes back, and it follows that one at first.
    await watch.until('the other two serve', JOINED_MS, (states) =>
      states.slice(0, 2).every(({ readyz }) => readyz === 200),
    );
    await Promise.all([member.server.start(), member.agent.start()]);
    await allWell(watch);
    const fault = async (): Promise<void> => {
      await leading.server.stop('SIGKILL');
      await leading.server.start();
    };
    await act({ ensemble, was, now, watch, fault });
  } finally {
    await watch?.stop();
    await ensemble.stop();
  }
}

function staleIn(state: PodState | undefined) {
  return state?.report?.findings.find(({ code }) => code === FINDING);
}
