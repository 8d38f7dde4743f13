/** Templates that list members in the descriptions of several ensemble alerts. */
import type { AlertContext } from './alert.ts';
import { LISTED_POD } from './templates.ts';

export function listPodsOutOfQuorum({ templates }: AlertContext): string {
  return templates.listInEnsemble({
    metric: 'quorum_probe_in_quorum',
    where: ' == 0',
    sortBy: 'pod',
    shown: LISTED_POD,
    none: 'none seen',
  });
}

/** Ensemble alerts inhibit the member alerts, so their descriptions list the members' findings. */
export function listCriticalFindings({ templates }: AlertContext): string {
  return templates.listInEnsemble({
    metric: 'quorum_probe_finding',
    matchers: 'severity="critical"',
    where: ' == 1',
    sortBy: 'pod',
    shown: `${LISTED_POD} {{ .Labels.code }}`,
    none: 'none',
  });
}

export function listUnlinkedPeers({ templates }: AlertContext): string {
  return templates.listInEnsemble({
    metric: 'quorum_probe_peer_linked',
    where: ' == 0',
    sortBy: 'pod',
    shown: `${LISTED_POD} to {{ .Labels.peer }}`,
    none: 'none seen',
  });
}
