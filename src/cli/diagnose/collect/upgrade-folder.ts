/**
 * Converts the index of a folder that any release has saved to the present format. No other code of
 * `diagnose` knows an earlier format. A folder does not name its release, so each step recognizes the
 * data that it applies to.
 */

import * as z from 'zod';
import { upgradeRefusal, upgradeSignature } from '../../../agent/config/upgrade-profile.ts';
import { explainUnreachableSidecars } from '../../../agent/report/findings/peer-sidecars.ts';
import { printableTextSchema } from '../../../common/model/evidence-schema.ts';
import type { Profile } from '../../../common/model/profile.ts';
import { serverStatusSchema } from '../../../common/model/server-status-schema.ts';
import type { Immutable } from '../../../common/model/vocabulary.ts';
import { joinWithAnd } from '../../../common/util/pure/lists.ts';
import { formatStatefulSetTarget, quoteShellArgument } from '../../../common/util/pure/shell.ts';
import { ROLLING_UPDATE } from '../../kubectl/stateful-set.ts';
import { createLogScanner } from '../logs/scanner.ts';
import type { ChangeHistory } from './change-history.ts';
import { deriveChangeHistory } from './changes.ts';
import {
  type ContainerState,
  defineSavedPods,
  type KubernetesResourceProblem,
  type SavedEnsembleData,
  savedEnsembleDataSchema,
  savedPodSchema,
} from './collection.ts';
import { resolveProfile } from './detect-profile.ts';
import { isPermissionError } from './login-advice.ts';
import { EMPTY_POD_DETAILS, isKnownSidecar } from './pod-details.ts';

/** Release 0.4.0 saved `failover.command`, and release 0.6.0 saved `blocksWrites`. */
const anyStatusSchema = serverStatusSchema
  .extend({
    blocksWrites: z.boolean().optional(),
    failover: serverStatusSchema.shape.failover
      .unwrap()
      .extend({ command: printableTextSchema.optional() })
      .transform(({ command: _, ...failover }) => failover)
      .optional(),
  })
  .transform((status) => upgradeRefusal(status));

const anyPodSchema = savedPodSchema.extend({
  details: savedPodSchema.shape.details.nullable().default(null),
  server: savedPodSchema.shape.server
    .unwrap()
    .unwrap()
    .extend({ status: anyStatusSchema })
    .nullable()
    .default(null),
});

/** Accepts the `collection.json` of every release. */
export const anyFolderSchema = savedEnsembleDataSchema.extend({
  pods: defineSavedPods(anyPodSchema),
});
export type AnyFolder = Immutable<z.infer<typeof anyFolderSchema>>;

type AnyPod = AnyFolder['pods'][number];
type SavedPod = SavedEnsembleData['pods'][number];
type LogResult = NonNullable<SavedPod['log']>;

/** Throws a UsageError if neither the folder nor `givenProfile` says which system the pods run. */
export function upgradeFolder(folder: AnyFolder, givenProfile: Profile | null): SavedEnsembleData {
  const profile = resolveProfile(folder.profile, { profile: givenProfile, ports: null });
  const changes = addResumeCommand(folder.changes ?? deriveChangeHistory(folder), folder.namespace);
  const pods = folder.pods.map((pod) => {
    const { log, dataLog, exitLog } = pod;
    return {
      ...addRestartTimes(addDetails(pod), changes),
      log: log && upgradeLog(log, profile),
      ...(dataLog && { dataLog: upgradeLog(dataLog, profile) }),
      ...(exitLog && { exitLog: upgradeLog(exitLog, profile) }),
    };
  });
  return {
    ...folder,
    changes,
    pods: pods.map((pod) => markUnreadLog(addRejectedSecret(addOutageReason(pod)), folder.gaps)),
    surroundings: [
      ...folder.surroundings.filter((problem) => !isMistakenWarning(problem, folder)),
      ...suspectUnreachableSidecars(folder),
    ],
  };
}

