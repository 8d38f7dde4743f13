/** Answers kubectl commands from the true state, as the API server and the kubelet would. */
import * as z from 'zod';
import { KUBELET_TIMEOUT, type KubectlOutput } from '../product.ts';
import {
  hasFault,
  hasPodStarted,
  listLocalMembers,
  type Member,
  NAMESPACE,
  type Revision,
  recordEvent,
  SET_NAME,
  type UnreadableEvidence,
  type World,
} from '../world/model.ts';
import { isPodAvailable, isPodReady } from '../world/pods.ts';
import {
  RESTARTED_AT_ANNOTATION,
  renderClaims,
  renderConfigMaps,
  renderDisruptionBudget,
  renderHeadlessService,
  renderPod,
  renderStatefulSet,
  type SetMetadata,
} from './objects.ts';
import { formatProcNetTcp } from './proc.ts';
import { SIDECAR_CONTAINER, SIDECAR_PROGRAM } from './sidecar-container.ts';
import { listSockets } from './sockets.ts';

export interface ClusterPolicy {
  /** The `maxUnavailable` of the PodDisruptionBudget, or null if there is no budget. */
  readonly maxUnavailable: number | null;
  readonly mayPatch: boolean;
}

export interface ApiServer {
  /** `onEviction` is called for an accepted eviction, and must start the pod's shutdown. */
  run(args: readonly string[], input: string, onEviction: (member: Member) => void): KubectlOutput;
  applyTemplate(revision: Revision): void;
}

const annotationsSchema = z.record(z.string(), z.string().nullable()).optional();
const patchSchema = z.strictObject({
  metadata: z
    .strictObject({ resourceVersion: z.string().optional(), annotations: annotationsSchema })
    .optional(),
  spec: z
    .strictObject({
      template: z.object({ metadata: z.object({ annotations: annotationsSchema }) }),
    })
    .optional(),
});
const evictionSchema = z.object({
  metadata: z.object({ name: z.string() }),
  deleteOptions: z.object({ preconditions: z.object({ uid: z.string() }) }).optional(),
});

export function createApiServer(world: World, policy: ClusterPolicy): ApiServer {
  const metadata: SetMetadata = { generation: 1, resourceVersion: 1, annotations: new Map() };
  let lastStatus = '';

  /** The controller writes the set's status if a pod changes, which changes the resource version. */
  function syncResourceVersion(): void {
    const status = world.members
      .map((member) => [member.pod?.uid, isPodReady(member), isPodAvailable(world, member)])
      .join();
    if (status !== lastStatus) metadata.resourceVersion += 1;
    lastStatus = status;
  }

  function applyTemplate(revision: Revision): void {
    world.template = revision;
    metadata.generation += 1;
    metadata.resourceVersion += 1;
    recordEvent(world, `the template is now ${revision.name} (${revision.defect ?? 'good'})`);
  }

  function listObjects(kind: string): readonly { readonly metadata: { readonly name: string } }[] {
    if (/^statefulsets?$/.test(kind)) return [renderStatefulSet(world, metadata)];
    if (/^configmaps?$/.test(kind)) return renderConfigMaps(world);
    if (kind === 'persistentvolumeclaims') return renderClaims(world);
    if (/^services?$/.test(kind)) return [renderHeadlessService()];
    if (/^pods?$/.test(kind))
      return listLocalMembers(world).flatMap((one) =>
        one.pod ? renderPod(world, one, one.pod) : [],
      );
    if (/^poddisruptionbudgets?$/.test(kind) && policy.maxUnavailable !== null)
      return [renderDisruptionBudget(world, policy.maxUnavailable)];
    return [];
  }

  function get([kind = '', ...args]: readonly string[]): KubectlOutput {
    if (kind === '--raw') return fail('NotFound', 'the server could not find it');
    const names = args.filter(
      (arg, at) => !arg.startsWith('-') && !/^-[lo]$/.test(args[at - 1] ?? ''),
    );
    const items = listObjects(kind).filter(
      (item) => names.length === 0 || names.includes(item.metadata.name),
    );
    const missing = names.find((name) => !items.some((item) => item.metadata.name === name));
    if (missing !== undefined) return fail('NotFound', `${kind} "${missing}" not found`);
    return succeed(JSON.stringify(names.length === 1 ? items[0] : { kind: 'List', items }));
  }

  function patch(args: readonly string[]): KubectlOutput {
    const resource = `statefulsets.apps "${SET_NAME}"`;
    if (!policy.mayPatch)
      return fail(
        'Forbidden',
        `${resource} is forbidden: User "sre" cannot patch resource "statefulsets"`,
      );
    const change = patchSchema.parse(JSON.parse(args[args.indexOf('-p') + 1] ?? ''));
    const expected = change.metadata?.resourceVersion;
    if (expected !== undefined && expected !== String(metadata.resourceVersion)) {
      return fail(
        'Conflict',
        `Operation cannot be fulfilled on ${resource}: the object has been modified; please apply your changes to the latest version and try again`,
      );
    }
    for (const [key, value] of Object.entries(change.metadata?.annotations ?? {})) {
      // The API server keeps the resource version if a patch changes nothing.
      if ((metadata.annotations.get(key) ?? null) !== value) metadata.resourceVersion += 1;
      if (value === null) metadata.annotations.delete(key);
      else metadata.annotations.set(key, value);
    }
    const restartedAt = change.spec?.template.metadata.annotations?.[RESTARTED_AT_ANNOTATION];
    if (restartedAt)
      applyTemplate({ ...world.template, name: `restart-${metadata.generation}`, restartedAt });
    const printsObject = args.some((arg) => arg === '-o' || arg.startsWith('--output'));
    return succeed(
      printsObject
        ? JSON.stringify(renderStatefulSet(world, metadata))
        : `statefulset.apps/${SET_NAME} patched\n`,
    );
  }

  function evict(input: string, onEviction: (member: Member) => void): KubectlOutput {
    const request = evictionSchema.parse(JSON.parse(input));
    const { name } = request.metadata;
    const member = findMemberWithPod(world, name);
    if (!member?.pod) return fail('NotFound', `pods "${name}" not found`);
    if ((request.deleteOptions?.preconditions.uid ?? member.pod.uid) !== member.pod.uid)
      return fail(
        'Conflict',
        `Operation cannot be fulfilled on Pod "${name}": the UID has changed`,
      );
    if (member.pod.shutdown !== null) return succeed('{}');
    if (violatesBudget(world, member, policy))
      return fail(
        'TooManyRequests',
        "Cannot evict pod as it would violate the pod's disruption budget.",
      );
    onEviction(member);
    return succeed('{}');
  }

  return {
    applyTemplate,
    run([verb, ...args], input, onEviction) {
      syncResourceVersion();
      if (needsLostKubelet(world, verb, args)) return { stdout: '', stderr: KUBELET_TIMEOUT };
      if (verb === 'get') return get(args);
      if (verb === 'exec') return execute(world, args);
      if (verb === 'patch') return patch(args);
      if (verb === 'logs') return succeed('');
      if (verb === 'auth')
        return succeed(args[1] === 'patch' && !policy.mayPatch ? 'no\n' : 'yes\n');
      if (verb === 'create' && args.includes('--dry-run=server'))
        return fail('Forbidden', 'pods is forbidden: User "sre" cannot create resource "pods"');
      if (verb === 'create' && args[1]?.startsWith(`/api/v1/namespaces/${NAMESPACE}/pods/`))
        return evict(input, onEviction);
      throw new Error(`the simulated cluster does not support kubectl ${verb} ${args.join(' ')}`);
    },
  };
}

