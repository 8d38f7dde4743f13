/** Plays one generated rollout as an operator would, and judges its evictions and its result. */

import { createSimulatedClock } from '../clock.ts';
import { recordSnapshot } from '../oracle/recent.ts';
import { judgeEviction, judgeHandover, judgeSuccess } from '../oracle/rollout.ts';
import { lacksStatusAccess } from '../oracle/status-access.ts';
import { copyWorld, type Eviction } from '../oracle/variants.ts';
import {
  KUBELET_TIMEOUT,
  type Product,
  type RolloutEnvironment,
  type RolloutExit,
} from '../product.ts';
import { createRandom } from '../random.ts';
import {
  createApiServer,
  describePortForwardFailure,
  findMemberWithPod,
} from '../render/api-server.ts';
import { describeServer } from '../render/server-replies.ts';
import { rejectAs } from '../verdict.ts';
import { advanceOneTick, promoteReplica } from '../world/advance.ts';
import { applyFault, describeFaults } from '../world/faults.ts';
import { describeEnsemble, generateWorld } from '../world/generate.ts';
import {
  findUnreadableEvidence,
  hasFault,
  hasPodStarted,
  listLocalMembers,
  type Member,
  recordEvent,
  SET_NAME,
  SIDECAR_PORT,
  TICK_MS,
} from '../world/model.ts';
import { shutDownPod } from '../world/pods.ts';
import { isServing, listElectable, listWorking } from '../world/reach.ts';
import { addCount, createOutcome, describeError, type Outcome, recordVerdict } from './outcome.ts';
import { addRolloutFaults, generateUnreadableEvidenceOfRollout } from './rollout-faults.ts';
import { addRolloutModes, describeRolloutModes } from './rollout-modes.ts';
import {
  chooseExpectation,
  describeRolloutPlan,
  generateRolloutPlan,
  START_MS,
} from './rollout-plan.ts';
import {
  addSidecars,
  describeRolloutSidecars,
  measureSidecarDelayMs,
} from './rollout-sidecar-plan.ts';
import { createRolloutSidecars } from './rollout-sidecars.ts';
import { describeUnreadableEvidence } from './unreadable-evidence.ts';

/** The `--timeout` of each step. It exceeds the longest start, election and sync together. */
const STEP_TIMEOUT_MS = 150_000;
/** A refusal is prompt if it comes this soon after the start or after the last eviction. */
const REFUSAL_DEADLINE_MS = 100_000;
/** A command that runs this long is in a loop. */
const MAX_COMMAND_MS = 1_800_000;
/** An outage this recent may still be what the command saw before its first eviction. */
const RECENT_MS = 15_000;
/** The time that the ensemble needs to recover after its last fault. */
const RECOVERY_MS = 90_000;
/**
 * Most of the real time would go to inspecting an ensemble in which nothing happens. The command's
 * timers therefore fire late if the last event and the next fault are both far away.
 */
const QUIET = { afterEventMs: 15_000, beforeFaultMs: 30_000, slowdown: 4 };
const ACCEPT_SPREAD_FLAG = '--accept-risk=revision-not-joined';
/** The simulation has no model of these systems' data, so the operator vouches for it. */
const UNCHECKED_DATA: readonly string[] = ['kafka-kraft', 'nifi'];
/** These requests draw no latency, because several regression seeds depend on the second of an eviction. */
const PREFLIGHT_REQUEST =
  /^(?:auth |create --dry-run|get (?:resourcequotas|persistentvolumeclaims|mutatingadmissionpolicies|endpointslices --namespace=kube-system) )/;

interface Command {
  readonly label: string;
  readonly flags?: readonly string[];
  readonly only?: readonly Member[];
  readonly isConcurrent?: boolean;
  readonly interruptAfterMs?: number;
}

type CommandResult = (RolloutExit & { readonly idleMs: number }) | 'interrupted';

