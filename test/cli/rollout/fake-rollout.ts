/** Runs the real `rollout`, including its inspection of the pods, against the fake kubectl. */
import assert from 'node:assert/strict';
import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import * as z from 'zod';
import {
  type Kubectl,
  type KubectlResult,
  parseKubectlError,
} from '../../../src/cli/kubectl/kubectl.ts';
import { type PodObject, parsePods } from '../../../src/cli/kubectl/objects.ts';
import { POD_NAME_LABEL } from '../../../src/cli/kubectl/stateful-set.ts';
import { readRolloutArguments } from '../../../src/cli/rollout/arguments.ts';
import { createRolloutClusterClient } from '../../../src/cli/rollout/cluster.ts';
import { type RolloutDependencies, RolloutStoppedError } from '../../../src/cli/rollout/engine.ts';
import { executeRollout } from '../../../src/cli/rollout/execute.ts';
import { checkIfPodMayStop } from '../../../src/cli/rollout/may-stop.ts';
import { CAPTURES } from '../../support/captures.ts';
import {
  createDisruptionBudget,
  createFakeDependencies,
  createService,
  createStatefulSet,
  createTempFolder,
  type FakeCluster,
  pod,
  type RecordedPod,
} from '../diagnose/fake-cluster.ts';

export interface FakeMember extends RecordedPod {
  readonly address: string;
  /** The pod's spec. By default, the pod has one ZooKeeper container. */
  readonly spec?: object;
  readonly qosClass?: string;
  readonly creationTimestamp?: string;
  readonly annotations?: Readonly<Record<string, string>>;
  /** Further labels of the pod. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Replaces the status of a running pod. */
  readonly status?: object;
  /** If true, the pod does not exist. */
  readonly isMissing?: boolean;
}

export interface DryRunRequest {
  readonly pod: PodObject;
  readonly evicted: readonly string[];
  readonly clock: () => number;
  /** Lets time pass before the answer. */
  readonly delay: (ms: number) => unknown;
}

export interface RolloutScenario {
  /** Returns the members in ordinal order, given the names of the pods that have been replaced. */
  readonly listMembers: (replaced: readonly string[]) => readonly FakeMember[];
  /** If set, it replaces `listMembers` from 15 s after each eviction. */
  readonly listSettledMembers?: RolloutScenario['listMembers'];
  readonly configMaps?: readonly object[];
  /** By default, the set has a budget with `maxUnavailable: 1`. */
  readonly budgets?: readonly object[];
  /** If set, the strategy is RollingUpdate, and all pods have the revision `old`. */
  readonly rollingUpdate?: {
    readonly getUpdateRevision: (replaced: readonly string[]) => string;
    readonly currentRevision?: string;
    /** The StatefulSet's annotations, which each patch changes. A patch of the spec fails the test. */
    readonly annotations: Record<string, string | null>;
  };
  /** The pods that were replaced before the command starts. */
  readonly replaced?: readonly string[];
  /** Further objects by their kind, and further fields of the StatefulSet's spec. */
  readonly objects?: FakeCluster['objects'];
  readonly setSpec?: object;
  /** The annotations of a StatefulSet with OnDelete, which each patch changes. */
  readonly annotations?: Record<string, string | null>;
  /** Answers the dry run of a pod, which the command requests only if `setSpec` has a template. */
  readonly answerDryRun?: (request: DryRunRequest) => KubectlResult;
  /** Returns true if RBAC forbids the command at this time. */
  readonly isForbidden?: (command: readonly string[]) => boolean;
  /** The verb for which `kubectl auth can-i` answers no. */
  readonly deniedVerb?: string;
  /** Receives each line of the output, and the error message. */
  readonly print?: (line: string) => void;
}

export interface RolloutResult {
  /** `complete`, `timeout`, or the codes of the refusal. */
  readonly outcome: string;
  readonly evicted: readonly string[];
}

/** Writes a copy of /proc with the contents of `net/tcp` and `net/tcp6`, and returns its path. */
export function writeProcFolder(t: TestContext, [tcp = '', tcp6 = '']: readonly string[]): string {
  const folder = createTempFolder(t);
  const net = join(folder, 'net');
  mkdirSync(net);
  writeFileSync(join(net, 'tcp'), tcp);
  writeFileSync(join(net, 'tcp6'), tcp6);
  for (const counters of ['snmp', 'netstat'])
    cpSync(join(CAPTURES, 'zookeeper/none-basic/healthy/0/net', counters), join(net, counters));
  return folder;
}

const statefulSetSchema = z.looseObject({ metadata: z.looseObject({}), spec: z.looseObject({}) });
const metadataPatchSchema = z.strictObject({
  metadata: z.object({ annotations: z.looseObject({}) }),
});

/** Builds a StatefulSet in which only the `replaced` pods have the current revision. */
export function buildCluster(
  {
    listMembers,
    rollingUpdate,
    annotations = rollingUpdate?.annotations,
    objects,
    setSpec,
    configMaps = [],
    budgets = [createDisruptionBudget()],
  }: RolloutScenario,
  replaced: readonly string[] = [],
): FakeCluster {
  const members = listMembers(replaced).map((member, at) => ({
    ...member,
    name: `zookeeper-${at}`,
  }));
  const set = statefulSetSchema.parse(createStatefulSet(members.length));
  return {
    objects: {
      statefulset: [
        {
          ...set,
          metadata: { ...set.metadata, annotations },
          spec: {
            ...set.spec,
            ...setSpec,
            updateStrategy: { type: rollingUpdate ? 'RollingUpdate' : 'OnDelete' },
          },
          status: {
            currentRevision: rollingUpdate?.currentRevision,
            updateRevision: rollingUpdate?.getUpdateRevision(replaced) ?? 'new',
          },
        },
      ],
      pods: members
        .filter(({ isMissing }) => !isMissing)
        .map((member) =>
          buildPod(
            member.name,
            member,
            replaced.includes(member.name) ? 'new' : 'old',
            rollingUpdate && 'old',
          ),
        ),
      services: [createService()],
      events: [],
      persistentvolumeclaims: [],
      poddisruptionbudgets: budgets,
      configmaps: configMaps,
      ...objects,
    },
    pods: Object.fromEntries(members.map((member) => [member.name, member])),
  };
}

