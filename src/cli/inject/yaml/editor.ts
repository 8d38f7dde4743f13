import { parseYamlSource, type YamlSource } from './source.ts';
import { applyEdits, type TextEdit } from './text-edits.ts';

/**
 * A function that takes a parsed YAML document and returns the text edits for one change, such as
 * setting a field.
 */
export type YamlEditStep = (source: YamlSource) => readonly TextEdit[];

/**
 * Applies sequences of edits to a YAML text, usually one sequence per StatefulSet. The text must be
 * parsed again between two steps of a sequence. To save time, all sequences advance together and
 * share each parse.
 */
export function applyYamlEditSteps(
  original: string,
  sequences: readonly (readonly YamlEditStep[])[],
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
function applyNextSteps(text: string, pending: readonly YamlEditStep[][]): string {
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
