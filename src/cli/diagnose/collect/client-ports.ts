/**
 * Decides from the policies' text which client ports are closed by mistake. A policy may close one of
 * several client ports on purpose, such as the one without TLS, or keep clients from some members. A closed
 * port therefore counts only if all are closed, or if the replacement of a pod closes it.
 */
import { evaluateAnyIngress, type NetworkPolicy } from '../../kubectl/network-policies.ts';
import type { PodObject, StatefulSetObject } from '../../kubectl/objects.ts';
import type { PolicyVerdict } from '../../kubectl/policy-match.ts';
import { predictReplacements } from '../../kubectl/replacements.ts';
import { isPodOutdated } from '../../kubectl/stateful-set.ts';

/** A listening client port, and whether the policies open it to at least one source. */
export interface ClientListener extends PolicyVerdict {
  readonly to: PodObject;
  readonly port: number;
}

/** The client ports that were open on the first pod of each name that a rollout has seen. */
export type OpenClientPorts = Map<string, { uid: PodObject['metadata']['uid']; ports: number[] }>;

export interface ClosedClientPorts {
  /** The listeners that are closed now, so that a connection can be tested. */
  readonly current: readonly ClientListener[];
  /** The listeners that the current template will close. */
  readonly future: readonly ClientListener[];
  readonly isCausedByUpdate: boolean;
  readonly isRepairedByUpdate: boolean;
}

interface ClientPortInput {
  readonly policies: readonly NetworkPolicy[];
  readonly pods: readonly PodObject[];
  readonly set: StatefulSetObject | null;
  readonly listeners: readonly ClientListener[];
  readonly openBefore: OpenClientPorts;
}

export function findClosedClientPorts(input: ClientPortInput): ClosedClientPorts {
  const { policies, listeners, openBefore } = input;
  const outdated = listeners.filter(({ to }) => isOutdated(to, input));
  const predict = ({ to, port }: ClientListener): ClientListener => {
    const next = predictReplacement(to, input);
    return { to: next, port, ...evaluateAnyIngress(policies, next, port) };
  };
  const future = outdated
    .filter((listener) => !isClosed(listener))
    .map(predict)
    .filter(isClosed);
  const wasOpen = ({ to: { metadata }, port }: ClientListener): boolean => {
    const before = openBefore.get(metadata.name);
    return before !== undefined && before.uid !== metadata.uid && before.ports.includes(port);
  };
  // A rollout that is started again has seen no earlier pod, but the outdated pods show what has changed.
  const sharesFate = (listener: ClientListener): boolean =>
    !outdated.includes(listener) && future.some(({ port }) => port === listener.port);
  const newlyClosed = listeners.filter(isClosed).filter((one) => wasOpen(one) || sharesFate(one));
  if (newlyClosed.length > 0)
    return { current: newlyClosed, future, isCausedByUpdate: true, isRepairedByUpdate: false };
  const current = listeners.every(isClosed) ? listeners : [];
  const isRepairedByUpdate = current.length > 0 && !outdated.map(predict).every(isClosed);
  return { current, future, isCausedByUpdate: false, isRepairedByUpdate };
}

/** Updates the entry of each pod that has not been replaced yet. */
export function rememberOpenPorts(
  openBefore: OpenClientPorts,
  listeners: readonly ClientListener[],
): void {
  for (const { to } of listeners) {
    const { name, uid } = to.metadata;
    if ((openBefore.get(name)?.uid ?? uid) !== uid) continue;
    const open = listeners.filter((one) => one.to === to && !isClosed(one));
    openBefore.set(name, { uid, ports: open.map(({ port }) => port) });
  }
}

function isClosed({ isAllowed }: ClientListener): boolean {
  return isAllowed === false;
}

function isOutdated(pod: PodObject, { set }: ClientPortInput): boolean {
  return set !== null && isPodOutdated(pod, set);
}

/** A controller may add a label that the template lacks, so such a label counts as lost only if no up-to-date pod has it. */
function predictReplacement(pod: PodObject, input: ClientPortInput): PodObject {
  const upToDate = input.pods.filter((one) => !isOutdated(one, input));
  const survives = ([key]: readonly [string, unknown]): boolean =>
    upToDate.length === 0 || upToDate.some(({ metadata }) => key in (metadata.labels ?? {}));
  const labels = Object.fromEntries(Object.entries(pod.metadata.labels ?? {}).filter(survives));
  const [next = pod] = predictReplacements(
    [{ ...pod, metadata: { ...pod.metadata, labels } }],
    input.set,
    'kept',
  );
  return next;
}
