import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { stringify } from 'yaml';
import { skipWithout, toolPath } from '../support/tools.ts';
import { getContainer, getStatefulSet } from './manifest.ts';
import { deployFolder, parseManifestText, renderComponents } from './render.ts';
import { run } from './tools.ts';

const skip = skipWithout('kubectl');
const runbook = readFileSync(join(deployFolder, 'RUNBOOK.md'), 'utf8');

function scratch(t: TestContext): string {
  const folder = realpathSync(mkdtempSync(join(tmpdir(), 'quorum-probe-gate-')));
  t.after(() => rmSync(folder, { recursive: true }));
  return folder;
}

/** Returns the runbook's removal command for a probe in the container list `list`. */
function patchFor(list: string): string {
  const [, command = ''] =
    /^kube patch statefulset "\$ENSEMBLE" -p '(.*"delete".*)'$/m.exec(runbook) ?? [];
  const server = ',{"name":"SERVER","readinessProbe":null}';
  assert.ok(command.includes(server));
  if (list === 'containers') return command.replace('SERVER', 'server');
  return command.replace(server, '').replace('"containers"', `"${list}"`);
}

for (const [components, list] of [
  [['observe', 'gate-server', 'gate'], 'containers'],
  [['native-sidecar', 'native-sidecar-gate'], 'initContainers'],
] as const) {
  test(`the runbook's command removes only the probe and its gate from ${list}`, {
    skip,
  }, (t) => {
    const gated = renderComponents(
      'full',
      components.map((name) => `components/${name}`),
    ).filter(({ kind }) => kind === 'StatefulSet');
    const file = join(scratch(t), 'gated.yaml');
    writeFileSync(file, gated.map((each) => stringify(each)).join('---\n'));
    const local = ['patch', '-f', file, '--local', '-o', 'yaml', '-p', patchFor(list)];
    const patched = getStatefulSet(parseManifestText(run(toolPath('kubectl'), local)));
    const read = (set: ReturnType<typeof getStatefulSet>) => {
      const { containers, initContainers = [] } = set.spec.template.spec;
      return [...containers, ...initContainers].map(({ name }) => name);
    };
    const before = read(getStatefulSet(gated));
    assert.ok(before.includes('quorum-probe'));
    assert.deepEqual(
      read(patched),
      before.filter((name) => name !== 'quorum-probe'),
    );
    if (list === 'initContainers') return;
    assert.ok(getContainer(getStatefulSet(gated), 'server').readinessProbe);
    assert.equal(getContainer(patched, 'server').readinessProbe ?? null, null);
  });
}
