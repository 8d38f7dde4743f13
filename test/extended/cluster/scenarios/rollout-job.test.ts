// Replaces pods through the Job in deploy/rollout-job, as a hook of a Helm chart.
import assert from 'node:assert/strict';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { deployFolder } from '../../../deploy/render.ts';
import { clusterCase } from '../harness/case.ts';
import { getPod } from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { listPodNames, renderZooKeeper, withLedger } from '../harness/rollout-fixture.ts';
import { openShell } from '../harness/shell.ts';

const PODS = listPodNames(3);

clusterCase('quick', 'a Helm upgrade and rollback replace the pods through the Job', async () => {
  return await withLedger('job', PODS.length, async ({ namespace, ledger }) => {
    const shell = await openShell(namespace);
    const templates = join(shell.folder, 'chart/templates');
    mkdirSync(templates, { recursive: true });
    writeFileSync(join(templates, '../Chart.yaml'), 'apiVersion: v2\nname: zk\nversion: 1.0.0\n');
    const job = readFileSync(join(deployFolder, 'rollout-job/job.yaml'), 'utf8').replace(
      /image: \S+/,
      `image: ${IMAGES.rollout}`,
    );
    const upgrade = async (config: string, stepTimeout = '10m'): Promise<string> => {
      const spec = { updateStrategy: { type: 'OnDelete' } };
      const manifest = await renderZooKeeper({ spec, editConfig: (text) => text + config });
      writeFileSync(join(templates, 'zookeeper.yaml'), manifest);
      writeFileSync(join(templates, 'job.yaml'), job.replace('=10m', `=${stepTimeout}`));
      return await shell.run('helm upgrade --install zk chart --timeout=10m');
    };
    const readUids = () =>
      Promise.all(PODS.map(async (name) => (await getPod(namespace, name)).metadata.uid));
    const countReplacedPods = async (change: () => Promise<unknown>): Promise<number> => {
      const before = await readUids();
      try {
        await change();
      } finally {
        console.log(await shell.run('kubectl logs job/zookeeper-rollout').catch(String));
      }
      return (await readUids()).filter((uid) => !before.includes(uid)).length;
    };

    await upgrade('');
    await ledger.waitForMembers(PODS.length);
    await ledger.reset();
    assert.equal(await countReplacedPods(() => upgrade('maxClientCnxns=100\n')), 3);
    assert.equal(await countReplacedPods(() => shell.run('helm rollback zk 1 --timeout=10m')), 3);
    // A server with this setting and no keystore keeps running, but it cannot connect to any peer.
    const breakRevision = () => assert.rejects(upgrade('sslQuorum=true\n', '30s'), /post-upgrade/);
    assert.equal(await countReplacedPods(breakRevision), 1);
    assert.equal(await countReplacedPods(() => shell.run('helm rollback zk 3 --timeout=10m')), 1);
    return (await ledger.verify(PODS.length)).summary;
  });
});