/** Resolves to null without playing the rollout if its setup does not match `filter`. */
export async function runRolloutScenario(
  seed: number,
  product: Product,
  filter: RegExp,
): Promise<Outcome | null> {
  const world = generateWorld(createRandom(seed));
  const { plan, sidecarPlan } = addSidecars(
    world,
    addRolloutModes(world, addRolloutFaults(world, generateRolloutPlan(world))),
  );
  world.unreadable = generateUnreadableEvidenceOfRollout(world, plan, sidecarPlan);
  const faults = [...plan.lastingFaults, ...plan.passingFaults];
  const outcome = createOutcome(world, [
    describeEnsemble(world),
    describeRolloutPlan(plan),
    describeRolloutSidecars(sidecarPlan),
    describeFaults(faults),
    describeUnreadableEvidence(world),
    ...describeRolloutModes(world, plan),
  ]);
  if (!filter.test(outcome.setup.join(', '))) return null;
  const api = createApiServer(world, plan.policy);
  const latency = createRandom(seed + 1);
  const previousTemplate = world.template;
  /** For each revision, whether the ensemble had no quorum before the first eviction. */
  const repairs = new Map<string, boolean>();
  let lastEvent = { count: 0, atMs: 0 };
  let lastOutageMs = Number.NEGATIVE_INFINITY;
  const statusRequestsMs = new Map<Command, number>();
  let lastEviction: (Eviction & { readonly command: Command; readonly atMs: number }) | null = null;

  function advanceTo(nowMs: number): void {
    while (world.nowMs + TICK_MS <= nowMs) {
      advanceOneTick(world);
      for (const fault of faults) if (fault.atMs === world.nowMs) applyFault(world, fault);
      recordSnapshot(world);
      if (!isServing(world)) lastOutageMs = world.nowMs;
      if (world.history.length > lastEvent.count)
        lastEvent = { count: world.history.length, atMs: world.nowMs };
    }
  }
  const clock = createSimulatedClock(START_MS, advanceTo);
  const sidecars = sidecarPlan && createRolloutSidecars(world, sidecarPlan.settings, product);
  const stepTimeoutMs = STEP_TIMEOUT_MS + measureSidecarDelayMs(sidecarPlan);

  function isQuiet(): boolean {
    const { nowMs, history } = world;
    return (
      history.length === lastEvent.count &&
      nowMs - lastEvent.atMs >= QUIET.afterEventMs &&
      faults.every(({ atMs }) => atMs <= nowMs || atMs - nowMs >= QUIET.beforeFaultMs)
    );
  }

  function hasRival(command: Command): boolean {
    return (
      command.isConcurrent === true &&
      lastEviction !== null &&
      lastEviction.command !== command &&
      world.nowMs - lastEviction.atMs < RECENT_MS
    );
  }

  function onEviction(command: Command, commandStartMs: number, member: Member): void {
    const isRepair = repairs.get(world.template.name) ?? world.nowMs - lastOutageMs < RECENT_MS;
    repairs.set(world.template.name, isRepair);
    const rivalEviction = !plan.policy.mayPatch && hasRival(command) ? lastEviction : null;
    const working = listWorking(world).map(({ name }) => name);
    const step = `${command.label} evicts ${member.name} (working: ${working.join(' ') || 'none'})`;
    recordEvent(world, step);
    addCount(outcome.counts, 'evictions');
    const acceptsSpread =
      command.flags?.includes(ACCEPT_SPREAD_FLAG) === true ||
      world.template.name === previousTemplate.name;
    const skipped = plan.skipped === null ? [] : [plan.skipped];
    const verdict = judgeEviction(world, {
      member,
      commandStartMs,
      statusRequestMs: statusRequestsMs.get(command),
      hasPortTest: sidecars?.canTestElectionPorts() ?? false,
      isRepair,
      skipped,
      acceptsSpread,
      rivalEviction,
    });
    recordVerdict(world, outcome, verdict, step);
    lastEviction = { command, member, before: copyWorld(world), atMs: world.nowMs };
    if (sidecars === null) shutDownPod(world, member);
    else sidecars.terminatePod(member);
  }

  function onFailover({ label }: Command, replica: Member): void {
    const step = `${label} promotes ${replica.name}`;
    recordEvent(world, step);
    addCount(outcome.counts, 'handovers');
    recordVerdict(world, outcome, judgeHandover(world, replica), step);
    promoteReplica(world, replica);
  }

  function createEnvironment(command: Command, isOver: () => boolean): RolloutEnvironment {
    const startMs = world.nowMs;
    /** A process that has exited does nothing more, so its kubectl calls never return. */
    async function waitForKubectl(): Promise<void> {
      await clock.sleep(latency.drawInteger(150, 600));
      if (isOver()) await new Promise(() => {});
    }
    return {
      readClockMs: clock.readMs,
      sleep: (ms) => clock.sleep(isQuiet() ? ms * QUIET.slowdown : ms),
      sleepExactly: clock.sleep,
      print: (line) => recordEvent(world, `  ${command.label}: ${line}`),
      async runKubectl(args, input) {
        if (!PREFLIGHT_REQUEST.test(args.join(' '))) await waitForKubectl();
        return api.run(args, input, (member) => onEviction(command, startMs, member));
      },
      async forwardPort(name, port) {
        await waitForKubectl();
        const member = findMemberWithPod(world, name);
        if (member === undefined || !hasPodStarted(world, member)) return 'the pod is not running';
        if (port !== SIDECAR_PORT) statusRequestsMs.set(command, world.nowMs);
        const failure = findUnreadableEvidence(world, 'port-forward', member);
        if (failure !== null) return describePortForwardFailure(name, failure);
        if (hasFault(world, 'node-lost', member)) return KUBELET_TIMEOUT;
        const { pod } = member;
        return {
          describeServer() {
            if (member.pod !== pod) return { protocol: 'refused' };
            const endpoint = port === SIDECAR_PORT ? sidecars?.findEndpoint(member) : undefined;
            const replies = endpoint ?? describeServer(world, member, port);
            return replies.protocol === 'redis'
              ? { ...replies, onFailover: () => onFailover(command, member) }
              : replies;
          },
          close: clock.pause(),
        };
      },
    };
  }

  async function runCommand(command: Command): Promise<CommandResult> {
    const { label, flags = plan.flags, only, interruptAfterMs } = command;
    const args = [`statefulset/${SET_NAME}`, '--yes', `--timeout=${stepTimeoutMs / 1_000}s`];
    if (UNCHECKED_DATA.includes(world.system.name)) args.push('--accept-risk=data-copy-missing');
    args.push(...flags, ...(only ? [`--only=${only.map(({ name }) => name).join(',')}`] : []));
    recordEvent(world, `${label} starts: ${args.join(' ')}`);
    const startMs = world.nowMs;
    let isOver = false;
    const exit = await Promise.race([
      product.runRollout(
        args,
        createEnvironment(command, () => isOver),
      ),
      clock.sleep(interruptAfterMs ?? MAX_COMMAND_MS).then(() => null),
    ]);
    isOver = true;
    if (exit === null && interruptAfterMs === undefined) throw new Error(`${label} never ends`);
    recordEvent(
      world,
      `${label} ${exit ? `exits with ${exit.code} ${exit.message}` : 'is interrupted'}`,
    );
    if (exit === null) return 'interrupted';
    // Another rollout can evict a pod or restart the set after this one has last looked.
    if (exit.code === 0 && command.isConcurrent !== true) {
      const selected = listLocalMembers(world).filter((member) => member !== plan.skipped);
      recordVerdict(world, outcome, judgeSuccess(world, selected), `${label} exits with 0`);
    }
    return { ...exit, idleMs: world.nowMs - Math.max(startMs, lastEviction?.atMs ?? 0) };
  }

  async function runTwoAtOnce(offsetMs: number, splitsPods: boolean): Promise<void> {
    const run = (parity: number): Promise<CommandResult> => {
      const only = listLocalMembers(world).filter(({ id }) => id % 2 === parity);
      const command = { label: `rollout ${parity + 1}`, isConcurrent: true };
      return runCommand(splitsPods && only.length > 0 ? { ...command, only } : command);
    };
    await Promise.all([run(0), clock.sleep(offsetMs).then(() => run(1))]);
  }

  /** Without a serving member, `rollout` assumes that a repair needs a simple majority of the pods. */
  function hasUnreadableWeights(): boolean {
    return plan.situation === 'no-quorum' && world.template.list.groups !== null;
  }

  /** The flags with which an operator continues an earlier command. */
  function listFlagsToContinue(): string[] {
    const hasRestarted = world.template.restartedAt !== null;
    const isRepair = [...repairs.values()].includes(true);
    const needsOverride =
      (isRepair || plan.situation === 'no-quorum') &&
      (!plan.policy.mayPatch || hasUnreadableWeights());
    return [
      ...plan.flags.filter((flag) => flag !== '--restart' || !hasRestarted),
      ...(needsOverride && world.template.defect === null ? [ACCEPT_SPREAD_FLAG] : []),
    ];
  }

  /** Runs the operator's commands, and returns the results of the first and the last one. */
  async function operate(mustFinish: boolean) {
    const { operator, passingFaults } = plan;
    const runAgain = () => runCommand({ label: 'the next rollout', flags: listFlagsToContinue() });
    let first: CommandResult = 'interrupted';
    if (operator.kind === 'two-at-once') await runTwoAtOnce(operator.offsetMs, operator.splitsPods);
    else if (operator.kind !== 'interrupts') first = await runCommand({ label: 'rollout' });
    else first = await runCommand({ label: 'rollout', interruptAfterMs: operator.afterMs });
    if (operator.kind === 'interrupts') await clock.sleep(operator.pauseMs);
    if (operator.kind === 'reverts') api.applyTemplate(previousTemplate);
    const continues = operator.kind === 'two-at-once' ? mustFinish : operator.kind !== 'once';
    let last = continues ? await runAgain() : first;
    // A command may stop because of a fault, but it must finish once the fault has passed.
    const endsMs = [
      ...passingFaults.map(({ atMs, durationMs }) => atMs + durationMs),
      ...[world.unreadable?.untilMs ?? Number.POSITIVE_INFINITY].filter(Number.isFinite),
    ];
    if (mustFinish && (endsMs.length > 0 || hasUnreadableWeights()) && !hasSucceeded(last)) {
      const endMs = Math.max(0, ...endsMs);
      await clock.sleep(Math.max(0, endMs - world.nowMs) + RECOVERY_MS);
      last = await runAgain();
    }
    // Connections replace a status only if the operator accepts that risk.
    if (mustFinish && lacksStatusAccess(world, world.nowMs) && !hasSucceeded(last)) {
      const flags = [...listFlagsToContinue(), '--accept-risk=status-unreadable'];
      last = await runCommand({ label: 'the rollout without a status', flags });
    }
    return { first, last };
  }

  await sidecars?.warmUp(START_MS, advanceTo);
  advanceTo(START_MS);
  const expectation = chooseExpectation(
    world,
    plan,
    listElectable(world, world.members).length > 0,
  );
  world.ports = plan.ports;
  if (plan.revision !== null) api.applyTemplate(plan.revision);
  addCount(outcome.counts, 'rollouts');
  try {
    const mustFinish = expectation === 'finish' || expectation === 'repair';
    const { first, last } = await clock.runUntilSettled(
      Promise.race([operate(mustFinish), ...(sidecars === null ? [] : [sidecars.run(clock)])]),
    );
    if (hasSucceeded(last)) addCount(outcome.counts, 'rollouts finished');
    if (mustFinish) addCount(outcome.counts, 'rollouts that must finish');
    if (mustFinish && !hasSucceeded(last)) {
      const kind = expectation === 'repair' ? 'repair-unfinished' : 'rollout-unfinished';
      recordVerdict(world, outcome, rejectAs(kind), describeResult(last));
    }
    if (expectation === 'refuse') addCount(outcome.counts, 'rollouts that must be refused');
    if (expectation === 'refuse' && !isPromptRefusal(first))
      recordVerdict(world, outcome, rejectAs('no-prompt-refusal'), describeResult(first));
  } catch (error) {
    recordVerdict(world, outcome, rejectAs('product-error'), describeError(error));
  }
  return outcome;
}

function hasSucceeded(result: CommandResult): boolean {
  return result !== 'interrupted' && result.code === 0;
}

function isPromptRefusal(result: CommandResult): boolean {
  return result !== 'interrupted' && result.code === 1 && result.idleMs <= REFUSAL_DEADLINE_MS;
}

function describeResult(result: CommandResult): string {
  return result === 'interrupted'
    ? 'the command was interrupted'
    : `the command exits with ${result.code} after ${result.idleMs / 1_000} s without an eviction: ${result.message}`;
}
