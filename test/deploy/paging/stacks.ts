/** Models of monitoring stacks, for promtool. Each differs from plain Prometheus in one respect. */

export interface Rule {
  readonly alert?: string | undefined;
  readonly record?: string | undefined;
  readonly expr: string;
  readonly for?: string | undefined;
  readonly keep_firing_for?: string | undefined;
  readonly labels?: Readonly<Record<string, string>> | undefined;
}

export interface Stack {
  readonly scrapeSeconds: number;
  readonly evaluationSeconds: number;
  readonly changeRules?: (rules: readonly Rule[]) => Rule[];
  readonly lacksStalenessMarkers?: true;
  readonly dropsNaN?: true;
  readonly failsEveryFourthScrape?: true;
  /**
   * A replaced pod keeps its `instance`. A `static` target is scraped in vain while its pod is gone, and a
   * `discovered` one leaves service discovery, as a pod on the host's network does.
   */
  readonly fixedTargets?: 'static' | 'discovered';
}

export const SCRAPE_INTERVALS_SECONDS = [5, 10, 15, 20, 30, 60];

const DEFAULT: Stack = { scrapeSeconds: 15, evaluationSeconds: 30 };

export const STACKS = {
  'Scrapes every 15 s, evaluations every 30 s': DEFAULT,
  'Both every 30 s': { scrapeSeconds: 30, evaluationSeconds: 30 },
  'Both every 60 s': { scrapeSeconds: 60, evaluationSeconds: 60 },
  'The ruler adds a label': {
    ...DEFAULT,
    changeRules: (rules) =>
      rules.map((rule) => ({ ...rule, labels: { ...rule.labels, ruler: 'a' } })),
  },
  'Results arrive one evaluation late': { ...DEFAULT, changeRules: (rules) => rules.toReversed() },
  'No ALERTS series': {
    ...DEFAULT,
    changeRules: (rules) =>
      rules.map((rule) => ({ ...rule, expr: rule.expr.replaceAll('ALERTS', 'missing') })),
  },
  'No keep_firing_for': {
    ...DEFAULT,
    changeRules: (rules) => rules.map(({ keep_firing_for: _, ...rule }) => rule),
  },
  'No staleness markers': { ...DEFAULT, lacksStalenessMarkers: true },
  'The store drops NaN': { ...DEFAULT, dropsNaN: true },
  'Every fourth scrape fails': {
    scrapeSeconds: 15,
    evaluationSeconds: 15,
    failsEveryFourthScrape: true,
  },
  'Static targets': { ...DEFAULT, fixedTargets: 'static' },
  'Replaced pods keep their instance': { ...DEFAULT, fixedTargets: 'discovered' },
} as const satisfies Readonly<Record<string, Stack>>;

function orderGroups(order: (replicas: Rule[], others: Rule[]) => Rule[]): Stack {
  const readsReplicas = ({ record = '' }: Rule): boolean => /_owner:|_replicas:/.test(record);
  return {
    ...DEFAULT,
    changeRules: (rules) =>
      order(
        rules.filter(readsReplicas),
        rules.filter((rule) => !readsReplicas(rule)),
      ),
  };
}

/**
 * A ruler chooses the moment at which it evaluates each group, so the records of the replicas can be newer or
 * older than the others. Within a group, vmalert sees each result one evaluation late.
 */
export const GROUP_ORDERS: Readonly<Record<string, Stack>> = {
  'Prometheus reads the replicas first': DEFAULT,
  'Prometheus reads the replicas last': orderGroups((replicas, others) => [...others, ...replicas]),
  'vmalert reads the replicas first': orderGroups((replicas, others) => [
    ...replicas.toReversed(),
    ...others.toReversed(),
  ]),
  'vmalert reads the replicas last': STACKS['Results arrive one evaluation late'],
};
