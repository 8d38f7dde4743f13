// Follows each incident from the fault through the page and `diagnose` to the repair, while a client writes.
import assert from 'node:assert/strict';
import { after, before, describe } from 'node:test';
import { completeStep, type Deployment, deploy, TARGET } from '../acceptance/deployment.ts';
import { installWithFailover } from '../acceptance/methods.ts';
import { SETUPS } from '../acceptance/setups.ts';
import { runUnderWrites } from '../acceptance/writer.ts';
import { clusterCase, formatSeconds } from '../harness/case.ts';
import { waitForReports } from '../harness/ensemble.ts';
import { dropNamespace, makeNamespace } from '../harness/namespace.ts';
import { DRILLS, type Drill, type Incident } from './incidents.ts';
import { startPager } from './pager.ts';
import { respondToPage } from './responder.ts';

/** Declares the drills of one stage. The systems run side by side, because a drill mostly waits for its page. */
export function declareDrills(stage: Drill['stage']): void {
  describe(stage, { concurrency: true }, () => {
    for (const drill of DRILLS.filter((one) => one.stage === stage))
      describe(drill.setup, { concurrency: false }, () => declareIncidents(drill));
  });
}

function declareIncidents(drill: Drill): void {
  let namespace: string;
  let deployment: Deployment;
  before(async () => {
    namespace = await makeNamespace(`drill-${drill.setup}`, 'privileged');
    deployment = await install(drill, namespace);
  });
  after(() => dropNamespace(namespace));
  for (const incident of drill.incidents)
    clusterCase('whole', `${drill.setup}, just ${drill.stage}: ${incident.title}`, () =>
      runIncident(deployment, incident),
    );
}

async function install(
  { setup: name, stage, prepare }: Drill,
  namespace: string,
): Promise<Deployment> {
  const setup = SETUPS.find((one) => one.name === name) ?? assert.fail(`there is no setup ${name}`);
  // The pods start and stop faster than the charts' do.
  const manifest = setup.manifest
    .replace(/initialDelaySeconds: \d+/g, 'initialDelaySeconds: 3')
    .replace('      containers:', '      terminationGracePeriodSeconds: 10\n      containers:');
  const deployment = await deploy({ ...setup, manifest }, namespace);
  await installWithFailover(deployment);
  if (stage === 'upgraded') {
    await deployment.shell.run(
      `kubectl set env ${TARGET} UNUSED=1; kubectl rollout status ${TARGET} --timeout=5m`,
    );
    await waitForHealth(deployment);
  }
  await prepare?.(deployment);
  return deployment;
}

async function waitForHealth(deployment: Deployment): Promise<void> {
  await waitForReports(deployment, 'every sidecar is healthy', 240_000, ({ verdict, findings }) =>
    assert.equal(verdict, 'healthy', JSON.stringify(findings)),
  );
  await completeStep(deployment, 'assertSynced');
}

async function runIncident(deployment: Deployment, { alert, inject }: Incident): Promise<string> {
  const { setup, servers, shell } = deployment;
  const pager = await startPager(deployment);
  const { outcome, writes } = await runUnderWrites(
    setup.listLanes(servers).slice(0, 1),
    async () => {
      const brokenMs = performance.now();
      const expected = await inject(deployment);
      const description = await pager.waitForPage(alert);
      const pagedMs = performance.now();
      await respondToPage(shell, description, expected);
      await pager.waitUntilResolved();
      const resolvedMs = performance.now();
      await waitForHealth(deployment);
      return `${alert} after ${formatSeconds((pagedMs - brokenMs) / 1000)}, ${expected.cause}, resolved ${formatSeconds((resolvedMs - pagedMs) / 1000)} after the page`;
    },
  ).finally(pager.stop);
  assert.deepEqual(
    writes.map(({ lost }) => lost),
    [0],
  );
  return `${outcome}, 0 of ${writes[0]?.acknowledged} writes lost`;
}
