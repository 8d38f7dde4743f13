import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { before } from 'node:test';
import { runInject } from '../../../cli/inject/fixtures.ts';
import { clusterCase } from '../harness/case.ts';
import { makeNamespace } from '../harness/namespace.ts';
import { buildPlaceholderSet } from '../harness/placeholder-set.ts';
import { openShell, type Shell } from '../harness/shell.ts';

let shell: Shell;

before(async () => {
  shell = await openShell(await makeNamespace('on-delete', 'privileged'));
  mkdirSync(join(shell.folder, 'chart/templates'), { recursive: true });
  writeFileSync(
    join(shell.folder, 'chart/Chart.yaml'),
    'apiVersion: v2\nname: set\nversion: 1.0.0\n',
  );
});

const FILE = 'chart/templates/set.yaml';
const STRATEGIES = [
  '',
  'updateStrategy: {type: RollingUpdate, rollingUpdate: {partition: 0}}',
  'updateStrategy: {rollingUpdate: {}}',
];

type Tool = 'client-side' | 'server-side' | 'helm';

/** Returns the command that applies the manifest, through `inject` if a flag is given. */
function formatApply(tool: Tool, name: string, flag?: string): string {
  if (tool === 'helm') {
    const postRenderer = flag ? `--post-renderer=quorum-probe --post-renderer-args=${flag}` : '';
    return `helm upgrade --install ${name} chart ${postRenderer}`;
  }
  const render = flag ? `quorum-probe inject ${flag}` : 'cat';
  return `${render} ${FILE} | kubectl apply --server-side=${tool === 'server-side'} -f -`;
}

/** Runs the patch that `inject` advises for server-side apply. */
async function runAdvisedPatch(tool: Tool, report: readonly string[]): Promise<void> {
  const [command] = /kubectl patch .*/.exec(report.join('\n')) ?? [];
  assert.ok(command);
  if (tool !== 'client-side') await shell.run(command);
}

for (const tool of ['client-side', 'server-side', 'helm'] as const) {
  clusterCase('whole', `a live StatefulSet switches to OnDelete and back: ${tool}`, async () => {
    for (const [index, strategy] of STRATEGIES.entries()) {
      const name = `${tool}-${index}`;
      const getField = (path: string) =>
        shell.run(`kubectl get statefulset ${name} --output=jsonpath={.spec.${path}}`);
      // Only the API server's handling of the fields matters here, so the set has no pods.
      const manifest = buildPlaceholderSet(name, 0, strategy);
      const switched = runInject(manifest, '--on-delete');
      // Earlier releases used an emptyDir under the same name, which the upgrade must replace.
      const earlier = runInject(manifest).text.replace(
        'downwardAPI: {}',
        'emptyDir: {medium: Memory}',
      );
      assert.match(earlier, /emptyDir/);
      writeFileSync(join(shell.folder, FILE), earlier);
      await shell.run(formatApply(tool, name));

      await runAdvisedPatch(tool, switched.report);
      await shell.run(formatApply(tool, name, '--on-delete'));
      await shell.run(formatApply(tool, name, '--on-delete'));
      assert.deepEqual(JSON.parse(await getField('updateStrategy')), { type: 'OnDelete' });
      const template = await getField('template');
      assert.doesNotMatch(template, /emptyDir/);

      await runAdvisedPatch(tool, runInject(switched.text).report);
      await shell.run(formatApply(tool, name, '--rolling-update'));
      assert.equal(await getField('updateStrategy.type'), 'RollingUpdate');
      assert.equal(await getField('template'), template, 'switching back replaces no pod');
    }
    return `${STRATEGIES.length} initial strategies, without a conflict`;
  });
}
