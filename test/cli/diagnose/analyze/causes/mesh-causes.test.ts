import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { findPolicyDenial } from '../../../../../src/agent/evidence/mesh/authorization.ts';
import { diagnosisSchema } from '../../../../../src/cli/diagnose/analyze/schema.ts';
import { readLiveChains } from '../../../../agent/evidence/mesh/live-listeners.ts';
import { createTempFolder, runDiagnoseWith } from '../../fake-cluster.ts';

interface SavedPod {
  report: { peerSidecars?: string };
  envoy: { ports: [number, { denial?: unknown }][] };
}

/** Diagnoses a saved folder after adding the fields that its release did not save. */
async function diagnoseWith(t: TestContext, name: string, edit: (pod: SavedPod) => void) {
  const folder = createTempFolder(t);
  const archive = join(import.meta.dirname, `../../../../fixtures/saved/istio-${name}.tar.gz`);
  execFileSync('tar', ['-xzf', archive, '-C', folder]);
  const index = join(folder, 'collection.json');
  const collection: { pods: SavedPod[] } = JSON.parse(readFileSync(index, 'utf8'));
  collection.pods.forEach(edit);
  writeFileSync(index, JSON.stringify(collection));
  const { out } = await runDiagnoseWith(['--from', folder, '--json']);
  return diagnosisSchema.parse(JSON.parse(out));
}

for (const [name, policy, code] of [
  ['healthy-example', 'deny-2888', 'quorum-at-risk'],
  ['deny-2888', 'deny-2888', 'mesh-refuses-peers'],
  ['deny-3888', 'deny-3888', 'mesh-refuses-peers'],
] as const) {
  test(`the policy ${policy} is the first cause in the folder ${name}`, async (t) => {
    const info = { namespace: 'deny', serviceAccount: 'default' };
    const { causes, summary } = await diagnoseWith(t, name, ({ envoy }) => {
      for (const [number, port] of envoy.ports)
        port.denial = findPolicyDenial(number, readLiveChains(policy), 'tls', info) ?? undefined;
    });
    assert.deepEqual([causes[0]?.code, causes[0]?.certainty], [code, 'confirmed']);
    assert.match(summary, new RegExp(`AuthorizationPolicy \\S+/${policy} .* ${policy.slice(5)}$`));
  });
}

for (const [state, certainty] of [
  ['unreachable', 'confirmed'],
  ['not-asked', undefined],
] as const) {
  test(`the note about sidecars whose peers are ${state} is ${certainty ?? 'absent'}`, async (t) => {
    const { causes, health } = await diagnoseWith(t, 'healthy-readme-install', ({ report }) => {
      report.peerSidecars = state;
    });
    const note = causes.find(({ code }) => code === 'peer-sidecars-unreachable');
    assert.deepEqual([health, note?.certainty], ['healthy', certainty]);
  });
}
