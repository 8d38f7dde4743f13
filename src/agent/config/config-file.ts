import { isMap, isNode, isScalar, Lexer, LineCounter, parseDocument, type YAMLError } from 'yaml';
import { formatTypoSuggestion, quote, UsageError } from '../../common/input/usage-error.ts';
import { REMOVED_OPTIONS, SERVE_AND_SCAN_OPTIONS } from './options.ts';
import type { RawSetting, RawSettings } from './sources.ts';

/** Describes the YAML syntax that each type of option accepts. Error messages quote these texts. */
const ACCEPTED_FORMS = {
  scalar: 'one value',
  list: 'a list or a comma-separated string',
  ports: 'a mapping of port roles to port numbers, or a string such as client=2181+2281',
};

/** Converts a YAML value to command-line syntax. Returns `null` if it has the wrong form. */
function toFlagSyntax(value: unknown, shape: keyof typeof ACCEPTED_FORMS): string | null {
  const isPlain = (one: unknown): boolean => typeof one !== 'object';
  if (isPlain(value)) return String(value);
  if (shape === 'list' && Array.isArray(value) && value.every(isPlain)) return value.join(',');
  if (shape !== 'ports' || !isRecord(value)) return null;
  const roles = Object.entries(value).map(([role, ports]) => ({ role, ports: [ports].flat() }));
  return roles.every(({ ports }) => ports.every(isPlain))
    ? roles.map(({ role, ports }) => `${role}=${ports.join('+')}`).join(',')
    : null;
}

/**
 * Reads a YAML configuration file and returns its values in command-line syntax. A key without a
 * value counts as not set, and is passed to `onEmpty`.
 */
