import { FINDING_CODES } from '../../../common/problems/findings.ts';
import type {
  ProblemDefinition,
  ProblemRole,
  ProblemTrait,
} from '../../../common/problems/problem.ts';

/** The problems that only `diagnose` finds. `cli/diagnose/analyze/ranking.ts` decides their order. */
const CAUSE_CODES: readonly ProblemDefinition[] = [
  {
    code: 'split-brain',
    severity: 'critical',
    role: 'cause',
    traits: ['changes-files', 'discards-writes'],
  },
  {
    code: 'voter-lists-differ',
    severity: 'critical',
    role: 'cause',
    confirmation:
      'Compare the member lists in the configuration files of the running pods. Do not scale the StatefulSet or roll a list out meanwhile.',
  },
  { code: 'scaled-below-voters', severity: 'warning', role: 'cause' },
  { code: 'voter-never-started', severity: 'warning', role: 'cause' },
  { code: 'scaled-beyond-voters', severity: 'critical', role: 'cause' },
  { code: 'peer-ports-changed', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'peer-ports-swapped', severity: 'critical', role: 'cause' },
  { code: 'client-port-changed', severity: 'info', role: 'cause' },
  {
    code: 'partition',
    severity: 'critical',
    role: 'cause',
    traits: ['loses-member', 'stops-traffic'],
  },
  { code: 'one-way-loss', severity: 'critical', role: 'cause', traits: ['stops-traffic'] },
  { code: 'half-open', severity: 'warning', role: 'cause' },
  {
    code: 'hung',
    severity: 'critical',
    role: 'last-step',
    traits: ['loses-member', 'stops-traffic', 'starts-new-pods'],
  },
  { code: 'blocked-by-script', severity: 'critical', role: 'cause' },
  { code: 'cpu-throttled', severity: 'critical', role: 'cause' },
  {
    code: 'member-down',
    severity: 'critical',
    role: 'state',
    traits: ['loses-member', 'stops-traffic'],
  },
  { code: 'data-server-down', severity: 'critical', role: 'state' },
  { code: 'command-returns', severity: 'critical', role: 'cause' },
  { code: 'majority-without-quorum', severity: 'critical', role: 'last-step' },
  { code: 'cluster-not-created', severity: 'critical', role: 'cause' },
  { code: 'member-not-added', severity: 'critical', role: 'cause' },
  { code: 'ordered-start-deadlock', severity: 'critical', role: 'cause' },
  { code: 'secret-rejected', severity: 'critical', role: 'cause' },
  { code: 'revision-changed', severity: 'critical', role: 'cause', traits: ['names-change'] },
  { code: 'configmap-changed', severity: 'critical', role: 'cause', traits: ['names-change'] },
  { code: 'pod-spec-differs', severity: 'critical', role: 'cause', traits: ['names-change'] },
  { code: 'pod-not-selected', severity: 'warning', role: 'cause' },
  { code: 'shared-volume', severity: 'critical', role: 'cause' },
  { code: 'dns-unavailable', severity: 'critical', role: 'cause' },
  { code: 'start-failed', severity: 'critical', role: 'cause' },
  { code: 'unrecognized-error', severity: 'critical', role: 'last-step' },
  { code: 'earlier-error', severity: 'info', role: 'cause' },
  { code: 'last-log-lines', severity: 'info', role: 'cause' },
  { code: 'oom-killed', severity: 'critical', role: 'cause' },
  { code: 'image-pull-failed', severity: 'critical', role: 'cause' },
  {
    code: 'container-start-failed',
    severity: 'critical',
    role: 'cause',
  },
  {
    code: 'init-container-failed',
    severity: 'critical',
    role: 'cause',
  },
  { code: 'liveness-probe-failed', severity: 'critical', role: 'last-step' },
  { code: 'restart-loop', severity: 'critical', role: 'last-step' },
  { code: 'pod-creation-failed', severity: 'critical', role: 'cause', traits: ['starts-new-pods'] },
  { code: 'pod-unschedulable', severity: 'critical', role: 'cause', traits: ['starts-new-pods'] },
  { code: 'scheduler-missing', severity: 'critical', role: 'cause' },
  {
    code: 'storage-class-missing',
    severity: 'critical',
    role: 'cause',
    traits: ['starts-new-pods'],
  },
  { code: 'volume-mount-failed', severity: 'critical', role: 'cause', traits: ['starts-new-pods'] },
  { code: 'pod-sandbox-failed', severity: 'critical', role: 'cause', traits: ['starts-new-pods'] },
  { code: 'pod-evicted', severity: 'critical', role: 'cause', traits: ['starts-new-pods'] },
  { code: 'pod-terminating', severity: 'critical', role: 'cause', traits: ['starts-new-pods'] },
  { code: 'node-not-ready', severity: 'critical', role: 'cause', traits: ['starts-new-pods'] },
  { code: 'sidecar-failing', severity: 'critical', role: 'cause' },
  { code: 'replica-not-synced', severity: 'critical', role: 'last-step' },
  { code: 'slot-migration-open', severity: 'warning', role: 'cause' },
  { code: 'claim-being-deleted', severity: 'warning', role: 'cause', traits: ['rollout-risk'] },
  { code: 'policy-outdated', severity: 'critical', role: 'cause' },
  { code: 'pod-not-ready', severity: 'critical', role: 'cause' },
  { code: 'reported-broken', severity: 'critical', role: 'cause' },
  { code: 'reported-outage', severity: 'critical', role: 'last-step' },
  { code: 'service-missing', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'service-hides-unready', severity: 'info', role: 'cause' },
  { code: 'service-without-member', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'client-service-without-endpoints', severity: 'critical', role: 'cause' },
  { code: 'client-service-foreign-endpoints', severity: 'critical', role: 'cause' },
  { code: 'client-service-wrong-port', severity: 'critical', role: 'cause' },
  { code: 'names-of-no-pod', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  {
    code: 'strict-mtls-without-sidecar',
    severity: 'warning',
    role: 'cause',
    traits: ['rejoin-risk'],
  },
  { code: 'policy-blocks-peers', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'policy-blocks-clients', severity: 'warning', role: 'cause', traits: ['rollout-risk'] },
  { code: 'policy-blocks-tunnel', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'policy-denies-peers', severity: 'warning', role: 'cause', traits: ['rejoin-risk'] },
  { code: 'policies-not-checked', severity: 'info', role: 'cause' },
  { code: 'mesh-resources', severity: 'info', role: 'cause' },
  { code: 'pods-outdated', severity: 'info', role: 'cause' },
  { code: 'parallel-gated-set', severity: 'warning', role: 'cause', traits: ['rollout-risk'] },
  { code: 'roll-out-takes-several', severity: 'warning', role: 'cause', traits: ['rollout-risk'] },
  { code: 'no-disruption-budget', severity: 'info', role: 'cause' },
  { code: 'disruption-budget-too-wide', severity: 'warning', role: 'cause' },
  { code: 'disruption-budget-blocks-evictions', severity: 'warning', role: 'cause' },
  { code: 'disruption-budgets-overlap', severity: 'warning', role: 'cause' },
  { code: 'quorum-on-one-node', severity: 'info', role: 'cause' },
  { code: 'quorum-in-one-zone', severity: 'info', role: 'cause' },
];

/** The definitions by the chapter of RUNBOOK.md that contains their sections. */
export const PROBLEMS_BY_RUNBOOK_CHAPTER = { Findings: FINDING_CODES, Causes: CAUSE_CODES };

const PROBLEMS: ReadonlyMap<string, ProblemDefinition> = new Map(
  Object.values(PROBLEMS_BY_RUNBOOK_CHAPTER)
    .flat()
    .map((problem) => [problem.code, problem]),
);

/** A code that is not in the table comes from a log signature or a newer sidecar, and counts as a cause. */
export function getProblemDefinition(code: string): ProblemDefinition {
  return PROBLEMS.get(code) ?? { code, severity: 'critical', role: 'cause' };
}

export function hasRole(code: string, ...roles: readonly ProblemRole[]): boolean {
  return roles.includes(getProblemDefinition(code).role);
}

export function hasTrait(code: string, trait: ProblemTrait): boolean {
  return getProblemDefinition(code).traits?.includes(trait) ?? false;
}
