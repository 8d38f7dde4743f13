import { createStep, type Step } from '../../../common/problems/steps.ts';

/** In another locale, `tr` and `grep` can stop at a byte that is not valid text. */
const READ_BYTES = 'export LC_ALL=C';
const FAIL = 'fail() { echo "$*" >&2; return 1; }';

/** Turns any bytes into one line of the same length, in which `grep` can search. */
export const JOIN_LINES = String.raw`join_lines() { tr '\n\0' '~^'; }`;

/** An undamaged copy can be ahead of the damaged ones too, so the copy to keep must contain every other one. */
const FIND_COMPLETE_COPY =
  'best=; for copy in intact/*; do ok=1; for other in damaged/* intact/*; do [ "$other" = "$copy" ] || is_contained "$other" "$copy" || ok=; done; [ "$ok" ] && best=$copy && echo "$copy has every write." && break; done';

interface Comparison {
  /** Sentences that put the copies into the folders `damaged/POD` and `intact/POD`, and ask the reader to run the commands. */
  readonly preparation: string;
  /**
   * Shell commands that define the function `is_contained`. It must succeed only if the folder `$2` has every write
   * of the folder `$1`, and must otherwise give the reason to `fail`.
   */
  readonly functions: readonly string[];
  /** A folder that the commands can assemble from several copies. It gets a verdict of its own, because no member has it yet. */
  readonly joinedFolder?: string;
  /** The sentences that say what to do after "stop". */
  readonly otherwise: string;
}

/**
 * Creates the step that lets a repair continue only on proof. A missing file, a missing tool and a copy that cannot be
 * read all end in "stop". The commands are POSIX shell, and `test/extended/lab/scenarios/comparisons.test.ts` runs them.
 */
export function createComparison({
  preparation,
  functions,
  joinedFolder,
  otherwise,
}: Comparison): Step {
  const [joined, verdicts] =
    joinedFolder === undefined
      ? ['', '"continue"']
      : [` ${joinedFolder}) verdict=join;;`, '"continue" or "join"'];
  const verdict = `case $best in '') verdict=stop;;${joined} *) verdict=continue;; esac; echo $verdict; [ $verdict = continue ]`;
  return createStep(
    'compare',
    `${preparation} Continue only if their last line is ${verdicts}. Otherwise stop here, and read the reason that they print. ${otherwise}`,
    { commands: [READ_BYTES, FAIL, ...functions, FIND_COMPLETE_COPY, verdict] },
  );
}
