import { EMPTY_MARKUP, type Markup, type MarkupValue, markup } from './markup.ts';

/** Renders a table whose first column holds the row headers. A wide table scrolls horizontally. */
export function renderTable(
  label: string,
  headers: readonly string[],
  rows: readonly (readonly MarkupValue[])[],
): Markup {
  const body = rows.map(
    ([header = '', ...cells]) =>
      markup`<tr><th scope="row">${header}</th>${cells.map((cell) => markup`<td>${cell}</td>`)}</tr>`,
  );
  return markup`<div class="scroll" role="group" aria-label="${label}" tabindex="0"><table>
<thead><tr>${headers.map((header) => markup`<th scope="col">${header}</th>`)}</tr></thead>
<tbody>${body}</tbody></table></div>`;
}

/**
 * Renders a coloured status label. `tone` is the CSS class that sets the colour, such as `fail`.
 */
export function renderStatusLabel(tone: string, label: string | number = tone): Markup {
  return markup`<span class="status ${tone}">${label}</span>`;
}

/**
 * Renders a note that `count` items were left out of a list, with a link to the full JSON report.
 * Renders nothing if no item was left out.
 */
export function renderOmittedItemsNote(count: number): Markup {
  if (count <= 0) return EMPTY_MARKUP;
  return markup`<p class="legend">${count} more in the <a href="api/v1/report">report</a>.</p>`;
}

/** The page's script makes this button copy the text of the preceding element. */
export const COPY_BUTTON = markup`<button type="button" data-copy>Copy</button>`;

export function renderCopyableCommand(command: string): Markup {
  return markup`<code>${command}</code> ${COPY_BUTTON}`;
}

/** Renders text in which backticks enclose code. A command gets a copy button. */
export function renderTextWithInlineCode(text: string): readonly Markup[] {
  return text.split(/`([^`]+)`/).map((part, i) => {
    if (i % 2 === 0) return markup`${part}`;
    return /^(?:kubectl|quorum-probe) \S+ /.test(part)
      ? renderCopyableCommand(part)
      : markup`<code>${part}</code>`;
  });
}
