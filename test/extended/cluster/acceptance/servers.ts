import assert from 'node:assert/strict';
import * as z from 'zod';
import type { Api } from '../harness/kubernetes.ts';

export const PASSWORD = 'example-only';

/** The name of each setup's StatefulSet, which is also the DNS name in its certificate. */
export const NAME = 'db';

/** What a client knows about the servers of a setup. */
export interface Servers {
  /** The current address of each pod that has one, by the pod's name. */
  readonly addresses: ReadonlyMap<string, string>;
  /** The CA certificate of a setup with TLS. */
  readonly certificate: string | null;
  /** Returns the address of each ready pod in turn, as a Service would. */
  pickAddress(): string;
}

const podEvent = z.object({
  type: z.string(),
  object: z.object({
    metadata: z.object({ name: z.string(), deletionTimestamp: z.string().optional() }),
    status: z.object({
      podIP: z.string().optional(),
      conditions: z.array(z.object({ type: z.string(), status: z.string() })).default([]),
    }),
  }),
});

/** Follows the pods through the API server, so that cached DNS records do not add to the write gaps. */
export function watchServers(api: Api, namespace: string, certificate: string | null): Servers {
  const addresses = new Map<string, string>();
  const readyAddresses = new Map<string, string>();
  api.watch(`/api/v1/namespaces/${namespace}/pods?watch=true`, (event) => {
    const { type, object } = podEvent.parse(event);
    const { name, deletionTimestamp } = object.metadata;
    const { podIP, conditions } = object.status;
    addresses.delete(name);
    readyAddresses.delete(name);
    if (type === 'DELETED' || podIP === undefined) return;
    addresses.set(name, podIP);
    const isReady = conditions.some((one) => one.type === 'Ready' && one.status === 'True');
    if (isReady && deletionTimestamp === undefined) readyAddresses.set(name, podIP);
  });
  let turn = 0;
  return {
    addresses,
    certificate,
    pickAddress: () =>
      [...readyAddresses.values()][turn++ % readyAddresses.size] ?? assert.fail('no pod is ready'),
  };
}
