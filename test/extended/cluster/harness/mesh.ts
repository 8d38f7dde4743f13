import { runKubectl } from './kubernetes.ts';
import { LOOPBACK_DELIVERY, type Mistake } from './mesh-mistakes.ts';
import { apply, type Operation } from './overlay.ts';
import { STAND_IN } from './stand-in-mesh.ts';

/** The service mesh in which the story runs. */
export interface Mesh {
  readonly name: 'Istio' | 'the stand-in proxy';
  /** Prepares a namespace before its first pod is created. */
  enable(namespace: string): Promise<unknown>;
  /** The patches that put the pods of the ZooKeeper example into the mesh. */
  readonly statefulSet: readonly Operation[];
  /** Makes the proxies of a running ensemble deliver peer traffic to 127.0.0.1, and undoes that. */
  readonly loopbackDelivery: Pick<Mistake, 'make' | 'remedy' | 'follow'>;
}

/** The namespace's label enables the injection, so nothing in the manifests shows that there is a mesh. */
const ISTIO: Mesh = {
  name: 'Istio',
  async enable(namespace) {
    await runKubectl(namespace, ['label', 'namespace', namespace, 'istio-injection=enabled']);
    const strict = {
      apiVersion: 'security.istio.io/v1',
      kind: 'PeerAuthentication',
      metadata: { name: 'default' },
      spec: { mtls: { mode: 'STRICT' } },
    };
    await apply(namespace, JSON.stringify(strict));
  },
  statefulSet: [],
  loopbackDelivery: LOOPBACK_DELIVERY,
};

/** `run.ts` selects the stand-in only if Istio's Go module is unavailable. */
export const MESH: Mesh = process.env['QUORUM_CLUSTER_MESH'] === 'stand-in' ? STAND_IN : ISTIO;
