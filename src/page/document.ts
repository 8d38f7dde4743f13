import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { createUnescapedMarkup, type Markup, markup } from './markup.ts';

const STYLE = readAsset('./style.css')
  .replace(/\/\*.*?\*\//gs, '')
  .replace(/\n\s*/g, '');
const SCRIPT = readAsset('./live.js');

/** Line endings become LF, because a browser converts them before it checks an inline hash. */
function readAsset(path: string): string {
  return readFileSync(new URL(path, import.meta.url), 'utf8').replace(/\r\n?/g, '\n');
}

/**
 * The status page's Content-Security-Policy header. It allows only the inline style and script (by
 * hash), the favicon and the stream of live updates.
 */
export const CONTENT_SECURITY_POLICY = [
  "default-src 'none'",
  `style-src '${computeHash(STYLE)}'`,
  `script-src '${computeHash(SCRIPT)}'`,
  "connect-src 'self'",
  'img-src data:',
  "base-uri 'none'",
  "form-action 'none'",
  "frame-ancestors 'none'",
].join('; ');

function computeHash(text: string): string {
  return `sha256-${createHash('sha256').update(text).digest('base64')}`;
}

interface DocumentContent {
  readonly title: string;
  readonly iconUrl: string;
  /** Additional attributes of the `html` element. */
  readonly attributes: Markup;
  readonly body: Markup;
}

/** Renders a self-contained HTML document, which loads no other resources. */
export function renderDocument({ title, iconUrl, attributes, body }: DocumentContent): string {
  return markup`<!doctype html>
<html lang="en" ${attributes}>
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${title}</title>
<link rel="icon" id="icon" href="${iconUrl}">
<style>${createUnescapedMarkup(STYLE)}</style>
</head>
<body>
${body}
<script type="module">${createUnescapedMarkup(SCRIPT)}</script>
</body>
</html>
`.text;
}