export function findMemberWithPod(world: World, name: string): Member | undefined {
  return listLocalMembers(world).find((member) => member.name === name && member.pod !== null);
}

/** Returns the error message of a `kubectl port-forward` that cannot start. */
export function describePortForwardFailure(
  pod: string,
  failure: UnreadableEvidence['failure'],
): string {
  return failure === 'rejected'
    ? `error upgrading connection: pods "${pod}" is forbidden: User "sre" cannot create resource "pods/portforward" in API group "" in the namespace "${NAMESPACE}"`
    : 'error upgrading connection: error sending request: EOF';
}

/** The API server passes exec, log and proxy requests on to the pod's kubelet. */
function needsLostKubelet(
  world: World,
  verb: string | undefined,
  args: readonly string[],
): boolean {
  const [, proxied] = /\/pods\/(?:https:)?([^/:]+):\d+\/proxy\//.exec(args.join(' ')) ?? [];
  const name = verb === 'exec' || verb === 'logs' ? args[0] : proxied;
  const member = name === undefined ? undefined : findMemberWithPod(world, name);
  return member !== undefined && hasFault(world, 'node-lost', member);
}

/** Applies Kubernetes' default eviction policy, `IfHealthyBudget`. */
function violatesBudget(world: World, member: Member, { maxUnavailable }: ClusterPolicy): boolean {
  if (maxUnavailable === null || !hasPodStarted(world, member)) return false;
  const { currentHealthy, desiredHealthy } = renderDisruptionBudget(world, maxUnavailable).status;
  return currentHealthy - (isPodReady(member) ? 1 : 0) < desiredHealthy;
}

function execute(world: World, [name = '', , container, , program]: readonly string[]) {
  const member = findMemberWithPod(world, name);
  if (member === undefined) return fail('NotFound', `pods "${name}" not found`);
  if (!hasPodStarted(world, member) || (container === 'server' && member.server === null))
    return fail('BadRequest', `unable to upgrade connection: container not found ("${container}")`);
  if (program !== (container === SIDECAR_CONTAINER ? SIDECAR_PROGRAM : 'cat'))
    return fail('InternalError', `exec: "${program}": executable file not found in $PATH`);
  return succeed(`${formatProcNetTcp(listSockets(world, member))}Linux version 6.12.0\n`);
}

function succeed(stdout: string): KubectlOutput {
  return { stdout, stderr: null };
}

export function fail(reason: string, message: string): KubectlOutput {
  return { stdout: '', stderr: `Error from server (${reason}): ${message}\n` };
}
