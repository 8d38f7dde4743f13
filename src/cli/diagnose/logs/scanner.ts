import { isOutage, type LogRules, type LogSignature } from '../../../common/model/log-schema.ts';
import {
  type BacktrackingBudget,
  compileProfilePattern,
  type ProfilePattern,
} from '../../../common/util/profile-pattern.ts';
import { maskSecrets } from '../../../common/util/secrets.ts';
import { sanitizeLine } from '../../../common/util/terminal.ts';
import { copyText } from './copy-text.ts';
import type { LogLine } from './original.ts';
import { isBuiltInLogPattern } from './patterns.ts';
import { createRecurrenceTracker } from './recurrences.ts';
import { createRepeatCounter } from './repeats.ts';
import { MAX_QUOTE_LENGTH } from './tail.ts';

/** Whether the member was in the cluster at the end of its log. */
export const LOGGED_MEMBERSHIP_STATES = ['joined', 'out', 'unknown'] as const;

export interface LogErrorMatch {
  readonly signature: LogSignature;
  /**
   * The log line that shows the error, sanitized and shortened. If the error spans two lines, both
   * lines are included.
   */
  readonly lines: readonly string[];
}

export interface LogScanResult {
  readonly state: (typeof LOGGED_MEMBERSHIP_STATES)[number];
  /**
   * The most specific known error that was logged after the member last joined the cluster, or null
   * if there is none.
   */
  readonly match: LogErrorMatch | null;
  /** The signature of an unresolved outage. It is also in `match` if the log shows nothing else. */
  readonly outage?: LogSignature;
  /** A known problem of this run that does not keep the member out of the cluster. */
  readonly advisory?: LogErrorMatch;
  /** A fault that has ended, but that keeps returning. */
  readonly recurring?: LogErrorMatch;
}

/** A change in the server's life cycle, named after the pattern in the rules that shows it. */
export type LogEvent = 'started' | 'running' | 'joined' | 'reachedLeader' | 'left';

interface LogScanner {
  /**
   * Returns the event that the line shows, if any. Custom patterns also match `original`, which is
   * the line with the text that the reader removed.
   */
  push(line: string, original?: string): LogEvent | null;
  getResult(): LogScanResult;
}

interface RankedMatch extends LogErrorMatch {
  /**
   * The position of the matched pattern in the system's list of known log errors. A lower rank is
   * more specific and takes precedence.
   */
  readonly rank: number;
  readonly until: LogPattern | null;
  /** The name that the error is about, if its signature defines one. */
  readonly subject: string | null;
}

/**
 * The maximum number of symptom errors, such as connection timeouts, that the scanner remembers.
 * The scanner keeps only the latest symptoms, because symptoms change while peers start.
 */
const MAX_RECENT_SYMPTOMS = 4;
const MAX_OUTAGES = 16;
const SUBJECT_NAME = /^[\w.-]{1,253}/;

const STACK_FRAME = /^\s+at /;

/**
 * The CPU time that backtracking patterns may use on one line. Each line restores a small part of
 * the budget, so that the total time is linear in the length of the log.
 */
const MAX_BACKTRACKING_MS = 1_000;
const BACKTRACKING_MS_PER_LINE = 2;

interface LogPattern extends ProfilePattern {
  readonly isBuiltIn: boolean;
}

/** The compiled patterns by source, which the scanners of all pods share. */
const compiledPatterns = new Map<string, LogPattern>();

/**
 * Creates a scanner that searches one server's log for known errors, line by line. The scanner's
 * memory use depends neither on the length of the log nor on the length of its lines. `push` throws
 * a `PatternTimeoutError` if a custom pattern takes too long.
 */
