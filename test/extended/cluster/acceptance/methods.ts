// The ways in which a user replaces the pods. Each method returns its measurements as one line.
import assert from 'node:assert/strict';
import { loadavg } from 'node:os';
import { formatSeconds } from '../harness/case.ts';
import { waitForReports } from '../harness/ensemble.ts';
import { listEvictedPods } from '../harness/evictions.ts';
import { defineGuideOptions } from '../harness/install-guide.ts';
import { readCommandBlocks } from '../harness/manual.ts';
import { type CommandResult, runRollout } from '../harness/rollout-fixture.ts';
import type { Shell } from '../harness/shell.ts';
import { countMaxUnready, startTimeline } from '../harness/timeline.ts';
import { completeStep, type Deployment, TARGET } from './deployment.ts';
import { NAME } from './servers.ts';
import { runUnderWrites } from './writer.ts';

/** DNS can keep the address of a replaced pod for 30 s, and the sidecars then have to look it up again. */
const HEALTHY_WITHIN_MS = 60_000;
const PRINTED_COMMAND =
  /run this command in another terminal:\s*(kubectl exec .*? sh -ec '(?:[^']|'\\'')*')$/s;

/** The options that pass a login to `inject`, `rollout` and `diagnose`. */
type Login = readonly string[];
const POD_LOGIN: Login = ['--pod-login'];
const NO_LOGIN: Login = [];

interface Measurement<Outcome> {
  readonly outcome: Outcome;
  readonly lost: number;
  readonly longestGapMs: number;
  readonly summary: string;
}

/** The baseline must finish and leave readable data, but it may lose writes. */
export async function measureRollingUpdate(deployment: Deployment): Promise<string> {
  const { summary } = await measure(deployment, () =>
    deployment.shell.run(
      `kubectl rollout restart ${TARGET}; kubectl rollout status ${TARGET} --timeout=15m`,
    ),
  );
  return summary;
}

export async function installWithoutLogin(deployment: Deployment): Promise<string> {
  const { outcome, summary } = await install(deployment, NO_LOGIN, []);
  if (deployment.setup.needsLogin) {
    assert.deepEqual([outcome.code, outcome.evicted], [1, []], outcome.output);
    assert.doesNotMatch(outcome.output, /timed out/);
    return `refused; ${summary}`;
  }
  await finishInstallation(deployment, NO_LOGIN, outcome);
  return summary;
}

export async function installWithFailover(deployment: Deployment): Promise<string> {
  const { outcome, longestGapMs, summary } = await install(deployment, POD_LOGIN, ['--failover']);
  await finishInstallation(deployment, POD_LOGIN, outcome);
  const { maxGapMs = Number.POSITIVE_INFINITY } = deployment.setup;
  assert.ok(longestGapMs < maxGapMs, `a write gap exceeds ${maxGapMs} ms: ${summary}`);
  return summary;
}

export async function installWithPrintedCommands(deployment: Deployment): Promise<string> {
  const attempts: ReturnType<Shell['attempt']>[] = [];
  let unread = '';
  const { outcome, summary } = await install(deployment, POD_LOGIN, [], (line) => {
    unread += `\n${line}`;
    const command = PRINTED_COMMAND.exec(unread)?.[1];
    if (command === undefined) return;
    unread = '';
    attempts.push(deployment.shell.attempt(command));
  });
  assert.ok(attempts.length > 0, 'rollout printed no command');
  for (const { code, output } of await Promise.all(attempts)) assert.equal(code, 0, output);
  await finishInstallation(deployment, POD_LOGIN, outcome);
  return `${summary}, commands: ${attempts.length}`;
}

/** Runs the manual's command that restarts Redis, and confirms its plan. */
export async function restartAsPrinted(deployment: Deployment): Promise<string> {
  const [printed = ''] = readCommandBlocks('Redis masters').flat();
  const command = printed.replace('NAMESPACE', deployment.namespace).replace('NAME', NAME);
  const { outcome, lost, summary } = await measure(deployment, () =>
    deployment.shell.attempt(command, 'y\n'),
  );
  assert.equal(lost, 0, summary);
  assert.equal(outcome.code, 0, outcome.output);
  assert.deepEqual(
    listEvictedPods(outcome.output).sort((a, b) => a.localeCompare(b)),
    deployment.pods,
  );
  return summary;
}

