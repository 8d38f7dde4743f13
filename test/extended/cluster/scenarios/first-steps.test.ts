// Gives each system the README's first two steps as printed, and nothing else but its password.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { parse } from 'yaml';
import { completeStep, type Deployment, deploy, TARGET } from '../acceptance/deployment.ts';
import { NAME } from '../acceptance/servers.ts';
import { SETUPS } from '../acceptance/setups.ts';
import { clusterCase } from '../harness/case.ts';
import { waitForReports } from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { readPasswordVariables, readPastedStatefulSet } from '../harness/manual.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { loadReadmeAlerts } from '../harness/readme-alert.ts';

const TIMEOUT_MS = 120_000;

function buildPatch(hasPassword: boolean): string {
  const patch = parse(readPastedStatefulSet('monitoring'));
  // The first entry stands for the server's container, whose name differs between the setups.
  const pod = patch.spec.template.spec;
  const [, container] = pod.containers;
  pod.containers = [container];
  container.image = IMAGES.probe;
  if (hasPassword) {
    container.env = parse(readPasswordVariables()).env;
    container.env[0].valueFrom.secretKeyRef.name = NAME;
  }
  return JSON.stringify({ spec: patch.spec });
}

async function finishRollout(deployment: Deployment): Promise<void> {
  await deployment.shell.run(`kubectl rollout status ${TARGET} --timeout=15m`);
  await completeStep(deployment, 'assertSynced');
  await waitForReports(deployment, 'every member is healthy', TIMEOUT_MS, (report) => {
    assert.equal(report.profile, deployment.setup.name);
    assert.equal(report.verdict, 'healthy');
    assert.equal(report.quorum.size, 3);
  });
}

for (const setup of SETUPS.filter(({ name }) => /^(?:zookeeper|etcd|redis-cluster)$/.test(name))) {
  clusterCase(
    'whole',
    `${setup.name}: the README's rules fire for outages, and not for a rollout`,
    async () => {
      const namespace = await makeNamespace(`steps-${setup.name}`, 'privileged');
      const deployment = await deploy(setup, namespace);
      const { shell, pods } = deployment;
      writeFileSync(join(shell.folder, 'patch.json'), buildPatch(setup.name !== 'zookeeper'));
      await shell.run(`kubectl patch ${TARGET} --patch-file patch.json`);
      await finishRollout(deployment);

      const alerts = await loadReadmeAlerts(deployment);
      await alerts.waitUntilInactive();
      await shell.run(`kubectl rollout restart ${TARGET}`);
      await finishRollout(deployment);
      await alerts.waitUntilInactive();
      await alerts.assertNothingFired();

      // A static target stays after its pod has gone, so the cause shows that the sidecars notice the loss too.
      await shell.run(`kubectl scale ${TARGET} --replicas=${pods.length - 1}`);
      const ticket = await alerts.waitFor(
        'EnsembleLacksMember',
        'quorum_probe_finding{code="peer-missing"} == 1',
      );
      await shell.run(`kubectl scale ${TARGET} --replicas=1`);
      const page = await alerts.waitFor('EnsembleRejectsWrites', 'quorum_probe_in_quorum == 0');
      await alerts.stop();
      await dropNamespace(namespace);
      return `${ticket} ${page}`;
    },
  );
}
