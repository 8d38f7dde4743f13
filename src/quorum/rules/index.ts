import { listRequiredPorts } from '../members.ts';
import {
  IN_QUORUM,
  isListening,
  type QuorumRuleResult,
  SERVER_NOT_RUNNING_RESULT,
} from '../membership.ts';
import type { QuorumRuleInput } from '../peers.ts';
import { applyGossipRule } from './gossip.ts';
import { applyHubRule } from './hub.ts';
import { applyPairwiseRule } from './pairwise.ts';
import { applyStarRule } from './star.ts';

/** Derives this member's role and quorum membership from its connections, using the profile's quorum rule. */
export function applyQuorumRule(input: QuorumRuleInput): QuorumRuleResult {
  const rule = input.settings.profile.quorum;
  if (rule.kind !== 'hub' && !isServerRunning(input)) return SERVER_NOT_RUNNING_RESULT;
  switch (rule.kind) {
    case 'hub':
      return applyHubRule(input, rule);
    case 'star':
      return applyStarRule(input, rule);
    case 'pairwise':
      return applyPairwiseRule(input, rule);
    case 'gossip':
      return applyGossipRule(input);
    case 'none':
      return { role: 'member', inQuorum: IN_QUORUM, votes: null, unmatched: 0, basis: 'member' };
  }
}

function isServerRunning({ sockets, settings, members }: QuorumRuleInput): boolean {
  const required = listRequiredPorts(settings.profile, members);
  // If no port is required, any listener on a watched port shows that the server is running.
  return required.length === 0
    ? sockets.listeners.length > 0
    : required.some(({ role }) => isListening(sockets, role));
}
