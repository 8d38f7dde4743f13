/** Restores a Service when the readiness gate is removed. */

import { formatNameList } from '../../common/util/pure/lists.ts';
import { formatNamespaceFlag, quoteShellArgument } from '../../common/util/pure/shell.ts';
import type { ServiceObject } from '../kubectl/objects.ts';
import type { Manifests } from './grouped-manifests.ts';
import {
  findHeadlessService,
  formatObjectName,
  isGated,
  isServiceOfSet,
  type StatefulSet,
} from './manifest.ts';
import { type Advice, createNote, listMessagesAbout, type Message } from './messages.ts';
import {
  findPublicationObstacle,
  listChangedServices,
  publishesUnreadyPods,
  SETTING,
  type ServicePlan,
} from './services.ts';
import { readUndoRecord } from './undo-record.ts';

/**
 * Chooses the Services whose change by an earlier `inject --gate` is undone by `--remove`. With
 * `includesUnused`, a Service is also restored if none of its StatefulSets is in the input. Kubernetes
 * applies a Service at once, so it keeps the setting for as long as gated pods may run.
 */
export function planServiceRestoration(
  targets: readonly StatefulSet[],
  includesUnused: boolean,
  manifests: Manifests,
): ServicePlan {
  const services = new Set<ServiceObject>();
  const changed = listChangedServices(targets, manifests);
  const messages = manifests.services.flatMap((service) => {
    if (readUndoRecord(service) === null) return [];
    const users = manifests.sets.filter((set) => isServiceOfSet(service, set));
    const stillGated = users.filter((set) => isGated(set) && !targets.includes(set));
    if (!changed.includes(service) && !(includesUnused && stillGated.length === 0)) return [];
    const title = formatObjectName(service);
    if (stillGated.length > 0) {
      const names = formatNameList(stillGated.map(formatObjectName));
      return listMessagesAbout(title, [
        createNote(`the Service keeps ${SETTING}, because the gate of ${names} still needs it`),
      ]);
    }
    if (publishesUnreadyPods(service) && users.some(mayRunGatedPods))
      return adviseOnLaterRestoration(service);
    services.add(service);
    return listMessagesAbout(title, [
      createNote(
        publishesUnreadyPods(service)
          ? `inject removed ${SETTING}, which inject --gate had added`
          : 'publishNotReadyAddresses was edited after inject --gate, so it stays as it is',
      ),
    ]);
  });
  return { services, messages };
}

/** The status of a live StatefulSet shows whether pods of an earlier template remain. */
function mayRunGatedPods(set: StatefulSet): boolean {
  const { status } = set;
  const hasOutdatedPods = (status?.['updatedReplicas'] ?? 0) !== (status?.['replicas'] ?? 0);
  return hasOutdatedPods || (isGated(set) && set.spec.replicas !== 0);
}

/** An addition restores a Service only in order to change it again, which needs the gate. */
export function planServiceReset(
  targets: readonly StatefulSet[],
  gate: boolean,
  manifests: Manifests,
): ServicePlan {
  const changed = listChangedServices(targets, manifests);
  if (gate) return { services: new Set(changed), messages: [] };
  return {
    services: new Set(),
    messages: changed.filter(publishesUnreadyPods).flatMap(adviseOnLaterRestoration),
  };
}

function adviseOnLaterRestoration(service: ServiceObject): Message[] {
  const { name, namespace } = service.metadata;
  return listMessagesAbout(formatObjectName(service), [
    {
      level: 'note',
      text: `the Service keeps ${SETTING}, because running gated pods need that setting. When no gated pod is left, restore the Service with`,
      command: formatRestorationCommand(name, namespace),
      isNextStep: true,
    },
  ]);
}

function formatRestorationCommand(name: string, namespace: string | null | undefined): string {
  return `kubectl get ${quoteShellArgument(`service/${name}`)}${formatNamespaceFlag(namespace)} -o yaml | quorum-probe inject --remove | kubectl replace -f -`;
}

/** Explains what `--remove` means for a governing Service whose undo record is not in the input. */
export function warnAboutServiceOnRemoval(
  set: StatefulSet,
  isOriginalManifest: boolean,
  manifests: Manifests,
): Advice {
  const { serviceName } = set.spec;
  if (!serviceName) return null;
  const service = findHeadlessService(set, manifests.services);
  if (service !== undefined) {
    return (
      isOriginalManifest &&
      !publishesUnreadyPods(service) &&
      findPublicationObstacle(service, manifests) === null &&
      `if you installed the sidecar with --gate, applying this manifest also removes ${SETTING} from ${formatObjectName(service)}. Running gated pods need that setting, so apply the StatefulSet first, and apply the Service after all pods have been replaced`
    );
  }
  return (
    isGated(set) && {
      level: 'note',
      text: `Service ${serviceName} is not in the input, so it keeps ${SETTING} if inject --gate added that. When no gated pod is left, restore it and any discovery Service with`,
      command: formatRestorationCommand(serviceName, set.metadata.namespace),
    }
  );
}
