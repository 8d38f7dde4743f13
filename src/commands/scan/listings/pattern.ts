import { RE2JS } from 're2js';

export interface PatternOptions {
  /** POSIX basic or extended regular expression, or a fixed string. */
  readonly syntax: 'basic' | 'extended' | 'literal';
  readonly ignoreCase?: boolean;
  readonly wholeWord?: boolean;
}

const MAX_PATTERN_CHARS = 200;
/** Matches counted repetitions that would expand to a very large automaton. */
const LARGE_REPETITION = /\d\d,?\\?\}|\}.*\)\\?\{/;

/**
 * Compiles the patterns of a `grep`-like command to a test that passes if any of them matches.
 * Returns `null` if a pattern is invalid or too large. Pasted text is untrusted, so this function
 * uses RE2, which matches in linear time.
 */
export function compilePatterns(
  patterns: readonly string[],
  { syntax, ignoreCase = false, wholeWord = false }: PatternOptions,
): ((text: string) => boolean) | null {
  const source = patterns.map((pattern) => convertToRe2(pattern, syntax)).join('|');
  if (source === '' || source.length > MAX_PATTERN_CHARS || LARGE_REPETITION.test(source)) {
    return null;
  }
  try {
    const regex = RE2JS.compile(
      wholeWord ? `(?:^|\\W)(?:${source})(?:\\W|$)` : source,
      ignoreCase ? RE2JS.CASE_INSENSITIVE : 0,
    );
    return (text) => regex.test(text);
  } catch {
    return null;
  }
}

function convertToRe2(pattern: string, syntax: PatternOptions['syntax']): string {
  if (syntax === 'literal') return RE2JS.quote(pattern);
  return pattern.replace(/^\*|\\.|[(){}+?]/g, (token) => {
    if (token === '*') return '\\*';
    if (token === '\\<' || token === '\\>') return '\\b';
    // Markdown adds or removes the backslash, and no row contains a bar, so both forms mean OR.
    if (token === '\\|') return '|';
    if (syntax === 'extended' || !/[(){}+?]/.test(token)) return token;
    // In a basic expression, these characters are operators only if they are escaped.
    return token.length === 1 ? `\\${token}` : token.slice(1);
  });
}
