import { createPrometheusClient, type Prometheus } from '../../../support/prometheus.ts';
import { registerCleanup } from './cleanup.ts';
import { IMAGES } from './images.ts';
import { type Api, kubectl, runKubectl } from './kubernetes.ts';

interface PrometheusOptions {
  readonly api: Api;
  readonly namespace: string;
  readonly rules: string;
  readonly scrapeConfigs: readonly object[];
  /**
   * Optional ConfigMaps whose `*.scrape.yaml` and `*.rules.yaml` files Prometheus loads once they
   * exist.
   */
  readonly later?: readonly string[];
}

/** Starts Prometheus as a pod that may list the cluster's pods, as its service discovery needs. */
export async function startPrometheus(options: PrometheusOptions): Promise<Prometheus> {
  const { api, namespace } = options;
  const list = { apiVersion: 'v1', kind: 'List', items: buildObjects(options) };
  await runKubectl(namespace, ['apply', '--filename=-'], JSON.stringify(list));
  const kinds = [`clusterrole/${namespace}`, `clusterrolebinding/${namespace}`];
  registerCleanup(() => kubectl(['delete', '--ignore-not-found', ...kinds]));
  await runKubectl(namespace, ['wait', '--for=condition=Ready', 'pod/prometheus', '--timeout=60s']);
  const pod = `/api/v1/namespaces/${namespace}/pods/prometheus:9090/proxy`;
  return createPrometheusClient(async (path) => (await api.get(pod + path)).body);
}

function buildObjects({
  namespace,
  rules,
  scrapeConfigs,
  later = [],
}: PrometheusOptions): readonly object[] {
  const rbac = 'rbac.authorization.k8s.io';
  const metadata = { name: 'prometheus' };
  const configuration = {
    global: { evaluation_interval: '5s' },
    rule_files: ['/etc/prometheus/rules.yaml', '/etc/later/*.rules.yaml'],
    scrape_config_files: ['/etc/later/*.scrape.yaml'],
    scrape_configs: scrapeConfigs,
  };
  const data = { 'prometheus.yml': JSON.stringify(configuration), 'rules.yaml': rules };
  return [
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRole',
      metadata: { name: namespace },
      rules: [{ apiGroups: [''], resources: ['pods'], verbs: ['get', 'list', 'watch'] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: 'ClusterRoleBinding',
      metadata: { name: namespace },
      roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: namespace },
      subjects: [{ kind: 'ServiceAccount', name: 'prometheus', namespace }],
    },
    { apiVersion: 'v1', kind: 'ConfigMap', metadata, data },
    { apiVersion: 'v1', kind: 'Pod', metadata, spec: buildPod(later) },
  ];
}

const POD = {
  serviceAccountName: 'prometheus',
  securityContext: {
    runAsNonRoot: true,
    runAsUser: 65_534,
    fsGroup: 65_534,
    seccompProfile: { type: 'RuntimeDefault' },
  },
  containers: [
    {
      name: 'prometheus',
      image: IMAGES.prometheus,
      args: [
        ...['--config.file=/etc/prometheus/prometheus.yml', '--storage.tsdb.path=/data'],
        ...['--enable-feature=auto-reload-config', '--config.auto-reload-interval=5s'],
      ],
      readinessProbe: { httpGet: { path: '/-/ready', port: 9090 }, periodSeconds: 1 },
      securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
      volumeMounts: [
        { name: 'configuration', mountPath: '/etc/prometheus' },
        { name: 'later', mountPath: '/etc/later' },
        { name: 'data', mountPath: '/data' },
      ],
    },
  ],
  volumes: [
    { name: 'configuration', configMap: { name: 'prometheus' } },
    { name: 'data', emptyDir: {} },
  ],
};

function buildPod(later: readonly string[]): object {
  const sources = later.map((name) => ({ configMap: { name, optional: true } }));
  const volume = sources.length === 0 ? { emptyDir: {} } : { projected: { sources } };
  return { ...POD, volumes: [...POD.volumes, { name: 'later', ...volume }] };
}
