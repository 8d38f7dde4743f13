import { after, before, describe, it } from 'node:test';
import { type Ensemble, startEnsemble } from '../harness/ensemble.ts';
import { checkRequirements, NEEDS } from '../harness/requirements.ts';
import { fetchConsul } from '../systems/consul/consul.ts';
import { fetchVault } from '../systems/vault/vault.ts';
import { findFollower, testHungMember, testKilledMember } from './shared/system-scenarios.ts';

const skip = await checkRequirements(NEEDS.conda);

for (const [title, fetchSystem] of [
  ['Consul', fetchConsul],
  ['Vault', fetchVault],
] as const) {
  describe(`three ${title} servers with --ask server`, { skip }, () => {
    let ensemble: Ensemble;

    before(async () => {
      ensemble = await startEnsemble(await fetchSystem(), ['--ask=server']);
    });
    after(() => ensemble.stop());

    it('detects a killed member and its recovery', () =>
      testKilledMember(ensemble, findFollower(ensemble), {
        notReadyWithinMs: 3000,
        timeoutMs: 3000,
      }));
    it('detects a hung server', () =>
      testHungMember(ensemble, findFollower(ensemble), {
        notReadyWithinMs: 15_000,
        timeoutMs: 25_000,
      }));
  });
}
