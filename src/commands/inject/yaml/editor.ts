import { parseYamlSource, type YamlSource } from './source.ts';
import { applyEdits, type TextEdit } from './text-edits.ts';

/**
 * A function that takes a parsed YAML document and returns the text edits for one change, such as
 * setting a field.
 */
export type EditStep = (source: YamlSource) => readonly TextEdit[];

/**
 * Applies lists of editing functions to a YAML text, usually one list per StatefulSet. Each
 * function sees the edits of the previous function in its list, which requires parsing the text
 * again. Each round runs the next edit of every list, so the number of parses does not grow with
 * the number of StatefulSets.
 */
export function runEditSteps(
  original: string,
  sequences: readonly (readonly EditStep[])[],
): string {
  let text = original;
  const pending = sequences.map((steps) => [...steps]);
  while (pending.some((steps) => steps.length > 0)) text = applyNextSteps(text, pending);
  return text;
}

/**
 * Parses the YAML text once and applies the next edit from each queue in `pending`. Functions that
 * produce no edit are skipped. Every function that ran is removed from its queue.
 */
function applyNextSteps(text: string, pending: readonly EditStep[][]): string {
  const source = parseYamlSource(text);
  const edits = pending.flatMap((steps) => {
    for (let step = steps.shift(); step !== undefined; step = steps.shift()) {
      const stepEdits = step(source);
      if (stepEdits.length > 0) return stepEdits;
    }
    return [];
  });
  return applyEdits(text, edits);
}