export function createLogScanner(rules: LogRules): LogScanner {
  const [started, running, joined, left, reachedLeader, startsAlone, peerJoined] = [
    rules.started,
    rules.running,
    rules.joined,
    rules.left,
    rules.reachedLeader,
    rules.startsAlone,
    rules.peerJoined,
  ].map(compile);
  const matchers = rules.signatures.map((signature, rank) => ({
    signature,
    rank,
    pattern: getPattern(signature.pattern),
    context: compile(signature.context),
    after: compile(signature.after),
    unless: compile(signature.unless),
    until: compile(signature.until),
  }));
  let state: LogScanResult['state'] = 'unknown';
  const contexts = new Set(matchers.flatMap(({ context }) => context ?? []));
  const preconditions = new Set(matchers.flatMap(({ after }) => after ?? []));
  const metPreconditions = new Set<LogPattern>();
  const budget = { remainingMs: MAX_BACKTRACKING_MS };
  // An excerpt of the previous line for each context pattern that matched it. The line itself is
  // not kept, because it can be long and there is one scanner for each pod.
  const previousExcerpts = new Map<LogPattern, string>();
  let cause: RankedMatch | null = null;
  let symptoms: RankedMatch[] = [];
  // The error or symptom that was logged before the server last restarted. It is kept as a fallback
  // because a crash-looping server may not have logged the error again yet.
  let previousRunCause: RankedMatch | null = null;
  // An outage is kept apart from the symptoms, because its frequent lines would displace them.
  let outages: RankedMatch[] = [];
  const recurrences = createRecurrenceTracker<LogErrorMatch>();
  const repeats = createRepeatCounter();
  // A notice outlasts the `started` line, because a start script or a launcher may log it first.
  let notice: RankedMatch | null = null;
  let advisory: RankedMatch | null = null;
  // True from the server's start until its first join.
  let isStarting = false;
  // True while the server runs a cluster of its own, so that the end of its start is no join.
  let isAlone = false;

  const matches = (pattern: LogPattern | null | undefined, line: LogLine): boolean =>
    findMatchingForm(pattern ?? null, line, budget) !== null;

  function findMatch(line: LogLine): RankedMatch | null {
    for (const { signature, rank, pattern, context, after, unless, until } of matchers) {
      if (signature.onlyWhileOut && state === 'joined') continue;
      if (after !== null && !metPreconditions.has(after)) continue;
      const form = findMatchingForm(pattern, line, budget);
      if (form === null) continue;
      // Removed text, such as a pod's name, must not cancel a match in the server's own output.
      if (matches(unless, form === line.text ? { text: form, original: '' } : line)) continue;
      const before = findContextLines(context, line);
      if (before === null) continue;
      const subject = findSubject(signature, line);
      if (!repeats.count(signature, form, subject)) continue;
      const lines = [...before, quoteLine(form, pattern, budget)];
      return { signature, rank, until, subject, lines };
    }
    return null;
  }

  /** Returns the earlier lines to quote with a match, or null if the context is missing. */
  function findContextLines(context: LogPattern | null, line: LogLine): string[] | null {
    if (context === null || matches(context, line)) return [];
    const previous = previousExcerpts.get(context);
    return previous === undefined ? null : [previous];
  }

  function rememberContexts(line: LogLine): void {
    for (const context of contexts) {
      const form = findMatchingForm(context, line, budget);
      if (form !== null) previousExcerpts.set(context, quoteLine(form, context, budget));
      else if (line.text !== '') previousExcerpts.delete(context);
    }
    for (const after of preconditions) {
      if (matches(after, line)) metPreconditions.add(after);
    }
  }

  function findSubject({ subject }: LogSignature, { text }: LogLine): string | null {
    const start = compile(subject)?.search(text, budget) ?? -1;
    const name = start < 0 ? undefined : SUBJECT_NAME.exec(text.slice(start))?.[0];
    return name === undefined ? null : copyText(name);
  }

  function hasOtherSubject({ signature, subject }: RankedMatch, line: LogLine): boolean {
    return subject !== null && (findSubject(signature, line) ?? subject) !== subject;
  }

  function isResolvedBy(match: RankedMatch | null, line: LogLine): boolean {
    return match !== null && matches(match.until, line) && !hasOtherSubject(match, line);
  }

  function forgetResolved(line: LogLine): void {
    repeats.forget(({ until }) => matches(compile(until), line));
    if (isResolvedBy(cause, line)) cause = null;
    if (isResolvedBy(previousRunCause, line)) previousRunCause = null;
    if (isResolvedBy(advisory, line)) advisory = null;
    if (outages.length > 0) outages = outages.filter((one) => !isResolvedBy(one, line));
    if (symptoms.length > 0) symptoms = symptoms.filter((one) => !isResolvedBy(one, line));
  }

  /** One election can show several contacts with a leader, so only a join ends its symptoms. */
  function hasEnded(signature: LogSignature): boolean {
    if (state !== 'joined' && (signature.onlyWhileOut || !isOutage(signature))) return false;
    return ![...outages, ...symptoms].some((one) => one.signature === signature);
  }

  function findEvent(line: LogLine): LogEvent | null {
    if (isAlone && matches(peerJoined, line)) return 'joined';
    if (matches(joined, line)) return isAlone ? 'running' : 'joined';
    if (matches(started, line)) return 'started';
    if (matches(left, line)) return 'left';
    if (matches(reachedLeader, line)) return 'reachedLeader';
    return matches(running, line) ? 'running' : null;
  }

  function findBestSymptom(): RankedMatch | null {
    return symptoms.toSorted((a, b) => a.rank - b.rank)[0] ?? null;
  }

  function applyEvent(event: LogEvent, line: LogLine): void {
    const hasJoined = event === 'joined';
    if (hasJoined || event === 'started') {
      // A replica can sync with its master while their cluster is still down.
      state = hasJoined && outages.length === 0 ? 'joined' : 'out';
      previousRunCause = hasJoined ? null : (cause ?? findBestSymptom() ?? previousRunCause);
      // An election does not resolve a persistent cause, such as an alarm. A starting server may
      // only have replayed that line from its history.
      const isRejoin = hasJoined && !isStarting;
      if (!isRejoin || !cause?.signature.persistent) cause = null;
      isStarting = !hasJoined;
      isAlone = false;
      symptoms = symptoms.filter((one) => hasJoined && hasOtherSubject(one, line));
      if (!hasJoined) recurrences.clear();
      metPreconditions.clear();
      repeats.forget(() => true);
      if (hasJoined) notice = null;
      else advisory = null;
    } else if (event === 'left') {
      state = 'out';
      notice = null;
    } else if (event === 'reachedLeader') {
      symptoms = symptoms.filter((one) => one.signature.persistent || hasOtherSubject(one, line));
      if (previousRunCause?.signature.symptom) previousRunCause = null;
    } else {
      previousRunCause = null;
    }
  }

  function recordOutage(match: RankedMatch): void {
    const others = outages.filter(
      ({ rank, subject }) => rank !== match.rank || subject !== match.subject,
    );
    outages = [match, ...others].sort((a, b) => a.rank - b.rank).slice(0, MAX_OUTAGES);
  }

  function recordMatch(match: RankedMatch): void {
    recurrences.record(match);
    const { signature, rank } = match;
    if (signature.notice) notice = match;
    else if (signature.advisory)
      advisory = advisory !== null && advisory.rank < rank ? advisory : match;
    else if (isOutage(signature)) recordOutage(match);
    else if (signature.symptom) symptoms = [match, ...symptoms].slice(0, MAX_RECENT_SYMPTOMS);
    else if (cause === null || rank < cause.rank) cause = match;
  }

  return {
    push(text, original = '') {
      const line = {
        text: STACK_FRAME.test(text) ? '' : text,
        original: original === text || STACK_FRAME.test(original) ? '' : original,
      };
      if (line.text === '' && line.original === '') return null;
      if (line.text !== '') replenishBudget(budget);
      if (line.original !== '') replenishBudget(budget);
      forgetResolved(line);
      isAlone ||= matches(startsAlone, line);
      const event = findEvent(line);
      if (event !== null) applyEvent(event, line);
      const match = findMatch(line);
      rememberContexts(line);
      if (match !== null) recordMatch(match);
      recurrences.advance(line.text, hasEnded);
      return event;
    },
    getResult() {
      const [outage] = outages;
      const recurring = recurrences.findRecurring();
      const best = cause ?? findBestSymptom() ?? previousRunCause ?? outage ?? notice;
      const match = best && { signature: best.signature, lines: best.lines };
      return {
        state,
        match,
        ...(outage && { outage: outage.signature }),
        ...(advisory && { advisory }),
        ...(recurring && { recurring }),
      };
    },
  };
}

