/**
 * Keeps a failure in force after the source that showed it has been lost, because a source that cannot be
 * read has not withdrawn anything. To learn which failures a source showed, the last inspection that had
 * it is evaluated again without it. No check therefore needs to declare its sources.
 */
import { blocksStop, type StopCheck } from '../../common/model/stop-checks.ts';
import type { CollectedEnsembleData } from '../diagnose/collect/collection.ts';
import type { SidecarAnswer } from './sidecar-veto.ts';
import { formatSources, type Source } from './sources.ts';
import type { Failure, StandingObjection } from './state.ts';

/** One inspection. Its failures are computed only if one of its sources is lost. */
export interface Reading {
  readonly collection: CollectedEnsembleData;
  readonly sources: readonly Source[];
  readonly listFailures: (collection: CollectedEnsembleData) => readonly Failure[];
}

/** The sources of an earlier reading that have not been as complete since, and what only they showed. */
interface Loss {
  readonly reading: Reading;
  readonly sources: readonly Source[];
  readonly objections: readonly StandingObjection[];
}

/** Returns a function that takes each reading in turn, and returns the objections that stand after it. */
export function trackStandingObjections(): (reading: Reading) => StandingObjection[] {
  let previous: Reading | null = null;
  let losses: readonly Loss[] = [];
  return (reading) => {
    const completeness = new Map(reading.sources.map((one) => [one.id, one.completeness]));
    // The sources of a replaced pod are no longer listed, so their objections end.
    const isLost = (source: Source): boolean =>
      (completeness.get(source.id) ?? Number.POSITIVE_INFINITY) < source.completeness;
    const updated = losses.map((loss) =>
      loss.sources.every(isLost) ? loss : assessLoss(loss.reading, loss.sources.filter(isLost)),
    );
    if (previous !== null) updated.push(assessLoss(previous, previous.sources.filter(isLost)));
    losses = updated.filter(({ objections }) => objections.length > 0);
    previous = reading;
    return losses.flatMap(({ objections }) => objections);
  };
}

function assessLoss(reading: Reading, sources: readonly Source[]): Loss {
  const { collection, listFailures } = reading;
  const failures = sources.length === 0 ? [] : listFailures(collection);
  if (failures.length === 0) return { reading, sources, objections: [] };
  const toKey = ({ pod, id }: Failure): string => `${pod} ${id}`;
  const listKeysWithout = (removed: readonly Source[]): Set<string> =>
    new Set(
      listFailures(removed.reduce((data, source) => source.remove(data), collection)).map(toKey),
    );
  // Another pod's source of the same kind may show the failure too, but cannot withdraw it for these.
  const alike = reading.sources.filter(
    (one) => !sources.includes(one) && sources.some(({ title }) => title === one.title),
  );
  const withoutLost = listKeysWithout(sources);
  const withoutAlike = listKeysWithout(alike);
  const withoutBoth = listKeysWithout([...sources, ...alike]);
  const isShownByLost = (key: string): boolean =>
    !withoutLost.has(key) || (withoutAlike.has(key) && !withoutBoth.has(key));
  const objections = failures
    .filter((failure) => isShownByLost(toKey(failure)))
    .map((failure) => ({
      ...failure,
      sources: formatSources(sources),
      sourceRisks: [...new Set(sources.map(({ risk }) => risk))],
    }));
  return { reading, sources, objections };
}

/**
 * Returns a function that adds a sidecar's earlier failed checks to its answer, until it withdraws them. A
 * sidecar that cannot be asked, or that is still waiting for evidence, withdraws nothing.
 */
export function trackSidecarObjections(): (podUid: string, answer: SidecarAnswer) => SidecarAnswer {
  const failedByPod = new Map<string, readonly StopCheck<string>[]>();
  return (podUid, answer) => {
    const { checks, hasAnswered } = answer;
    const isWithdrawn = ({ name }: StopCheck<string>): boolean => {
      const latest = checks.find((check) => check.name === name);
      return hasAnswered && (latest ? latest.kind !== 'pending' : !checks.some(blocksStop));
    };
    const standing = (failedByPod.get(podUid) ?? []).filter((check) => !isWithdrawn(check));
    failedByPod.set(podUid, [...standing, ...checks.filter(({ kind }) => kind === 'failed')]);
    if (hasAnswered) return answer;
    const earlier = standing.map((check) => ({
      ...check,
      reason: `it last answered that ${check.reason}, and it cannot be asked now`,
    }));
    return { ...answer, checks: [...earlier, ...checks] };
  };
}
