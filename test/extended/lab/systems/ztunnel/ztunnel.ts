/** Runs the stand-in for ztunnel in a pod. */
import { readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '../../../../support/eventually.ts';
import { buildTestProgramArguments, run } from '../../../../support/programs.ts';
import type { Pod } from '../../harness/fabric.ts';
import { type RunningProcess, start } from '../../harness/processes.ts';
import type { Place } from '../../harness/system.ts';
import { PROXY_MARK, ZTUNNEL_PORTS } from './settings.ts';

const POLICY_FILE = 'denied-ports.json';
const LOG_FILE = 'ztunnel.log';
const START_TIMEOUT_MS = 60_000;
/** This mark routes the server's replies to a spoofed address back to the proxy. */
const REPLY_MARK = 0x111;
const REPLY_TABLE = 100;
/** Matches the router's addresses. The lab's clients use them, and bypass the proxy as the kubelet does. */
const NODE_ADDRESSES = '0.0.0.1/0.0.0.255';

/** Starts the stand-in with a policy that allows all ports, and waits until it listens. */
export async function startZtunnelStandIn(directory: string, pod: Pod): Promise<RunningProcess> {
  await setDeniedPorts({ directory }, []);
  const running = start({
    namespace: pod.namespace,
    uid: 0,
    // The second capability lets it read a checkout that belongs to another user.
    capabilities: ['net_admin', 'dac_read_search'],
    workingDirectory: process.cwd(),
    logFile: join(directory, LOG_FILE),
    command: [
      process.execPath,
      ...buildTestProgramArguments('extended/lab/systems/ztunnel/stand-in.ts'),
      join(directory, POLICY_FILE),
    ],
  });
  await eventually({
    what: `the stand-in for ztunnel listens in ${pod.name}`,
    withinMs: START_TIMEOUT_MS,
    check: async () =>
      (await run('ss', ['-N', pod.namespace, '-Hltn', `sport = ${ZTUNNEL_PORTS.tunnel}`])) || null,
  });
  return running;
}

/** Denies new connections to a pod. Like a new AuthorizationPolicy with a selector, it closes no open connection. */
export async function setDeniedPorts(
  { directory }: Pick<Place, 'directory'>,
  ports: readonly number[],
): Promise<void> {
  const file = join(directory, POLICY_FILE);
  await writeFile(`${file}.new`, JSON.stringify(ports));
  await rename(`${file}.new`, file);
}

/** Counts all attempts of other pods to connect to a port of this pod. */
export async function countConnectionAttempts(
  { directory, pod }: Place,
  port: number,
): Promise<number> {
  const log = await readFile(join(directory, LOG_FILE), 'utf8');
  return log.split('\n').filter((line) => line.startsWith(`CONNECT ${pod.address}:${port} `))
    .length;
}

/** Installs the TCP rules and the route that istio-cni creates in a pod. */
export async function installAmbientRules({ namespace }: Pod): Promise<void> {
  const rules = `*mangle
-A PREROUTING -m mark --mark ${PROXY_MARK} -j CONNMARK --set-mark ${REPLY_MARK}
-A OUTPUT -m connmark --mark ${REPLY_MARK} -j CONNMARK --restore-mark
COMMIT
*nat
-A PREROUTING -s ${NODE_ADDRESSES} -j ACCEPT
-A PREROUTING -p tcp ! --dport ${ZTUNNEL_PORTS.tunnel} -m mark ! --mark ${PROXY_MARK} -j REDIRECT --to-ports ${ZTUNNEL_PORTS.plaintext}
-A OUTPUT -o lo -j ACCEPT
-A OUTPUT -m mark --mark ${REPLY_MARK} -j ACCEPT
-A OUTPUT -p tcp -m mark ! --mark ${PROXY_MARK} -j REDIRECT --to-ports ${ZTUNNEL_PORTS.outbound}
COMMIT
`;
  await run('ip', ['netns', 'exec', namespace, 'iptables-restore', '-w'], rules);
  await run(
    'ip',
    ['-n', namespace, '-batch', '-'],
    `rule add fwmark ${REPLY_MARK} lookup ${REPLY_TABLE}\nroute add local default dev lo table ${REPLY_TABLE}\n`,
  );
}
