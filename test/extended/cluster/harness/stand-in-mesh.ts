// The lab's stand-in for Istio, as a native sidecar: HAProxy behind Istio's redirect rules, without mutual TLS.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Delivery, formatRedirectRules, HAPROXY } from '../../lab/harness/mesh.ts';
import { UIDS } from '../../lab/harness/processes.ts';
import { renderHaproxyConfig } from '../../lab/systems/haproxy/haproxy.ts';
import { IMAGES } from './images.ts';
import { runKubectl } from './kubernetes.ts';
import type { Mesh } from './mesh.ts';
import { apply } from './overlay.ts';
import { listPodNames } from './rollout-fixture.ts';

const NAME = 'stand-in-proxy';
const FIXTURES = join(import.meta.dirname, '../../../fixtures/envoy');
const RECORDED = ['server_info', 'listeners', 'clusters-passthrough', 'clusters-loopback'];

/** The admin port serves recorded responses of Envoy. After a change, old connections last 45 s, as they do in Istio. */
function renderConfig(delivery: Delivery): string {
  const respond = (name: string, condition: string) =>
    `  http-request return content-type application/json file /stand-in/${name}.json if { url_sub ${condition} }`;
  const admin = [
    '  mode http',
    respond('server_info', 'server_info'),
    respond('listeners', 'dynamic_listeners'),
    respond(`clusters-${delivery}`, 'dynamic_active_clusters'),
    '  http-request return content-type application/json string {}',
  ];
  return renderHaproxyConfig({ ...HAPROXY, delivery })
    .replace('global\n', '$&  hard-stop-after 45s\n')
    .replace('frontend admin\n', `$&${admin.join('\n')}\n`);
}

/** The proxy reads a copy of its configuration, which a test can replace at once. */
const selectConfig = (delivery: Delivery) => `cat /stand-in/${delivery}.cfg >/tmp/haproxy.cfg`;

function switchDelivery(delivery: Delivery) {
  const reload = ['sh', '-c', `${selectConfig(delivery)} && kill -USR2 1`];
  return (namespace: string) =>
    Promise.all(
      listPodNames(3).map((pod) =>
        runKubectl(namespace, ['exec', pod, '--container=istio-proxy', '--', ...reload]),
      ),
    );
}

const container = {
  image: IMAGES.standInProxy,
  volumeMounts: [{ name: NAME, mountPath: '/stand-in' }],
};
const CONTAINERS = [
  {
    ...container,
    name: 'istio-init',
    command: ['sh', '-c', 'iptables-restore </stand-in/rules'],
    securityContext: {
      runAsUser: 0,
      runAsNonRoot: false,
      capabilities: { add: ['NET_ADMIN', 'NET_RAW'] },
    },
  },
  {
    ...container,
    name: 'istio-proxy',
    restartPolicy: 'Always',
    command: [
      'sh',
      '-c',
      `${selectConfig('passthrough')} && exec haproxy -W -db -f /tmp/haproxy.cfg`,
    ],
    securityContext: { runAsUser: UIDS.proxy },
    startupProbe: { tcpSocket: { port: 15_021 }, periodSeconds: 1, failureThreshold: 60 },
  },
];

export const STAND_IN: Mesh = {
  name: 'the stand-in proxy',
  enable(namespace) {
    const data = {
      rules: formatRedirectRules(),
      'passthrough.cfg': renderConfig('passthrough'),
      'loopback.cfg': renderConfig('loopback'),
      ...Object.fromEntries(
        RECORDED.map((name) => [
          `${name}.json`,
          readFileSync(join(FIXTURES, `${name}.json`), 'utf8'),
        ]),
      ),
    };
    const configMap = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: NAME }, data };
    return apply(namespace, JSON.stringify(configMap));
  },
  statefulSet: [
    { op: 'add', path: '/spec/template/spec/initContainers', value: CONTAINERS },
    {
      op: 'add',
      path: '/spec/template/spec/volumes/-',
      value: { name: NAME, configMap: { name: NAME } },
    },
  ],
  loopbackDelivery: {
    make: switchDelivery('loopback'),
    remedy: /quorumListenOnAllIPs|defaultEndpoint/,
    follow: switchDelivery('passthrough'),
  },
};