/** Creates a scanner for the first line since the server's start that reports diverged data. */
export function createDivergenceScanner(rules: LogRules): {
  push(line: string, original?: string): void;
  getLine(): string | null;
} {
  const started = compile(rules.started);
  const diverged = compile(rules.diverged);
  const budget = { remainingMs: MAX_BACKTRACKING_MS };
  let found: string | null = null;
  return {
    push(text, original = '') {
      replenishBudget(budget);
      const line = { text, original: original === text ? '' : original };
      if (findMatchingForm(started, line, budget) !== null) found = null;
      else if (diverged !== null && found === null) {
        const form = findMatchingForm(diverged, line, budget);
        if (form !== null) found = quoteLine(form, diverged, budget);
      }
    },
    getLine: () => found,
  };
}

/** Returns the form of the line that a pattern matches. Built-in patterns match only the server's output. */
function findMatchingForm(
  pattern: LogPattern | null,
  { text, original }: LogLine,
  budget: BacktrackingBudget,
): string | null {
  if (pattern === null) return null;
  if (text !== '' && pattern.test(text, budget)) return text;
  return !pattern.isBuiltIn && original !== '' && pattern.test(original, budget) ? original : null;
}

function compile(source: string | undefined): LogPattern | null {
  return source === undefined ? null : getPattern(source);
}

function getPattern(source: string): LogPattern {
  const isBuiltIn = isBuiltInLogPattern(source);
  const pattern = compiledPatterns.get(source) ?? {
    ...compileProfilePattern(source, { matchesWhole: false, isBuiltIn }),
    isBuiltIn,
  };
  compiledPatterns.set(source, pattern);
  return pattern;
}

function replenishBudget(budget: BacktrackingBudget): void {
  budget.remainingMs = Math.min(budget.remainingMs + BACKTRACKING_MS_PER_LINE, MAX_BACKTRACKING_MS);
}

/**
 * Shortens a long log line to an excerpt that includes the text that matches `pattern`. Passwords
 * are masked first, because the excerpt may start in the middle of a URL or after a flag.
 */
function quoteLine(line: string, pattern: ProfilePattern, budget: BacktrackingBudget): string {
  const masked = maskSecrets(line);
  const start =
    masked.length <= MAX_QUOTE_LENGTH
      ? 0
      : Math.min(
          pattern.search(masked, budget) - MAX_QUOTE_LENGTH / 4,
          masked.length - MAX_QUOTE_LENGTH,
        );
  const excerpt = start > 0 ? `…${masked.slice(start + 1)}` : masked;
  return copyText(sanitizeLine(excerpt, MAX_QUOTE_LENGTH));
}
