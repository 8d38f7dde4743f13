/** QUORUM_FUZZ_TIMES multiplies the number of fuzzing iterations. */
const TIMES = Number(process.env['QUORUM_FUZZ_TIMES'] ?? 1);

/** Returns the parameters for fast-check, which prints the seed of a failing run. */
export function iterations(inCi: number): { readonly numRuns: number } {
  return { numRuns: Math.max(1, Math.round(inCi * TIMES)) };
}
