import type { Finding } from '../../../../src/common/model/report.ts';
import type { Fabric, NetworkFault, Pod } from './fabric.ts';
import type { Watch } from './watch.ts';

/**
 * Pairs of pod indexes. Packets from the first to the second pod are dropped, and with `both` also
 * the reverse.
 */
export interface Partition {
  readonly pairs: readonly (readonly [number, number])[];
  readonly both: boolean;
}

/** Each pair of different members. */
export function listPairs(members: readonly number[]): (readonly [number, number])[] {
  return members.flatMap((a, at) => members.slice(at + 1).map((b) => [a, b] as const));
}

/** Pairs each member of one group with each member of the other. */
export function listPairsAcross(
  some: readonly number[],
  others: readonly number[],
): (readonly [number, number])[] {
  return some.flatMap((a) => others.map((b) => [a, b] as const));
}

export function applyPartition(fabric: Fabric, { pairs, both }: Partition): Promise<NetworkFault> {
  const pod = (index: number): Pod => {
    const found = fabric.pods[index];
    if (found === undefined) throw new Error(`no pod ${index}`);
    return found;
  };
  return fabric.partition(
    pairs.flatMap(([a, b]) => [
      [pod(a), pod(b)] as const,
      ...(both ? [[pod(b), pod(a)] as const] : []),
    ]),
  );
}

/** The first time that one member raised the finding with this severity, certainty and summary. */
export interface Raised {
  readonly pod: number;
  readonly seconds: number;
  readonly severity: Finding['severity'];
  readonly certainty: Finding['certainty'];
  readonly summary: string;
  readonly evidence: readonly string[];
}

/** Records each distinct `partial-partition` finding from now on. */
export function trackPartitionFindings(watch: Watch): {
  readonly raised: readonly Raised[];
  stop(): void;
} {
  const from = Date.now();
  const raised: Raised[] = [];
  const stop = watch.subscribe((sample) => {
    if (sample.kind !== 'report') return;
    const { pod } = sample;
    const finding = sample.report.findings.find(({ code }) => code === 'partial-partition');
    if (finding === undefined) return;
    const { severity, certainty, summary, evidence } = finding;
    const isKnown = raised.some(
      (one) =>
        one.pod === pod &&
        one.severity === severity &&
        one.certainty === certainty &&
        one.summary === summary,
    );
    if (isKnown) return;
    raised.push({
      pod,
      seconds: (sample.at - from) / 1000,
      severity,
      certainty,
      summary,
      evidence,
    });
  });
  return { raised, stop };
}

/** Formats the recorded findings for the test log. */
export function formatRaised(raised: readonly Raised[]): string {
  const lines = raised.map(
    ({ pod, seconds, severity, certainty, summary }) =>
      `  zk-${pod} after ${seconds.toFixed(1)} s: ${severity}, ${certainty}: ${summary}`,
  );
  return lines.length === 0 ? '  nothing raised' : lines.join('\n');
}
