/** Runs the sidecars during a rollout, with the kubelet's readiness probes and preStop hooks. */
import * as z from 'zod';
import type { SimulatedClock } from '../clock.ts';
import type { Product, SidecarEndpoint } from '../product.ts';
import { GARBAGE } from '../render/garbage.ts';
import {
  findUnreadableEvidence,
  hasFault,
  isAnyEvidenceUnreadable,
  listLocalMembers,
  type Member,
  recordEvent,
  TICK_MS,
  type World,
} from '../world/model.ts';
import { delayShutdown, isShutdownDelayed, shutDownPod } from '../world/pods.ts';
import { listWorking } from '../world/reach.ts';
import { HOOK_WAIT_MS } from './rollout-sidecar-plan.ts';
import { createSidecarFleet, type RunningSidecar } from './sidecars.ts';
import type { SidecarSettings } from './stop-plan.ts';

/** The sidecars start this long before the first command, which is before any passing fault. */
const WARM_UP_MS = 20_000;
/**
 * Polls take most of the real time, so the sidecars poll less often once the true state has not
 * changed for a while. The delay exceeds the time for which a hang or a partition stays hidden.
 */
const QUIET = { afterChangeMs: 15_000, pollIntervalMs: 5_000 };
/** The `failureThreshold` of the gate's readiness probe. */
const FAILURE_THRESHOLD = 2;

const FAILED_RESPONSES = {
  rejected: { status: 401, body: 'unauthorized\n' },
  garbage: { status: 200, body: GARBAGE },
  closed: null,
} as const;

const reportSchema = z.object({ ready: z.boolean().optional() });

export interface RolloutSidecars {
  /** Runs the sidecars for the last seconds before `untilMs`, at which the clock starts. */
  warmUp(untilMs: number, advanceTo: (nowMs: number) => void): Promise<void>;
  /** Runs the sidecars on the clock. The promise settles only if a sidecar throws. */
  run(clock: SimulatedClock): Promise<never>;
  /** Starts the shutdown of an evicted pod. With the hold, the server runs until the hook ends. */
  terminatePod(member: Member): void;
  canTestElectionPorts(): boolean;
  findEndpoint(member: Member): SidecarEndpoint | undefined;
}

export function createRolloutSidecars(
  world: World,
  settings: SidecarSettings,
  product: Product,
): RolloutSidecars {
  const fleet = createSidecarFleet(
    world,
    settings,
    product,
    (pod) => pod.revision.sidecar !== null,
  );
  const probeFailures = new WeakMap<RunningSidecar, number>();
  let lastChange = { state: '', atMs: 0 };
  let lastPollMs = Number.NEGATIVE_INFINITY;
  /** An error in a request would only close the connection, so `run` rethrows it. */
  const requestErrors: unknown[] = [];

  function probeReadiness(own: RunningSidecar): void {
    if (own.pod.revision.sidecar?.hasGate !== true) return;
    const { ready } = reportSchema.parse(JSON.parse(own.sidecar.readPeerView()));
    const failures = ready ? 0 : (probeFailures.get(own) ?? 0) + 1;
    probeFailures.set(own, failures);
    if (failures === 0) own.pod.passesGate = true;
    if (failures >= FAILURE_THRESHOLD) own.pod.passesGate = false;
  }

  async function pollAll(): Promise<void> {
    if (lastPollMs === world.nowMs) return;
    lastPollMs = world.nowMs;
    fleet.followPods();
    for (const [member, own] of world.random.fork(world.nowMs).shuffle([...fleet.running])) {
      await own.sidecar.poll();
      if (!hasFault(world, 'node-lost', member)) probeReadiness(own);
    }
  }

  function isPollDue(): boolean {
    fleet.followPods();
    const state = describeTrueState(world);
    if (state !== lastChange.state) lastChange = { state, atMs: world.nowMs };
    return (
      world.nowMs - lastChange.atMs < QUIET.afterChangeMs ||
      world.nowMs - lastPollMs >= QUIET.pollIntervalMs ||
      [...fleet.running.values()].some(({ pod }) => isShutdownDelayed(pod))
    );
  }

  function findSidecar(member: Member): RunningSidecar | undefined {
    const own = fleet.running.get(member);
    return own?.pod === member.pod ? own : undefined;
  }

  async function respond(member: Member, { sidecar }: RunningSidecar, target: string) {
    const asksForReport = target.startsWith('/api/v1/report');
    const source = asksForReport ? 'reports' : 'stop-allowed';
    const failure = findUnreadableEvidence(world, source, member);
    if (failure !== null) return FAILED_RESPONSES[failure];
    if (asksForReport) return { status: 200, body: sidecar.readPeerView() };
    if (target !== '/stop-allowed?format=json')
      throw new Error(`a rollout must not request ${target}`);
    // A real sidecar polls every second, so its decision never rests on a skipped poll.
    await pollAll();
    const { isApproved, reason, body } = await sidecar.decideAsJson();
    if (!isApproved) noteVeto(`the sidecar of ${member.name} answers held: ${reason}`);
    return { status: isApproved ? 200 : 503, body };
  }

  let lastVeto = '';
  function noteVeto(text: string): void {
    if (text !== lastVeto) recordEvent(world, text);
    lastVeto = text;
  }

  return {
    async warmUp(untilMs, advanceTo) {
      for (let nowMs = untilMs - WARM_UP_MS; nowMs <= untilMs; nowMs += TICK_MS) {
        advanceTo(nowMs);
        if (isPollDue()) await pollAll();
      }
    },
    async run(clock) {
      for (;;) {
        await clock.sleep(TICK_MS);
        if (requestErrors.length > 0) throw requestErrors[0];
        if (isPollDue()) await pollAll().finally(clock.pause());
      }
    },
    terminatePod(member) {
      const own = findSidecar(member);
      const canRunHook = member.server !== null && !hasFault(world, 'node-lost', member);
      if (own?.pod.revision.sidecar?.hasHold !== true || !canRunHook) {
        shutDownPod(world, member);
        return;
      }
      delayShutdown(world, own.pod);
      own.sidecar.hold(HOOK_WAIT_MS, ({ isApproved, reason }) => {
        const result = isApproved ? 'is approved' : 'times out';
        recordEvent(world, `the hook of ${member.name} ${result}: ${reason}`);
        if (member.pod === own.pod) shutDownPod(world, member);
      });
    },
    canTestElectionPorts: () =>
      settings.queries.peers &&
      !settings.isProbePortBlocked &&
      listLocalMembers(world).every(
        (member) =>
          findSidecar(member) !== undefined &&
          findUnreadableEvidence(world, 'port-forward', member) !== 'rejected',
      ),
    findEndpoint(member) {
      const own = findSidecar(member);
      if (own === undefined) return undefined;
      return {
        protocol: 'sidecar',
        respond: (target) =>
          respond(member, own, target).catch((error: unknown) => {
            requestErrors.push(error);
            return { status: 500, body: 'internal error\n' };
          }),
      };
    },
  };
}

function describeTrueState(world: World): string {
  return [
    listWorking(world).map(({ id }) => id),
    world.leader?.id,
    world.members.map(({ pod, server }) => [
      pod?.uid,
      pod?.shutdown?.exitsMs,
      pod !== null && pod.startsMs <= world.nowMs,
      server?.serial,
      server?.session?.serial,
    ]),
    world.faults.map(({ sinceMs }) => sinceMs),
    isAnyEvidenceUnreadable(world),
  ].join(';');
}
