import { RE2JS } from 're2js';

export interface GrepPatternOptions {
  /** POSIX basic or extended regular expression, or a fixed string. */
  readonly syntax: 'basic' | 'extended' | 'literal';
  readonly ignoreCase?: boolean;
  readonly wholeWord?: boolean;
}

const MAX_PATTERN_CHARS = 200;
/**
 * Matches large or nested repetition counts in a grep pattern, such as `.{999}`. Such patterns are
 * rejected because compiling them would take too much memory and time.
 */
const LARGE_REPETITION = /\d\d,?\\?\}|\}.*\)\\?\{/;

/**
 * Compiles the patterns of a `grep`-like command to a test that passes if any of them matches.
 * Returns `null` if a pattern is invalid or too large. Pasted text is untrusted, so this function
 * uses RE2, which matches in linear time.
 */
export function compileGrepPatterns(
  patterns: readonly string[],
  { syntax, ignoreCase = false, wholeWord = false }: GrepPatternOptions,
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

function convertToRe2(pattern: string, syntax: GrepPatternOptions['syntax']): string {
  if (syntax === 'literal') return RE2JS.quote(pattern);
  return pattern.replace(/^\*|\\.|[(){}+?]/g, (token) => {
    if (token === '*') return '\\*';
    if (token === '\\<' || token === '\\>') return '\\b';
    // Treat both `\|` and `|` as OR. Copying a grep command through Markdown can add or remove the
    // backslash, and netstat or ss output never contains a literal `|`.
    if (token === '\\|') return '|';
    if (syntax === 'extended' || !/[(){}+?]/.test(token)) return token;
    // In grep's basic regular expressions, `( ) { } + ?` are operators only if they are escaped.
    // RE2 has the opposite rule, so invert the escaping.
    return token.length === 1 ? `\\${token}` : token.slice(1);
  });
}
