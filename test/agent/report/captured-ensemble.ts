import { summarizeEnsembleHealth } from '../../../src/agent/quorum/ensemble/summary.ts';
import {
  buildEnsembleView,
  type EnsembleViewInput,
  toMemberReport,
} from '../../../src/agent/quorum/ensemble/view.ts';
import {
  buildEnsembleStatusDocument,
  type EnsembleStatusDocument,
  type EnsembleTopology,
} from '../../../src/common/model/ensemble.ts';
import type { PeerResponse } from '../../../src/common/model/evidence.ts';
import type { Report } from '../../../src/common/model/report.ts';
import { zookeeper } from '../../../src/systems/zookeeper/profile.ts';
import { CAPTURES } from '../../support/captures.ts';
import { scanCapture } from '../quorum/scans.ts';

/** Addresses of the captured pods, by their number. */
export const PODS = ['10.96.8.10', '10.96.6.11', '10.96.7.10'] as const;

/** Builds the three pods' reports from a recording, which is named as `scenario/moment`. */
export function capturedReports(moment: string): Promise<Report[]> {
  return Promise.all(
    PODS.map((address, pod) => scanCapture(`${CAPTURES}/zookeeper/${moment}/${pod}`, address)),
  );
}

export function answered(report: Report): PeerResponse {
  return { kind: 'answered', rttMs: 1.5, report: toMemberReport(report) };
}

/** Builds the input for a cluster-wide evaluation. The first report is the local member's. */
export function buildEvidence([own, ...peers]: readonly Report[]): EnsembleViewInput {
  if (own === undefined) throw new Error('a report of its own is needed');
  return {
    own,
    answers: new Map(peers.map((report) => [report.member.addresses[0] ?? '', answered(report)])),
    profile: zookeeper,
    observers: new Set(),
  };
}

/** Builds the cluster-wide status document, without any history from earlier scans. */
export function buildDocument(evidence: EnsembleViewInput): EnsembleStatusDocument {
  const view = buildEnsembleView(evidence);
  const { ensemble } = summarizeEnsembleHealth(view, zookeeper.quorum, evidence.own);
  return buildEnsembleStatusDocument({ ensemble }, view);
}

export async function capturedDocument(moment: string): Promise<EnsembleStatusDocument> {
  return buildDocument(buildEvidence(await capturedReports(moment)));
}

export async function capturedView(moment: string): Promise<EnsembleTopology> {
  return buildEnsembleView(buildEvidence(await capturedReports(moment)));
}
