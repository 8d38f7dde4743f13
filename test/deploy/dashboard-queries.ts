import { generateDashboardFiles } from '../../deploy/generate/grafana/generate.ts';
import { DEFAULT_SETTINGS } from '../../deploy/generate/prometheus/settings.ts';
import { type DashboardQuery, extractQueries } from './extract-queries.ts';

/** Every query of the dashboards, with Grafana's variables in it. */
export function listDashboardQueries(): readonly DashboardQuery[] {
  return [...generateDashboardFiles(DEFAULT_SETTINGS)].flatMap(([file, text]) =>
    extractQueries(text).map((query) => ({ ...query, at: `${file}: ${query.of} ${query.at}` })),
  );
}

/** The values that Grafana gives its own variables for a period of one hour. */
export const ONE_HOUR = {
  __range: '1h',
  __range_ms: '3600000',
  __interval: '2s',
  __interval_ms: '2000',
};

/** A query as Grafana sends it to Prometheus, when the variables have these values. */
export function expandVariables(
  { of, expr }: DashboardQuery,
  variables: Readonly<Record<string, string>>,
): string {
  const query = expr.replace(/\$(\w+)/g, (_, name: string) => {
    const value = variables[name];
    if (value === undefined) throw new Error(`the dashboard has a variable $${name} unknown here`);
    return value;
  });
  return of === 'variable' ? labelValues(query) : query;
}

/** Converts Grafana's `label_values(series, label)` to an equivalent PromQL query. */
function labelValues(query: string): string {
  const [, series, label] = /^label_values\((.*), (\w+)\)$/.exec(query) ?? [];
  if (series === undefined) throw new Error(`not a query of label_values: ${query}`);
  return `group by (${label}) (${series})`;
}
