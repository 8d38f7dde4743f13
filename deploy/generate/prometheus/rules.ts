import { Document, isMap, visit } from 'yaml';
import { wrapWithIndent } from '../../../src/common/util/text-layout.ts';
import type { Alert, AlertContext } from './alert.ts';
import { buildEnsembleAlerts } from './ensemble-alerts.ts';
import { buildMemberAlerts } from './member-alerts.ts';
import { buildOutageAlerts } from './outage-alerts.ts';
import { PAGING_INTERVAL } from './outage-records.ts';
import { buildProbeAlerts, buildRemovedAlert } from './probe-alerts.ts';
import type { RecordingRule } from './promql.ts';
import { buildRecordingRules } from './records.ts';
import type { RuleSettings } from './settings.ts';
import { buildAnnotationTemplates } from './templates.ts';

interface AlertingRule {
  readonly alert: string;
  readonly expr: string;
  readonly for?: string;
  readonly keep_firing_for?: string;
  readonly labels: { readonly severity: string; readonly reason?: string };
  readonly annotations: Readonly<Record<string, string>>;
}

interface Group<Rule> {
  readonly name: string;
  readonly interval?: string;
  readonly rules: readonly Rule[];
}

/** A rule file as Prometheus reads it. */
export interface RuleFile {
  readonly groups: readonly Group<RecordingRule | AlertingRule>[];
}

/** Prometheus forgets a series after five minutes, so a group must run more often than that. */
const SLOW_INTERVAL = '2m';

/**
 * Lists the groups. A ruler evaluates each group in order, so a rule sees a later record one evaluation late.
 * Mimir accepts at most 20 rules in a group by default.
 */
function listGroups(settings: RuleSettings): readonly Group<RecordingRule | Alert>[] {
  const records = buildRecordingRules(settings);
  const context: AlertContext = {
    settings,
    records,
    templates: buildAnnotationTemplates(settings),
  };
  return [
    {
      name: 'quorum-probe.replicas',
      interval: PAGING_INTERVAL,
      rules: [records.owners, records.desiredReplicas, records.readyReplicas, records.lostReplicas],
    },
    {
      name: 'quorum-probe.outage',
      interval: PAGING_INTERVAL,
      rules: [
        records.departed,
        records.up,
        records.refusing,
        records.inMaintenance,
        records.quorumLost,
        records.writesFailing,
        records.inQuorumMax,
        records.hasQuorum,
        records.writable,
        records.concurrentWriters,
        ...buildOutageAlerts(context),
      ],
    },
    {
      name: 'quorum-probe.ensemble',
      rules: [
        records.inQuorumSum,
        records.roles,
        records.votersMax,
        records.majorityMax,
        records.marginMax,
        records.readySum,
        records.readyCount,
        ...buildEnsembleAlerts(context),
      ],
    },
    { name: 'quorum-probe.member', rules: buildMemberAlerts(context) },
    { name: 'quorum-probe.probe', rules: buildProbeAlerts(context) },
    { name: 'quorum-probe.removal', interval: SLOW_INTERVAL, rules: [buildRemovedAlert(context)] },
  ];
}

/** Builds all alerts. */
export function buildAlerts(settings: RuleSettings): readonly Alert[] {
  return listGroups(settings).flatMap(({ rules }) =>
    rules.filter((rule): rule is Alert => 'name' in rule),
  );
}

/** Builds the rule file without its comments. */
export function buildRuleFile(settings: RuleSettings): RuleFile {
  const { groups } = buildCommentedRuleFile(settings);
  return {
    groups: groups.map((group) => ({
      ...group,
      rules: group.rules.map(({ comment: _, ...rule }) => rule),
    })),
  };
}

/** Builds the rule file for `formatGeneratedYaml`, in which a rule can have the key `comment`. */
export function buildCommentedRuleFile(settings: RuleSettings): {
  readonly groups: readonly Group<(RecordingRule | AlertingRule) & { readonly comment?: string }>[];
} {
  return {
    groups: listGroups(settings).map((group) => ({
      ...group,
      rules: group.rules.map((rule) =>
        'record' in rule ? rule : { comment: rule.comment, ...buildAlertingRule(rule, settings) },
      ),
    })),
  };
}

function buildAlertingRule(alert: Alert, settings: RuleSettings): AlertingRule {
  const { name, expr, severity, summary, details, keepFiringFor, explainedBy = name } = alert;
  const { runbookUrl, supportsKeepFiringFor } = settings;
  const explain = `"quorum-probe explain ${explainedBy}"`;
  const nextStep =
    severity === 'critical'
      ? `Run "${buildAnnotationTemplates(settings).firstCommand}" first, and ${explain} for the remedy.`
      : `Run ${explain} for the remedy.`;
  return {
    alert: name,
    expr,
    ...(alert.for !== undefined && { for: alert.for }),
    ...(keepFiringFor !== undefined && supportsKeepFiringFor && { keep_firing_for: keepFiringFor }),
    labels: {
      severity,
      ...('reason' in alert && alert.reason !== null && { reason: alert.reason }),
    },
    annotations: {
      summary,
      description: `${alert.description} ${nextStep}`,
      ...(details !== undefined && { details }),
      ...(runbookUrl !== null && { runbook_url: `${runbookUrl}#${name.toLowerCase()}` }),
    },
  };
}

const HEAD =
  '# Generated by `npm run rules` from deploy/generate/prometheus. Its options set other labels.\n';
const COMMENT_WIDTH = 110;

/**
 * Serializes a value as YAML, with a header that marks the file as generated. An object's key `comment`
 * becomes a comment above that object.
 */
export function formatGeneratedYaml(value: unknown): string {
  const document = new Document(value, { aliasDuplicateObjects: false });
  visit(document, (_, node) => {
    if (!isMap(node)) return;
    const comment = node.get('comment');
    if (typeof comment !== 'string') return;
    node.delete('comment');
    node.commentBefore = wrapComment(comment);
  });
  return HEAD + document.toString({ lineWidth: 0 });
}

function wrapComment(comment: string): string {
  return comment
    .split('\n')
    .flatMap((line) =>
      wrapWithIndent(' ', line.startsWith('- ') ? '   ' : ' ', line, COMMENT_WIDTH),
    )
    .join('\n');
}

/** Wraps the rules in a PrometheusRule resource for the Prometheus Operator. */
export function buildPrometheusRule(settings: RuleSettings): unknown {
  return {
    apiVersion: 'monitoring.coreos.com/v1',
    kind: 'PrometheusRule',
    metadata: { name: 'quorum-probe', labels: { 'app.kubernetes.io/name': 'quorum-probe' } },
    spec: buildCommentedRuleFile(settings),
  };
}
