import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Report } from '../../src/common/model/report.ts';
import type { Agent } from './agent.ts';
import type { DemoOptions } from './options.ts';
import { isHealthy, SCENARIOS, type Scenario, type ScenarioContext } from './scenarios.ts';
import { printHeading, printInstructions, printReport, printText } from './terminal.ts';

const POLL_MS = 250;
const READING_MS = 15_000;
/** The start depends on the machine's speed, so a short `--timeout` does not apply to it. */
const MIN_START_TIMEOUT_MS = 60_000;

/** The sidecar did not report the state that the scenario created. */
export class DetectionError extends Error {}

export interface Player {
  /** Plays until `stop` is called or, with `--once`, until the last scenario has ended. */
  run(): Promise<void>;
  /** Switches to one scenario and stays there. `null` plays all scenarios in a loop. */
  select(scenario: Scenario | null): void;
  stop(): void;
}

export function createPlayer(
  ensemble: Pick<ScenarioContext, 'standIn' | 'watched' | 'adminPort'>,
  agent: Agent,
  options: DemoOptions,
): Player {
  const startTimeoutMs = Math.max(options.timeoutMs, MIN_START_TIMEOUT_MS);
  let selected = options.scenario;
  let interruption = new AbortController();
  let isStopped = false;
  let hasPrintedUrl = false;

  async function waitForReport(
    condition: (report: Report) => boolean,
    timeoutMs = options.timeoutMs,
  ): Promise<Report> {
    const deadlineMs = performance.now() + timeoutMs;
    let report: Report | null = null;
    while (performance.now() < deadlineMs) {
      await sleep(POLL_MS, undefined, { signal: interruption.signal });
      report = await agent.fetchReport();
      if (report !== null && condition(report)) return report;
    }
    if (report !== null) printReport(report);
    throw new DetectionError(
      `the sidecar did not report the expected state within ${timeoutMs / 1_000} s`,
    );
  }

  const context: ScenarioContext = {
    ...ensemble,
    async waitFor(event, condition) {
      printText(event);
      await waitForReport(condition);
    },
    async show(event, condition) {
      printText(event);
      printReport(await waitForReport(condition));
    },
    pause: () => sleep(options.once ? 0 : READING_MS, undefined, { signal: interruption.signal }),
    async hold() {
      await context.pause();
      if (selected === null || options.once) return;
      await once(interruption.signal, 'abort');
    },
  };

  /** Prints the URL only after the sidecar has responded, so that it works as soon as it is shown. */
  async function printUrlOnce(): Promise<void> {
    if (hasPrintedUrl) return;
    await waitForReport(() => true, startTimeoutMs);
    printInstructions(agent.url, ensemble.watched.name, ensemble.standIn.members.slice(1));
    hasPrintedUrl = true;
  }

  async function playSelected(): Promise<void> {
    await printUrlOnce();
    await ensemble.standIn.repair();
    await waitForReport(isHealthy, startTimeoutMs);
    for (const scenario of selected === null ? SCENARIOS : [selected]) {
      printHeading(scenario);
      await scenario.play(context);
      interruption.signal.throwIfAborted();
      if (scenario.name === 'healthy') continue;
      await ensemble.standIn.repair();
      await context.show('The fault has been repaired.', isHealthy);
    }
  }

  return {
    async run() {
      while (!isStopped) {
        interruption = new AbortController();
        try {
          await playSelected();
          if (options.once) return;
        } catch (error) {
          if (!interruption.signal.aborted) throw error;
        }
      }
    },
    select(scenario) {
      printText(`Next: ${scenario?.name ?? 'all scenarios'}, as soon as the ensemble is healthy.`);
      selected = scenario;
      interruption.abort();
    },
    stop() {
      isStopped = true;
      interruption.abort();
    },
  };
}
