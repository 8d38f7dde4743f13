import { Lexer, LineCounter, parseDocument } from 'yaml';
import { ALL_OPTIONS } from './options.ts';
import { didYouMean, Problem, quote } from './problem.ts';
import type { Given, GivenSettings } from './sources.ts';

/** How a file may write a value, by its shape. */
const WRITTEN = {
  scalar: 'one value',
  list: 'a list, or text with commas',
  ports: 'a mapping of roles to ports, or text such as client=2181+2281',
};

/** A value as its flag takes it; `null` where it has another shape. */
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

/** The settings in a YAML configuration file, each as the text that its flag would take. A key without a value is not set. */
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
      throw new Problem(`${file}: a file cannot name another with "config"; remove that key`);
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

/** The document in a YAML file; throws a Problem that names the file. */
export function yamlDocument(file: string, text: string): unknown {
  refuseDeep(file, text);
  const lines = new LineCounter();
  // The parser's own messages show the place of each error, which takes seconds where all is wrong.
  const document = parseDocument(text, {
    prettyErrors: false,
    lineCounter: lines,
    // It would warn of keys that are no text.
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
    throw new Problem(`${file}: has aliases that cannot be followed; write out the values`);
  }
}

/** What makes text from a web page or a chat no YAML, which the parser puts down to something else; `null` where it is clean. */
export function pastedFault(text: string): string | null {
  const lines = text.split(/\r?\n/);
  const lineOf = (sign: RegExp) => lines.findIndex((line) => sign.test(line)) + 1;
  const fence = lineOf(/^\s*(?:```|~~~)/);
  if (fence > 0) return `line ${fence} is the mark of a code block; leave such lines out`;
  const space = lineOf(/\u00A0/);
  return space > 0
    ? `line ${space} has a no-break space, as pages have them; write plain ones`
    : null;
}

/** No option and no profile has a fifth of it. The parser goes down by a call a level, and V8 ends the process where an expression is compiled at the end of the stack. */
const DEEPEST = 30;

/** Columns of indentation; each level needs one at least. */
const WIDEST = 200;

const OPENING = new Set(['[', '{']);
const CLOSING = new Set([']', '}']);
/** Each begins a level of its own in one line. */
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
