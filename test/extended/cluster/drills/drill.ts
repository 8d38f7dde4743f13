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
import type { Drill, Incident } from './incident.ts';
import { observeResponse } from './observer.ts';
import { startPager } from './pager.ts';
import { createResponder } from './responder.ts';
import { controlWrites } from './write-control.ts';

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
      return runIncident(await installing, drill, incident);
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
    `quorum-probe inject manifests.yaml --statefulset ${NAME} --ask server,peers,envoy --pod-login --rolling-update --image ${IMAGES.probe} ${flags}`,
  );
}

async function waitForHealth(deployment: Deployment): Promise<void> {
  // After a repair has added a voter, the sidecars rightly warn that their configuration lacks it.
  const isResized = deployment.setup.replicas !== deployment.pods.length;
  await waitForReports(deployment, 'every sidecar is healthy', 240_000, ({ verdict, findings }) => {
    const codes = findings.filter(({ severity }) => severity !== 'info').map(({ code }) => code);
    const isOutdated = isResized && codes.join() === 'configured-voters-differ';
    assert.equal(verdict, isOutdated ? 'degraded' : 'healthy', JSON.stringify(findings));
  });
  await completeStep(deployment, 'assertSynced');
}

async function runIncident(
  deployment: Deployment,
  drill: Drill,
  incident: Incident,
): Promise<string> {
  const { setup, servers, shell } = deployment;
  const pager = await startPager(deployment, incident.alert, drill.scrapesKubernetes);
  // Each lane of Redis Cluster writes to another shard.
  const control = controlWrites(
    setup.listLanes(servers).slice(0, setup.name === 'redis-cluster' ? undefined : 1),
  );
  const { outcome, writes } = await runUnderWrites(control.lanes, async () => {
    const startedMs = performance.now();
    const fault = (await incident.inject({ ...deployment, ...control })) ?? {};
    const page = await pager.waitForPage(incident.alert, incident.pageWithinMs);
    const pagedMs = performance.now();
    console.log(page);
    const logCommand = /"(kubectl logs [^"]+)"/.exec(page)?.[1];
    if (logCommand !== undefined) console.log(await shell.run(`${logCommand} --tail=3`));
    const countsAtPage = control.countWrites();
    const observer = await observeResponse(deployment, incident, fault, control);
    const end = await createResponder(shell, page, observer)
      .followUntilDone()
      .finally(observer.stop);
    observer.verify(end);
    const respondedMs = performance.now();
    await fault.undo?.();
    await pager.waitUntilResolved();
    await waitForRollingUpdate(deployment);
    const replicas = incident.finalReplicas ?? setup.replicas;
    await waitForHealth({ ...deployment, setup: { ...setup, replicas } });
    assert.match(page, new RegExp(`^(?:${incident.sentence.source})\\. `));
    const summary = `${incident.alert} after ${formatSeconds((pagedMs - startedMs) / 1000)}, ${incident.cause}, ${end === 'stop' ? 'stopped' : 'healthy'} ${formatSeconds((respondedMs - pagedMs) / 1000)} after the page`;
    return { summary, countsAtPage };
  }).finally(pager.stop);
  const destroyed = incident.destroysOneLane ? writes.findIndex(({ lost }) => lost > 0) : -1;
  for (const [index, { name, lost }] of writes.entries()) {
    const expected = index === destroyed ? outcome.countsAtPage[index] : 0;
    assert.equal(lost, expected, `the lane "${name}" has lost writes`);
  }
  const total = writes.reduce((sum, { acknowledged }) => sum + acknowledged, 0);
  return `${outcome.summary}, ${writes[destroyed]?.lost ?? 0} of ${total} writes lost`;
}

/** A restored update strategy replaces the pods that still have an earlier template. */
async function waitForRollingUpdate({ shell }: Deployment): Promise<void> {
  const strategy = await shell.run(`kubectl get ${TARGET} -o jsonpath={.spec.updateStrategy.type}`);
  if (strategy === 'RollingUpdate')
    await shell.run(`kubectl rollout status ${TARGET} --timeout=6m`);
}
