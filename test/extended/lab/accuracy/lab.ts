import assert from 'node:assert/strict';
import { loadavg } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { WRITE_TIMEOUT_MS } from '../harness/client.ts';
import { createFabric, type Fabric } from '../harness/fabric.ts';
import { createMembers, type Member } from '../harness/members.ts';
import { removePacketFilters } from '../harness/network.ts';
import { type Resolver, startResolver } from '../harness/resolver.ts';
import type { Recording } from './alerts/recording.ts';
import { type Phase, type ScenarioResult, type StopResult, scorePhase } from './results.ts';
import { queryProbe, type Sampler, startSampler } from './sampler.ts';
import { MAX_WRONG_SECONDS, type Sample } from './score.ts';
import { type ProbeBuild, startSidecars } from './sidecars.ts';
import {
  type EnsembleSpec,
  type Lab,
  type PhaseOptions,
  PROBES,
  type RecoveryOptions,
} from './types.ts';

const SERVING_TIMEOUT_MS = 180_000;
const RECOVERY_TIMEOUT_MS = 90_000;
const REVIVAL_DELAY_MS = 10_000;
/** Long enough that a probe that stays unready after a recovery counts as a lasting error. */
const READY_TIMEOUT_MS = (MAX_WRONG_SECONDS + 3) * 1000;
/** After an approved stop, the remaining members get this long to elect a leader and commit. */
const FAILOVER_TIMEOUT_MS = MAX_WRONG_SECONDS * 1000;
const POLL_MS = 200;

