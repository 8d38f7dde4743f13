import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkNamespaceSupport, openNamespace } from '../../extended/bench/network.ts';
import { buildProgram } from '../../support/built-program.ts';
import { buildTestProgramCommand, startProgram } from '../../support/programs.ts';
import type { Step } from './source-parity.ts';

const built = buildProgram();

test('sidecars that use /proc and netlink report the same results while the leader fails and returns', {
  skip: checkNamespaceSupport() ?? false,
  timeout: 180_000,
}, async (t) => {
  const namespace = await openNamespace();
  const world = startProgram(
    namespace.inside(buildTestProgramCommand('agent/sockets/source-parity-process.ts', built.path)),
  );
  t.after(async () => {
    await world.stop();
    await namespace.close();
  });
  for (let step = 0; step < 4; step += 1) {
    const { step: what, proc, netlink }: Step = JSON.parse(await world.nextLine());
    assert.deepEqual(netlink, proc, what);
  }
});
