import { spawn } from 'node:child_process';
import { createServer } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import type { DataCollectionDependencies } from '../../../../src/cli/diagnose/collect/read-pod.ts';
import {
  type KubectlResult,
  type PortForward,
  parseKubectlError,
} from '../../../../src/cli/kubectl/kubectl.ts';
import {
  createDisruptionBudget,
  createService,
  createStatefulSet,
  fakeKubectlGet,
  pod,
} from '../../../cli/diagnose/fake-cluster.ts';
import type { Fabric } from './fabric.ts';

/** Returns the Kubernetes name of a lab pod. */
export function formatPodName(index: number): string {
  return `zookeeper-${index}`;
}

/**
 * Creates a fake kubectl that reads from and forwards to the real servers in the lab's network
 * namespaces.
 */
export function createLabKubectl(
  fabric: Fabric,
  configMap: string | null,
): DataCollectionDependencies {
  const names = fabric.pods.map(({ index }) => formatPodName(index));
  const mounts = { volumes: [{ configMap: { name: 'zookeeper' } }] };
  const spec = { containers: [{ name: 'zookeeper', image: 'zookeeper:3.8' }], ...mounts };
  const objects = {
    statefulset: [createStatefulSet(names.length)],
    pods: fabric.pods.map(({ index, address }) =>
      pod(formatPodName(index), address, configMap === null ? {} : { spec }),
    ),
    services: [createService()],
    poddisruptionbudgets: [createDisruptionBudget()],
    configmaps: [
      { kind: 'ConfigMap', metadata: { name: 'zookeeper' }, data: { 'zoo.cfg': configMap ?? '' } },
    ],
  };
  const findNamespace = (name: string): string =>
    fabric.pods.find(({ index }) => formatPodName(index) === name)?.namespace ?? '';
  return {
    kubectl: {
      async run([verb = '', ...words]) {
        if (verb === 'get') return fakeKubectlGet({ objects }, words);
        if (verb === 'logs') return { kind: 'ok', out: Buffer.alloc(0) };
        const [name = '', , , , ...command] = words;
        return await runInNamespace(findNamespace(name), command);
      },
      forward: (name, port) => forwardToNamespace(findNamespace(name), port),
      end: () => {},
    },
    clock: () => performance.now(),
    wallClock: () => new Date(),
    delay: (ms) => delay(ms),
    onProgress: () => {},
  };
}

/** Emulates `kubectl exec`. */
export function runInNamespace(
  namespace: string,
  command: readonly string[],
): Promise<KubectlResult> {
  return new Promise((resolve) => {
    const child = spawn('ip', ['netns', 'exec', namespace, ...command]);
    const out: Buffer[] = [];
    let words = '';
    child.stdout.on('data', (piece: Buffer) => out.push(piece));
    child.stderr.on('data', (piece: Buffer) => {
      words += piece.toString();
    });
    child.on('close', (code) => {
      const printed = Buffer.concat(out);
      resolve(code === 0 ? { kind: 'ok', out: printed } : parseKubectlError(words, code, printed));
    });
  });
}

/** Emulates a port-forward by relaying each connection through a shell in the network namespace. */
export async function forwardToNamespace(namespace: string, port: number): Promise<PortForward> {
  // A background command receives standard input only through an explicit redirection. The last
  // `cat` replaces the shell, so that killing the child also closes a keep-alive connection.
  const relay = `exec 3<>/dev/tcp/127.0.0.1/${port} 4<&0 && { cat <&4 >&3 & exec cat <&3; }`;
  const server = createServer((socket) => {
    const child = spawn('ip', ['netns', 'exec', namespace, 'bash', '-c', relay]);
    const end = (): void => {
      child.kill('SIGKILL');
      socket.destroy();
    };
    socket.on('error', end).on('close', end);
    child.stdin.on('error', () => {});
    socket.pipe(child.stdin);
    child.stdout.pipe(socket);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const address = server.address();
  return {
    port: typeof address === 'object' ? (address?.port ?? 0) : 0,
    close: () => server.close(),
  };
}
