import { METRICS } from '../../../src/agent/http/metrics.ts';
import { code, renderTable } from './markdown-table.ts';

/** Lists every metric with its labels in PromQL notation. */
export function renderMetrics(): string {
  return renderTable(
    ['Metric', 'Meaning'],
    METRICS.map(({ name, labels, help }) => [
      code(labels.length === 0 ? name : `${name}{${labels.join(',')}}`),
      help,
    ]),
  );
}
