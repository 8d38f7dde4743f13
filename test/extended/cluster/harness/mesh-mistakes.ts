import { eventually } from '../../../support/eventually.ts';
import { runKubectl } from './kubernetes.ts';
import { deletePods } from './pod-deletion.ts';

/** A mesh misconfiguration that does not affect a running ensemble immediately. */
export interface Mistake {
  readonly title: string;
  /** The finding that names it once the quorum is gone. */
  readonly code: string;
  /** The quorum ends either when the proxies drain a changed listener or at the next election. */
  readonly endedBy: 'proxies' | 'election';
  readonly make: (namespace: string) => Promise<unknown>;
  /** The text that the finding's remedy must match. */
  readonly remedy: RegExp;
  /** Applies the remedy. */
  readonly follow: (namespace: string) => Promise<unknown>;
}

const LABELS = { 'app.kubernetes.io/name': 'zookeeper' };
const PORTS = [2181, 2888, 3888];

export const LOOPBACK_DELIVERY: Mistake = {
  title: 'delivery to loopback, as Istio before 1.10 did',
  code: 'mesh-loopback-delivery',
  endedBy: 'proxies',
  make: object('Sidecar', 'networking.istio.io/v1', {
    workloadSelector: { labels: LABELS },
    ingress: PORTS.map((number) => ({
      port: { number, protocol: 'TCP', name: `tcp-${number}` },
      defaultEndpoint: `${number === 2181 ? '0.0.0.0' : '127.0.0.1'}:${number}`,
    })),
  }),
  remedy: /Remove defaultEndpoint from Sidecar \S+\/mistake, or set it to 0\.0\.0\.0:PORT\./,
  follow: (namespace) =>
    patch(
      namespace,
      'sidecar/mistake',
      PORTS.map((number, index) => ({
        op: 'replace',
        path: `/spec/ingress/${index}/defaultEndpoint`,
        value: `0.0.0.0:${number}`,
      })),
    ),
};

/** The order ensures that one remedy does not mask the next misconfiguration. */
export const MISTAKES: readonly Mistake[] = [
  {
    title: 'one member without a sidecar, under STRICT',
    code: 'mesh-refuses-peers',
    endedBy: 'election',
    make: makeBare,
    remedy: /^Delete .*zookeeper-2.*gets an Istio sidecar/,
    follow: (namespace) => deletePods(namespace, 'zookeeper-2'),
  },
  {
    title: 'a DestinationRule without TLS, under STRICT',
    code: 'mesh-refuses-peers',
    endedBy: 'election',
    make: object('DestinationRule', 'networking.istio.io/v1', {
      host: 'zookeeper-headless',
      trafficPolicy: { tls: { mode: 'DISABLE' } },
    }),
    remedy: /Set trafficPolicy\.tls\.mode: ISTIO_MUTUAL in DestinationRule mistake/,
    follow: (namespace) =>
      patch(namespace, 'destinationrule/mistake', [
        { op: 'replace', path: '/spec/trafficPolicy/tls/mode', value: 'ISTIO_MUTUAL' },
      ]),
  },
  {
    title: 'ports between members that are named http-…',
    code: 'mesh-refuses-peers',
    endedBy: 'proxies',
    make: (namespace) => namePorts(namespace, 'http'),
    remedy: /Name ports 2888, 3888 tcp-/,
    follow: (namespace) => namePorts(namespace, 'tcp'),
  },
  {
    title: 'an AuthorizationPolicy that denies the quorum port',
    code: 'mesh-refuses-peers',
    endedBy: 'proxies',
    make: object('AuthorizationPolicy', 'security.istio.io/v1', {
      action: 'DENY',
      rules: [{ to: [{ operation: { ports: ['2888'] } }] }],
    }),
    remedy: /^Delete AuthorizationPolicy \S+\/mistake, .* on port 2888\./,
    follow: (namespace) => runKubectl(namespace, ['delete', 'authorizationpolicy', 'mistake']),
  },
  {
    title: 'an AuthorizationPolicy that allows only the client port',
    code: 'mesh-refuses-peers',
    endedBy: 'election',
    make: object('AuthorizationPolicy', 'security.istio.io/v1', {
      rules: [{ to: [{ operation: { ports: ['2181'] } }] }],
    }),
    remedy: /^Allow ports 2888 and 3888 from the members' service account, .*\/mistake/,
    follow: (namespace) =>
      patch(namespace, 'authorizationpolicy/mistake', [
        {
          op: 'add',
          path: '/spec/rules/-',
          value: {
            from: [{ source: { principals: [`cluster.local/ns/${namespace}/sa/default`] } }],
            to: [{ operation: { ports: ['2888', '3888'] } }],
          },
        },
      ]),
  },
  LOOPBACK_DELIVERY,
];

function object(kind: string, apiVersion: string, spec: object): Mistake['make'] {
  const manifest = JSON.stringify({ apiVersion, kind, metadata: { name: 'mistake' }, spec });
  return (namespace) => runKubectl(namespace, ['apply', '--filename=-'], manifest);
}

function patch(namespace: string, target: string, operations: readonly object[]): Promise<string> {
  return runKubectl(namespace, [
    ...['patch', target, '--type=json'],
    `--patch=${JSON.stringify(operations)}`,
  ]);
}

function namePorts(namespace: string, protocol: string): Promise<string> {
  const names = ['quorum', 'election'].map((role, index) => ({
    op: 'replace',
    path: `/spec/ports/${index + 1}/name`,
    value: `${protocol}-${role}`,
  }));
  return patch(namespace, 'service/zookeeper-headless', names);
}

/**
 * Reproduces a pod that was created before sidecar injection was enabled: the template is correct,
 * but the pod has no proxy.
 */
async function makeBare(namespace: string): Promise<void> {
  const template = (inject: string, partition: number): Promise<string> =>
    patch(namespace, 'statefulset/zookeeper', [
      {
        op: 'replace',
        path: '/spec/template/metadata/labels/sidecar.istio.io~1inject',
        value: inject,
      },
      { op: 'add', path: '/spec/updateStrategy/rollingUpdate', value: { partition } },
    ]);
  await template('false', 2);
  await eventually({
    what: 'zookeeper-2 runs without a sidecar',
    withinMs: 120_000,
    check: async () => {
      const path =
        '--output=jsonpath={.metadata.labels.sidecar\\.istio\\.io/inject} {.status.phase}';
      const state = await runKubectl(namespace, ['get', 'pod', 'zookeeper-2', path]);
      return state === 'false Running' ? true : null;
    },
  });
  await template('true', 3);
}
