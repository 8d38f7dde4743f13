import { METRICS } from '../../../src/http/metrics.ts';
import { CHECK_STATUSES, HEALTH_VERDICTS, MEMBER_ROLES } from '../../../src/model/vocabulary.ts';
import { FINDING_CODES } from '../../../src/problems/findings.ts';
import { PROFILES } from '../../../src/profiles/index.ts';

/** An entry of `metric_relabel_configs` in a Prometheus scrape configuration. */
export interface RelabelConfig {
  readonly source_labels: readonly string[];
  readonly regex: string;
  readonly action: 'keep' | 'drop';
}

/** A metric name and its label matchers, as they appear in a query. */
interface Selector {
  readonly metric: string;
  readonly matchers: readonly Matcher[];
}

interface Matcher {
  readonly label: string;
  readonly operator: string;
  readonly value: string;
}

/** All possible values of the labels that are enumerations. */
const VALUES: Readonly<Record<string, readonly string[]>> = {
  status: CHECK_STATUSES,
  verdict: HEALTH_VERDICTS,
  from: HEALTH_VERDICTS,
  to: HEALTH_VERDICTS,
  role: MEMBER_ROLES,
  code: FINDING_CODES.map(({ code }) => code),
  severity: [...new Set(FINDING_CODES.map(({ severity }) => severity))],
  port_role: [
    ...new Set([...PROFILES.values()].flatMap(({ ports }) => ports.map(({ role }) => role))),
  ],
};

/**
 * Builds relabeling rules that drop the metrics and label values that none of `queries` selects.
 * Every query returns the same result with and without these rules.
 */
export function buildKeepList(queries: readonly string[]): readonly RelabelConfig[] {
  const selectors = queries.flatMap(findSelectors);
  const names = METRICS.map(({ name }) => name).filter((name) =>
    selectors.some(({ metric }) => metric === name),
  );
  return [
    { source_labels: ['__name__'], regex: names.join('|'), action: 'keep' },
    ...names.flatMap((name) => dropUnusedValues(name, selectors)),
  ];
}

function dropUnusedValues(name: string, selectors: readonly Selector[]): RelabelConfig[] {
  const ofMetric = selectors.filter(({ metric }) => metric === name);
  const labels = METRICS.find((metric) => metric.name === name)?.labels ?? [];
  return labels.flatMap((label): RelabelConfig[] => {
    const unused = (VALUES[label] ?? []).filter((value) =>
      ofMetric.every(({ matchers }) => matchers.some((each) => excludesValue(each, label, value))),
    );
    if (unused.length === 0) return [];
    const regex = `${name};(${unused.join('|')})`;
    return [{ source_labels: ['__name__', label], regex, action: 'drop' }];
  });
}

function excludesValue(matcher: Matcher, label: string, value: string): boolean {
  // A dashboard variable can expand to any value.
  if (matcher.label !== label || matcher.value.includes('$')) return false;
  const pattern = new RegExp(`^(?:${matcher.value})$`);
  const isMatch = matcher.operator.endsWith('~') ? pattern.test(value) : matcher.value === value;
  return matcher.operator.startsWith('!') ? isMatch : !isMatch;
}

/** Finds the selectors of probe metrics in a query or in an annotation template. */
function findSelectors(query: string): Selector[] {
  return METRICS.flatMap(({ name }) =>
    [...query.matchAll(new RegExp(`(?<![\\w:])${name}(?![\\w:])(?:\\{([^}]*)\\})?`, 'g'))].map(
      ([, selector = '']) => ({ metric: name, matchers: parseMatchers(selector) }),
    ),
  );
}

function parseMatchers(selector: string): Matcher[] {
  return [...selector.matchAll(/(\w+)(=~|!~|!=|=)\\?"([^"\\]*)/g)].map(
    ([, label = '', operator = '', value = '']) => ({ label, operator, value }),
  );
}
