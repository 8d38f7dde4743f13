import type { Ensemble } from '../../harness/ensemble.ts';

/** Waits until every probe is ready and has read from its server that it is serving. */
export function waitUntilServing({ watch }: Ensemble): Promise<void> {
  return watch.until('every probe has read that its server is serving', 90_000, (states) =>
    states.every(
      ({ readyz, report }) =>
        readyz === 200 && report?.verdict === 'healthy' && report.asked.server?.state === 'serving',
    ),
  );
}