/** The first folders have only the failing containers, in strings such as `server: CrashLoopBackOff`. */
function addDetails(pod: AnyPod): SavedPod {
  if (pod.details !== null) return { ...pod, details: pod.details };
  const containers = pod.facts.troubles.map((entry): ContainerState => {
    const [name = '', reason = ''] = entry.split(': ');
    return {
      name,
      role: isKnownSidecar(name) ? 'sidecar' : 'server',
      isRunning: false,
      isReady: false,
      reason,
      message: '',
      lastExit: null,
      memoryLimit: null,
    };
  });
  // If only sidecars have failed, the server was running, whatever the failed reads say.
  const isServerRunning =
    containers.length > 0 && containers.every(({ role }) => role !== 'server');
  const correct = (read: SavedPod['reads'][number]): typeof read =>
    isServerRunning && read.kind === 'failed' && read.why === 'not-running'
      ? { ...read, why: 'unreadable' }
      : read;
  return {
    ...pod,
    details: { ...EMPTY_POD_DETAILS, containers, areEventsUnread: true },
    reads: [correct(pod.reads[0]), correct(pod.reads[1])],
  };
}

/** A folder without `runs` has only the sum of a pod's restarts, and the ages only in its `changes`. */
function addRestartTimes(pod: SavedPod, changes: ChangeHistory): SavedPod {
  const { facts, details } = pod;
  const ages = changes.pods.find(({ name }) => name === facts.name);
  const exited = details.containers.filter(({ role, lastExit }) => role !== 'init' && lastExit);
  const containers = details.containers.map((container) => {
    if (container.runs || !container.isRunning || !exited.includes(container)) return container;
    const runs = {
      restarts: Math.floor(facts.restarts / exited.length),
      uptimeMs: container.role === 'server' ? (ages?.serverAgeMs ?? null) : null,
      lastRunMs: null,
      // A probe cannot be ruled out as the cause of the restarts.
      hasProbe: true,
    };
    return { ...container, runs };
  });
  const ageMs = details.ageMs ?? ages?.ageMs ?? null;
  return { ...pod, details: { ...details, containers, ...(ageMs !== null && { ageMs }) } };
}

/** A folder without `resumeCommand` lacks the StatefulSet's own strategy, so the default stands for it. */
function addResumeCommand(changes: ChangeHistory, namespace: string | null): ChangeHistory {
  const { set } = changes;
  if (set === null || set.pauseCommand === null || set.resumeCommand !== undefined) return changes;
  const patch = quoteShellArgument(JSON.stringify({ spec: { updateStrategy: ROLLING_UPDATE } }));
  const resumeCommand = `kubectl patch ${formatStatefulSetTarget({ name: set.name, namespace })} --type=merge -p ${patch}`;
  return { ...changes, set: { ...set, resumeCommand } };
}

/**
 * Replaces a saved signature with the current one, because its advice may have
 * been corrected since. The lines of a symptom are matched again, because its code may have changed too.
 */
function upgradeLog(log: LogResult, { logs }: Profile): LogResult {
  if (log.match === null) return log;
  const { lines } = log.match;
  const saved = upgradeSignature(log.match.signature);
  if (!saved.symptom) {
    // A later release can append alternatives to a pattern.
    const current = logs?.signatures.find(
      ({ code, pattern, title }) =>
        code === saved.code &&
        (`${pattern}|`.startsWith(`${saved.pattern}|`) || title === saved.title),
    );
    return { ...log, match: { lines, signature: current ?? saved } };
  }
  const signatures = logs?.signatures.filter(({ symptom }) => symptom) ?? [];
  if (
    signatures.some(({ pattern, remedy }) => pattern === saved.pattern && remedy === saved.remedy)
  )
    return { ...log, match: { lines, signature: saved } };
  const scanner = createLogScanner({ signatures });
  for (const line of lines) scanner.push(line);
  return { ...log, match: { lines, signature: scanner.getResult().match?.signature ?? saved } };
}

