/** Collects the evidence that explains why a member fails, after a first analysis has found that it does. */

import { getStopRequirements } from '../../agent/evidence/server/stop-requirements.ts';
import type { Profile } from '../../common/model/profile.ts';
import type { Kubectl } from '../kubectl/kubectl.ts';
import type { PodObject } from '../kubectl/objects.ts';
import { isDnsError, isNewPod } from './analyze/causes/dns-causes.ts';
import { isPodFailureEvent } from './analyze/causes/event-causes.ts';
import {
  findBlockingContainer,
  findFailedDataServer,
  type RestartLoop,
} from './analyze/containers.ts';
import { getAgeMs } from './collect/changes.ts';
import type {
  CollectedEnsembleData,
  CollectedPod,
  PodFailureDetails,
} from './collect/collection.ts';
import { readContainerLogTail } from './collect/container-log.ts';
import { readCpuThrottling } from './collect/cpu-throttling.ts';
import { collectOrReportGap } from './collect/gaps.ts';
import type { KubeletRequests } from './collect/kubelet-requests.ts';
import type { EnsembleKubernetesObjects } from './collect/locate.ts';
import { findDataContainer } from './collect/pod-details.ts';
import { type PodEvent, readPodEvents } from './collect/pod-events.ts';
import {
  checkClusterDns,
  describeOwnDnsSettings,
  type ResolverState,
  testResolver,
} from './collect/resolver.ts';
import { scanPreviousLog, scanServerLog } from './collect/server-log.ts';

/** The limit applies separately to the events that name a cause and to the other warnings. */
const MAX_EVENTS = 8;

interface FirstDiagnosis {
  readonly located: EnsembleKubernetesObjects;
  readonly collection: CollectedEnsembleData;
  readonly failingMembers: readonly string[];
  readonly restartLoops: ReadonlyMap<string, RestartLoop>;
}

/**
 * Adds the events, logs, CPU throttling and DNS checks of the failing members. An unready member that
 * works gets only its events and the log of a failing sidecar, and one that keeps restarting gets its
 * events and the log of its previous run. If a log or the events cannot be read, the error is added to the list of missing data (`gaps`).
 */
