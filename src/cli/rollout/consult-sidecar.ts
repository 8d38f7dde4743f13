import { joinReasons } from '../../common/model/stop-checks.ts';
import { isAccepted, type RiskAcceptance } from '../../common/problems/rollout-risks.ts';
import type { RolloutClusterClient } from './cluster.ts';
import { createRefusal } from './engine.ts';
import { mergeChecks } from './merge-checks.ts';
import { offerRisks } from './risks.ts';
import type { Eviction, HandoverStep } from './step.ts';
import { warnAboutUncheckedStop } from './warnings.ts';

/** Asks the pod's sidecar. `veto` is the reason to wait, and `warning` names what nobody has checked. */
export async function consultSidecar(
  cluster: RolloutClusterClient,
  step: Eviction | HandoverStep,
  acceptance: RiskAcceptance,
): Promise<{ readonly veto: string | null; readonly warning: string | null }> {
  const { pod, checks } = step;
  // A sidecar may not keep a member without a vote from being repaired.
  if (checks === null) return { veto: null, warning: null };
  const answer = isAccepted(acceptance, 'sidecar-objects') ? null : await cluster.askSidecar(pod);
  const merged = mergeChecks(pod, checks, answer, acceptance);
  const objections = merged.objections.filter(
    ({ name }) => step.kind === 'evict' || name !== 'handover',
  );
  // Waiting does not repair diverged data, which a sidecar can see under constant writes too.
  const diverged = objections.find(
    ({ kind, risk }) => kind === 'failed' && risk === 'data-diverged',
  );
  if (diverged !== undefined) {
    const text = `${pod.name} cannot stop, because its sidecar reports that ${diverged.reason}. Run quorum-probe explain data-diverged for the remedy.`;
    throw createRefusal({ risk: 'data-diverged', text });
  }
  const risks = objections.map(({ risk }) => risk ?? 'sidecar-objects');
  const veto = `the sidecar of ${pod.name} objects, because ${joinReasons(objections)}; if it is wrong, ${offerRisks(...risks)}`;
  return {
    veto: objections.length > 0 ? veto : null,
    warning: warnAboutUncheckedStop(merged.unchecked),
  };
}
