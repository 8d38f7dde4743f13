import { randomNumbers } from '../../../support/random.ts';
import type { Controller, Pod, StatefulSet } from './controller.ts';
import { createEnsemble } from './ensemble.ts';
import {
  canVote,
  countMajority,
  createMember,
  getPodName,
  isDeleted,
  type Member,
} from './member.ts';
import { createNameServer, type NameServer } from './names.ts';
import { createProbe, type Probe } from './probe.ts';

/** How a StatefulSet is gated. */
export interface Gate {
  readonly podManagementPolicy: 'OrderedReady' | 'Parallel';
  readonly isOnDelete?: true;
  readonly minReadySeconds: number;
  readonly periodSeconds: number;
  readonly failureThreshold: number;
  /** The time that the probes need to detect a network partition. */
  readonly detectionMs: number;
}

/** The result of one simulation run. */
export interface Outcome {
  /** Deletions that lost the quorum although the probes could know that the member was needed. */
  readonly avoidableLosses: number;
  /**
   * Deletions that lost the quorum because another member had failed too recently to be detected.
   */
  readonly undetectableLosses: number;
  /** Whether there was no quorum at the end. */
  readonly deadlocked: boolean;
  readonly longestGapMs: number;
  readonly log: readonly string[];
}

/** The operations and faults that a scenario can apply. */
export interface World {
  readonly members: readonly Member[];
  readonly dns: NameServer;
  readonly random: () => number;
  /** Starts a rollout. If `misconfigured` is true, servers with the new template cannot join. */
  restart(misconfigured?: boolean): void;
  /** Changes `replicas` as `kubectl scale` does. The servers keep their voter list. */
  scale(replicas: number): void;
  remove(member: Member): void;
  /** Evicts a pod under a PodDisruptionBudget with `maxUnavailable: 1`. */
  evict(member: Member): void;
  isolate(member: Member): void;
  hang(member: Member): void;
  repair(member: Member): void;
}

export interface Event {
  readonly atMs: number;
  readonly apply: (world: World) => void;
}

const STEP_MS = 250;
const END_MS = 1_000_000;
/** The start time is arbitrary, because the controller only compares times. */
const EPOCH_MS = Date.UTC(2026, 0, 1);

const at = (nowMs: number): string => new Date(EPOCH_MS + nowMs).toISOString();

export interface Simulation {
  readonly seed: number;
  readonly size: number;
  readonly gate: Gate;
  readonly events: (world: World) => readonly Event[];
}

