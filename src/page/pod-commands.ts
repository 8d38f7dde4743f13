import { isIPv4 } from 'node:net';
import type { EnsembleMember } from '../common/model/ensemble.ts';
import { stripDomain } from '../common/model/member-names.ts';
import type { Report } from '../common/model/report.ts';
import { isLoopback } from '../common/model/socket.ts';
import { formatNamespaceFlag } from '../common/util/pure/shell.ts';
import { renderCopyableCommand } from './components.ts';
import { type Markup, markup } from './markup.ts';

/**
 * Matches a valid pod or namespace name. Names are validated before they appear in a `kubectl`
 * command on the status page, because users paste those commands into a shell.
 */
const DNS_LABEL = /^(?=.*[a-z])[a-z0-9](?:[-a-z0-9]{0,61}[a-z0-9])?$/;

/** Returns the pod name in `POD` or `POD.SERVICE…`, or `null` for an IP address or an invalid name. */
export function parsePodName(host: string): string | null {
  const pod = stripDomain(host);
  return DNS_LABEL.test(pod) ? pod : null;
}

/** Returns the namespace in `POD.SERVICE.NAMESPACE[.svc…]` or `SERVICE.NAMESPACE.svc…`, or `null`. */
function parseNamespace(host: string): string | null {
  const labels = host.split('.');
  const svcIndex = labels.indexOf('svc', 2);
  const namespace = svcIndex === -1 && labels.length === 3 ? labels[2] : labels[svcIndex - 1];
  return namespace !== undefined && DNS_LABEL.test(namespace) ? namespace : null;
}

/** Returns this pod's namespace if all members' DNS names agree on it, or else `null`. */
export function inferPodNamespace({ member, peers }: Report): string | null {
  const [namespace = null, another] = new Set(
    [member, ...peers].flatMap(({ name }) => parseNamespace(name) ?? []),
  );
  return another === undefined ? namespace : null;
}

/**
 * Inserts this pod's name and namespace into each `kubectl exec POD` command of a suggested fix.
 */
export function fillInPodName(remedy: string, report: Report): string {
  const pod = parsePodName(report.member.name);
  return pod === null
    ? remedy
    : remedy.replaceAll(
        'kubectl exec POD ',
        `kubectl exec${formatNamespaceFlag(inferPodNamespace(report))} ${pod} `,
      );
}

/**
 * Renders the way to each member's status page. For a pod, that is a `kubectl port-forward` command,
 * because the user's browser usually cannot reach pod addresses. A member on a loopback address
 * runs on the same machine and not in a pod of its own, so it gets a hyperlink.
 */
export function renderMemberPageAccess(
  members: readonly EnsembleMember[],
  port: number,
): readonly Markup[] {
  return members.flatMap(({ name, pod: reportedPod }) => {
    if (isIPv4(name) && isLoopback(name)) {
      // The link has no scheme, so that it uses TLS if this page does.
      const label = reportedPod ? `${reportedPod} (${name}:${port})` : `${name}:${port}`;
      return [markup`<p class="command"><a href="//${name}:${port}/">${label}</a></p>`];
    }

    // Prefer the pod name that the member reports. If each pod has its own Service, the configured
    // member name is the name of that Service.
    const pod = parsePodName(reportedPod ?? '') ?? parsePodName(name);
    if (pod === null) return [];

    const command = `kubectl port-forward${formatNamespaceFlag(parseNamespace(name))} pod/${pod} :${port}`;
    return [markup`<p class="command">${renderCopyableCommand(command)}</p>`];
  });
}
