/**
 * Learns whether the headless Service publishes unready pods, if `--bootstrap` does not say so. It does if DNS keeps
 * this pod's name while the kubelet gets no success from its readiness probe.
 */

import type { Readiness } from '../../../common/model/readiness.ts';
import { hasConditionLasted, type TrackedConditionKey } from '../conditions.ts';
import { type Flag, flagIf } from '../flags.ts';
import type { QuorumEvaluationInput } from '../input.ts';

type ScanResult = QuorumEvaluationInput & { readonly readiness: Readiness };

const CONDITION = 'published-while-unready';
/** A Service that hides unready pods needs a few seconds to drop one, and CoreDNS may cache its name for another 30 s. */
const MIN_PUBLISHED_MS = 40_000;

export function listUnreadyNameConditions({
  settings,
  readiness,
  members,
}: ScanResult): TrackedConditionKey[] {
  const isPublished = members.some(({ self, answer }) => self && answer?.kind === 'published');
  return settings.derivesBootstrap && isPublished && readiness.kind !== 'ready' ? [CONDITION] : [];
}

/** The result lasts until DNS loses the pod's name, because the missing-pod rule makes the pod ready in the meantime. */
export function listUnreadyNameFlags(evaluation: ScanResult): Flag[] {
  const { history, members } = evaluation;
  const isHidden = members.some(({ self, answer }) => self && answer?.kind === 'unpublished');
  const isProven =
    listUnreadyNameConditions(evaluation).length > 0 &&
    hasConditionLasted(history, CONDITION, MIN_PUBLISHED_MS);
  return flagIf(
    isProven || (history.flags.has('publishes-unready') && !isHidden),
    'publishes-unready',
  );
}
