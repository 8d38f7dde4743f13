import { Lexer, LineCounter, parseDocument } from 'yaml';
import { ALL_OPTIONS } from './options.ts';
import { didYouMean, Problem, quote } from './problem.ts';
import type { Given, GivenSettings } from './sources.ts';

/** The accepted YAML forms of each kind of value, for error messages. */
const WRITTEN = {
  scalar: 'one value',
  list: 'a list, or text with commas',
  ports: 'a mapping of roles to ports, or text such as client=2181+2281',
};

/** Converts a YAML value to command-line syntax. Returns `null` if it has the wrong form. */
function flagText(value: unknown, shape: keyof typeof WRITTEN): string | null {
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
 * value counts as not set.
 */
export function readConfigFile(file: string, text: string): GivenSettings {
  const root = yamlDocument(file, text) ?? {};
  if (!isRecord(root)) {
    throw new Problem(
      `${file}: has no options; write one on each line, such as members: zk-0,zk-1,zk-2`,
    );
  }
  const settings = new Map<string, Given>();
  for (const [key, value] of Object.entries(root)) {
    const option = ALL_OPTIONS.find(({ name }) => name === key);
    if (key === 'config') {
      throw new Problem(`${file}: a configuration file cannot include another file; remove the key "config"`);
    }
    if (option === undefined) {
      const names = ALL_OPTIONS.map(({ name }) => name).filter((name) => name !== 'config');
      throw new Problem(
        `${file}: unknown key ${quote(key)}; ${didYouMean(key, names, 'a key is an option without its dashes, and "quorum-probe --help" lists them')}`,
      );
    }
    if (value === null) continue;
    const { shape } = option.type;
    const where = `${option.name} in ${file}`;
    const written = flagText(value, shape);
    if (written === null) throw new Problem(`${where}: cannot be read; write ${WRITTEN[shape]}`);
    settings.set(option.name, { text: written, source: 'file', where });
  }
  return settings;
}

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/** Parses a YAML file. Throws a UsageError that names the file if it is invalid. */
export function yamlDocument(file: string, text: string): unknown {
  refuseDeep(file, text);
  const lines = new LineCounter();
  // Pretty errors quote the source of every error, which takes seconds if a file has many.
  const document = parseDocument(text, {
    prettyErrors: false,
    lineCounter: lines,
    // Suppresses the parser's warning about keys that are not strings.
    logLevel: 'error',
  });
  const [error] = document.errors;
  if (error !== undefined) {
    const { line, col } = lines.linePos(error.pos[0]);
    throw new Problem(
      `${file}: ${pastedFault(text) ?? `not valid YAML: ${error.message} at line ${line}, column ${col}`}`,
    );
  }
  try {
    return document.toJS();
  } catch {
    throw new Problem(`${file}: has YAML aliases that cannot be resolved; replace them with their values`);
  }
}

/**
 * Detects code fences and no-break spaces in YAML that was pasted from a web page or a chat,
 * because the parser's own error for them is misleading. Returns `null` if there are none.
 */
export function pastedFault(text: string): string | null {
  const lines = text.split(/\r?\n/);
  const lineOf = (sign: RegExp) => lines.findIndex((line) => sign.test(line)) + 1;
  const fence = lineOf(/^\s*(?:```|~~~)/);
  if (fence > 0) return `line ${fence} is a Markdown code fence; remove it`;
  const space = lineOf(/\u00A0/);
  return space > 0
    ? `line ${space} has a no-break space, probably copied from a web page; replace it with a normal space`
    : null;
}

/**
 * Limits nesting because the YAML parser is recursive, and V8 aborts the process if it compiles a
 * regular expression while the stack is nearly full. Real files have fewer than six levels.
 */
const DEEPEST = 30;

/** Limits block nesting, because each level needs at least one column of indentation. */
const WIDEST = 200;

const OPENING = new Set(['[', '{']);
const CLOSING = new Set([']', '}']);
/** Each of these indicators opens a nesting level within a line. */
const BLOCK = new Set(['-', '?', ':']);

function refuseDeep(file: string, text: string): void {
  let flow = 0;
  let block = 0;
  for (const lexeme of new Lexer().lex(text)) {
    if (OPENING.has(lexeme)) flow += 1;
    else if (CLOSING.has(lexeme)) flow -= 1;
    else if (lexeme === '\n' || lexeme === '\r\n') block = 0;
    else if (BLOCK.has(lexeme) && flow === 0) block += 1;
    const isWide = lexeme.length > WIDEST && /^ +$/.test(lexeme);
    if (flow + block > DEEPEST || isWide) {
      throw new Problem(
        `${file}: is nested more than ${DEEPEST} levels deep, or indented by more than ${WIDEST} columns; write it more simply`,
      );
    }
  }
}
