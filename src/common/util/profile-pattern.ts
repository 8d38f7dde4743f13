import { createRequire } from 'node:module';
import { type Context, createContext, Script } from 'node:vm';
import type * as Re2 from 're2js';
import { translateToRe2 } from './re2-syntax.ts';
import { sanitizeLine } from './terminal.ts';

/** The CPU time that patterns without a linear-time equivalent may still use. */
export interface BacktrackingBudget {
  remainingMs: number;
}

/** A compiled pattern of a profile. Both methods can throw a `PatternTimeoutError`. */
export interface ProfilePattern {
  test(text: string, budget: BacktrackingBudget): boolean;
  /** Returns the position of the first match, or -1. */
  search(text: string, budget: BacktrackingBudget): number;
}

const MAX_QUOTED_CHARS = 60;

/** A pattern used up its budget, so it is unknown whether the text matches. */
export class PatternTimeoutError extends Error {
  constructor(source: string) {
    super(
      `the profile's pattern ${sanitizeLine(source, MAX_QUOTED_CHARS)} takes too long; rewrite it without lookaround, backreferences and large repetition counts`,
    );
  }
}

interface PatternOptions {
  /** If true, the pattern must match the whole text, and `.` also matches a line break. */
  readonly matchesWhole: boolean;
  /** Built-in patterns are known to be fast, so they run on JavaScript's own engine. */
  readonly isBuiltIn: boolean;
}

/** RE2's time per character grows with the number of instructions in the compiled pattern. */
const MAX_RE2_INSTRUCTIONS = 5_000;

/**
 * Compiles a JavaScript regular expression from a profile. A custom pattern runs on RE2, which takes
 * linear time. If RE2 cannot express the pattern, it only rules out texts that cannot match, and
 * JavaScript's backtracking engine checks the others within a time budget.
 */
export function compileProfilePattern(
  source: string,
  { matchesWhole, isBuiltIn }: PatternOptions,
): ProfilePattern {
  const [expression, flags] = matchesWhole
    ? ([`^(?:${source})$`, 's'] as const)
    : ([source, ''] as const);
  const native = new RegExp(expression, flags);
  if (isBuiltIn) {
    return { test: (text) => native.test(text), search: (text) => text.search(native) };
  }
  const translation = translateToRe2(expression, flags);
  const linear = translation && compileWithRe2(translation.source);
  if (linear !== null && translation?.isExact) {
    return {
      test: (text) => linear.test(text),
      search(text) {
        const matcher = linear.matcher(text);
        return matcher.find() ? matcher.start() : -1;
      },
    };
  }
  const search = (text: string, budget: BacktrackingBudget): number => {
    if (linear?.test(text) === false) return -1;
    const position = searchWithinBudget(native, text, budget);
    if (position === null) throw new PatternTimeoutError(source);
    return position;
  };
  return { test: (text, budget) => search(text, budget) >= 0, search };
}

/** Loads RE2 on first use, so that a sidecar with a built-in profile does not pay for its memory. */
function compileWithRe2(source: string): Re2.RE2JS | null {
  const { RE2JS }: typeof Re2 = createRequire(import.meta.url)('re2js');
  try {
    const compiled = RE2JS.compile(source);
    return compiled.programSize() <= MAX_RE2_INSTRUCTIONS ? compiled : null;
  } catch {
    // RE2 rejects some valid JavaScript patterns, such as those with a count above 1,000.
    return null;
  }
}

let sandbox: { readonly script: Script; readonly context: Context } | undefined;

/**
 * Runs a backtracking search, and returns null if it uses up the budget. The search runs in a `vm`
 * script because only its timeout can interrupt a regular expression. That timeout measures
 * wall-clock time, so the search is repeated if the process was merely waiting for a CPU.
 */
function searchWithinBudget(
  pattern: RegExp,
  text: string,
  budget: BacktrackingBudget,
): number | null {
  sandbox ??= { script: new Script('text.search(pattern)'), context: createContext() };
  const { script, context } = sandbox;
  Object.assign(context, { pattern, text });
  while (budget.remainingMs > 0) {
    const before = process.cpuUsage();
    try {
      return Number(script.runInContext(context, { timeout: Math.ceil(budget.remainingMs) }));
    } catch {
      // The search timed out or overflowed the stack. A fixed charge bounds the number of attempts.
      budget.remainingMs -= 1;
    } finally {
      const { user, system } = process.cpuUsage(before);
      budget.remainingMs -= (user + system) / 1_000;
    }
  }
  return null;
}
