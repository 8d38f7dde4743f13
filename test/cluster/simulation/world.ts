import { randomNumbers } from '../../support/random.ts';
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
  readonly minReadySeconds: number;
  readonly periodSeconds: number;
  readonly failureThreshold: number;
  /** How long after a cut the probes on both sides of it see it. */
  readonly detectionMs: number;
}

/** What a run showed. */
export interface Outcome {
  /** Quorums that a deletion took although the others could see that the member was needed. */
  readonly avoidableLosses: number;
  /** The same where a member was lost so shortly before that nobody could have seen it. */
  readonly undetectableLosses: number;
  /** Whether there was no quorum at the end. */
  readonly deadlocked: boolean;
  readonly longestGapMs: number;
  readonly log: readonly string[];
}

/** What happens to a set, beside what the controller does. */
export interface World {
  readonly members: readonly Member[];
  readonly dns: NameServer;
  readonly random: () => number;
  /** Begins a roll-out, to a template with which no server joins where `misconfigured`. */
  restart(misconfigured?: boolean): void;
  remove(member: Member): void;
  /** Removes a member's pod as a drain does: a PodDisruptionBudget of one lets it while all are ready. */
  evict(member: Member): void;
  isolate(member: Member): void;
  hang(member: Member): void;
  repair(member: Member): void;
}

export interface Event {
  readonly atMs: number;
  readonly happens: (world: World) => void;
}

const STEP_MS = 250;
const END_MS = 1_000_000;
/** Any time will do: the controller only compares. */
const EPOCH_MS = Date.UTC(2026, 0, 1);

const at = (nowMs: number): string => new Date(EPOCH_MS + nowMs).toISOString();

export interface Simulation {
  readonly seed: number;
  readonly size: number;
  readonly gate: Gate;
  readonly events: (world: World) => readonly Event[];
}

/** Plays a thousand seconds of a set's life. What one seed gives is the same each time. */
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
    const probe = createProbe(member, members, dns, gate.detectionMs);
    kubelets.set(member, { probe, phaseMs: between([0, 3000]), failures: 0 });
  };
  const terminate = (member: Member, seconds: readonly [number, number]): void => {
    const { pod } = member;
    if (pod === null || isDeleted(member)) return;
    change(member, { ...pod, metadata: { ...pod.metadata, deletionTimestamp: at(nowMs) } });
    member.goneAtMs = nowMs + between(seconds);
  };
  /** The controller, or a drain, takes a pod away: was it one that the quorum needed? */
  const disrupt = (member: Member): void => {
    const able = members.filter((each) => canVote(each, nowMs));
    const left = able.filter((each) => each !== member).length;
    const seesMs =
      gate.detectionMs + gate.failureThreshold * gate.periodSeconds * 1000 + 2 * STEP_MS;
    const unseen = members.filter(
      ({ fault }) => fault !== null && nowMs - fault.sinceMs <= seesMs,
    ).length;
    const losesQuorum = able.length >= majority && left < majority;
    if (losesQuorum && left + unseen >= majority) undetectableLosses += 1;
    else if (losesQuorum) avoidableLosses += 1;
    record(`${getPodName(member)} is deleted${losesQuorum ? ', WHICH TAKES THE QUORUM' : ''}`);
    terminate(member, [1000, 12_000]);
  };
  const world: World = {
    ...{ members, dns, random },
    restart(misconfigured = false) {
      record(`roll-out${misconfigured ? ' to a template that cannot join' : ''}`);
      const annotations = { restartedAt: at(nowMs), misconfigured: String(misconfigured) };
      set = withAnnotations(set, annotations);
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
      record(`${getPodName(member)} is cut off`);
      member.fault = { kind: 'cut', sinceMs: nowMs };
    },
    hang(member) {
      record(`the server of ${getPodName(member)} hangs`);
      member.fault = { kind: 'hung', sinceMs: nowMs };
    },
    repair(member) {
      record(`${getPodName(member)} is mended`);
      member.fault = null;
    },
  };

  const ahead = [...events(world)].sort((a, b) => a.atMs - b.atMs);
  const beginsMs = ahead[0]?.atMs ?? 0;
  for (; nowMs < END_MS; nowMs += STEP_MS) {
    while (ahead[0] !== undefined && ahead[0].atMs <= nowMs) ahead.shift()?.happens(world);
    if (ensemble.advance(nowMs)) lastQuorumMs = nowMs;
    else if (nowMs >= beginsMs) longestGapMs = Math.max(longestGapMs, nowMs - lastQuorumMs);
    for (const [member, kubelet] of kubelets) syncPod(member, kubelet);
    if (changed || wakesMs.delete(nowMs)) await reconcile();
  }
  const deadlocked = nowMs - lastQuorumMs > 30_000;
  return { avoidableLosses, undetectableLosses, deadlocked, longestGapMs, log };

  /** What the kubelet does for a pod: it starts it, asks its probe, and ends it. */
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
    ...{ replicas, podManagementPolicy, minReadySeconds, serviceName: 'zookeeper' },
    selector: { matchLabels: labels },
    revisionHistoryLimit: 10,
    updateStrategy: { type: 'RollingUpdate', rollingUpdate: { partition: 0 } },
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
