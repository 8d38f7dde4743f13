// Does what the person on call does: runs the page's command, and then only the steps that it prints.
import assert from 'node:assert/strict';
import type { Step } from '../../../../src/common/problems/steps.ts';
import type { Shell } from '../harness/shell.ts';
import type { ActionInput, Outcome } from './actions/action.ts';
import { planStep, type RequestedAction } from './actions/index.ts';
import { parseScreen, type Screen } from './screen.ts';

/** Watches a response, and throws if it is wrong or unsafe. It cannot direct the responder. */
export interface Observer {
  onScreen(screen: Screen, exitCode: number | string): void;
  beforeAction?(requested: RequestedAction): Promise<void>;
}

export interface Responder {
  /** Runs `diagnose` once, and follows the steps of its first cause. */
  followScreen(): Promise<Outcome | 'healthy'>;
  /** Follows one screen after the other, until the ensemble is healthy or a step says to stop. */
  followUntilDone(): Promise<'healthy' | 'stop'>;
}

const REPAIR_WITHIN_MS = 420_000;
/** A member that is starting can show a cause whose steps have become unnecessary before anybody has read them. */
const UNKNOWN_STEP_LASTS_MS = 45_000;

export function createResponder(shell: Shell, page: string, observer: Observer): Responder {
  let command =
    /Run "(quorum-probe [^"]+)"/.exec(page)?.[1] ?? assert.fail(`the page has no command: ${page}`);
  const deferred = new Set<string>();
  const unknownSinceMs = new Map<string, number>();
  let hasFollowedRepair = false;

  async function runCommand(line: string): Promise<void> {
    console.log(`$ ${line}`);
    // The responder confirms the plan of a rollout.
    await shell.run(line.startsWith('quorum-probe rollout ') ? `echo y | ${line}` : line);
  }

  async function followStep(
    step: Step,
    context: Pick<ActionInput, 'headline' | 'summary'>,
  ): Promise<Outcome> {
    const { action, commands = [] } = step;
    if (action === 'resume-updates') {
      for (const line of commands) deferred.add(line);
      return 'continue';
    }
    const plan = planStep(step, context.summary) ?? assert.fail(step.text);
    if (plan === 'commands') {
      // A command that only reads can fail because its pod has been replaced since.
      for (const line of commands) await runCommand(action === 'check' ? `${line} || true` : line);
      return 'continue';
    }
    for (const requested of plan) {
      console.log(`> ${requested.action.name} ${requested.pods.join(' ')}`);
      await observer.beforeAction?.(requested);
      const outcome =
        (await requested.action.run({ shell, commands, ...context, ...requested })) ?? 'continue';
      if (outcome !== 'continue') return outcome;
    }
    return 'continue';
  }

  /** Fails at once on the screen of the first repair, and later if the step is still printed after a while. */
  function rejectUnknownStep({ text }: Step): void {
    const sinceMs = unknownSinceMs.get(text) ?? performance.now();
    unknownSinceMs.set(text, sinceMs);
    assert.ok(
      hasFollowedRepair && performance.now() - sinceMs < UNKNOWN_STEP_LASTS_MS,
      `the responder cannot carry out this step: ${text}`,
    );
  }

  async function followScreen(): Promise<Outcome | 'healthy'> {
    const { code, output } = await shell.attempt(`${command} --json`);
    const screen = parseScreen(output);
    console.log(`$ ${command}\n${screen.text}`);
    observer.onScreen(screen, code);
    if (code === 0) return 'healthy';
    const { cause } = screen;
    if (cause === undefined) return 'diagnose-again';
    const { steps } = cause;
    const next = steps[0]?.commands?.find((line) => line.startsWith('quorum-probe diagnose '));
    if (next !== undefined) {
      command = next;
      return 'diagnose-again';
    }
    const unknown = steps.find((step) => planStep(step) === null);
    if (unknown !== undefined) {
      rejectUnknownStep(unknown);
      return 'diagnose-again';
    }
    hasFollowedRepair = true;
    for (const step of steps) {
      const outcome = await followStep(step, { headline: screen.headline, summary: cause.summary });
      if (outcome !== 'continue') return outcome;
    }
    return 'continue';
  }

  /** The responder does not pause between two diagnoses, so the advice must also be safe while a member starts. */
  async function followUntilDone(): Promise<'healthy' | 'stop'> {
    for (const endMs = performance.now() + REPAIR_WITHIN_MS; performance.now() < endMs;) {
      const outcome = await followScreen();
      if (outcome === 'healthy') for (const line of deferred) await runCommand(line);
      if (outcome === 'healthy' || outcome === 'stop') return outcome;
    }
    return assert.fail('the advice has not ended the outage');
  }

  return { followScreen, followUntilDone };
}
