/**
 * The only test files that may be retried. Each asserts a limit of a few seconds or less on real
 * processes, which an overloaded machine can miss. Any other failure is final, because a retry
 * would hide a race. The paths are relative to `test/`, and each value names the limit.
 */
export const TIMING_TESTS: ReadonlyMap<string, string> = new Map([
  ['commands/serve/serve-asked.test.ts', 'response time under load'],
  ['hostile/busy-clients.test.ts', 'response time under load'],
  ['hostile/client-flood.test.ts', 'response time under load'],
  ['hostile/long-texts.test.ts', 'parsing time'],
  ['hostile/pipelined.test.ts', 'response time under load'],
  ['hostile/secured.test.ts', 'response time under load'],
  ['lab/alerts.test.ts', 'alert durations of a few seconds'],
  ['lab/asked.test.ts', 'detection time'],
  ['lab/etcd.test.ts', 'detection time'],
  ['lab/hold.test.ts', 'time until a stop is allowed'],
  ['lab/idle.test.ts', 'detection time'],
  ['lab/mesh.test.ts', 'detection time'],
  ['lab/plain.test.ts', 'detection time'],
  ['lab/rabbitmq.test.ts', 'detection time'],
  ['lab/redis-cluster.test.ts', 'detection time'],
  ['lab/redis-sentinel.test.ts', 'detection time'],
  ['lab/rolling.test.ts', 'gaps between writes'],
  ['lab/soak.test.ts', 'response time under load'],
  ['lab/variants.test.ts', 'detection time'],
]);

/**
 * Reruns a failed timing test until it passes or has run `QUORUM_TEST_TRIES` times in total, and
 * prints each retry. Returns whether a retry passed. Other files are not run again.
 */
export async function retryTimingTest(
  file: string,
  rerun: () => Promise<boolean>,
  maxAttempts = Number(process.env['QUORUM_TEST_TRIES'] ?? '1'),
): Promise<boolean> {
  const limit = TIMING_TESTS.get(file);
  if (limit === undefined) return false;
  for (let attempt = 2; attempt <= maxAttempts; attempt += 1) {
    console.log(`RETRY test/${file}: attempt ${attempt} of ${maxAttempts} (asserts ${limit})`);
    if (await rerun()) return true;
  }
  return false;
}