export async function addLogsAndEvents(
  kubectl: Kubectl,
  kubelets: KubeletRequests,
  { located, collection, failingMembers, restartLoops }: FirstDiagnosis,
  profile: Profile,
): Promise<CollectedEnsembleData> {
  const gaps = new Set<string>();
  const unread = new Set<string>();
  const newPods = new Set(
    located.pods
      .filter(({ metadata }) => isNewPod(getAgeMs(collection.at, metadata.creationTimestamp)))
      .map(({ metadata }) => metadata.name),
  );
  let hasClusterDns: Promise<boolean | null> | undefined;

  async function checkResolver(
    pod: PodObject,
    { containers }: PodFailureDetails,
  ): Promise<ResolverState | null> {
    const { name } = pod.metadata;
    const server = containers.find(({ role, isRunning }) => role === 'server' && isRunning);
    // A pod's own name is in its /etc/hosts, so only a peer's name tests the resolver.
    const peers = collection.pods
      .map(({ facts }) => facts)
      .filter((peer) => peer.name !== name && peer.ready && peer.dnsName);
    const established = peers.find((peer) => !newPods.has(peer.name));
    const dnsName = (established ?? peers[0])?.dnsName;
    hasClusterDns ??= checkClusterDns(kubectl);
    const lookup =
      server && dnsName
        ? (await testResolver(kubelets.getClient(pod), pod, server.name, dnsName)).lookup
        : 'unknown';
    return {
      // A working resolver may not know a new pod's name yet.
      lookup: lookup === 'failed' && established === undefined ? 'unknown' : lookup,
      hasClusterDns: await hasClusterDns,
      ownSettings: describeOwnDnsSettings(pod),
    };
  }

  async function explainPod(collected: CollectedPod): Promise<CollectedPod> {
    const { name, ready } = collected.facts;
    const isFailing = failingMembers.includes(name);
    const loop = restartLoops.get(name);
    if (!isFailing && ready !== false && loop === undefined) return collected;
    const { details } = collected;
    const pod = located.pods.find(({ metadata }) => metadata.name === name);
    const inPod = pod === undefined ? kubectl : kubelets.getClient(pod);
    const blocker = findBlockingContainer(details.containers);
    const attempt = <T>(source: string, unknown: T, collect: () => T | Promise<T>): Promise<T> =>
      collectOrReportGap((message) => gaps.add(message), `${name}: ${source}`, unknown, collect);
    const [events, log, exitLog, logTail, cpu] = await Promise.all([
      attempt('the events', [], () => readPodEvents({ kubectl, gaps }, located, name)),
      attempt("the server's log", null, () =>
        isFailing
          ? scanServerLog(
              { kubectl: inPod, gaps, unread },
              name,
              details.containers.find(({ role }) => role === 'server'),
              profile,
              // An error after which the member became healthy does not explain its failure.
              collected.sidecarState?.lastHealthyFrom,
            )
          : null,
      ),
      attempt('the previous log', null, () =>
        loop
          ? scanPreviousLog({ kubectl: inPod, gaps, unread }, name, loop.container.name, profile)
          : null,
      ),
      attempt("a container's log", [], () =>
        blocker ? readContainerLogTail({ kubectl: inPod, gaps, unread }, name, blocker) : [],
      ),
      attempt('the CPU throttling', null, () =>
        isFailing ? readCpuThrottling(inPod, pod, profile.name) : null,
      ),
    ]);
    const resolver =
      pod && log?.match && isDnsError(log.match.signature)
        ? await attempt<ResolverState | null>('the DNS resolver', null, () =>
            checkResolver(pod, details),
          )
        : null;
    return {
      ...collected,
      details: {
        ...details,
        containers: details.containers.map((one) =>
          one === blocker && logTail.length > 0 ? { ...one, logTail } : one,
        ),
        events: [...details.events, ...selectEvents(events)],
        ...(cpu && { cpu }),
        ...(resolver && { resolver }),
      },
      log,
      ...(exitLog && { exitLog }),
    };
  }

  async function explainDataServer(collected: CollectedPod): Promise<CollectedPod> {
    const { facts, details, server } = collected;
    const { role, problem } = server?.status.replication ?? {};
    const pod = located.pods.find(({ metadata }) => metadata.name === facts.name);
    const isFailing = (role === 'replica' && problem) || findFailedDataServer(details.containers);
    if (getStopRequirements(profile).dataCheck !== 'data-server' || !isFailing || !pod)
      return collected;
    const container = details.containers.find(
      ({ name }) => name === findDataContainer(pod, profile)?.name,
    );
    const dataLog = await scanServerLog(
      { kubectl: kubelets.getClient(pod), gaps, unread },
      facts.name,
      container,
      profile,
    );
    return { ...collected, ...(dataLog && { dataLog }) };
  }

  const pods = await Promise.all(
    collection.pods.map((pod) => explainPod(pod).then(explainDataServer)),
  );
  const markUnreadLog = (pod: CollectedPod): CollectedPod =>
    unread.has(pod.facts.name) ? { ...pod, details: { ...pod.details, isLogUnread: true } } : pod;
  return {
    ...collection,
    pods: pods.map(markUnreadLog),
    gaps: [...new Set([...collection.gaps, ...[...gaps].sort()])],
  };
}

function selectEvents(events: readonly PodEvent[]): PodFailureDetails['events'] {
  const known = events.filter(isPodFailureEvent).slice(0, MAX_EVENTS);
  const others = events
    .filter((event) => event.isWarning && !isPodFailureEvent(event))
    .slice(0, MAX_EVENTS);
  return events
    .filter((event) => known.includes(event) || others.includes(event))
    .map(({ reason, message }) => ({ reason, message }));
}
