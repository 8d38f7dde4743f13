import { registerCleanup } from './cleanup.ts';
import { kubectl, runKubectl } from './kubernetes.ts';

/** The DNS server responds normally, with SERVFAIL, or not at all. */
type Mode = 'normal' | 'servfail' | 'silence';

export interface NameServer {
  readonly address: string;
  setMode(mode: Mode): Promise<unknown>;
}

export const CACHE_NXDOMAIN = 'cache 30 {\n success 1000 1 0\n denial 1000 30 30\n}';
export const FORWARD_TO_SILENT_UPSTREAM = 'forward . 127.0.0.1:1054';

/** Starts a CoreDNS that serves only the cluster's zone. `plugins` adds directives to its Corefile. */
export async function startNameServer(namespace: string, plugins = ''): Promise<NameServer> {
  const path = ['--output=jsonpath={.spec.template.spec.containers[0].image}'];
  const image = await runKubectl('kube-system', ['get', 'deployment', 'coredns', ...path]);
  const corefiles = { normal: buildCorefile(plugins), servfail: FAILING };
  const items = [
    ...buildSharedObjects(namespace),
    ...Object.entries(corefiles).flatMap(([mode, text]) => buildServerObjects(mode, text, image)),
  ];
  const list = { apiVersion: 'v1', kind: 'List', items };
  await runKubectl(namespace, ['apply', '--filename=-'], JSON.stringify(list));
  const kinds = [`clusterrole/${namespace}`, `clusterrolebinding/${namespace}`];
  registerCleanup(() => kubectl(['delete', '--ignore-not-found', ...kinds]));
  for (const mode of Object.keys(corefiles)) {
    await runKubectl(namespace, ['rollout', 'status', `deployment/${mode}`, '--timeout=60s']);
  }
  const service = ['get', 'service', 'name-server', '--output=jsonpath={.spec.clusterIP}'];
  return {
    address: await runKubectl(namespace, service),
    setMode: (mode) => {
      const patch = JSON.stringify({ spec: { selector: { mode } } });
      return runKubectl(namespace, ['patch', 'service', 'name-server', `--patch=${patch}`]);
    },
  };
}

const buildCorefile = (plugins: string): string => `.:1053 {
    errors
    ready :8181
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        fallthrough in-addr.arpa ip6.arpa
        ttl 5
    }
    ${plugins}
}
.:1054 {
    erratic {
        drop 1
    }
}
`;

/** This server returns SERVFAIL, because its upstream port is closed. */
const FAILING = `.:1053 {
    ready :8181
    forward . 127.0.0.1:1
}
`;

function buildSharedObjects(namespace: string): readonly object[] {
  const metadata = { name: 'name-server' };
  const rbac = 'rbac.authorization.k8s.io';
  const read = ['list', 'watch'];
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRole',
      metadata: { name: namespace },
      rules: [
        {
          apiGroups: [''],
          resources: ['endpoints', 'services', 'pods', 'namespaces'],
          verbs: read,
        },
        { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: read },
      ],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name: namespace },
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: namespace },
      subjects: [{ kind: 'ServiceAccount', name: 'name-server', namespace }],
    },
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: {
        selector: { mode: 'normal' },
        ports: ['UDP', 'TCP'].map((protocol) => ({
          name: `dns-${protocol.toLowerCase()}`,
          port: 53,
          targetPort: 1053,
          protocol,
        })),
      },
    },
  ];
}

function buildServerObjects(mode: string, Corefile: string, image: string): readonly object[] {
  const metadata = { name: mode };
  const labels = { mode };
  return [
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { Corefile } },
    {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata,
      spec: {
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec: buildPodSpec(image, mode) },
      },
    },
  ];
}

function buildPodSpec(image: string, configuration: string): object {
  return {
    serviceAccountName: 'name-server',
    securityContext: {
      runAsNonRoot: true,
      runAsUser: 65_532,
      seccompProfile: { type: 'RuntimeDefault' },
    },
    containers: [
      {
        name: 'coredns',
        image,
        args: ['-conf', '/etc/coredns/Corefile'],
        readinessProbe: { httpGet: { path: '/ready', port: 8181 }, periodSeconds: 1 },
        // The official binary has this file capability and does not start without it.
        securityContext: {
          allowPrivilegeEscalation: false,
          capabilities: { drop: ['ALL'], add: ['NET_BIND_SERVICE'] },
        },
        volumeMounts: [{ name: 'configuration', mountPath: '/etc/coredns' }],
      },
    ],
    volumes: [{ name: 'configuration', configMap: { name: configuration } }],
  };
}
