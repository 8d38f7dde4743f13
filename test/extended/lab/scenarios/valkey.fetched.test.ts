import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import type { System } from '../harness/system.ts';
import { defineCluster, defineSentinels } from '../systems/redis/redis.ts';
import { fetchValkey } from '../systems/valkey/valkey.ts';
import { testHungMember, testIsolatedMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.valkey);

const KINDS: readonly (readonly [string, () => Promise<System>])[] = [
  [
    'three primaries of Valkey Cluster',
    async () => defineCluster(await fetchValkey(), 'valkey-cluster', 0),
  ],
  ["Valkey's three sentinels", async () => defineSentinels(await fetchValkey(), 'valkey-sentinel')],
];

for (const [title, system] of KINDS) {
  describe(title, { skip }, () => {
    let ensemble: Ensemble;

    before(async () => {
      ensemble = await startEnsemble(await system());
    });
    after(() => ensemble.stop());

    it('detects an isolated member', () =>
      testIsolatedMember(ensemble, 0, { notReadyWithinMs: 10_000, timeoutMs: 14_000 }));
    it('detects a killed member and its recovery', () =>
      testKilledMember(ensemble, 1, { notReadyWithinMs: 1500, timeoutMs: 3000 }));
    it('detects a hung server', () =>
      testHungMember(ensemble, 2, { notReadyWithinMs: 25_000, timeoutMs: 25_000 }));
  });
}
