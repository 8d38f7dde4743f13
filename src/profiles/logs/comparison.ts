import { createStep, type Step } from '../../problems/steps.ts';

/** In another locale, `tr` and `grep` can stop at a byte that is not valid text. */
export const READ_BYTES = 'export LC_ALL=C';

interface Comparison {
  /** Sentences that put the copies into the folders `damaged/POD` and `intact`, and ask the reader to run the commands. */
  readonly preparation: string;
  /** Shell commands that define the function `is_contained`. It must succeed only if `intact` has every write of the folder `$1`. */
  readonly functions: readonly string[];
  /** The sentences that follow "stop here:". */
  readonly otherwise: string;
}

/**
 * Creates the step that lets a repair continue only on proof. A missing file, a missing tool and a copy that cannot be
 * read all end in "stop". The commands are POSIX shell, and `test/lab/scenarios/comparisons.test.ts` runs them.
 */
export function createComparison({ preparation, functions, otherwise }: Comparison): Step {
  const verdict =
    'verdict=continue; for d in damaged/*; do is_contained "$d" || verdict=stop; done; echo $verdict; [ $verdict = continue ]';
  return createStep(
    'compare',
    `${preparation} Continue only if they print "continue". Otherwise stop here: ${otherwise}`,
    { commands: [...functions, verdict] },
  );
}
