/**
 * Time without evidence, such as the time before the installation, is neither uptime nor downtime. The
 * dashboards therefore show the availability beside the share of the period that it covers.
 */
import type { QueryScope } from './scope.ts';

/** Builds the query for the share of the observed time in which each ensemble had no known outage. */
export function buildAvailabilityQuery({ selectRecorded, records, settings }: QueryScope): string {
  // An ensemble has several series if its labels have changed within the period.
  const sumOverPeriod = (operation: string): string =>
    `sum by (${settings.by.join(', ')}) (${operation}_over_time(${selectRecorded(records.writable)}[$__range]))`;
  return `${sumOverPeriod('sum')} / ${sumOverPeriod('count')}`;
}

/**
 * Builds the query for the share of the dashboard's period for which there is evidence. The step grows
 * with the period, because VictoriaMetrics limits the number of points in a subquery.
 */
export function buildCoverageQuery({ selectRecorded, records, settings }: QueryScope): string {
  const observed = `max by (${settings.by.join(', ')}) (${selectRecorded(records.writable)})`;
  return `clamp_max(count_over_time((${observed})[$__range:$__interval]) * $__interval_ms / $__range_ms, 1)`;
}
