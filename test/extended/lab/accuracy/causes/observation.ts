/** Reads what a person would see at the end of a fault. This file does no I/O. */
import type { Report } from '../../../../../src/common/model/report.ts';
import { groupFindingsByCause } from '../../../../../src/common/problems/finding-groups.ts';
import { WRITE_TIMEOUT_MS } from '../../harness/client.ts';
import type { Scrape } from '../alerts/recording.ts';
import type { Sample } from '../score.ts';
import type { FaultKind } from './grades.ts';

/** What a scenario has done to the ensemble. */
export interface StagedFault {
  readonly kinds: readonly FaultKind[];
  /** A pod has started during the fault, so its sidecar has never seen a quorum. */
  readonly hasNewPod: boolean;
}

/** The first sentence of a page. */
export interface Sentence {
  /** The key of the sentence in the measured build's catalogue, or else its text. */
  readonly code: string;
  readonly members: readonly string[];
}

export interface CauseObservation extends StagedFault {
  readonly failingWrites: 'none' | 'some' | 'all';
  /** The code of each running sidecar's first finding. The member that a person would ask comes first. */
  readonly findings: readonly (string | null)[];
  readonly page: Sentence | null;
}

/** The samples of one member and its sidecar without settings. */
export interface ObservedMember {
  readonly writes: readonly Sample[];
  readonly reports: readonly Sample<Pick<Report, 'findings'>>[];
  readonly scrapes: readonly Sample<Scrape>[];
}

/** An older sample is from a sidecar that has stopped. A failing write also takes less than this. */
const MAX_AGE_MS = 12_000;

export function observeCause(
  fault: StagedFault,
  members: readonly ObservedMember[],
  endMs: number,
  codeBySentence: Readonly<Record<string, string>>,
): CauseObservation {
  const listRecent = <Value>(samples: readonly Sample<Value>[], untilMs = endMs): Value[] =>
    samples
      .filter(({ atMs }) => atMs < untilMs && atMs >= endMs - MAX_AGE_MS)
      .map(({ value }) => value);
  // A later write can commit because the fault has been repaired.
  const failing = members.filter(({ writes }) =>
    listRecent(writes, endMs - WRITE_TIMEOUT_MS).every((one) => one === false),
  );
  const partial = failing.length > 0 ? 'some' : 'none';
  const reports = members.flatMap((member) => listRecent(member.reports).slice(-1));
  const scrapes = members.flatMap((member) => listRecent(member.scrapes).slice(-1));
  return {
    ...fault,
    failingWrites: failing.length === members.length ? 'all' : partial,
    findings: reports.map(({ findings }) => groupFindingsByCause(findings).first?.code ?? null),
    page: readSentence(scrapes, codeBySentence),
  };
}

/** A page starts with the greatest `quorum_probe_outage_cause` of the ensemble. */
function readSentence(
  scrapes: readonly Scrape[],
  codeBySentence: Readonly<Record<string, string>>,
): Sentence | null {
  const text = scrapes.map((scrape) => (scrape.state === 'up' ? scrape.body : '')).join('\n');
  const series = [...text.matchAll(/^quorum_probe_outage_cause\{(.*)\} (\S+)$/gm)].map(
    ([, labels = '', value]) => ({
      cause: /\bcause="(.*?)"/.exec(labels)?.[1] ?? '',
      member: /\bmember="(.*?)"/.exec(labels)?.[1] ?? '',
      rank: Number(value),
    }),
  );
  const [first] = series.filter(({ rank }) => rank > 0).sort((a, b) => b.rank - a.rank);
  if (first === undefined) return null;
  const same = series.filter(({ cause, rank }) => cause === first.cause && rank > 0);
  return {
    code: codeBySentence[first.cause] ?? first.cause,
    members: [...new Set(same.flatMap(({ member }) => member || []))].sort(),
  };
}