/** Simulates 1,000 seconds. The same seed always gives the same result. */
export async function simulate(
  { seed, size, gate, events }: Simulation,
  controller: Controller,
): Promise<Outcome> {
  const random = randomNumbers(seed);
  const between = ([from, to]: readonly [number, number]): number =>
    Math.round((from + random() * (to - from)) / STEP_MS) * STEP_MS;
  const members = Array.from({ length: size }, (_, ordinal) => createMember(ordinal));
  const majority = countMajority(members);
  const dns = createNameServer([0, 5000, 30_000][Math.floor(random() * 3)] ?? 0);
  const ensemble = createEnsemble(members, between);
  const kubelets = new Map<Member, Kubelet>();
  const log: string[] = [];
  let nowMs = 0;
  let set = createStatefulSet(`run-${seed}`, size, gate);
  let changed = true;
  const wakesMs = new Set<number>();
  const record = (text: string): void => {
    log.push(`${(nowMs / 1000).toFixed(2).padStart(7)} ${text}`);
  };
  let avoidableLosses = 0;
  let undetectableLosses = 0;
  let lastQuorumMs = 0;
  let longestGapMs = 0;

  const change = (member: Member, pod: Pod | null): void => {
    member.pod = pod;
    changed = true;
  };
  const create = (pod: Pod): void => {
    const member = members[Number(pod.metadata.name.split('-').at(-1))];
    if (member === undefined) throw new Error(`no member is called ${pod.metadata.name}`);
    record(`${getPodName(member)} is created`);
    change(member, { ...pod, status: { phase: 'Pending' } });
    member.addressAtMs = nowMs + between([1000, 3000]);
    member.serverAtMs = member.addressAtMs + between([1000, 8000]);
    member.misconfigured = pod.metadata.annotations?.['misconfigured'] === 'true';
    if (member.fault?.kind === 'hung') member.fault = null;
    const probe = createProbe(member, members, dns, gate);
    kubelets.set(member, { probe, phaseMs: between([0, 3000]), failures: 0 });
  };
  const terminate = (member: Member, seconds: readonly [number, number]): void => {
    const { pod } = member;
    if (pod === null || isDeleted(member)) return;
    change(member, { ...pod, metadata: { ...pod.metadata, deletionTimestamp: at(nowMs) } });
    member.goneAtMs = nowMs + between(seconds);
  };
  /** Deletes a pod for the controller or a drain, and records whether the quorum needed it. */
  const disrupt = (member: Member): void => {
    const able = members.filter((each) => canVote(each, nowMs));
    const left = able.filter((each) => each !== member).length;
    const seesMs =
      gate.detectionMs + gate.failureThreshold * gate.periodSeconds * 1000 + 2 * STEP_MS;
    const unseen = members.filter(
      ({ fault }) => fault !== null && nowMs - fault.sinceMs <= seesMs,
    ).length;
    // Deleting a working member during an outage counts as a loss, because it prolongs the outage.
    const isFaulty = members.some(({ fault }) => fault !== null);
    const losesQuorum =
      left < majority && (able.length >= majority || (isFaulty && able.includes(member)));
    if (losesQuorum && left + unseen >= majority) undetectableLosses += 1;
    else if (losesQuorum) avoidableLosses += 1;
    record(`${getPodName(member)} is deleted${losesQuorum ? ', WHICH LOSES THE QUORUM' : ''}`);
    terminate(member, [1000, 12_000]);
  };
  const world: World = {
    members,
    dns,
    random,
    restart(misconfigured = false) {
      record(`rollout${misconfigured ? ' to a template that cannot join' : ''}`);
      const annotations = { restartedAt: at(nowMs), misconfigured: String(misconfigured) };
      set = withAnnotations(set, annotations);
      changed = true;
    },
    scale(replicas) {
      record(`scaled to ${replicas}`);
      set = { ...set, spec: { ...set.spec, replicas } };
      changed = true;
    },
    remove(member) {
      record(`${getPodName(member)} is deleted by hand`);
      terminate(member, [500, 10_000]);
    },
    evict(member) {
      if (members.every((each) => !isDeleted(each) && isReady(each.pod))) disrupt(member);
    },
    isolate(member) {
      record(`${getPodName(member)} is partitioned`);
      member.fault = { kind: 'partitioned', sinceMs: nowMs };
    },
    hang(member) {
      record(`the server of ${getPodName(member)} hangs`);
      member.fault = { kind: 'hung', sinceMs: nowMs };
    },
    repair(member) {
      record(`${getPodName(member)} is repaired`);
      member.fault = null;
    },
  };

  const ahead = [...events(world)].sort((a, b) => a.atMs - b.atMs);
  const beginsMs = ahead[0]?.atMs ?? 0;
  for (; nowMs < END_MS; nowMs += STEP_MS) {
    while (ahead[0] !== undefined && ahead[0].atMs <= nowMs) ahead.shift()?.apply(world);
    if (ensemble.advance(nowMs)) lastQuorumMs = nowMs;
    else if (nowMs >= beginsMs) longestGapMs = Math.max(longestGapMs, nowMs - lastQuorumMs);
    for (const [member, kubelet] of kubelets) syncPod(member, kubelet);
    if (changed || wakesMs.delete(nowMs)) await reconcile();
  }
  const deadlocked = nowMs - lastQuorumMs > 30_000;
  return { avoidableLosses, undetectableLosses, deadlocked, longestGapMs, log };

  /** Simulates the kubelet, which starts the pod, runs its readiness probe and stops it. */
  function syncPod(member: Member, kubelet: Kubelet): void {
    const { pod } = member;
    if (pod === null) return;
    if (isDeleted(member)) {
      if (nowMs >= member.goneAtMs) change(member, null);
      return;
    }
    if (nowMs < member.addressAtMs) return;
    if (pod.status.phase === 'Pending') change(member, { ...pod, status: { phase: 'Running' } });
    if ((nowMs + kubelet.phaseMs) % (gate.periodSeconds * 1000) !== 0) return;
    const was = isReady(pod);
    if (kubelet.probe.isReady(nowMs)) kubelet.failures = 0;
    else kubelet.failures += 1;
    const is = kubelet.failures === 0 || (was && kubelet.failures < gate.failureThreshold);
    if (is === was) return;
    record(
      `${getPodName(member)} is ${is ? 'ready' : 'not ready'}, ${member.inQuorum ? 'in' : 'without'} a quorum`,
    );
    const status = is ? 'True' : 'False';
    const ready = { type: 'Ready', status, lastTransitionTime: at(nowMs) } as const;
    change(member, { ...pod, status: { phase: 'Running', conditions: [ready] } });
    wakesMs.add(nowMs + gate.minReadySeconds * 1000 + STEP_MS);
  }

  async function reconcile(): Promise<void> {
    changed = false;
    const pods = members.flatMap(({ pod }) => (pod === null ? [] : [pod]));
    const { status, created, deleted } = await controller.reconcile({ now: at(nowMs), set, pods });
    set = { ...set, status };
    for (const pod of created ?? []) create(pod);
    for (const member of members) if (deleted?.includes(getPodName(member))) disrupt(member);
  }
}

interface Kubelet {
  readonly probe: Probe;
  /** Kubelets do not ask all probes at the same moment. */
  readonly phaseMs: number;
  /** How often in a row the probe has failed. */
  failures: number;
}

function isReady(pod: Pod | null): boolean {
  return pod?.status.conditions?.some(({ status }) => status === 'True') ?? false;
}

function createStatefulSet(namespace: string, replicas: number, gate: Gate): StatefulSet {
  const labels = { app: 'zookeeper' };
  const { podManagementPolicy, minReadySeconds } = gate;
  const metadata = { name: 'zookeeper', namespace, uid: namespace, generation: 1 };
  const spec = {
    replicas,
    podManagementPolicy,
    minReadySeconds,
    serviceName: 'zookeeper',
    selector: { matchLabels: labels },
    revisionHistoryLimit: 10,
    updateStrategy: gate.isOnDelete
      ? { type: 'OnDelete' }
      : { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
    template: {
      metadata: { labels },
      spec: { containers: [{ name: 'zookeeper', image: 'zookeeper' }] },
    },
  };
  return { metadata, spec, status: {} };
}

function withAnnotations(
  { metadata, spec, status }: StatefulSet,
  annotations: object,
): StatefulSet {
  const template = { ...spec.template, metadata: { ...spec.template.metadata, annotations } };
  return {
    metadata: { ...metadata, generation: metadata.generation + 1 },
    spec: { ...spec, template },
    status,
  };
}
