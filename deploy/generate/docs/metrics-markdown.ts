import { METRICS } from '../../../src/http/metrics.ts';
import { code, renderTable } from './markdown-table.ts';

/** Every metric with its labels in braces, as a query has them. */
export function renderMetrics(): string {
  return renderTable(
    ['Metric', 'Meaning'],
    METRICS.map(({ name, labels, help }) => [
      code(labels.length === 0 ? name : `${name}{${labels.join(',')}}`),
      help,
    ]),
  );
}
