/** Decides whether a change itself shows the fault of its members. Its timing alone never does. */

import { hasAction } from '../../../common/problems/steps.ts';
import { parseQuantity } from '../../kubectl/quantity.ts';
import type { Change } from './causes/change-causes.ts';
import { isDnsError } from './causes/dns-causes.ts';
import type { ChangeContext } from './change-members.ts';
import { shareMember } from './ranking.ts';
import type { DiagnosedProblem } from './schema.ts';

const NETWORK_FIELDS = /^(?:labels|annotations|hostNetwork|initContainers|containers\[[^\]]*\]:)/;
const FILE_FIELDS = /^(?:volumes|initContainers|[^ ]*\]\.(?:volume|image:|command|args|env.*DIR))/;

/** The only fields that can cause a fault, or null if a change to a pod does not. */
const POSSIBLE_FIELDS: ReadonlyMap<string, RegExp | null> = new Map([
  ['node-not-ready', null],
  ['storage-class-missing', null],
  ['service-missing', null],
  ['pod-not-selected', null],
  ['image-pull-failed', /image|serviceAccount/],
  ['volume-mount-failed', /volume|securityContext|^configmap/],
  [
    'pod-unschedulable',
    /resources|node|affinity|tolerations|topology|volumes|host|ClassName|schedul|^labels/,
  ],
  ['disk-full', /volume|\.image:/],
  ['partition', NETWORK_FIELDS],
  ['partial-partition', NETWORK_FIELDS],
  ['one-way-loss', NETWORK_FIELDS],
]);

/** The fields that a fault names itself. Such a fault can also stop a server that has worked with the change. */
const NAMED_FIELDS: ReadonlyMap<string, RegExp> = new Map([
  ['liveness-probe-failed', /^[^ ]*\]\.(?:liveness|startup)Probe/],
  ['pod-not-ready', /^[^ ]*readiness/],
  ['sidecar-failing', /^\w+\[quorum-probe\]/],
  ['dns-unavailable', /^dns/],
  ['oom-killed', /^[^ ]*\.limits\.memory: (?!removed)/],
  ['cpu-throttled', /^[^ ]*\.limits\.cpu: (?!removed)/],
]);

/** These fields do not reach the server's process: the sidecar's own ones, and the readiness check. */
const OUTSIDE_SERVER = /^(?:\w+[.[]quorum-probe|[^ ]*readiness)/;

/** A server also runs out of memory without a change, and the hidden value of a setting may be the repair. */
const MEMORY_FAULTS = ['oom-killed', 'heap-exhausted'];

export function showsFault(
  { problem, timing, hasJoined }: Change,
  causes: readonly DiagnosedProblem[],
  { members, cluster }: ChangeContext,
): boolean {
  if (timing !== 'separates' && timing !== 'coincides') return false;
  const affected = members.filter(({ name }) => problem.members.includes(name));
  const faults = causes.filter(
    (cause) => !cause.follows && (cause.members.length === 0 || shareMember(cause, problem)),
  );
  // A pod that is rolled back reads the same Secret.
  if (faults.some(({ code }) => code === 'secret-rejected')) return false;
  const harmful = problem.evidence.filter((line) => !raisesLimit(line));
  if (faults.some(({ code }) => harmful.some((line) => NAMED_FIELDS.get(code)?.test(line))))
    return true;
  const inServer = harmful.filter((line) => !OUTSIDE_SERVER.test(line));
  const hasExited = affected.every(({ hasServerExited }) => hasServerExited);
  const fields = hasExited ? inServer : problem.evidence;
  const isUnrelated = ({ code }: DiagnosedProblem): boolean =>
    POSSIBLE_FIELDS.has(code) && !fields.some((line) => POSSIBLE_FIELDS.get(code)?.test(line));
  if (fields.length === 0 || faults.some(isUnrelated)) return false;
  const isDamaged = affected.some(
    ({ name, hasStarted }) => hasStarted && cluster.withoutData.includes(name),
  );
  // Any restart reveals older damage, so the change must be able to reach the files.
  if (timing === 'separates')
    return !isDamaged || (!hasJoined && fields.some((line) => FILE_FIELDS.test(line)));
  // Without a pod to compare with, no server may have joined with the change, and none may only be waiting.
  const mayBeOlder = (fault: DiagnosedProblem) =>
    isDnsError(fault) || MEMORY_FAULTS.includes(fault.code);
  const origins = faults.filter((one) =>
    problem.members.every((name) => one.members.includes(name)),
  );
  if (hasJoined || isDamaged || origins.some(mayBeOlder)) return false;
  if (origins.some(({ steps }) => hasAction(steps, 'change-setting'))) return inServer.length > 0;
  return (
    affected.some(({ isDown }) => isDown) &&
    members.every(({ cannotStart, exists }) => cannotStart || !exists)
  );
}

/** A higher limit repairs a fault, and causes one only if the pod no longer fits a node or a quota. */
function raisesLimit(line: string): boolean {
  const [, before = '', after = ''] = /\.limits\.\w+: (\S+) -> (\S+)$/.exec(line) ?? [];
  return (parseQuantity(after) ?? 0) > (parseQuantity(before) ?? 0);
}
