/** Opens a new TCP connection from one pod to another with `kubectl exec`, and closes it without sending data. */
import { isIP } from 'node:net';
import type { PortState } from '../../../agent/evidence/port-test.ts';
import { DEFAULT_KUBECTL_LIMITS, type Kubectl, type KubectlResult } from '../../kubectl/kubectl.ts';
import { findProxyBypass } from '../../kubectl/mesh-redirection.ts';
import { isQuorumProbeContainer, listLongRunningContainers } from '../../kubectl/pods.ts';
import type { PodConnection } from '../../kubectl/policy-match.ts';
import { ADMIN_PORT_BY_MESH_CONTAINER } from '../../shared/containers.ts';
import { NODE_COMMAND } from './read-pod.ts';

export type ConnectionResult =
  | { readonly state: Exclude<PortState, 'closed'> }
  | { readonly state: 'untested'; readonly reason: string };

export interface ConnectionSource {
  /** True if the pod's sockets show a mesh proxy. */
  readonly isMeshed: boolean;
  /** The container that has read the sockets, which may be an ephemeral one. */
  readonly reader: string | null;
}

/** Linux repeats a lost SYN after one and three seconds, so one lost packet does not fail the test. */
const TIMEOUT_SECONDS = 4;

const CONNECT_IN_NODE = `const [host, port] = process.argv.slice(1);
const fail = (code) => { console.error(code); process.exit(1); };
require('net').connect({ host, port, timeout: ${TIMEOUT_SECONDS * 1_000} }, () => process.exit(0))
  .on('timeout', () => fail('ETIMEDOUT')).on('error', ({ code }) => fail(code));`;

/** This script needs no other program. It waits for a subshell with `read`, whose status exceeds 128 after a timeout. */
const CONNECT_IN_BASH = `exec 4< <(exec 3<>"/dev/tcp/$0/$1" && echo open)
read -t ${TIMEOUT_SECONDS} -u 4 && exit
[ $? -gt 128 ] || exit 1
kill -KILL $!; exit 124`;

/** Each command takes the address and the port as its last arguments. */
export const CONNECT_COMMANDS = {
  bash: ['timeout', String(TIMEOUT_SECONDS), 'bash', '-c', 'exec 3<>"/dev/tcp/$0/$1"'],
  nc: ['nc', '-v', '-z', '-w', String(TIMEOUT_SECONDS)],
  bashAlone: ['bash', '-c', CONNECT_IN_BASH],
  node: [...NODE_COMMAND, CONNECT_IN_NODE],
} as const;

export async function testConnection(
  kubectl: Kubectl,
  connection: PodConnection,
  source: ConnectionSource,
): Promise<ConnectionResult> {
  const { from, to, port } = connection;
  const address = to.status.podIP ?? '';
  if (isIP(address) === 0)
    return { state: 'untested', reason: `${to.metadata.name} has no address` };
  const { containers, obstacle } = chooseContainers(connection, source);
  const { bash, nc, bashAlone, node } = CONNECT_COMMANDS;
  // Node.js comes last, because it shares the memory limit of the running sidecar.
  const attempts = [
    ...containers.flatMap((name) => [bash, nc, bashAlone].map((command) => ({ name, command }))),
    ...containers.map((name) => ({ name, command: node })).filter(isQuorumProbeContainer),
  ];
  for (const { name, command } of attempts) {
    const result = await kubectl.run(
      ['exec', from.metadata.name, '-c', name, '--', ...command, address, String(port)],
      DEFAULT_KUBECTL_LIMITS,
    );
    const outcome = parseConnectionResult(result);
    if (outcome !== null) return outcome;
  }
  return { state: 'untested', reason: obstacle };
}

/** A mesh proxy accepts every connection of the other containers. Only its own user's connections leave the pod directly. */
function chooseContainers({ from, port }: PodConnection, { isMeshed, reader }: ConnectionSource) {
  const names = listLongRunningContainers(from).map(({ name }) => name);
  const proxies = names.filter((name) => ADMIN_PORT_BY_MESH_CONTAINER.has(name));
  if ((isMeshed || proxies.length > 0) && !findProxyBypass(from, port).outbound) {
    return {
      containers: proxies,
      obstacle:
        'the mesh proxy intercepts the connections, and its container cannot run bash or nc',
    };
  }
  return {
    containers: [...new Set([reader ?? [], names].flat())],
    obstacle: 'no container can run bash or nc, which --debug-image can provide',
  };
}

/** Returns null if another command may still make the test. */
export function parseConnectionResult(result: KubectlResult): ConnectionResult | null {
  if (result.kind === 'ok') return { state: 'open' };
  if (result.why === 'no-such-program' || result.why === 'no-container') return null;
  const { stderr = '', reason } = result;
  // Without this line, a network error concerns kubectl's own connection.
  if (!stderr.includes('command terminated with exit code')) return { state: 'untested', reason };
  if (/refused/i.test(stderr)) return { state: 'refused' };
  // The `timeout` of coreutils exits with 124, and that of BusyBox ends the command with SIGTERM.
  return /timed ?out|unreach|no route|Ncat: TIMEOUT|exit code (?:124|143)$/im.test(stderr)
    ? { state: 'silent' }
    : null;
}
