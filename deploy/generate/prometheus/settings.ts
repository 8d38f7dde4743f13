import { parseArgs } from 'node:util';

/** The installation-specific settings of the rules and dashboards. */
export interface RuleSettings {
  /** Labels that together name an ensemble; the last one is the ensemble's own name. */
  readonly by: readonly string[];
  /** The value of `job` that the probes are scraped under. */
  readonly job: string;
  /** The URL of RUNBOOK.md, without an anchor. If it is `null`, nothing links to the runbook. */
  readonly runbookUrl: string | null;
  /** Whether the rules may use `keep_firing_for`, which older rulers refuse. */
  readonly supportsKeepFiringFor: boolean;
  /**
   * The URL of a probe's status page. It may contain `{pod}`, `{instance}` or a label in braces.
   */
  readonly pageUrl: string;
}

/** The label that names the Kubernetes cluster, unless `--cluster-label` names another. */
const CLUSTER_LABEL = 'cluster';

/** The settings from which the checked-in files are generated. */
export const DEFAULT_SETTINGS: RuleSettings = {
  by: [CLUSTER_LABEL, 'namespace', 'ensemble'],
  job: 'quorum-probe',
  runbookUrl: null,
  supportsKeepFiringFor: true,
  pageUrl: 'http://{instance}/',
};

/** Returns the usage text that is printed after an invalid option. */
export function formatUsage(script: 'rules' | 'dashboard'): string {
  return `npm run ${script} -- [--by=namespace,ensemble] [--cluster-label=cluster] [--job=quorum-probe]
  [--runbook-url=https://…/RUNBOOK.md] [--page-url=http://{instance}/] [--no-keep-firing-for] [--out=FOLDER]
  --by                  labels that identify an ensemble within a cluster; the last is its name
  --cluster-label       the label that names the cluster; leave it empty if there is only one cluster
  --page-url            the URL of a status page; may contain {pod}, {instance} or a --by label in braces
  --no-keep-firing-for  omit keep_firing_for, which Prometheus refuses before 2.42`;
}

/** The parsed command line. `out` is the output folder, or `null` for the default. */
export interface GeneratorArgs {
  readonly settings: RuleSettings;
  readonly out: string | null;
}

/** Parses the command line. Throws a one-line error that names the option if a value is invalid. */
export function parseGeneratorArgs(args: readonly string[]): GeneratorArgs {
  const { values } = parseArgs({
    args: [...args],
    options: {
      by: { type: 'string', default: 'namespace,ensemble' },
      'cluster-label': { type: 'string', default: CLUSTER_LABEL },
      job: { type: 'string', default: DEFAULT_SETTINGS.job },
      'runbook-url': { type: 'string' },
      'no-keep-firing-for': { type: 'boolean', default: false },
      'page-url': { type: 'string', default: DEFAULT_SETTINGS.pageUrl },
      out: { type: 'string' },
    },
  });
  const cluster = values['cluster-label'];
  const by = [...(cluster === '' ? [] : [cluster]), ...values.by.split(',')];
  for (const label of by) checkLabel(label);
  const runbookUrl = values['runbook-url']?.replace(/#.*$/, '') ?? null;
  if (runbookUrl !== null && !/^https?:$/.test(parseProtocol(runbookUrl))) {
    throw new Error(
      `--runbook-url ${runbookUrl} is not an HTTP URL. It must begin with https:// or http://`,
    );
  }
  const pageUrl = values['page-url'];
  checkPage(pageUrl, by);
  if (!/^[\w./:-]+$/.test(values.job)) {
    throw new Error(
      `--job ${values.job} is not a valid job name. Use only letters, digits and -_./:`,
    );
  }
  return {
    settings: {
      by: [...new Set(by)],
      job: values.job,
      runbookUrl,
      supportsKeepFiringFor: !values['no-keep-firing-for'],
      pageUrl,
    },
    out: values.out ?? null,
  };
}

function checkLabel(label: string): void {
  if (!/^[a-zA-Z_][a-zA-Z0-9_]*$/.test(label)) {
    throw new Error(`"${label}" is not a valid label name. Check --by and --cluster-label`);
  }
  if (['pod', 'job', 'instance'].includes(label)) {
    throw new Error(`the label ${label} does not identify an ensemble. Remove it from --by`);
  }
}

function checkPage(url: string, by: readonly string[]): void {
  const known = [...by, 'pod', 'instance'];
  for (const [placeholder, label = ''] of url.matchAll(/\{(\w*)\}/g)) {
    if (!known.includes(label)) {
      throw new Error(
        `--page-url has the unknown placeholder ${placeholder}. Use one of {${known.join('}, {')}}`,
      );
    }
  }
  if (!/^https?:$/.test(parseProtocol(url.replaceAll(/\{\w+\}/g, 'x')))) {
    throw new Error(`--page-url ${url} is not an HTTP URL. It must begin with https:// or http://`);
  }
}

function parseProtocol(url: string): string {
  return URL.canParse(url) ? new URL(url).protocol : '';
}
