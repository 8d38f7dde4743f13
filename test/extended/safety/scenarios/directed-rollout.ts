/** Plays a rollout in a situation that a test has set up itself. */
import assert from 'node:assert/strict';
import { createSimulatedClock } from '../clock.ts';
import { findHarm } from '../oracle/harm.ts';
import type { Product, RolloutEnvironment } from '../product.ts';
import { createRandom } from '../random.ts';
import {
  createApiServer,
  describePortForwardFailure,
  fail,
  findMemberWithPod,
} from '../render/api-server.ts';
import { describeServer } from '../render/server-replies.ts';
import { advanceOneTick } from '../world/advance.ts';
import { applyFault } from '../world/faults.ts';
import { describeEnsemble, generateWorld } from '../world/generate.ts';
import {
  type FaultKind,
  findUnreadableEvidence,
  hasPodStarted,
  type Member,
  type Revision,
  recordEvent,
  SET_NAME,
  SIDECAR_PORT,
  TICK_MS,
  type World,
} from '../world/model.ts';
import { shutDownPod } from '../world/pods.ts';
import { START_MS } from './rollout-plan.ts';
import { createRolloutSidecars } from './rollout-sidecars.ts';
import type { SidecarSettings } from './stop-plan.ts';

/** The timeout exceeds the 30 s after which `rollout` acts on a lasting condition. */
const TIMEOUT_SECONDS = 70;
const KUBECTL_LATENCY_MS = 300;
const MAX_SEED = 100_000;
const FORBIDDEN = fail(
  'Forbidden',
  'pods is forbidden: User "sre" cannot create resource "pods/exec"',
);

export interface DirectedScenario {
  readonly flags?: readonly string[];
  /** How the new revision differs from the current one. */
  readonly changes?: Partial<Revision>;
  /** If set, the pods whose revision has a sidecar run one with these settings. */
  readonly sidecars?: SidecarSettings | undefined;
  /** The scenario calls this function after each tick of the world. */
  readonly onTick?: () => void;
  readonly onOutput?: (line: string) => void;
  /** Returns true while RBAC forbids `kubectl exec`. */
  readonly isExecForbidden?: () => boolean;
  /** Returns true if the scenario ends with the eviction of this member. */
  readonly endsWith?: (member: Member) => boolean;
}

export interface DirectedResult {
  /** The oracle's verdict on each eviction. */
  readonly harms: readonly string[];
  /** The command's last message. Null if `endsWith` has ended the scenario. */
  readonly message: string | null;
  readonly history: string;
}

/** Returns the first generated ensemble whose description starts with `description`. */
export function findWorld(description: string): World {
  for (let seed = 0; seed < MAX_SEED; seed += 1) {
    const world = generateWorld(createRandom(seed));
    if (describeEnsemble(world).startsWith(description)) return world;
  }
  throw new Error(`no seed gives ${description}`);
}

export function getRoles({ leader, members, template }: World) {
  const [follower, otherFollower] = members.filter(
    (member) => member !== leader && template.list.voters.includes(member.id),
  );
  assert.ok(leader && follower && otherFollower);
  return { leader, follower, otherFollower };
}

export function startLastingFault(world: World, kind: FaultKind, member: Member): void {
  const durationMs = Number.POSITIVE_INFINITY;
  applyFault(world, { kind, member, peer: null, atMs: world.nowMs, durationMs });
}

/** Applies a new revision, and runs `rollout` once. */
export async function playRollout(
  world: World,
  product: Product,
  scenario: DirectedScenario,
): Promise<DirectedResult> {
  const { flags = [], changes, onTick, onOutput, isExecForbidden, endsWith } = scenario;
  const api = createApiServer(world, { maxUnavailable: null, mayPatch: true });
  const sidecars = scenario.sidecars && createRolloutSidecars(world, scenario.sidecars, product);
  const harms: string[] = [];
  let end: ((result: null) => void) | null = null;
  const ended = new Promise<null>((resolve) => {
    end = resolve;
  });
  let isOver = false;
  function advanceTo(nowMs: number): void {
    while (world.nowMs + TICK_MS <= nowMs) {
      advanceOneTick(world);
      onTick?.();
    }
  }
  function onEviction(member: Member): void {
    const leaving = world.members.filter(({ pod }) => pod !== null && pod.shutdown !== null);
    harms.push(findHarm(world, member, leaving) ?? 'harmless');
    recordEvent(world, `rollout evicts ${member.name}`);
    isOver = endsWith?.(member) ?? false;
    if (isOver) end?.(null);
    shutDownPod(world, member);
  }
  const clock = createSimulatedClock(START_MS, advanceTo);
  /** A command whose scenario has ended gets no further answers. */
  const waitForKubectl = () => (isOver ? new Promise(() => {}) : clock.sleep(KUBECTL_LATENCY_MS));
  const environment: RolloutEnvironment = {
    readClockMs: clock.readMs,
    sleep: clock.sleep,
    sleepExactly: clock.sleep,
    print(line) {
      recordEvent(world, line);
      onOutput?.(line);
    },
    async runKubectl(args, input) {
      await waitForKubectl();
      return args[0] === 'exec' && isExecForbidden?.()
        ? FORBIDDEN
        : api.run(args, input, onEviction);
    },
    async forwardPort(name, port) {
      await waitForKubectl();
      const member = findMemberWithPod(world, name);
      if (member === undefined || !hasPodStarted(world, member)) return 'the pod is not running';
      const failure = findUnreadableEvidence(world, 'port-forward', member);
      if (failure !== null) return describePortForwardFailure(name, failure);
      const endpoint = port === SIDECAR_PORT ? sidecars?.findEndpoint(member) : undefined;
      return {
        describeServer: () => endpoint ?? describeServer(world, member, port),
        close: clock.pause(),
      };
    },
  };
  await sidecars?.warmUp(START_MS, advanceTo);
  advanceTo(START_MS);
  api.applyTemplate({ ...world.template, name: 'second', ...changes });
  const args = [`statefulset/${SET_NAME}`, '--yes', `--timeout=${TIMEOUT_SECONDS}s`, ...flags];
  const exit = await clock.runUntilSettled(
    Promise.race([
      product.runRollout(args, environment),
      ended,
      ...(sidecars ? [sidecars.run(clock)] : []),
    ]),
  );
  const message = exit?.message ?? null;
  return { harms, message, history: [...world.history, message].join('\n') };
}
