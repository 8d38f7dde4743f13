/** A JavaScript regular expression in the syntax of RE2. */
interface Re2Translation {
  readonly source: string;
  /**
   * False if the expression has lookaround or a backreference, which RE2 lacks. The translation
   * then matches every text that the original matches, and possibly others.
   */
  readonly isExact: boolean;
}

/** Matches one escape, character class, group opening, repetition count or character. */
const TOKEN =
  /\\(?:u[\da-fA-F]{4}|x[\da-fA-F]{2}|c[a-zA-Z]|k<\w+>|\d+|.)|\[(?:\\.|[^\]\\])*\]|\(\?(?:<?[=!]|<[^>]*>|.)|\{\d+(?:,\d*)?\}|./gs;

const LOOKAROUND = /^\(\?<?[=!]$/;
const BACKREFERENCE = /^\\(?:\d|k<)/;
/** Matches the tokens that mean the same in both syntaxes. */
const SHARED_TOKEN = /^(?:[\w )|*+?^$]|\\[bB]|\{(?:0|[1-9]\d*)(?:,(?:0|[1-9]\d*)?)?\})$/;
/** Matches inline flags, incomplete escapes, counts with leading zeros and surrogates. */
const UNTRANSLATABLE_TOKEN = /^(?:\(\?|\\[ck]$|\{\d)|[\ud800-\udfff]|\\u[dD][89a-fA-F]/;

const ALL_CODE_POINTS = String.raw`\x{0}-\x{10ffff}`;
const CODE_UNIT_COUNT = 0x1_0000;
const FIRST_SURROGATE = 0xd800;

/**
 * Translates a valid JavaScript regular expression. `flags` is empty or `s`. Returns null if the
 * expression uses syntax that has no translation.
 */
export function translateToRe2(pattern: string, flags: '' | 's'): Re2Translation | null {
  let source = '';
  let isExact = true;
  // The number of open groups in the lookaround that is being skipped.
  let skippedDepth = 0;
  for (const [token] of pattern.matchAll(TOKEN)) {
    if (skippedDepth > 0) {
      if (token.startsWith('(')) skippedDepth += 1;
      else if (token === ')') skippedDepth -= 1;
    } else if (LOOKAROUND.test(token)) {
      source += '(?:)';
      skippedDepth = 1;
      isExact = false;
    } else if (BACKREFERENCE.test(token)) {
      source += `(?:[${ALL_CODE_POINTS}]*)`;
      isExact = false;
    } else if (token === '(' || token === '(?:' || token.startsWith('(?<')) {
      source += '(?:';
    } else if (UNTRANSLATABLE_TOKEN.test(token) && !SHARED_TOKEN.test(token)) {
      return null;
    } else {
      source += SHARED_TOKEN.test(token) ? token : translateCharacterSet(token, flags);
    }
  }
  return { source, isExact };
}

let allCodeUnits: string | undefined;

/**
 * Translates a token that matches one character into explicit ranges. JavaScript's own engine lists
 * the ranges, because tokens such as `.`, `\s`, `\z` and `[^]` mean something else in RE2.
 */
function translateCharacterSet(token: string, flags: string): string {
  allCodeUnits ??= listCodeUnits();
  const runs = [...allCodeUnits.matchAll(new RegExp(`(?:${token})+`, `g${flags}`))];
  const ranges = runs.map(({ 0: run, index: first }) => {
    const last = first + run.length - 1;
    // RE2 reads a surrogate pair as one character.
    const hasSurrogates = first <= FIRST_SURROGATE && FIRST_SURROGATE <= last;
    const range = `\\x{${first.toString(16)}}-\\x{${last.toString(16)}}`;
    return hasSurrogates ? String.raw`${range}\x{10000}-\x{10ffff}` : range;
  });
  return ranges.length === 0 ? `[^${ALL_CODE_POINTS}]` : `[${ranges.join('')}]`;
}

function listCodeUnits(): string {
  const bytes = Buffer.alloc(2 * CODE_UNIT_COUNT);
  for (let unit = 0; unit < CODE_UNIT_COUNT; unit += 1) bytes.writeUInt16LE(unit, 2 * unit);
  return bytes.toString('utf16le');
}
