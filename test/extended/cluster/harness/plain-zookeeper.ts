// A ZooKeeper without a probe, and the check that the first screen of `diagnose` explains its fault.
import assert from 'node:assert/strict';
import { eventually } from '../../../support/eventually.ts';
import { formatSeconds } from './case.ts';
import { diagnose, START_MS, ZOOKEEPER } from './diagnosing.ts';
import { IMAGES } from './images.ts';
import { apply } from './overlay.ts';
import { deletePods } from './pod-deletion.ts';

const FIRST_SCREEN_LINES = 12;

export interface Setup {
  readonly replicas?: number;
  readonly voters?: number;
  readonly domain?: string;
  readonly publishNotReadyAddresses?: boolean;
  /** Shell commands that run before the server starts. */
  readonly script?: string;
  readonly container?: object;
  readonly podSpec?: object;
  readonly setSpec?: object;
  /** Further lines of zoo.cfg. */
  readonly config?: string;
}

/** Applies the manifests and replaces the named pods. All other pods keep their template. */
export async function deployZooKeeper(
  namespace: string,
  setup: Setup,
  ...pods: readonly string[]
): Promise<void> {
  const {
    replicas = 3,
    voters = replicas,
    domain = 'cluster.local',
    publishNotReadyAddresses = true,
  } = setup;
  const labels = { app: 'zookeeper' };
  const metadata = { name: 'zookeeper' };
  const config = [
    'tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir=/data\nclientPort=2181\nadmin.enableServer=false\nelectionPortBindRetry=0',
    ...Array.from(
      { length: voters },
      (_, index) =>
        `server.${index + 1}=zookeeper-${index}.zookeeper.${namespace}.svc.${domain}:2888:3888`,
    ),
    setup.config ?? '',
  ];
  const script = [
    'cd /data; echo "$CONFIG" > zoo.cfg',
    // Like the official image, the script keeps a myid that the volume already has.
    '[ -f myid ] || echo $(($(sed s/.*-// <<< $HOSTNAME) + 1)) > myid',
    setup.script ?? '',
    'ZOOCFGDIR=/data exec zkServer.sh start-foreground',
  ];
  const container = {
    name: 'zookeeper',
    image: IMAGES.zookeeper,
    command: ['bash', '-c', script.join('\n')],
    env: [
      { name: 'CONFIG', value: config.join('\n') },
      {
        name: 'SERVER_JVMFLAGS',
        // The optimizing compiler would only slow the start on a small machine.
        value: '-Dsun.net.inetaddr.ttl=1 -Dsun.net.inetaddr.negative.ttl=1 -XX:TieredStopAtLevel=1',
      },
    ],
    volumeMounts: [{ name: 'data', mountPath: '/data' }],
    ...setup.container,
  };
  const spec = {
    securityContext: { runAsUser: 1000 },
    terminationGracePeriodSeconds: 1,
    containers: [container],
    volumes: [{ name: 'data', emptyDir: {} }],
    ...setup.podSpec,
  };
  const items = [
    {
      apiVersion: 'v1',
      kind: 'Service',
      metadata,
      spec: { clusterIP: 'None', selector: labels, publishNotReadyAddresses },
    },
    {
      apiVersion: 'apps/v1',
      kind: 'StatefulSet',
      metadata,
      spec: {
        replicas,
        serviceName: metadata.name,
        podManagementPolicy: 'Parallel',
        updateStrategy: { type: 'OnDelete' },
        selector: { matchLabels: labels },
        template: { metadata: { labels }, spec },
        ...setup.setSpec,
      },
    },
  ];
  await apply(namespace, JSON.stringify({ apiVersion: 'v1', kind: 'List', items }));
  if (pods.length > 0) await deletePods(namespace, ...pods);
}

/** Waits until `code` is the first cause, checks that the fix is on the first screen, and returns the duration. */
export async function expectFirstScreen(
  namespace: string,
  code: string,
  fix: RegExp,
  { args = [], target = ZOOKEEPER }: { args?: readonly string[]; target?: string } = {},
): Promise<string> {
  const result = await eventually({
    what: `the first cause is ${code}`,
    withinMs: START_MS,
    async check() {
      const attempt = await diagnose(namespace, args, target);
      console.log(`  ${attempt.first}${attempt.error}`);
      return attempt.out.split('\n')[2]?.startsWith(`${code} `) ? attempt : null;
    },
  });
  const screen = result.out.split('\n').slice(0, FIRST_SCREEN_LINES).join('\n');
  console.log(screen);
  assert.match(screen.replace(/\s+/g, ' '), fix);
  if (args.length === 0) assert.equal(result.code, 1);
  return formatSeconds(result.ms / 1_000);
}
