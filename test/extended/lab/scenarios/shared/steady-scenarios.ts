import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { TimingError } from '../../../../support/timing.ts';
import type { Ensemble } from '../../harness/ensemble.ts';
import { startInFabric } from '../../harness/fabric-program.ts';
import { createEmptyOutcome, record } from '../../harness/results.ts';
import { groupByRole, waitUntilSettled } from '../../harness/scenario.ts';
import { PORTS } from '../../systems/zookeeper/zookeeper.ts';
import type { ScenarioContext } from './core-scenarios.ts';

const STORM = 1000;
const STORM_OPENS_MS = 30_000;
const STORM_LASTS_MS = 10_000;
const WARNINGS_END_MS = 30_000;

/** A thousand client connections must not change a follower's verdict. */
export async function testClientStorm({
  network,
  ensemble,
  agreement,
}: ScenarioContext): Promise<void> {
  await waitUntilSettled(ensemble);
  // A member can be ready while a warning about the previous test's fault is still active.
  await ensemble.watch.until('no member has a warning', WARNINGS_END_MS, (states) =>
    states.every(({ report }) => report?.findings.every(({ severity }) => severity === 'info')),
  );
  const [follower] = groupByRole(ensemble).followers;
  const alarms = collectAlarms(ensemble);
  const opened: string[] = [];
  const storm = startInFabric(
    ensemble.fabric,
    'extended/lab/harness/storm.ts',
    [follower.pod.address, String(PORTS.client), String(STORM)],
    (line) => opened.push(line),
  );
  const clients = (): number => {
    const report = ensemble.watch.states[follower.pod.index]?.report;
    return report?.ports.find(({ role }) => role === 'client')?.links.inbound ?? 0;
  };
  // The agent's count includes the poller's connection, so it can reach the total while the last
  // client still waits for a retransmission.
  await ensemble.watch.until(
    'the server has answered every client, and the agent counts them',
    STORM_OPENS_MS,
    () => opened.length > 0 && clients() >= STORM,
  );
  await sleep(STORM_LASTS_MS);
  await storm.stop();
  await ensemble.watch.until('the clients are gone', STORM_OPENS_MS, () => clients() < STORM / 10);
  record(createEmptyOutcome(network, `${STORM} clients at once`));
  assert.deepEqual(opened, [String(STORM)]);
  assert.deepEqual(await agreement.takeDisagreements(), []);
  assert.deepEqual(alarms(), []);
}

/**
 * Collects lost readiness and findings above info from now on. A healthy ensemble has neither. If
 * the only fault is that an agent responded late and then recovered, the returned function throws a
 * `TimingError`.
 */
export function collectAlarms({ watch, members }: Ensemble): () => string[] {
  const alarms = new Set<string>();
  const silent = new Set<string>();
  const timeouts = new Set<string>();
  const unsubscribe = watch.subscribe((sample) => {
    const name = members[sample.pod]?.pod.name;
    if (name === undefined) return;
    if (sample.kind === 'readyz') {
      // A busy machine may delay one response. The gate's `failureThreshold` also tolerates that.
      const forgiven = sample.status === 0 && !silent.has(name);
      if (sample.status === 0) silent.add(name);
      else silent.delete(name);
      if (sample.status !== 200 && !forgiven) {
        const faults = sample.status === 0 ? timeouts : alarms;
        faults.add(`${name} answered /readyz with ${sample.status}: ${sample.text}`);
      }
    }
    if (sample.kind !== 'report') return;
    for (const { code, severity, evidence } of sample.report.findings) {
      if (severity !== 'info') alarms.add(`${name} raised ${code}: ${evidence.join('; ')}`);
    }
  });
  return () => {
    unsubscribe();
    if (alarms.size === 0 && silent.size === 0 && timeouts.size > 0) {
      throw new TimingError([...timeouts].join('\n'));
    }
    return [...alarms, ...timeouts];
  };
}
