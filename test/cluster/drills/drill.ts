// Follows each incident from the fault through the page and `diagnose` to the repair, while a client writes.
import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { after, describe } from 'node:test';
import { completeStep, type Deployment, deploy, TARGET } from '../acceptance/deployment.ts';
import { installWithFailover } from '../acceptance/methods.ts';
import { NAME } from '../acceptance/servers.ts';
import { SETUPS } from '../acceptance/setups.ts';
import { runUnderWrites } from '../acceptance/writer.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { waitForReports } from '../harness/ensemble.ts';
import { IMAGES } from '../harness/images.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { openShell } from '../harness/shell.ts';
import type { Drill, Incident } from './incidents.ts';
import { startPager } from './pager.ts';
import { respondToPage } from './responder.ts';

/** Declares the drills of one stage. They may run side by side, because a drill mostly waits for its page. */
export function declareDrills(
  drills: readonly Drill[],
  stage: Drill['stage'],
  concurrency: true | number = true,
): void {
  describe(stage, { concurrency }, () => {
    for (const [index, drill] of drills.filter((one) => one.stage === stage).entries())
      describe(drill.setup, { concurrency: false }, () => declareIncidents(drill, index));
  });
}

/** The first incident that runs installs the ensemble, so a drill that a name pattern skips costs nothing. */
function declareIncidents(drill: Drill, index: number): void {
  let namespace: string | undefined;
  let installing: Promise<Deployment> | undefined;
  async function installInNewNamespace(): Promise<Deployment> {
    namespace = await makeNamespace(`drill-${drill.setup}-${index}`, 'privileged');
    return install(drill, namespace);
  }
  after(async () => {
    if (namespace !== undefined) await dropNamespace(namespace);
  });
  for (const incident of drill.incidents)
    clusterCase('whole', `${drill.setup}, just ${drill.stage}: ${incident.title}`, async () => {
      installing ??= installInNewNamespace();
      return runIncident(await installing, incident);
    });
}

async function install(
  { setup: name, stage, editManifest = (text) => text, injectFlags = '', prepare }: Drill,
  namespace: string,
): Promise<Deployment> {
  const setup = SETUPS.find((one) => one.name === name) ?? assert.fail(`there is no setup ${name}`);
  // The pods start and stop faster than the charts' do.
  const manifest = editManifest(setup.manifest)
    .replace(/initialDelaySeconds: \d+/g, 'initialDelaySeconds: 3')
    .replace('      containers:', '      terminationGracePeriodSeconds: 10\n      containers:');
  const isCreated = stage === 'created';
  const applied = isCreated ? await injectSidecar(manifest, injectFlags, namespace) : manifest;
  const deployment = await deploy({ ...setup, manifest: applied }, namespace);
  await (isCreated ? waitForHealth(deployment) : installWithFailover(deployment));
  if (stage === 'upgraded') {
    await deployment.shell.run(
      `kubectl set env ${TARGET} UNUSED=1; kubectl rollout status ${TARGET} --timeout=5m`,
    );
    await waitForHealth(deployment);
  }
  await prepare?.(deployment);
  return deployment;
}

async function injectSidecar(manifest: string, flags: string, namespace: string): Promise<string> {
  const shell = await openShell(namespace);
  writeFileSync(join(shell.folder, 'manifests.yaml'), manifest);
  return shell.run(
    `quorum-probe inject manifests.yaml --statefulset ${NAME} --ask server,peers,envoy --pod-login --image ${IMAGES.probe} ${flags}`,
  );
}

async function waitForHealth(deployment: Deployment): Promise<void> {
  await waitForReports(deployment, 'every sidecar is healthy', 240_000, ({ verdict, findings }) =>
    assert.equal(verdict, 'healthy', JSON.stringify(findings)),
  );
  await completeStep(deployment, 'assertSynced');
}

async function runIncident(
  deployment: Deployment,
  { alert, pageWithinMs, inject }: Incident,
): Promise<string> {
  const { setup, servers, shell } = deployment;
  const pager = await startPager(deployment);
  const { outcome, writes } = await runUnderWrites(
    // Each lane of Redis Cluster writes to another shard.
    setup.listLanes(servers).slice(0, setup.name === 'redis-cluster' ? undefined : 1),
    async () => {
      const brokenMs = performance.now();
      const expected = await inject(deployment);
      const description = await pager.waitForPage(alert, pageWithinMs);
      const pagedMs = performance.now();
      await respondToPage(shell, description, expected);
      await pager.waitUntilResolved();
      const resolvedMs = performance.now();
      await waitForHealth(deployment);
      return `${alert} after ${formatSeconds((pagedMs - brokenMs) / 1000)}, ${expected.cause}, resolved ${formatSeconds((resolvedMs - pagedMs) / 1000)} after the page`;
    },
  ).finally(pager.stop);
  for (const { name, lost } of writes) assert.equal(lost, 0, `the lane "${name}" has lost writes`);
  const total = writes.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
  return `${outcome}, 0 of ${total} writes lost`;
}
