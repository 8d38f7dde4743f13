import { readFile, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { run } from '../../../support/programs.ts';
import type { Fabric, Pod } from './fabric.ts';
import { start, UIDS } from './processes.ts';
import { getWorkspace } from './workspace.ts';

const START_TIMEOUT_MS = 10_000;

/** The fully qualified name of the pods' headless Service. */
export const HEADLESS_SERVICE = 'zk.lab.svc.cluster.local';

/** The name that a headless service gives a pod. */
export function getPodDnsName(pod: Pod): string {
  return `${pod.name}.${HEADLESS_SERVICE}`;
}

/** A real DNS server in the fabric that resolves only the published pods. */
export interface Resolver {
  publish(pods: readonly Pod[]): Promise<void>;
  /** Frees the port for another DNS server. */
  stop(): Promise<void>;
}

/**
 * Starts dnsmasq and points every pod at it. Each pod finds its own name in /etc/hosts, where the
 * kubelet writes it for pods of a headless service.
 */
export async function startResolver(fabric: Fabric): Promise<Resolver> {
  const { directory, createEtcDirectory: etcOf } = getWorkspace();
  const zone = join(directory, `${fabric.namespace}.hosts`);
  await writeFile(zone, '');
  for (const pod of fabric.pods) {
    const etc = etcOf(pod.namespace);
    await writeFile(join(etc, 'resolv.conf'), `nameserver ${fabric.nodeAddress}\n`);
    await writeHosts(pod);
  }
  const lowestPort = '/proc/sys/net/ipv4/ip_unprivileged_port_start';
  await run('ip', ['netns', 'exec', fabric.namespace, 'tee', lowestPort], '53');
  const logFile = join(directory, `${fabric.namespace}.dnsmasq.log`);
  const dnsmasq = start({
    namespace: fabric.namespace,
    uid: UIDS.tools,
    workingDirectory: '/',
    logFile,
    command: [
      'dnsmasq',
      ...['--keep-in-foreground', '--log-facility=-', '--conf-file=/dev/null', '--pid-file'],
      ...['--no-resolv', '--no-hosts', `--addn-hosts=${zone}`, `--local=/${HEADLESS_SERVICE}/`],
      ...[`--listen-address=${fabric.nodeAddress}`, '--bind-interfaces'],
    ],
  });
  // SIGHUP would terminate dnsmasq if it arrived before the start-up is complete.
  await waitForLog(logFile, 'started');
  return {
    async publish(pods) {
      await writeFile(zone, pods.map((pod) => `${pod.address} ${getPodDnsName(pod)}\n`).join(''));
      // dnsmasq reads its hosts files again on SIGHUP.
      dnsmasq.signal('SIGHUP');
    },
    stop: () => dnsmasq.stop(),
  };
}

/** Writes the pod's /etc/hosts as the kubelet does. The servers keep this machine's host name, and some resolve it. */
export async function writeHosts(pod: Pod): Promise<void> {
  const own = `${pod.address}\t${getPodDnsName(pod)}\t${pod.name}`;
  await writeFile(
    join(getWorkspace().createEtcDirectory(pod.namespace), 'hosts'),
    `# Kubernetes-managed hosts file.\n127.0.0.1\tlocalhost\t${hostname()}\n${own}\n`,
  );
}

async function waitForLog(file: string, expected: string): Promise<void> {
  const deadline = Date.now() + START_TIMEOUT_MS;
  for (;;) {
    const text = await readFile(file, 'utf8');
    if (text.includes(expected)) return;
    if (Date.now() > deadline) throw new Error(`dnsmasq has not started: ${text}`);
    await sleep(50);
  }
}
