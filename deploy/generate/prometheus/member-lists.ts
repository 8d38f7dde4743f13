/** Templates that list members in the details of several ensemble alerts. */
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

/** Ensemble alerts inhibit the member alerts, so their details list the members' findings. */
export function listCriticalFindings({ templates }: AlertContext): string {
  return templates.listInEnsemble({
    metric: 'quorum_probe_finding',
    matchers: 'severity="critical"',
    where: ' == 1',
    sortBy: 'pod',
    shown: `{{ .Labels.code }} on ${LISTED_POD}`,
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

/** A finding that has ended, such as one from the ensemble's start, would point to a wrong cause. */
export function listCurrentFindings({ templates }: AlertContext): string {
  return templates.listInEnsemble({
    metric: 'quorum_probe_finding',
    matchers: 'severity!="info"',
    where: ' == 1',
    sortBy: 'pod',
    shown: `{{ .Labels.code }} on ${LISTED_POD}`,
    none: 'none',
  });
}

/** Lists the pods for which the selected gauge is 1. */
export function listPodsWith(
  { templates }: AlertContext,
  metric: string,
  matchers = '',
  none = 'none seen',
): string {
  return templates.listInEnsemble({
    metric,
    matchers,
    where: ' == 1',
    sortBy: 'pod',
    shown: LISTED_POD,
    none,
  });
}