export function readConfigFile(
  file: string,
  text: string,
  onEmpty?: (key: string) => void,
): RawSettings {
  const root = parseYamlFile(file, text) ?? {};
  if (!isRecord(root)) {
    throw new UsageError(
      `${file}: expected a YAML mapping of option names to values, such as members: zk-0,zk-1,zk-2`,
    );
  }
  const settings = new Map<string, RawSetting>();
  for (const [key, value] of Object.entries(root)) {
    if (REMOVED_OPTIONS.includes(key)) continue;
    const option = SERVE_AND_SCAN_OPTIONS.find(({ name }) => name === key);
    if (key === 'config') {
      throw new UsageError(
        `${file}: a configuration file cannot include another file; remove the key "config"`,
      );
    }
    if (option === undefined) {
      const names = SERVE_AND_SCAN_OPTIONS.map(({ name }) => name).filter(
        (name) => name !== 'config',
      );
      throw new UsageError(
        `${file}: unknown key ${quote(key)}; ${formatTypoSuggestion(key, names, 'the valid keys are the options in "quorum-probe serve --help" without the leading dashes')}`,
      );
    }
    if (value === null) {
      onEmpty?.(key);
      continue;
    }
    const { shape } = option.type;
    const where = `${option.name} in ${file}`;
    const written = toFlagSyntax(value, shape);
    if (written === null)
      throw new UsageError(
        `${where}: the value has the wrong type; expected ${ACCEPTED_FORMS[shape]}`,
      );
    settings.set(option.name, { text: written, source: 'file', where });
  }
  return settings;
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Parses a YAML file. Throws a UsageError that names the file if it is invalid. */
export function parseYamlFile(file: string, text: string): unknown {
  return parseYaml(file, text, ({ message }) => message).value;
}

interface ParsedYaml {
  readonly value: unknown;
  /**
   * Describes the position of `key` in the top-level mapping `section`, or at the top level if
   * `section` is empty.
   */
  locateKey(section: string, key: string): string;
}

/**
 * Parses a YAML file that may contain passwords or keys. An error gives only its position and kind,
 * because the parser's own messages quote the text.
 */
export function parseSecretYamlFile(file: string, text: string): ParsedYaml {
  return parseYaml(file, text, ({ code }) => code.toLowerCase().replaceAll('_', ' '));
}

function parseYaml(
  file: string,
  source: string,
  describeError: (error: YAMLError) => string,
): ParsedYaml {
  // A bare CR is a line break in YAML 1.2 (section 5.4), but the parser does not treat it as one. It
  // would read a file that starts with a comment as a single comment.
  const text = source.replace(/\r(?!\n)/g, '\n');
  checkNestingDepth(file, text);
  const lines = new LineCounter();
  // `prettyErrors` is disabled because it builds a source excerpt for every syntax error, which
  // takes seconds if a file has many errors.
  const document = runWithoutStackTraces(() =>
    parseDocument(text, {
      prettyErrors: false,
      lineCounter: lines,
      // Suppresses the parser's warning about keys that are not strings.
      logLevel: 'error',
    }),
  );
  const formatPosition = (offset: number): string => {
    const { line, col } = lines.linePos(offset);
    return `line ${line}, column ${col}`;
  };
  const error = document.errors.find(
    ({ code, pos }) => code !== 'MULTIPLE_DOCS' || hasYamlContent(text.slice(pos[0])),
  );
  if (error?.code === 'MULTIPLE_DOCS') {
    throw new UsageError(
      `${file}: a second YAML document starts at ${formatPosition(error.pos[0])}, but the file must contain only one; remove the separator or the extra document`,
    );
  }
  if (error !== undefined) {
    throw new UsageError(
      `${file}: ${describeCopyPasteError(text) ?? `not valid YAML: ${describeError(error)} at ${formatPosition(error.pos[0])}`}`,
    );
  }
  const locateKey = (section: string, key: string): string => {
    const mapping = section === '' ? document.contents : document.get(section, true);
    const keys = isMap(mapping) ? mapping.items.map((pair) => pair.key) : [];
    // If the key is an alias or a collection, the position of its mapping is used instead.
    const node = keys.find((one) => isScalar(one) && String(one.value ?? '') === key) ?? mapping;
    return formatPosition((isNode(node) ? node.range?.[0] : undefined) ?? 0);
  };
  try {
    return { value: document.toJS(), locateKey };
  } catch {
    throw new UsageError(
      `${file}: the file has YAML aliases that cannot be resolved; replace them with their values`,
    );
  }
}

/** Returns false if the text has only document markers, comments and blank lines. */
function hasYamlContent(text: string): boolean {
  return text.split('\n').some((line) => {
    const rest = line.replace(/^(?:---|\.\.\.)(?=\s|$)/, '').trim();
    return rest !== '' && !rest.startsWith('#');
  });
}

/**
 * Detects what pasting or saving can add to YAML or JSON, such as a code fence, because the parser's own
 * error for it is misleading. Returns `null` if there are none.
 */
export function describeCopyPasteError(text: string): string | null {
  const lines = text.split(/\r?\n/);
  const findLine = (pattern: RegExp) => lines.findIndex((line) => pattern.test(line)) + 1;
  if (text.includes('\0'))
    return 'the text contains NUL bytes, as UTF-16 without a byte order mark does; convert it to UTF-8';
  const carriageReturn = findLine(/\r/);
  if (carriageReturn > 0)
    return `line ${carriageReturn} ends with a bare carriage return; convert the line endings to LF`;
  const fence = findLine(/^\s*(?:```|~~~)/);
  if (fence > 0) return `line ${fence} is a Markdown code fence; remove it`;
  const comment = findLine(/^\s*\/[/*]/);
  if (comment > 0 && /^\s*[{[]/m.test(text))
    return `line ${comment} starts a comment, which JSON does not allow; remove it`;
  return describeNoBreakSpace(text);
}

function describeNoBreakSpace(text: string): string | null {
  const line = text.split(/\r?\n/).findIndex((one) => one.includes('\u00A0')) + 1;
  return line > 0
    ? `line ${line} has a no-break space, probably copied from a web page; replace it with a normal space`
    : null;
}

/**
 * Runs `read`, and adds a no-break space in `text` to its UsageError. YAML takes that character for
 * part of a key or value, so the file can be valid YAML with another structure than it appears to have.
 */
export function withPasteHint<Result>(text: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    const hint = describeNoBreakSpace(text);
    if (!(error instanceof UsageError) || hint === null || error.message.includes(hint))
      throw error;
    throw new UsageError(`${error.message}; ${hint}`);
  }
}

/**
 * Limits nesting because the YAML parser is recursive, and V8 aborts the process if it compiles a
 * regular expression while the stack is nearly full. Real files have fewer than six levels.
 */
const MAX_DEPTH = 30;

/**
 * The maximum indentation of a YAML line, in columns. This also limits the nesting depth, because
 * each level of a block needs at least one more column.
 */
const MAX_INDENT = 200;

const OPENING = new Set(['[', '{']);
const CLOSING = new Set([']', '}']);
/**
 * The YAML indicators that start a nested block within a line. For example, `- - a` has two levels.
 */
const BLOCK = new Set(['-', '?', ':']);

function checkNestingDepth(file: string, text: string): void {
  let flow = 0;
  let block = 0;
  for (const lexeme of new Lexer().lex(text)) {
    if (OPENING.has(lexeme)) flow += 1;
    else if (CLOSING.has(lexeme)) flow -= 1;
    else if (lexeme === '\n' || lexeme === '\r\n') block = 0;
    else if (BLOCK.has(lexeme) && flow === 0) block += 1;
    const isWide = lexeme.length > MAX_INDENT && /^ +$/.test(lexeme);
    if (flow + block > MAX_DEPTH || isWide) {
      throw new UsageError(
        `${file}: the YAML is nested more than ${MAX_DEPTH} levels deep, or indented by more than ${MAX_INDENT} columns; reduce the nesting or the indentation`,
      );
    }
  }
}

/**
 * Runs `parse` with stack trace capture disabled. The YAML parser creates an Error for each invalid
 * token, and capturing all their stack traces can take seconds.
 */
function runWithoutStackTraces<Result>(parse: () => Result): Result {
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = 0;
  try {
    return parse();
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
  }
}
