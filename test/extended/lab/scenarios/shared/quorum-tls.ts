/** Runs the manual's migration to quorum TLS under writes, and measures the elections before and after it. */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { eventually } from '../../../../support/eventually.ts';
import { buildTestProgramCommand, run } from '../../../../support/programs.ts';
import { assertWithin, TimingError } from '../../../../support/timing.ts';
import type { Ensemble } from '../../harness/ensemble.ts';
import { startInFabric } from '../../harness/fabric-program.ts';
import type { Member } from '../../harness/members.ts';
import { createEmptyOutcome, record } from '../../harness/results.ts';
import { isServing } from '../../harness/sample.ts';
import { groupByRole } from '../../harness/scenario.ts';
import { createKeyStore } from '../../systems/zookeeper/quorum-security.ts';
import { DEFAULT_SERVER_OPTIONS, prepareServer } from '../../systems/zookeeper/zookeeper.ts';
import { waitForStopDecision } from './stop-decisions.ts';

const PROGRAM = 'extended/lab/systems/zookeeper/numbered-writes.ts';
const ROLLOUTS = [
  ['sslQuorum=false', 'portUnification=true'],
  ['sslQuorum=true', 'portUnification=true'],
  ['sslQuorum=true', 'portUnification=false'],
];
/** A leader waits for `initLimit` ticks if a follower connected before it listened. */
const SLOW_ELECTION_MS = 20_000;
const QUICK_ELECTION_MS = 10_000;
const ELECTIONS = 8;
/** An election can lose that race several times in a row. */
const RECOVERY_MS = 300_000;

export function waitUntilServing({ watch }: Ensemble): Promise<void> {
  return watch.until('every member serves', RECOVERY_MS, (states) =>
    states.every(({ mode }) => mode !== null && isServing(mode)),
  );
}

/** The ensemble must be running without TLS, and its sidecars need `--ask peers`. */
export function defineQuorumTlsSuite(network: string, getEnsemble: () => Ensemble): void {
  describe('the migration to quorum TLS', () => {
    const writes: { path: string; atMs: number }[] = [];
    let ensemble: Ensemble;
    let addresses: string[];
    let writer: ReturnType<typeof startInFabric>;

    before(async () => {
      ensemble = getEnsemble();
      addresses = ensemble.fabric.pods.map(({ address }) => address);
      writer = startInFabric(ensemble.fabric, PROGRAM, ['write', ...addresses], (line) => {
        const [path = '', atMs] = line.split(' ');
        writes.push({ path, atMs: Number(atMs) });
      });
      await waitUntilServing(ensemble);
    });
    after(() => writer.stop());

    /** Waits for a new write, and returns its index. */
    function waitForWrite(): Promise<number> {
      // The acknowledgement of one earlier write can still be on its way.
      const sinceMs = Date.now();
      return eventually({
        what: 'a write commits',
        withinMs: RECOVERY_MS,
        check: () => ((writes.at(-2)?.atMs ?? 0) > sinceMs ? writes.length - 1 : null),
      });
    }

    /** Returns the longest time without writes. The server stays down until the others commit without it. */
    async function measureRestart(
      { server, pod }: Member,
      signal: NodeJS.Signals,
    ): Promise<number> {
      const first = await waitForWrite();
      await server.stop(signal);
      await ensemble.watch.until(
        'the server is down',
        RECOVERY_MS,
        (states) => states[pod.index]?.mode === 'refused',
      );
      await waitForWrite();
      await server.start();
      await waitUntilServing(ensemble);
      await waitForWrite();
      const timesMs = writes.slice(first).map(({ atMs }) => atMs);
      return Math.max(...timesMs.map((atMs, index) => atMs - (timesMs[index - 1] ?? atMs)));
    }

    /** Kills leaders until an election is slow or `ELECTIONS` have been quick. Returns the longest gap. */
    async function measureElections(name: string): Promise<number> {
      const gapsMs: number[] = [];
      while (gapsMs.length < ELECTIONS && Math.max(...gapsMs) < SLOW_ELECTION_MS)
        gapsMs.push(await measureRestart(groupByRole(ensemble).leader, 'SIGKILL'));
      recordGaps(name, gapsMs);
      return Math.max(...gapsMs);
    }

    function recordGaps(name: string, gapsMs: readonly number[]): void {
      const seconds = gapsMs.map((gapMs) => (gapMs / 1000).toFixed(1)).join(', ');
      record(createEmptyOutcome(network, `${name}: no writes for ${seconds} s`));
    }

    it('reproduces the slow election without TLS', async () => {
      if ((await measureElections('elections without TLS')) < SLOW_ELECTION_MS)
        throw new TimingError(`the leader listened in time in all ${ELECTIONS} elections`);
    });

    for (const settings of ROLLOUTS) {
      it(`restarts the followers and then the leader with ${settings.join(' and ')}`, async () => {
        const configuration = [
          ...(await getKeyStoreSettings()),
          'ssl.quorum.hostnameVerification=false',
          ...settings,
        ];
        const { leader, followers } = groupByRole(ensemble);
        const gapsMs: number[] = [];
        for (const member of [...followers, leader]) {
          await waitForStopDecision(member, /^allowed/);
          await prepareServer(member.directory, member.pod, member.fabric, {
            ...DEFAULT_SERVER_OPTIONS,
            configuration,
          });
          gapsMs.push(await measureRestart(member, 'SIGTERM'));
        }
        recordGaps(`rollout of ${settings.join(' ')}`, gapsMs);
        const quickMs = settings.includes('sslQuorum=true') ? gapsMs : gapsMs.slice(0, -1);
        assertWithin(Math.max(...quickMs), QUICK_ELECTION_MS, 'the writes continue');
      });
    }

    it('has only quick elections with TLS', async () => {
      assertWithin(
        await measureElections('elections with TLS'),
        QUICK_ELECTION_MS,
        'every election ends',
      );
    });

    it('keeps every acknowledged write on every member', async () => {
      await writer.stop();
      // The last path shows that the check can find a missing write.
      const paths = [...writes.map(({ path }) => path), '/unwritten'];
      const command = buildTestProgramCommand(PROGRAM, 'verify', ...addresses);
      const missing = await run(
        'ip',
        ['netns', 'exec', ensemble.fabric.namespace, ...command],
        paths.join('\n'),
      );
      assert.deepEqual(
        new Set(missing.trim().split('\n')),
        new Set(addresses.map((address) => `${address} lacks /unwritten`)),
      );
      record(createEmptyOutcome(network, `all ${writes.length} acknowledged writes are kept`));
    });
  });
}

let keyStoreSettings: Promise<string[]> | undefined;

function getKeyStoreSettings(): Promise<string[]> {
  keyStoreSettings ??= createKeyStore('quorum');
  return keyStoreSettings;
}