async function measure<Outcome>(
  deployment: Deployment,
  operate: () => Promise<Outcome>,
): Promise<Measurement<Outcome>> {
  const lanes = deployment.setup.listLanes(deployment.servers);
  const { outcome, durationMs, writes } = await runUnderWrites(lanes, async () => {
    const result = await operate();
    // A replica can still lose its data when it syncs from an empty master.
    await completeStep(deployment, 'assertSynced');
    return result;
  });
  const lost = writes.reduce((sum, lane) => sum + lane.lost, 0);
  const acknowledged = writes.reduce((sum, lane) => sum + lane.acknowledged, 0);
  const gaps = writes.map((lane) => `${formatSeconds(lane.longestGapMs / 1000)} (${lane.name})`);
  const summary = `${lost} of ${acknowledged} writes lost, longest write gaps ${gaps.join(', ')}, duration ${formatSeconds(durationMs / 1000)}, load ${loadavg()[0]?.toFixed(0)}`;
  console.log(`    ${summary}`);
  return {
    outcome,
    lost,
    longestGapMs: Math.max(...writes.map((lane) => lane.longestGapMs)),
    summary,
  };
}

/** Runs the guide's `inject` command that comes before or after `rollout`. */
function runInject(
  { shell }: Deployment,
  login: Login,
  position: 'before' | 'after',
): Promise<string> {
  const [[before, , after] = []] = readCommandBlocks('Install into plain files or kustomize');
  const command = { before, after }[position] ?? assert.fail('the guide lacks an inject command');
  const options = defineGuideOptions()
    .replace('zookeeper', NAME)
    .replace('--pod-login', login.join(' '));
  return shell.run(`${options}\n${command.replace(/ &&$/, '')}`);
}

/** Injects the sidecar and runs `rollout`, which must lose no write whether or not it finishes. */
async function install(
  deployment: Deployment,
  login: Login,
  flags: readonly string[],
  onLine: (line: string) => void = () => {},
): Promise<Measurement<CommandResult>> {
  const timeline = startTimeline({ ...deployment, pods: [] });
  await runInject(deployment, login, 'before');
  // Every pod must be outdated, even if an earlier method has installed the same sidecar.
  await deployment.shell.run(`kubectl rollout restart ${TARGET}`);
  const from = timeline.now();
  const args = [TARGET, '--yes', '--timeout=5m', ...login, ...flags];
  const measurement = await measure(deployment, () =>
    runRollout(deployment.namespace, args, { onLine }),
  );
  timeline.stop();
  assert.equal(measurement.lost, 0, measurement.summary);
  assert.ok(
    countMaxUnready(timeline, from, deployment.pods, 'server') <= 1,
    'only one server may be down at a time',
  );
  return measurement;
}

/** Checks that every pod was replaced once, restores the update strategy, and checks the verdicts. */
async function finishInstallation(
  deployment: Deployment,
  login: Login,
  { code, output, evicted }: CommandResult,
): Promise<void> {
  assert.equal(code, 0, output);
  assert.deepEqual([...evicted].sort(), deployment.pods);
  if (deployment.setup.hasLeader) assert.match(output, /\(leader\), (\d+) of \1/);
  await runInject(deployment, login, 'after');
  await waitForReports(
    deployment,
    'every sidecar is healthy',
    HEALTHY_WITHIN_MS,
    ({ verdict, findings }) => {
      const codes = findings.filter(({ severity }) => severity !== 'info').map(({ code }) => code);
      const lacksOnlyLogin = login === NO_LOGIN && codes.join() === 'server-login-rejected';
      assert.equal(verdict, lacksOnlyLogin ? 'degraded' : 'healthy', JSON.stringify(findings));
    },
  );
  // The diagnosis is not repeated, because a retry would hide a verdict that flaps.
  const diagnosis = await deployment.shell.attempt(
    `quorum-probe diagnose ${TARGET} ${login.join(' ')}`,
  );
  assert.equal(diagnosis.code, 0, diagnosis.output);
  assert.match(diagnosis.output, /^HEALTHY /m);
}