/** Runs one scenario's ensemble, and records what is needed to score it. */
export class RecordingLab implements Lab {
  readonly seed: number;
  readonly faultCount: number;
  members: readonly Member[] = [];
  readonly #build: ProbeBuild;
  readonly samplers: Sampler[] = [];
  readonly #phases: Phase[] = [];
  readonly #stops: Promise<StopResult>[] = [];
  #ensemble: {
    readonly spec: EnsembleSpec;
    readonly fabric: Fabric;
    readonly resolver: Resolver;
  } | null = null;

  constructor(build: ProbeBuild, seed: number, faultCount: number) {
    this.#build = build;
    this.seed = seed;
    this.faultCount = faultCount;
  }

  get fabric(): Fabric {
    assert.ok(this.#ensemble, 'call lab.start first');
    return this.#ensemble.fabric;
  }

  get resolver(): Resolver {
    assert.ok(this.#ensemble, 'call lab.start first');
    return this.#ensemble.resolver;
  }

  async start(spec: EnsembleSpec): Promise<readonly Member[]> {
    const fabric = await createFabric('accuracy', spec.size, { inOwnNamespace: true });
    const resolver = await startResolver(fabric);
    this.#ensemble = { spec, fabric, resolver };
    await resolver.publish(fabric.pods.slice(0, spec.initialSize));
    const members = await createMembers(spec, fabric, {
      mesh: spec.mesh,
      startSidecar: (place) => startSidecars(spec, place, this.#build),
    });
    this.members = members;
    const initial = members.slice(0, spec.initialSize);
    for (const { server } of initial) await server.start();
    await spec.form?.(initial);
    await Promise.all(initial.map((member) => this.addMember(member)));
    if (!spec.startsBroken) {
      await this.waitUntilServing();
      await this.#waitUntilReady();
    }
    return members;
  }

  async addMember(member: Member): Promise<void> {
    assert.ok(this.#ensemble, 'call lab.start first');
    const { spec, fabric, resolver } = this.#ensemble;
    if (member.pod.index >= (spec.initialSize ?? spec.size))
      await resolver.publish(fabric.pods.slice(0, member.pod.index + 1));
    if (member.server.pid === null) await member.server.start();
    await member.agent.start();
    const sampler = startSampler(member, spec, this.#build.otherDirectory !== null);
    this.samplers.push(sampler);
    const hasReports = () => PROBES.every((probe) => sampler.reports[probe].length > 0);
    assert.ok(
      await waitUntil(hasReports, SERVING_TIMEOUT_MS),
      `the probes of ${member.pod.name} did not start`,
    );
  }

  async observe(options: PhaseOptions): Promise<void> {
    const startMs = Date.now();
    const durationMs = options.seconds * 1000;
    if (options.idle) await Promise.all(this.samplers.map((one) => one.pauseWrites(durationMs)));
    else await sleep(durationMs);
    this.#phases.push({ ...options, startMs, endMs: Date.now(), load: loadavg()[0] ?? 0 });
  }

  async stopMember(member: Member): Promise<void> {
    if (!(await this.#stopIfAllowed(member))) await member.server.stop('SIGKILL');
  }

  async stopFirstAllowed(candidates: readonly Member[]): Promise<void> {
    for (const candidate of candidates) {
      const sampler = this.samplers.find(({ member }) => member === candidate);
      if (sampler?.writes.at(-1)?.value && (await this.#stopIfAllowed(candidate))) break;
    }
    await Promise.all(this.#stops);
  }

  async recover({ repair = true, revive }: RecoveryOptions = {}): Promise<void> {
    await Promise.all(this.#stops);
    if (repair) {
      await removePacketFilters(this.fabric);
      for (const { member } of this.samplers) {
        if (member.server.pid === null) await member.server.start();
        else member.server.signal('SIGCONT');
      }
    }
    if (revive && !(await this.#waitForAll(({ writes }) => [writes], REVIVAL_DELAY_MS)))
      await revive();
    const isServing = await this.#waitForAll(({ writes }) => [writes], RECOVERY_TIMEOUT_MS);
    await this.#waitUntilReady();
    const phase = this.#phases.pop();
    if (phase !== undefined) this.#phases.push({ ...phase, endMs: Date.now() });
    assert.ok(isServing, 'a member does not commit writes after the repair');
  }

  async waitUntilServing(): Promise<void> {
    const isServing = await this.#waitForAll(({ writes }) => [writes], SERVING_TIMEOUT_MS);
    assert.ok(isServing, 'a member does not commit writes');
  }

  async score(): Promise<Pick<ScenarioResult, 'phases' | 'stops'>> {
    const stops = await Promise.all(this.#stops);
    const { codeBySentence } = this.#build;
    const phases = this.#phases.map((phase) => scorePhase(phase, this.samplers, codeBySentence));
    return { phases, stops };
  }

  /** Returns the scrapes and writes from the start of the first phase to the end of the last. */
  buildRecording(): Recording {
    const [first, last] = [this.#phases[0], this.#phases.at(-1)];
    assert.ok(this.#ensemble && first && last, 'call lab.observe first');
    return {
      profile: this.#ensemble.spec.profile,
      startMs: first.startMs,
      endMs: last.endMs,
      members: this.samplers.map(({ member, writes, scrapes }) => ({
        pod: member.pod.name,
        writes,
        scrapes,
      })),
    };
  }

  /** Returns whether the member was stopped. The outcome is checked in the background. */
  async #stopIfAllowed(member: Member): Promise<boolean> {
    const { ok, body } = await queryProbe(member, 'gated', '/stop-allowed').catch((error) => ({
      ok: false,
      body: String(error),
    }));
    const stop = {
      after: this.#phases.at(-1)?.label ?? '',
      member: member.pod.name,
      response: body.trim(),
    };
    if (!ok) {
      this.#stops.push(Promise.resolve({ ...stop, outcome: 'refused' }));
      return false;
    }
    const hadQuorum = this.#hasCommittedSince(Date.now() - WRITE_TIMEOUT_MS);
    await member.server.stop('SIGKILL');
    // A stop cannot end a quorum that was already lost.
    if (!hadQuorum) return true;
    const stoppedMs = Date.now();
    this.#stops.push(
      waitUntil(() => this.#hasCommittedSince(stoppedMs), FAILOVER_TIMEOUT_MS).then(
        (hasCommitted) => ({
          ...stop,
          outcome: hasCommitted ? 'writes-continued' : 'quorum-lost',
        }),
      ),
    );
    return true;
  }

  #hasCommittedSince(sinceMs: number): boolean {
    return this.samplers.some(({ writes }) =>
      writes.some(({ atMs, value }) => atMs > sinceMs && value !== false),
    );
  }

  /** A probe that stays unready is not an error of the lab. It is scored instead. */
  async #waitUntilReady(): Promise<void> {
    await this.#waitForAll(
      ({ writes, checks }) => [writes, ...PROBES.map((probe) => checks[probe] ?? [])],
      READY_TIMEOUT_MS,
    );
  }

  /** Waits until the selected series of all members end in a new, positive sample. */
  #waitForAll(
    select: (sampler: Sampler) => (readonly Sample[])[],
    timeoutMs: number,
  ): Promise<boolean> {
    const sinceMs = Date.now();
    const isPositive = (samples: readonly Sample[]): boolean => {
      const last = samples.at(-1);
      return last?.value === true && last.atMs > sinceMs;
    };
    return waitUntil(() => this.samplers.flatMap(select).every(isPositive), timeoutMs);
  }
}

async function waitUntil(condition: () => boolean, timeoutMs: number): Promise<boolean> {
  const deadlineMs = Date.now() + timeoutMs;
  while (!condition() && Date.now() < deadlineMs) await sleep(POLL_MS);
  return condition();
}
