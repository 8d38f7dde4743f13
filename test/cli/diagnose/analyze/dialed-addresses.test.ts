// The saved pods are dual-stack behind an IPv6 headless Service, and each server has bound its IPv4 address.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { diagnosisSchema } from '../../../../src/cli/diagnose/analyze/schema.ts';
import { createTempFolder, runDiagnoseWith } from '../fake-cluster.ts';

const CODE = 'listener-address-mismatch';
const ARCHIVE = join(
  import.meta.dirname,
  '../../../fixtures/saved/listener-in-other-family.tar.gz',
);

/** Unpacks the saved incident, and replaces the named fields of each pod with null. */
function unpackWithout(t: TestContext, ...fields: readonly string[]): string {
  const folder = createTempFolder(t);
  execFileSync('tar', ['-xzf', ARCHIVE, '-C', folder]);
  const file = join(folder, 'collection.json');
  const collection = JSON.parse(readFileSync(file, 'utf8'));
  for (const pod of collection.pods) for (const field of fields) pod[field] = null;
  writeFileSync(file, JSON.stringify(collection));
  return folder;
}

async function listCauses(folder: string) {
  const { out } = await runDiagnoseWith(['--from', folder, '--json']);
  return diagnosisSchema.parse(JSON.parse(out)).causes;
}

test('the first screen names a listener in the other address family, and its fix', async (t) => {
  const { out, code } = await runDiagnoseWith(['--from', unpackWithout(t)]);
  const screen = out.split('\n').slice(0, 12);
  assert.equal(code, 1);
  assert.equal(screen[2], `${CODE} (critical)`);
  assert.match(screen.join('\n'), /quorumListenOnAllIPs=true/);
});

for (const [source, missing] of [
  ['the logs', 'report'],
  ["one sidecar's DNS lookups", 'log'],
] as const) {
  test(`${source} show which address the peers dial`, async (t) => {
    const [first] = await listCauses(unpackWithout(t, missing));
    assert.deepEqual([first?.code, first?.members], [CODE, ['zk-0', 'zk-1', 'zk-2']]);
  });
}

test("the headless Service's endpoints show which address the peers dial", async (t) => {
  const folder = unpackWithout(t, 'report', 'log');
  const file = join(folder, 'collection.json');
  const collection = JSON.parse(readFileSync(file, 'utf8'));
  for (const { facts } of collection.pods) facts.publishedAddresses = facts.addresses.slice(1);
  writeFileSync(file, JSON.stringify(collection));
  assert.equal((await listCauses(folder))[0]?.code, CODE);
});

test('no listener is blamed without evidence of the dialed address', async (t) => {
  const causes = await listCauses(unpackWithout(t, 'report', 'log'));
  assert.ok(!causes.some(({ code }) => code === CODE));
});

test('a peer that listens on its other address is not said to listen on the refused one', async (t) => {
  const refusal = (await listCauses(unpackWithout(t))).find(
    ({ code }) => code === 'peer-refuses-connections',
  );
  assert.doesNotMatch(refusal?.summary ?? 'missing', /missing|although that peer listens/);
});
