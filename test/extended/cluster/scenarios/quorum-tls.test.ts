// Follows the manual's migration without a mesh. The lab measures its effect on elections behind a proxy.
import assert from 'node:assert/strict';
import { clusterCase } from '../harness/case.ts';
import { HEALTHY, waitForFirstLine } from '../harness/diagnosing.ts';
import { runKubectl } from '../harness/kubernetes.ts';
import { readCodeBlocks, readCommandBlocks, readSection } from '../harness/manual.ts';
import { apply } from '../harness/overlay.ts';
import {
  assertSafeRollout,
  completeRollout,
  renderZooKeeper,
  TARGET,
  withLedger,
} from '../harness/rollout-fixture.ts';
import { openShell } from '../harness/shell.ts';

const RECIPE = "Enable ZooKeeper's quorum TLS";
const MOUNT = {
  containers: [{ name: 'zookeeper', volumeMounts: [{ name: 'tls', mountPath: '/quorum-tls' }] }],
  volumes: [{ name: 'tls', secret: { secretName: 'zookeeper-quorum-tls' } }],
};

clusterCase('whole', 'the recipe enables quorum TLS under writes', () =>
  withLedger('quorum-tls', 3, async (fixture) => {
    const { namespace, ledger } = fixture;
    const get = (object: string, path: string) =>
      runKubectl(namespace, ['get', object, `--output=jsonpath={${path}}`]);
    const patch = (object: string, fields: object) =>
      runKubectl(namespace, ['patch', object, `--patch=${JSON.stringify(fields)}`]);
    await apply(namespace, await renderZooKeeper({ inject: ['--on-delete', '--gate'] }));
    await ledger.waitForMembers(3);

    const shell = await openShell(namespace);
    for (const command of readCommandBlocks(RECIPE).flat()) await shell.run(command);
    await patch(TARGET, { spec: { template: { spec: MOUNT } } });

    // The ConfigMap keeps its name, so only --restart makes the last two rollouts replace any pod.
    const configMap = `configmap/${await get(TARGET, '..volumes[?(@.name=="configuration")].configMap.name')}`;
    const common = [
      await get(configMap, '.data.zoo\\.cfg'),
      ...readCodeBlocks(RECIPE, 'properties'),
    ];
    const summaries: string[] = [];
    for (const [, ssl, unification] of readSection(RECIPE).matchAll(
      /\| \d \| `(\w+)` \| `(\w+)` \|/g,
    )) {
      const lines = [...common, `sslQuorum=${ssl}`, `portUnification=${unification}`];
      await patch(configMap, { data: { 'zoo.cfg': lines.join('\n') } });
      summaries.push(
        await assertSafeRollout(fixture, () => completeRollout(namespace, '--restart')),
      );
    }

    assert.match(
      await runKubectl(namespace, ['logs', TARGET, '--container=zookeeper']),
      /Creating TLS-only quorum server socket/,
    );
    await waitForFirstLine(namespace, { line: HEALTHY, code: 0 });
    return summaries.join('; ');
  }),
);
