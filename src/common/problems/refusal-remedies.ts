/** The remedy of each refusal, as `rollout` prints it and as the runbook shows it. */
import { fillInRemedy, type RemedyValues } from './remedy.ts';
import type { RolloutRisk } from './rollout-risks.ts';

/** A refusal has no entry if it quotes a finding or a cause, or if it prints only the reason for a wait. */
export const REFUSAL_REMEDIES = {
  'too-few-voters':
    'Add voters first, or choose a time at which writes may pause during each restart.',
  'unseen-voters': 'Check those members with `diagnose` where they run.',
  'status-unreadable':
    "Add `--pod-login` to use the pods' own login, or set `--server-client-config` to a login and TLS settings with which `rollout` may read the servers' status.",
  'command-renamed': "Remove the replica's `rename-command` setting.",
  'unknown-ports': 'Name those ports with `--ports`.',
  'ran-standalone':
    'First take `POD` out of the client Service, because it keeps accepting writes (NOTE). Correct its member list, and check that the other members have a quorum and the data that you want to keep. Only then, in `POD`, DISCARD_DATA. Then run `kubectl delete pod POD`, restore the client Service, and run `rollout` again.',
  'pod-rejected': 'Correct the pod template or the rule that rejects the pod.',
  'budget-blocks-eviction':
    'Set its `maxUnavailable` to EVICTIONS for the rollout, and remove any `minAvailable`.',
  'budget-blocks-repair':
    'If you accept the risk, `rollout` deletes such pods instead, which needs the RBAC permission to delete pods.',
} as const satisfies Partial<Record<RolloutRisk, string>>;

export function formatRefusalRemedy(
  risk: keyof typeof REFUSAL_REMEDIES,
  values?: RemedyValues,
): string {
  return fillInRemedy(REFUSAL_REMEDIES[risk], values);
}
