import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { cacheFolder } from '../harness/cache.ts';

/**
 * The pod fields that the simulation uses. All other fields go back to the controller unchanged.
 */
export interface Pod {
  readonly metadata: {
    readonly name: string;
    readonly labels: Readonly<Record<string, string>>;
    readonly annotations?: Readonly<Record<string, string>>;
    readonly deletionTimestamp?: string;
  };
  readonly status: {
    readonly phase?: 'Pending' | 'Running';
    readonly conditions?: readonly {
      readonly type: 'Ready';
      readonly status: 'True' | 'False';
      readonly lastTransitionTime: string;
    }[];
  };
}

export interface StatefulSet {
  readonly metadata: { readonly name: string; readonly generation: number };
  readonly spec: {
    readonly replicas: number;
    readonly template: { readonly metadata: object; readonly spec: object };
  };
  readonly status: { readonly updateRevision?: string };
}

interface ReconcileRequest {
  readonly now: string;
  readonly set: StatefulSet;
  readonly pods: readonly Pod[];
}

/** The pods that the controller creates and the names of the pods that it deletes. */
interface ReconcileResult {
  readonly status: StatefulSet['status'];
  readonly created: readonly Pod[] | null;
  readonly deleted: readonly string[] | null;
}

/** The releases whose controller `node/prepare controllers` builds. */
export const RELEASES = ['1.37', '1.34'] as const;
export type Release = (typeof RELEASES)[number];

/** The real StatefulSet controller, wrapped by the program in `node/build/controller`. */
export interface Controller {
  reconcile(request: ReconcileRequest): Promise<ReconcileResult>;
  stop(): Promise<void>;
}

export function startController(release: Release): Controller {
  const program = join(cacheFolder, `kubernetes-${release}`, 'statefulset-controller');
  const child = spawn(program, { stdio: ['pipe', 'pipe', 'inherit'] });
  const ended = once(child, 'close');
  const waiting: ((line: string) => void)[] = [];
  createInterface(child.stdout).on('line', (line) => waiting.shift()?.(line));
  return {
    async reconcile(request) {
      const line = new Promise<string>((resolve, reject) => {
        waiting.push(resolve);
        void ended.then(() => reject(new Error(`${program} has ended`)), reject);
      });
      child.stdin.write(`${JSON.stringify(request)}\n`);
      return JSON.parse(await line);
    },
    async stop() {
      child.stdin.end();
      await ended;
    },
  };
}
