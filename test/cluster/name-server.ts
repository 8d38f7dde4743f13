import { registerCleanup } from './cleanup.ts';
import { kubectl, runKubectl } from './kubernetes.ts';

/** What the name server answers: what is so, SERVFAIL, or nothing at all. */
type Mood = 'truth' | 'servfail' | 'silence';

export interface NameServer {
  readonly address: string;
  answers(mode: Mood): Promise<unknown>;
}

/**
 * Starts a CoreDNS without any server beyond the cluster in a namespace; `denialSeconds` is how long it keeps that
 * there is no such name.
 */
export async function startNameServer(namespace: string, denialSeconds = 0): Promise<NameServer> {
  const path = ['--output=jsonpath={.spec.template.spec.containers[0].image}'];
  const image = await runKubectl('kube-system', ['get', 'deployment', 'coredns', ...path]);
  const corefiles = { truth: truthful(denialSeconds), servfail: FAILING };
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
    answers: (mode) => {
      const patch = JSON.stringify({ spec: { selector: { mood: mode } } });
      return runKubectl(namespace, ['patch', 'service', 'name-server', `--patch=${patch}`]);
    },
  };
}

const truthful = (denialSeconds: number): string => `.:1053 {
    errors
    ready :8181
    kubernetes cluster.local in-addr.arpa ip6.arpa {
        fallthrough in-addr.arpa ip6.arpa
        ttl 5
    }${
      denialSeconds === 0
        ? ''
        : `
    cache 30 {
        disable success
        denial 1000 ${denialSeconds} ${denialSeconds}
    }`
    }
}
`;

/** Nobody listens where it would ask. */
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
        selector: { mood: 'truth' },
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
  const labels = { mood: mode };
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
        // The program's file asks for this one, and is not started without.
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
