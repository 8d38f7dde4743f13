// Does what the person on call does: runs the page's command, and then only the steps that it prints.
import assert from 'node:assert/strict';
import type { Shell } from '../harness/shell.ts';
import type { ActionInput, Outcome } from './actions/action.ts';
import { findActions, isCheck, type RequestedAction } from './actions/index.ts';
import { type PrintedStep, parseScreen, type Screen } from './screen.ts';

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
/** The steps after this one are an alternative to it, and they have commands. */
const REPLACEABLE_STEP = /Or revert the change that \S+ shows, as follows\.$/;
const DEFERRED_STEP = /^When diagnose reports a healthy ensemble/;

export function createResponder(shell: Shell, page: string, observer: Observer): Responder {
  let command =
    /Run "(quorum-probe [^"]+)"/.exec(page)?.[1] ?? assert.fail(`the page has no command: ${page}`);
  const deferred = new Set<string>();
  const unknownSinceMs = new Map<string, number>();
  let hasFollowedRepair = false;

  async function runCommand(line: string): Promise<void> {
    console.log(`$ ${line}`);
    await shell.run(line);
  }

  async function followStep(
    step: PrintedStep,
    context: Pick<ActionInput, 'headline' | 'summary'>,
  ): Promise<Outcome> {
    if (DEFERRED_STEP.test(step.text)) {
      for (const line of step.commands) deferred.add(line);
      return 'continue';
    }
    for (const line of step.commands) await runCommand(line);
    for (const requested of step.commands.length > 0
      ? []
      : findActions(step.text, context.summary)) {
      console.log(`> ${requested.action.name} ${requested.pods.join(' ')}`);
      await observer.beforeAction?.(requested);
      const outcome =
        (await requested.action.run({ shell, ...context, ...requested })) ?? 'continue';
      if (outcome !== 'continue') return outcome;
    }
    return 'continue';
  }

  /** Fails at once on the screen of the first repair, and later if the step is still printed after a while. */
  function rejectUnknownStep({ text }: PrintedStep): void {
    const sinceMs = unknownSinceMs.get(text) ?? performance.now();
    unknownSinceMs.set(text, sinceMs);
    assert.ok(
      hasFollowedRepair && performance.now() - sinceMs < UNKNOWN_STEP_LASTS_MS,
      `the responder cannot carry out this step: ${text}`,
    );
  }

  async function followScreen(): Promise<Outcome | 'healthy'> {
    const { code, output } = await shell.attempt(command);
    console.log(`$ ${command}\n${output}`);
    const screen = parseScreen(output);
    observer.onScreen(screen, code);
    if (code === 0) return 'healthy';
    const [cause] = screen.causes;
    if (cause === undefined) return 'diagnose-again';
    const steps = cause.steps.filter(({ text }) => !REPLACEABLE_STEP.test(text));
    const next = steps[0]?.commands.find((line) => line.startsWith('quorum-probe diagnose '));
    if (next !== undefined) {
      command = next;
      return 'diagnose-again';
    }
    const unknown = steps.find(isUnknown);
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

function isUnknown({ text, commands }: PrintedStep): boolean {
  return commands.length === 0 && findActions(text).length === 0 && !isCheck(text);
}