const labeledObjectSchema = z.looseObject({
  status: z.looseObject({}).optional(),
  metadata: z.looseObject({ name: z.string(), labels: z.looseObject({}).optional() }),
});

function buildPod(
  name: string,
  { address, spec, qosClass, creationTimestamp, annotations, status, ...member }: FakeMember,
  age: string,
  revision = age,
): object {
  const { metadata, ...rest } = labeledObjectSchema.parse(pod(name, address, spec && { spec }));
  const labels = {
    ...metadata.labels,
    ...member.labels,
    'controller-revision-hash': revision,
    [POD_NAME_LABEL]: name,
  };
  return {
    ...rest,
    spec: addClaim(name, rest['spec']),
    status: { ...(status ?? rest.status), qosClass },
    metadata: {
      ...metadata,
      uid: `${age}-${name}`,
      labels,
      annotations,
      ...(creationTimestamp && { creationTimestamp }),
    },
  };
}

const podSpecSchema = z.looseObject({ containers: z.array(z.looseObject({})) });

/** A pod that lists no volumes gets a claim for its data, as in the popular charts. */
function addClaim(name: string, spec: unknown): object {
  const { containers, ...rest } = podSpecSchema.parse(spec);
  if ('volumes' in rest) return { containers, ...rest };
  const volumeMounts = [{ name: 'data', mountPath: '/data' }];
  return {
    ...rest,
    containers: containers.map((container) => ({ volumeMounts, ...container })),
    volumes: [{ name: 'data', persistentVolumeClaim: { claimName: `data-${name}` } }],
  };
}

/** Runs `rollout` on a fake clock. An evicted pod returns at once with the new revision. */
export async function runRollout(
  scenario: RolloutScenario,
  args: readonly string[] = [],
): Promise<RolloutResult> {
  const { rollingUpdate, annotations = rollingUpdate?.annotations } = scenario;
  const evicted = [...(scenario.replaced ?? [])];
  const cluster = { ...buildCluster(scenario, evicted) };
  const dependencies = createFakeDependencies(cluster, [], []);
  let settlesMs = Number.POSITIVE_INFINITY;
  const run: Kubectl['run'] = (command, limits) => {
    if (scenario.listSettledMembers && dependencies.clock() >= settlesMs) {
      settlesMs = Number.POSITIVE_INFINITY;
      Object.assign(
        cluster,
        buildCluster({ ...scenario, listMembers: scenario.listSettledMembers }, evicted),
      );
    }
    if (annotations && command[0] === 'patch') {
      const { metadata } = metadataPatchSchema.parse(JSON.parse(command.at(-1) ?? ''));
      Object.assign(annotations, metadata.annotations);
      return Promise.resolve({ kind: 'ok', out: Buffer.alloc(0) });
    }
    if (scenario.isForbidden?.(command))
      return Promise.resolve(
        parseKubectlError('Error from server (Forbidden): forbidden', 1, Buffer.alloc(0)),
      );
    if (command[0] === 'auth' && command[2] === scenario.deniedVerb)
      return Promise.resolve(parseKubectlError('', 1, Buffer.from('no\n')));
    if (scenario.answerDryRun && command.includes('--dry-run=server')) {
      const submitted = parseSubmittedPod(limits.input);
      const answer = scenario.answerDryRun({ ...dependencies, pod: submitted, evicted });
      // The members may have changed while the API server answered.
      Object.assign(cluster, buildCluster(scenario, evicted));
      return Promise.resolve(answer);
    }
    if (command[0] !== 'create') return dependencies.kubectl.run(command, limits);
    evicted.push(labeledObjectSchema.parse(JSON.parse(limits.input ?? '')).metadata.name);
    Object.assign(cluster, buildCluster(scenario, evicted));
    settlesMs = dependencies.clock() + 15_000;
    return Promise.resolve({ kind: 'ok', out: Buffer.alloc(0) });
  };
  const settings = await readRolloutArguments(['sts/zookeeper', '--yes', '--timeout=1m', ...args]);
  const engine: RolloutDependencies = {
    cluster: createRolloutClusterClient(settings, {
      ...dependencies,
      kubectl: { ...dependencies.kubectl, run },
    }),
    clock: dependencies.clock,
    delay: dependencies.delay,
    confirm: () => Promise.resolve(true),
    print: (line) => scenario.print?.(line),
  };
  const command =
    settings.mayStop === null
      ? executeRollout(settings, engine)
      : checkIfPodMayStop(settings.mayStop, settings, engine);
  const outcome = await command.then(
    () => 'complete',
    (error: unknown) => {
      scenario.print?.(String(error));
      return classifyStop(error);
    },
  );
  return { outcome, evicted };
}

function parseSubmittedPod(input = ''): PodObject {
  const [submitted] = parsePods([{ ...JSON.parse(input), status: { phase: 'Pending' } }]);
  return submitted ?? assert.fail('the dry run has submitted no pod');
}

function classifyStop(error: unknown): string {
  if (!(error instanceof RolloutStoppedError)) throw error;
  if (error.message.startsWith('timed out')) return 'timeout';
  return /--accept-risk=([a-z,-]+)/.exec(error.message)?.[1] ?? error.message;
}
