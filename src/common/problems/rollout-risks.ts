/** The codes of the refusals of `rollout` that `--accept-risk` overrides. */
export const ROLLOUT_RISKS = [
  'too-few-voters',
  'quorum-at-risk',
  'slow-elections',
  'rejoin-at-risk',
  'policy-blocks-peers',
  'policy-blocks-clients',
  'policy-blocks-tunnel',
  'policy-denies-peers',
  'split-brain',
  'split-brain-risk',
  'unseen-voters',
  'status-unreadable',
  'unknown-ports',
  'peer-ports-changed',
  'ran-standalone',
  'data-diverged',
  'data-copy-missing',
  'primary-not-moved',
  'command-renamed',
  'sidecar-objects',
  'pod-rejected',
  'image-pull-failed',
  'revision-not-joined',
  'budget-blocks-eviction',
  'budget-blocks-repair',
] as const;

export type RolloutRisk = (typeof ROLLOUT_RISKS)[number];

export interface RiskAcceptance {
  readonly acceptedRisks: readonly RolloutRisk[];
}

/** Returns true if `--accept-risk` names this risk. A refusal that has no risk code cannot be overridden. */
export function isAccepted({ acceptedRisks }: RiskAcceptance, risk: RolloutRisk | null): boolean {
  return risk !== null && acceptedRisks.includes(risk);
}
