import type { AlertName } from '../../../src/common/problems/alert-names.ts';
import type { RecordingRules } from './records.ts';
import type { RuleSettings } from './settings.ts';
import type { AnnotationTemplates } from './templates.ts';

/** The alerts that page for an outage. Each inhibits the warnings about its symptoms. */
export const OUTAGE_ALERTS: readonly AlertName[] = ['QuorumLost', 'QuorumWritesFailing'];

/** These pages inhibit most warnings about single members. */
export const ENSEMBLE_PAGES: readonly AlertName[] = [
  ...OUTAGE_ALERTS,
  'QuorumNoLeader',
  'QuorumTwoLeaders',
  'QuorumMarginZero',
  'QuorumSplitBrainRisk',
];

/** A page outlasts short recoveries, restarts of the sidecars, and a change from one reason to another. */
export const KEEP_FIRING_FOR = '3m';

/** A split brain can cause other pages too, and their remedies would discard the writes of one side. */
export const SPLIT_BRAIN_CAUTION = 'If QuorumTwoLeaders fires too, follow only that alert.';

/** An alerting rule. Several rules can share a name if their reasons differ. */
export type Alert = Page | Warning;

interface AlertFields {
  readonly name: AlertName;
  /** The firing conditions. This text stands above the rule in the generated file. */
  readonly comment: string;
  readonly expr: string;
  /** How long the expression must be true before the alert fires, as a Prometheus duration. */
  readonly for?: string;
  /** How long the alert continues after the expression has become false. */
  readonly keepFiringFor?: string;
  readonly summary: string;
  /** It must be true without the results of the template function `query`, which returns none in Grafana's ruler. */
  readonly description: string;
  /** Lists the affected members. */
  readonly details?: string;
  /** The argument of `quorum-probe explain`, if it is not the alert's name. */
  readonly explainedBy?: string;
}

/** Only alerts about an ensemble that fails, or is about to fail, page someone. */
export interface Page extends AlertFields {
  readonly severity: 'critical';
  /** The value of the label `reason`. It is `null` if the expression's result has that label. */
  readonly reason: string | null;
  /**
   * Alertmanager inhibits even if the source is silenced, so a silence could hide this page. Only a page
   * that reports the same fault more precisely may therefore inhibit it.
   */
  readonly supersededBy?: AlertName;
}

/** All pages for an outage have the same severity and duration. */
export type OutagePage = Omit<Page, 'severity' | 'keepFiringFor'>;

export interface Warning extends AlertFields {
  readonly severity: 'warning';
  /** Alerts that inhibit this alert while they fire for the same ensemble. */
  readonly inhibitedByEnsemble?: readonly AlertName[];
  /** Alerts that inhibit this alert while they fire for the same pod. */
  readonly inhibitedByPod?: readonly AlertName[];
}

/** The inputs from which alerts are built. */
export interface AlertContext {
  readonly settings: RuleSettings;
  readonly templates: AnnotationTemplates;
  readonly records: RecordingRules;
}
