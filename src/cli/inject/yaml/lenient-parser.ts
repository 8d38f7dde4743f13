/**
 * Parses the forms that YAML 1.2 forbids but kubectl accepts. The text is never rewritten, so every
 * node keeps the offsets that the editor needs.
 */
import {
  Composer,
  CST,
  type Document,
  isScalar,
  Lexer,
  Parser,
  parseDocument,
  visit,
  type YAMLError,
} from 'yaml';

const OPTIONS = {
  merge: true,
  uniqueKeys: false,
  // Pretty errors would count lines from the start of this document instead of the whole input.
  prettyErrors: false,
  logLevel: 'error',
} as const;

/** The lexer adds these tokens for the parser. They are not part of the text. */
const MARKERS: readonly string[] = [CST.DOCUMENT, CST.FLOW_END, CST.SCALAR];

/** The boolean fields that `inject` reads. kubectl follows YAML 1.1, where `no` is a boolean. */
const BOOLEAN_FIELD = /^(?:publishNotReadyAddresses|hostNetwork|runAsNonRoot|readOnly|controller)$/;

/** Parses one document. If the text is invalid for kubectl too, the result has the strict errors. */
export function parseLikeKubectl(text: string): Document {
  const strict = parseDocument(text, OPTIONS);
  const document = strict.errors.length === 0 ? strict : (parseLeniently(text) ?? strict);
  visit(document, {
    Pair: (_, { key, value }) => {
      if (!isScalar(key) || !isScalar(value) || value.type !== 'PLAIN') return;
      if (!BOOLEAN_FIELD.test(key.source ?? '')) return;
      if (/^(?:y|yes|on)$/i.test(value.source ?? '')) value.value = true;
      if (/^(?:n|no|off)$/i.test(value.source ?? '')) value.value = false;
    },
  });
  return document;
}

function parseLeniently(text: string): Document | null {
  const parser = new Parser();
  const tokens: CST.Token[] = [];
  for (const token of lexLeniently(text)) tokens.push(...parser.next(token));
  const [document, another] = new Composer(OPTIONS).compose([...tokens, ...parser.end()]);
  if (document === undefined || another !== undefined) return null;
  if (!document.errors.every((error) => isAcceptedByKubectl(error, text))) return null;
  document.errors = [];
  unescapeApostrophes(document, text);
  return document;
}

/**
 * kubectl ignores the indentation inside brackets and quotation marks. A new lexer requires no
 * indentation until it has seen a key or a dash, so one takes over at the start of such a value.
 */
function* lexLeniently(text: string): Generator<string> {
  // The lexer mistakes the column of a comment for indentation unless a space follows the `#`.
  const masked = text.replace(/^( *#)[\w#-]/gm, '$1 ');
  let tokens = new Lexer().lex(masked);
  let lexerStart = 0;
  let offset = 0;
  let depth = 0;
  let previous = '';
  for (let next = tokens.next(); !next.done; next = tokens.next()) {
    const type = previous === CST.SCALAR ? null : CST.tokenType(next.value);
    previous = next.value;
    if (MARKERS.includes(next.value)) {
      yield next.value;
      continue;
    }
    const end = offset + next.value.length;
    if (depth === 0 && offset > lexerStart && mayContinueOnNextLine(type, text.charAt(end))) {
      lexerStart = offset;
      tokens = new Lexer().lex(masked.slice(offset));
      // The first token would start another document.
      tokens.next();
      continue;
    }
    depth += getDepthChange(type);
    yield* adaptToken(type, text.slice(offset, end), text.slice(end), tokens);
    offset = end;
  }
}

function getDepthChange(type: CST.TokenType | null): number {
  if (type === 'flow-seq-start' || type === 'flow-map-start') return 1;
  return type === 'flow-seq-end' || type === 'flow-map-end' ? -1 : 0;
}

/** The lexer cuts a quoted string at the end of a line if the next line is indented too little. */
function mayContinueOnNextLine(type: CST.TokenType | null, nextCharacter: string): boolean {
  return type?.endsWith('quoted-scalar') ? /[\r\n]/.test(nextCharacter) : getDepthChange(type) > 0;
}

/** Returns the tokens that make the parser read `token` as kubectl does. They have the same length. */
function adaptToken(
  type: CST.TokenType | null,
  token: string,
  rest: string,
  tokens: Iterator<string>,
): string[] {
  // A `|` or `>` may be below its key, in the same column.
  if (type === 'newline' && /^ *[|>]/.test(rest)) return [' '.repeat(token.length)];
  if (type !== 'seq-item-ind' || !/^[,\]}]/.test(rest)) return [token];
  // The lone dash of `[-f, -]` is a string. Before a comma, the lexer adds a marker and an empty
  // string to it, which are dropped.
  if (rest.startsWith(',')) {
    tokens.next();
    tokens.next();
  }
  return [CST.SCALAR, token];
}

/** kubectl accepts a comment without a space before it, and the escape sequence `\'`. */
function isAcceptedByKubectl({ code, pos: [start] }: YAMLError, text: string): boolean {
  return (
    (code === 'MISSING_CHAR' && text[start] === '#') ||
    (code === 'BAD_DQ_ESCAPE' && text.startsWith("\\'", start))
  );
}

function unescapeApostrophes(document: Document, text: string): void {
  visit(document, {
    Scalar: (_, node) => {
      if (node.type !== 'QUOTE_DOUBLE' || !node.range) return;
      const written = text.slice(node.range[0], node.range[1]);
      const standard = written.replace(/\\./g, (sequence) => (sequence === "\\'" ? "'" : sequence));
      if (standard !== written) node.value = parseDocument(standard, OPTIONS).toJS();
    },
  });
}