/** Releases before 0.12.0 named the Secret only in the reason for the missing status. */
function addRejectedSecret(pod: SavedPod): SavedPod {
  const reason = pod.statusGap?.isLoginRejected ? pod.statusGap.reason : '';
  const [, denial = '', rejectedSecret] =
    /^(.*); the server rejected the pods' login \(.*?the password from key \S+ of Secret ([a-z0-9.-]+)/.exec(
      reason,
    ) ?? [];
  return rejectedSecret === undefined || isPermissionError(denial)
    ? pod
    : { ...pod, rejectedSecret };
}

/** Releases before 0.12.0 recorded an unread log only among the gaps. */
function markUnreadLog(pod: SavedPod, gaps: readonly string[]): SavedPod {
  const isUnread = gaps.some(
    (gap) =>
      gap.startsWith(`${pod.facts.name}: `) &&
      /^\S+ the (?:previous )?log (?:of container \S+ )?cannot be read: /.test(gap),
  );
  return isUnread ? { ...pod, details: { ...pod.details, isLogUnread: true } } : pod;
}

/** The folders of releases before 0.8.0 have no reason for an outage, so the refusal of a primary stands for it. */
function addOutageReason(pod: SavedPod): SavedPod {
  const { sidecarState, report, sidecarFindings = [] } = pod;
  if (sidecarState !== undefined || report?.dataServer?.role !== 'primary') return pod;
  const codes = sidecarFindings.map(({ code }) => code);
  if (codes.includes('server-rejects-work'))
    return { ...pod, sidecarState: { writesBlockedBy: 'writes-refused' } };
  return codes.includes('server-rejects-connections')
    ? { ...pod, sidecarState: { writesBlockedBy: 'connections-refused' } }
    : pod;
}

/**
 * A sidecar without `peerSidecars` did not report the results of its requests. Behind a mesh proxy, it
 * would have known that a peer is reachable if the peer's sidecar had answered.
 */
function suspectUnreachableSidecars({ pods }: AnyFolder): KubernetesResourceProblem[] {
  const running = pods.filter(({ report }) => report?.inQuorum);
  const addresses = running.flatMap(({ facts }) => facts.addresses);
  const affected = running.filter(
    ({ report }) =>
      report?.mesh === 'istio-sidecar' &&
      report.peerSidecars === undefined &&
      report.peers.entries.some(
        (peer) => peer.reach === 'unknown' && peer.addresses.some((one) => addresses.includes(one)),
      ),
  );
  if (affected.length < 2) return [];
  const names = affected.map(({ facts }) => facts.name);
  const sidecars = `quorum-probe sidecars of ${joinWithAnd(names)}`;
  return [
    {
      code: 'peer-sidecars-unreachable',
      severity: 'info',
      headline: `the ${sidecars} get no reports from their peers`,
      summary: `The ${sidecars} have no reports from their peers. If they run with --ask peers, their port is probably blocked.`,
      evidence: names.map((name) => `${name}: the sidecar has no report from a running sidecar`),
      ...explainUnreachableSidecars('istio-sidecar'),
    },
  ];
}

/** Some releases saved this warning also for port numbers and for pods outside the target. */
function isMistakenWarning(
  { code, evidence }: KubernetesResourceProblem,
  { clientServices, pods }: AnyFolder,
): boolean {
  if (code !== 'names-of-no-pod' || evidence.length === 0) return false;
  const otherPods = clientServices
    .flatMap(({ endpoints }) => endpoints.flatMap(({ pod }) => pod ?? []))
    .filter((pod) => !pods.some(({ facts }) => facts.name === pod));
  // A release that writes "has no endpoint" has already looked for the pod in the headless Service.
  if (evidence.some((row) => row.includes(' has no endpoint '))) return false;
  return evidence.every(
    (row) => /: \d+: /.test(row) || otherPods.some((pod) => row.includes(` ${pod}.`)),
  );
}
