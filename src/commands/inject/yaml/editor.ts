import { parseYamlSource, type YamlSource } from './source.ts';
import { applyEdits, type TextEdit } from './text-edits.ts';

/** Computes edits from the current state of a document. */
export type EditStep = (source: YamlSource) => readonly TextEdit[];

/**
 * Runs sequences of steps that edit separate parts of a document. Each step sees the result of the
 * previous step in its sequence. The sequences advance together, so that a List with many
 * StatefulSets is not parsed again for each of them.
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

/** Consumes the steps of each sequence up to the first one that changes something. */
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
