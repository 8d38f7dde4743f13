import { METRICS } from '../../../src/http/metrics.ts';
import { code, markdownTable } from './markdown-table.ts';

/** Every metric with its labels in braces, as a query has them. */
export function metricsMarkdown(): string {
  return markdownTable(
    ['Metric', 'Meaning'],
    METRICS.map(({ name, labels, help }) => [
      code(labels.length === 0 ? name : `${name}{${labels.join(',')}}`),
      help,
    ]),
  );
}
