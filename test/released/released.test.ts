import assert from 'node:assert/strict';
import { resolve } from 'node:path';
import { test } from 'node:test';
import { PROFILES } from '../../src/profiles/index.ts';
import { invoke } from '../config/invocation.ts';
import { buildProgram } from '../support/built-program.ts';
import { type Contract, readContract } from './contract.ts';
import { findRegressions, RECORDS } from './records.ts';

const installed = resolve(buildProgram().path, '../..');
const current = await readContract({ installed, deploy: resolve('deploy') });

for (const [name, { answers: _, behavior: __, ...released }] of RECORDS) {
  test(`the interface of ${name} is still supported`, () => {
    const lost = findRegressions(current, released);
    assert.equal(
      lost.length,
      0,
      `users of ${name} lose:\n${lost.join('\n')}\nKeep the old behavior beside the new one. If that is impossible, add the reason and the upgrade step to test/released/breaks.yaml.`,
    );
  });

  for (const path of [
    '/commands/serve/--members',
    '/metrics/quorum_probe_in_quorum gauge',
    '/metrics/quorum_probe_check gauge/check',
    '/targets/prometheus/podmonitor.yaml/labels',
    '/schemas/report/quorum',
    '/rules/QuorumLost',
  ]) {
    test(`renaming ${path} is detected as a regression against ${name}`, () => {
      const lost = findRegressions(renameEntry(current, path), released);
      assert.ok(lost.length > 0 && lost.every((one) => one.startsWith(path)), lost.join('\n'));
    });
  }

  test(`a gate with the variables of ${name} starts for every profile`, async () => {
    for (const profile of PROFILES.keys()) {
      const environment = { ...buildGateEnvironment(released), QUORUM_PROBE_PROFILE: profile };
      const taken = await invoke({ environment });
      assert.equal(taken.kind, 'serve', taken.kind === 'refused' ? taken.problem : profile);
    }
  });
}

function renameEntry(contract: Contract | undefined, path: string): Contract {
  if (contract === undefined || typeof contract === 'string') return 'renamed';
  const own = Object.keys(contract).find(
    (name) => path === `/${name}` || path.startsWith(`/${name}/`),
  );
  assert.ok(own !== undefined, path);
  const { [own]: value, ...others } = contract;
  const rest = path.slice(own.length + 1);
  return rest === ''
    ? { ...others, renamed: value ?? '' }
    : { ...others, [own]: renameEntry(value, rest) };
}

/** Returns the probe's environment in an overlay with the components `observe` and `gate`. */
function buildGateEnvironment({
  manifests = {},
}: Readonly<Record<string, Contract>>): Record<string, string> {
  const pod = { QUORUM_PROBE_POD_NAME: 'zk-0', QUORUM_PROBE_POD_IP: '10.96.8.10' };
  const written = ['components/observe', 'components/gate'].flatMap((component) =>
    Object.entries(typeof manifests === 'string' ? {} : (manifests[component] ?? {})),
  );
  const variables = written.filter(([name]) => name.startsWith('QUORUM_PROBE_'));
  assert.ok(variables.some(([name]) => name === 'QUORUM_PROBE_ASK'));
  return Object.fromEntries([
    ...variables.map(([name, value]) => [name, String(value).replace('$(POD_NAMESPACE)', 'data')]),
    ...Object.entries(pod),
  ]);
}
