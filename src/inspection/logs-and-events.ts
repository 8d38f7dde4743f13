import type { Kubectl } from '../kubernetes/kubectl.ts';
import type { Profile } from '../model/profile.ts';
import { isPodFailureEvent } from './analyze/event-causes.ts';
import type { EnsembleDiagnosis } from './analyze/schema.ts';
import type { CollectedEnsembleData, CollectedPod } from './collect/collection.ts';
import { readCpuThrottling } from './collect/cpu-throttling.ts';
import { collectOrReportGap } from './collect/gaps.ts';
import type { KubeletRequests } from './collect/kubelet-requests.ts';
import type { EnsembleKubernetesObjects } from './collect/locate.ts';
import { EMPTY_POD_DETAILS } from './collect/pod-details.ts';
import { readPodEvents } from './collect/pod-events.ts';
import { scanServerLog } from './collect/server-log.ts';

const MAX_EVENTS = 8;

interface FirstDiagnosis {
  readonly located: EnsembleKubernetesObjects;
  readonly collection: CollectedEnsembleData;
  readonly diagnosis: EnsembleDiagnosis;
}

/**
 * Adds the events, known log errors and CPU throttling of the members that are not known to be in the
 * quorum. An unready member of the quorum gets only its events. If a log or the events cannot be read,
 * the error is added to the list of missing data (`gaps`).
 */
export async function addLogsAndEvents(
  kubectl: Kubectl,
  kubelets: KubeletRequests,
  { located, collection, diagnosis }: FirstDiagnosis,
  profile: Profile,
): Promise<CollectedEnsembleData> {
  const gaps = new Set<string>();
  const reportGap = (message: string) => gaps.add(message);
  const pods = await Promise.all(
    collection.pods.map(async (collected): Promise<CollectedPod> => {
      const { name, ready } = collected.facts;
      const report = diagnosis.members.find((member) => member.name === name)?.report;
      const isSuspect = report?.inQuorum !== true || report.verdict === 'broken';
      if (!isSuspect && ready !== false) return collected;
      const details = collected.details ?? EMPTY_POD_DETAILS;
      const pod = located.pods.find(({ metadata }) => metadata.name === name);
      const inPod = pod === undefined ? kubectl : kubelets.getClient(pod);
      const [allEvents, log, cpu] = await Promise.all([
        collectOrReportGap(reportGap, `${name}: the events`, [], () =>
          readPodEvents({ kubectl, gaps }, located, name),
        ),
        collectOrReportGap(reportGap, `${name}: the server's log`, null, () =>
          isSuspect ? scanServerLog({ kubectl: inPod, gaps }, name, details, profile) : null,
        ),
        collectOrReportGap(reportGap, `${name}: the CPU throttling`, null, () =>
          isSuspect ? readCpuThrottling(inPod, pod, profile.name) : null,
        ),
      ]);
      const events = [
        ...details.events,
        ...allEvents.filter(isPodFailureEvent).slice(0, MAX_EVENTS),
      ];
      return { ...collected, details: { ...details, events, ...(cpu && { cpu }) }, log };
    }),
  );
  return { ...collection, pods, gaps: [...new Set([...collection.gaps, ...[...gaps].sort()])] };
}
