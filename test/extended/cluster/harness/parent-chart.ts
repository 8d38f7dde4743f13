// A product's chart with a ZooKeeper subchart, which has the settings that most public charts share.
import { parseAllDocuments } from 'yaml';
import { IMAGES } from './images.ts';
import type { GuideReader } from './install-guide.ts';
import { renderExample } from './overlay.ts';

const SUBCHART = 'CHART/charts/zookeeper';

/** The pod only sleeps, but it looks like a supported system, so `inject` would change it without `--statefulset`. */
const PARENT_SET = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: parent}
spec:
  serviceName: parent
  replicas: 1
  selector: {matchLabels: {app: parent}}
  template:
    metadata: {labels: {app: parent}}
    spec:
      securityContext: {runAsNonRoot: true, runAsUser: 1000, seccompProfile: {type: RuntimeDefault}}
      containers:
        - name: etcd
          image: ${IMAGES.pause}
          ports: [{containerPort: 2379}, {containerPort: 2380}]
          securityContext: {allowPrivilegeEscalation: false, capabilities: {drop: [ALL]}}
`;

/** The policy allows only ZooKeeper's own ports. */
const NETWORK_POLICY = `apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: zookeeper}
spec:
  podSelector: {matchLabels: {app.kubernetes.io/name: zookeeper}}
  policyTypes: [Ingress, Egress]
  egress:
    - {}
  ingress:
    - ports: [{port: 2181}]
    - ports: [{port: 2888}, {port: 3888}]
      from: [{podSelector: {matchLabels: {app.kubernetes.io/name: zookeeper}}}]
`;

const ZOOKEEPER_PATCH = `apiVersion: apps/v1
kind: StatefulSet
metadata: {name: zookeeper}
spec:
  podManagementPolicy: Parallel
  template:
    metadata:
      annotations: {config-version: "{{ .Values.configVersion }}"}
    spec:
      containers:
        - name: zookeeper
          readinessProbe:
            exec:
              command: [bash, -c, 'exec 3<>/dev/tcp/127.0.0.1/2181; printf ruok >&3; read -rn4 reply <&3; [[ $reply == imok ]]']
            periodSeconds: 3
            timeoutSeconds: 5
`;

const FOURTH_SERVER =
  '{{ if eq (int .Values.replicas) 4 }}server.4=zookeeper-3.zookeeper-headless:2888:3888{{ end }}\n';

/**
 * Writes the chart to `CHART`. A new value of `zookeeper.configVersion` changes ZooKeeper's pod template.
 * `zookeeper.replicas: 4` adds a pod and a voter, and leaves the template as it is.
 */
export async function writeParentChart(user: GuideReader): Promise<void> {
  const manifests = await renderExample({
    components: [],
    mergePatch: ZOOKEEPER_PATCH,
    // Like Bitnami's chart, this one leaves the partition to the API server's default.
    statefulSet: [
      {
        op: 'add',
        path: '/spec/updateStrategy',
        value: { type: 'RollingUpdate', rollingUpdate: {} },
      },
    ],
    zooCfg: (text) => text.replace('whitelist=srvr', 'whitelist=srvr,ruok') + FOURTH_SERVER,
  });
  user.write(
    'CHART/Chart.yaml',
    'apiVersion: v2\nname: parent\nversion: 1.0.0\ndependencies: [{name: zookeeper, version: 1.0.0}]\n',
  );
  user.write('CHART/templates/statefulset.yaml', PARENT_SET);
  user.write(`${SUBCHART}/Chart.yaml`, 'apiVersion: v2\nname: zookeeper\nversion: 1.0.0\n');
  user.write(`${SUBCHART}/values.yaml`, 'replicas: 3\n');
  for (const [index, document] of parseAllDocuments(manifests).entries()) {
    const text = document.get('kind') === 'NetworkPolicy' ? NETWORK_POLICY : document.toString();
    user.write(
      `${SUBCHART}/templates/${index}.yaml`,
      text.replace('replicas: 3', 'replicas: {{ .Values.replicas }}'),
    );
  }
}
