import type { QueryScope } from './scope.ts';

const STEP_SECONDS = 30;

/**
 * Builds the query for the share of the dashboard's period in which each ensemble could commit writes.
 * The query divides by the whole period, because `avg_over_time` would skip the time without samples.
 */
export function buildAvailabilityQuery({ selectRecorded, records }: QueryScope): string {
  const writable = selectRecorded(records.writable);
  // If Prometheus was down, its lookback would otherwise repeat the last sample for five minutes.
  const fresh = `${writable} and count_over_time(${writable}[1m])`;
  const seconds = `${STEP_SECONDS} * sum_over_time((${fresh})[$__range:${STEP_SECONDS}s])`;
  return `clamp_max(${seconds} / $__range_s, 1) or 0 * ${selectRecorded(records.up)}`;
}
