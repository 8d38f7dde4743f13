import type { QuorumRuleInput } from '../../connections/peer-table.ts';
import { listRequiredPorts } from '../../members/resolve-members.ts';
import {
  IN_QUORUM,
  isListening,
  type RoleAndQuorumMembership,
  SERVER_NOT_RUNNING_RESULT,
} from '../in-quorum.ts';
import { evaluateGossipMembership } from './gossip.ts';
import { evaluateQuorumByLeaderPort } from './hub.ts';
import { evaluateAllToAllQuorum } from './pairwise.ts';
import { evaluateLeaderFollowerQuorum } from './star.ts';

/**
 * Infers the local member's role and whether it is in a quorum from its connections. The method
 * depends on the monitored system's topology, such as leader-follower, all-to-all or gossip.
 */
export function evaluateQuorumFromConnections(input: QuorumRuleInput): RoleAndQuorumMembership {
  const rule = input.settings.profile.quorum;
  if (rule.kind !== 'hub' && !isServerRunning(input)) return SERVER_NOT_RUNNING_RESULT;
  switch (rule.kind) {
    case 'hub':
      return evaluateQuorumByLeaderPort(input, rule);
    case 'star':
      return evaluateLeaderFollowerQuorum(input, rule);
    case 'pairwise':
      return evaluateAllToAllQuorum(input, rule);
    case 'gossip':
      return evaluateGossipMembership(input);
    case 'none':
      return { role: 'member', inQuorum: IN_QUORUM, votes: null, unmatched: 0, basis: 'member' };
  }
}

function isServerRunning({ sockets, settings, members }: QuorumRuleInput): boolean {
  const required = listRequiredPorts(settings.profile, members);
  // If the monitored system has no mandatory port, a listener on any of its ports shows that the
  // server is running.
  return required.length === 0
    ? sockets.listeners.length > 0
    : required.some(({ role }) => isListening(sockets, role));
}
