/**
 * Finds the start scripts that may depend on a Service hiding unready pods. While it hides them, an
 * answer from the Service tells a first start from joining a running ensemble.
 */

import type { Workload } from '../kubectl/objects.ts';
import { summarizeContainer } from '../kubectl/pods.ts';
import { hasServiceLookupInImage } from '../shared/containers.ts';
import type { Manifests } from './grouped-manifests.ts';
import { isSameNamespace, listAppContainers, type StatefulSet } from './manifest.ts';
import { LOOP_START, listStartScripts, type StartScript } from './start-scripts.ts';

/** The name and namespace of a Service, which need not be in the input. */
type ServiceReference = Pick<StatefulSet, 'metadata'>;

/** Matches a program or function that takes a host name as a plain argument. */
const NETWORK_CLIENT =
  /(?<![\w$.=-])(?:getent\s+a?hosts\w*|nslookup|dig|drill|host|ping6?|nc|ncat|netcat|telnet|curl|wget|wait-for[\w.-]*)\s|\b(?:gethostbyname\w*|getaddrinfo|create_connection)\(/;
const COMMAND_SEPARATOR = /[;|&`]|\$\(/;
const SHELL_INVOCATION = /^.*?\b(?:ba|a|da|z)?sh\s+(?:-\w+\s+(?:pipefail\s+)?)*?-\w*c\w*\s/;
/** Matches the keywords and variable assignments before the name of a command. */
const COMMAND_PREFIX =
  /^(?:[\s!({]|(?:if|elif|then|else|do|while|until)\s|[\w.-]+=(?:"[^"]*"?|'[^']*'?|\S*))*/;
/** Matches a command that only handles text, or a line of a configuration file in the script. */
const TEXT_COMMAND =
  /^(?:(?:echo|printf|export|local|readonly|declare|sed|grep|awk|for|test|log|info|\[+|-)\s|[\w."-]+\s*[:=]\s)(?!.*\/dev\/tcp\/)/;
const RESULT_CHECK = /\b(?:if|elif)\s|\$\?/;
const BEFORE_HOST =
  /(?:\/\/|@|\/dev\/(?:tcp|udp)\/|\s(?:-h|--?[\w-]*(?:host(?:name)?|server|service|endpoint|addr(?:ess)?)s?)[\s=]+["']?)$/;
const AFTER_HOST = /^["']?(?::["']?[\d$]|\s+\d{4,5}\b)/;

/**
 * Describes a start script that uses the Service, as a clause. `members` are the StatefulSets behind
 * the Service. Returns `null` if the input shows no such script.
 */
export function findServiceUse(
  service: ServiceReference,
  members: readonly StatefulSet[],
  manifests: Manifests,
): string | null {
  const risk = 'and may take an answer to mean that an ensemble already exists';
  const container = members
    .filter(({ spec }) => spec.serviceName === service.metadata.name)
    .flatMap(listAppContainers)
    .find((one) => hasServiceLookupInImage(summarizeContainer(one)));
  if (container !== undefined)
    return `the start script in the image of container ${container.name} looks up that Service, ${risk}`;
  for (const workload of manifests.workloads) {
    const { kind, metadata } = workload;
    // `helm test` starts its pods only on request, after the release is running.
    if (/^test[\w-]*$/.test(String(metadata.annotations?.['helm.sh/hook']))) continue;
    const isMember =
      kind === 'StatefulSet' &&
      members.some((set) => set.metadata.name === metadata.name && isSameNamespace(set, workload));
    const script = listStartScripts(workload, manifests).find((one) =>
      usesHost(one, isMember, (host) => isServiceHost(host, service, workload)),
    );
    if (script === undefined) continue;
    return isMember
      ? `${script.title} looks up that Service, ${risk}`
      : `${script.title} of ${kind} ${metadata.name} uses that Service, and may expect only ready pods to answer`;
  }
  return null;
}

/**
 * Members also pass the Service's name to their server, and wait for it to resolve. Neither depends
 * on hidden pods, so a member's command counts only if it is a client or its result is checked.
 */
function usesHost(
  { lines, isProgram }: StartScript,
  isMember: boolean,
  isHost: (word: string) => boolean,
): boolean {
  return lines.some((written, index) => {
    if (isMember && LOOP_START.test(written)) return false;
    const line = written.replace(SHELL_INVOCATION, '').replace(/>&\d|&>/g, '>');
    return line.split(COMMAND_SEPARATOR).some((part) => {
      const command = part.replace(COMMAND_PREFIX, '');
      if (TEXT_COMMAND.test(command)) return false;
      const isChecked = () =>
        RESULT_CHECK.test(part) ||
        [`$(${part}`, `\`${part}\``, `${part}|`, `${part}&&`].some((one) => line.includes(one)) ||
        `${line}${lines[index + 1] ?? ''}`.includes('$?');
      return [...command.matchAll(/[\w.${}-]+/g)].some(({ 0: word, index: start }) => {
        if (!isHost(word)) return false;
        const before = command.slice(0, start);
        const isAddress =
          BEFORE_HOST.test(before) ||
          AFTER_HOST.test(command.slice(start + word.length)) ||
          word.includes('.svc');
        if (NETWORK_CLIENT.test(before)) return isAddress || /[\s"']$/.test(before);
        if (!isAddress || isProgram || /^exec\s+\D/.test(command)) return false;
        return !isMember || isChecked();
      });
    });
  });
}

/** Whether a host name or an SRV name resolves to the Service in the pods of `workload`. */
function isServiceHost(host: string, service: ServiceReference, workload: Workload): boolean {
  const [name, namespace] = host.replace(/^(?:_[\w-]+\.)+/, '').split('.');
  if (name !== service.metadata.name) return false;
  if (!namespace || namespace.includes('$')) return isSameNamespace(service, workload);
  return isSameNamespace(service, { metadata: { name, namespace } });
}
