import { runKubectl } from './kubernetes.ts';

/** A system as a user runs it, to which an example of `deploy/` adds the probe. */
export interface System {
  readonly name: string;
  /** The example's folder below `deploy/`. */
  readonly component: string;
  readonly objects: { readonly service: object; readonly statefulSet: object };
  /** Joins the running servers into a cluster, if they do not discover each other. */
  readonly form?: (namespace: string, pods: readonly string[]) => Promise<unknown>;
}

interface ContainerOptions {
  /** Mounts a non-executable file over `cat`, to imitate a distroless image. */
  readonly hideCat?: boolean;
}

const HIDE_CAT_VOLUME = {
  name: 'hide-cat',
  downwardAPI: { items: [{ path: 'cat', fieldRef: { fieldPath: 'metadata.name' } }] },
};
const HIDE_CAT_MOUNT = { name: HIDE_CAT_VOLUME.name, mountPath: '/bin/cat', subPath: 'cat' };

/** Three members of etcd, which know each other by name. */
export function defineEtcd(image: string, options: ContainerOptions = {}): System {
  const name = 'etcd';
  const members = [0, 1, 2].map((n) => `${name}-${n}=http://${name}-${n}.${name}:2380`).join();
  const args = [
    '--name=$(POD_NAME)',
    '--data-dir=/data/etcd',
    '--listen-peer-urls=http://0.0.0.0:2380',
    '--listen-client-urls=http://0.0.0.0:2379',
    `--advertise-client-urls=http://$(POD_NAME).${name}:2379`,
    `--initial-advertise-peer-urls=http://$(POD_NAME).${name}:2380`,
    `--initial-cluster=${members}`,
  ];
  return {
    name,
    component: 'examples/etcd',
    objects: buildObjects(name, image, ['etcd', ...args], [2379, 2380], options),
  };
}

/** Three Redis masters, which `redis-cli --cluster create` joins. */
export function defineRedisCluster(image: string): System {
  const name = 'redis';
  const command = ['redis-server', '--cluster-enabled', 'yes', '--dir', '/data', '--save', ''];
  return {
    name,
    component: 'examples/redis-cluster',
    objects: buildObjects(name, image, [...command, '--protected-mode', 'no'], [6379, 16_379]),
    form: async (namespace, pods) => {
      const [first = ''] = pods;
      const addresses = await runKubectl(namespace, [
        'get',
        'pods',
        `--selector=app=${name}`,
        '--output=jsonpath={range .items[*]}{.status.podIP}:6379{" "}{end}',
      ]);
      const create = ['redis-cli', '--cluster', 'create', ...addresses.trim().split(' ')];
      const exec = ['exec', first, `--container=${name}`, '--'];
      await runKubectl(namespace, [...exec, ...create, '--cluster-yes']);
    },
  };
}

function buildObjects(
  name: string,
  image: string,
  command: readonly string[],
  ports: readonly number[],
  { hideCat = false }: ContainerOptions = {},
): System['objects'] {
  const labels = { app: name };
  const container = {
    name,
    image,
    command,
    env: [{ name: 'POD_NAME', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } }],
    ports: ports.map((containerPort) => ({ name: `tcp-${containerPort}`, containerPort })),
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [{ name: 'data', mountPath: '/data' }, ...(hideCat ? [HIDE_CAT_MOUNT] : [])],
  };
  const spec = {
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 1000,
      fsGroup: 1000,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [container],
    ...(hideCat ? { volumes: [HIDE_CAT_VOLUME] } : {}),
  };
  const metadata = { name };
  return {
    service: {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: {
        clusterIP: 'None',
        publishNotReadyAddresses: true,
        selector: labels,
        ports: ports.map((port) => ({ name: `tcp-${port}`, port })),
      },
    },
    statefulSet: {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata,
      spec: {
        serviceName: name,
        replicas: 3,
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
        // A member of etcd that comes back without its data is refused by the others.
        volumeClaimTemplates: [
          {
            metadata: { name: 'data' },
            spec: {
              accessModes: ['ReadWriteOnce'],
              resources: { requests: { storage: '1Gi' } },
            },
          },
        ],
      },
    },
  };
}
