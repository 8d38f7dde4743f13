import { Marked } from 'marked';
import { wrapWithIndent } from '../../common/util/text-layout.ts';

/** Marks a line of a code block. Such lines are not wrapped, so that users can paste them. */
const CODE_MARK = '\t';

/** Converts each paragraph, list item and table cell to a single line of plain text. */
const converter = new Marked({
  renderer: {
    heading({ tokens }) {
      return `\n${this.parser.parseInline(tokens)}\n\n`;
    },
    paragraph({ tokens }) {
      return `\n${this.parser.parseInline(tokens)}\n\n`;
    },
    code: ({ text }) => `\n\n${text.replace(/^/gm, CODE_MARK)}\n\n`,
    list({ items, ordered, start }) {
      const lines = items.map(({ tokens }, index) => {
        const marker = ordered ? `${Number(start) + index}. ` : '- ';
        const text = this.parser
          .parse(tokens)
          .replace(/^\n+|\n+$/g, '')
          .replace(/\n+\t/g, `\n${CODE_MARK}  `);
        return marker + text.replace(/\n(?=[^\n\t])/g, `\n${' '.repeat(marker.length)}`);
      });
      return `\n${lines.join('\n')}\n\n`;
    },
    table({ header, rows }) {
      const labels = header.map(({ tokens }) => this.parser.parseInline(tokens));
      const items = rows.map((row) =>
        row.map(({ tokens }, column) => `${labels[column]}: ${this.parser.parseInline(tokens)}`),
      );
      return `\n${items.map((cells) => `- ${cells.join('\n  ')}`).join('\n')}\n\n`;
    },
    link({ href, tokens }) {
      const label = this.parser.parseInline(tokens);
      const [, entry] = /^(?:RUNBOOK\.md)?#(.*)/.exec(href) ?? [];
      if (entry !== undefined)
        return label.toLowerCase() === entry ? label : `${label} (see "explain ${entry}")`;
      // The other links lead to a website or to a page beside the runbook.
      const target = /^https?:/.test(href) ? href : `deploy/${href}`;
      return href.startsWith(label) ? target : `${label} (see ${target})`;
    },
    strong({ tokens }) {
      return this.parser.parseInline(tokens);
    },
    em({ tokens }) {
      return this.parser.parseInline(tokens);
    },
    text(token) {
      return 'tokens' in token && token.tokens !== undefined
        ? this.parser.parseInline(token.tokens)
        : token.text.replace(/\n */g, ' ');
    },
    codespan: ({ text }) => text,
    html: () => '',
  },
});

/** Converts Markdown to plain text that is wrapped at `width`, except for its code blocks. */
export function formatMarkdownAsText(markdown: string, width: number): string {
  const lines = converter
    .parse(markdown, { async: false })
    .replace(/\n{3,}/g, '\n\n')
    .trim()
    .split('\n');
  return `${lines.flatMap((line) => wrapLine(line, width)).join('\n')}\n`;
}

function wrapLine(line: string, width: number): readonly string[] {
  if (line.startsWith(CODE_MARK)) return [line.replace(CODE_MARK, '    ')];
  const [prefix = ''] = /^ *(?:- |\d+\. )?/.exec(line) ?? [];
  return wrapWithIndent(prefix, ' '.repeat(prefix.length), line.slice(prefix.length), width);
}
