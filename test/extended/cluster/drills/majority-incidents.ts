// Incidents in which members fail, although their data is intact.
import { setTimeout as sleep } from 'node:timers/promises';
import { encodeCreate } from '../../lab/systems/zookeeper/jute.ts';
import { openSession } from '../../lab/systems/zookeeper/zookeeper-client.ts';
import { type Deployment, TARGET } from '../acceptance/deployment.ts';
import { NAME, PASSWORD } from '../acceptance/servers.ts';
import { hasLoggedDigestMismatch } from './faults.ts';
import type { Drill, Incident } from './incident.ts';
import { logWriteGaps } from './write-gaps.ts';

const LARGE_VALUE = 'x'.repeat(200_000);
/** The values add up to more than the small heap, and to much less than the large one. */
const MAX_LARGE_VALUES = 400;

/** Writes large values until the heap has been raised, as an application would that keeps retrying. */
async function fillHeap({ servers }: Deployment, isOver: () => boolean): Promise<void> {
  let attempt = 0;
  for (let written = 0; written < MAX_LARGE_VALUES && !isOver(); await sleep(200)) {
    try {
      const session = await openSession(servers.pickAddress(), 2181, 3_000);
      try {
        for (; written < MAX_LARGE_VALUES && !isOver(); written++)
          await session.request((xid) => encodeCreate(xid, `/large-${attempt++}`, LARGE_VALUE));
      } finally {
        session.destroy();
      }
    } catch {
      // The servers fail as intended, and the next attempt opens another session.
    }
  }
}

/**
 * The heaps are full within seconds, but the restarted servers keep regaining their quorum. The sidecars page once
 * the interruptions fill more than half of three minutes, and the drill's shortened timers add less than 30 s.
 */
const CRASH_LOOP_PAGE_MS = 210_000;

const HEAP_TOO_SMALL: Incident = {
  title: 'the data outgrows the heap',
  pageWithinMs: CRASH_LOOP_PAGE_MS,
  alert: 'QuorumLost',
  // The page can come at any moment of the crash loop.
  sentence:
    /The server (?:is not running|keeps exiting|does not respond|keeps leaving the quorum) on db-\d[^.]*/,
  headline: /the JVM ran out of memory/,
  cause: 'heap-exhausted',
  actions: ['raise-heap'],
  inject(deployment) {
    let isRaised = false;
    const endMs = performance.now() + CRASH_LOOP_PAGE_MS + 60_000;
    const isOver = () => isRaised || performance.now() > endMs;
    void fillHeap(deployment, isOver);
    void logWriteGaps(deployment, isOver);
    return Promise.resolve({
      onAction(name) {
        isRaised ||= name === 'raise-heap';
      },
      // Rarely, a server returns from its crash loop with other data than its leader, and says so in its log.
      reportsDamage: (pod) => hasLoggedDigestMismatch(deployment, pod),
    });
  },
};

const UNMATCHED_NODE_SELECTOR: Incident = {
  title: 'two pods get a nodeSelector that matches no node',
  alert: 'QuorumLost',
  sentence: /DNS shows no pod for db-0 and db-1/,
  headline: /No quorum.*nodeSelector\.pool/,
  cause: 'pod-unschedulable',
  isCausedByRevision: true,
  async inject({ shell }) {
    await shell.run(`
      kubectl patch ${TARGET} -p '{"spec":{"updateStrategy":{"type":"OnDelete","rollingUpdate":null}}}'
      kubectl patch ${TARGET} -p '{"spec":{"template":{"spec":{"nodeSelector":{"pool":"databases"}}}}}'
      kubectl delete pod db-0 db-1 --wait=false`);
    return { kept: 'db-2' };
  },
};

const ALL_PODS_MOVED: Incident = {
  title: 'all pods return with new addresses',
  alert: 'QuorumLost',
  sentence: /The server dials former addresses of its peers on db-\d[^.]*/,
  headline: /(?:No|lost) quorum/,
  cause: 'stale-peer-address',
  actions: ['meet-moved-nodes'],
  async inject({ shell, pods }) {
    // A node that still ran would learn the new addresses, and pass them on.
    await shell.run(`
      kubectl scale ${TARGET} --replicas=0
      kubectl wait pod --all --for=delete --timeout=2m
      kubectl scale ${TARGET} --replicas=${pods.length}`);
  },
};

function formatJaasSecret(serverPassword: string, learnerPassword: string): string {
  const module = 'org.apache.zookeeper.server.auth.DigestLoginModule required';
  const jaas = `QuorumServer { ${module} user_quorum="${serverPassword}"; };
QuorumLearner { ${module} username="quorum" password="${learnerPassword}"; };`;
  return JSON.stringify({
    apiVersion: 'v1',
    kind: 'Secret',
    metadata: { name: 'jaas' },
    stringData: { 'jaas.conf': jaas },
  });
}

/** ZooKeeper refuses DIGEST-MD5 in its FIPS mode, which is on by default. */
function requireSasl(manifest: string): string {
  const settings = ['enableSasl', 'learnerRequireSasl', 'serverRequireSasl'];
  const edited = manifest
    .replace(
      /^( +)tickTime.*\n/m,
      `$&${settings.map((key) => `$1quorum.auth.${key}=true\n`).join('')}`,
    )
    .replace(
      /^( +)image: zookeeper.*\n/m,
      '$&$1env: [{name: SERVER_JVMFLAGS, value: -Djava.security.auth.login.config=/jaas/jaas.conf -Dzookeeper.fips-mode=false}]\n',
    )
    .replace('volumeMounts: [', '$&{name: jaas, mountPath: /jaas}, ')
    .replace('volumes: [', '$&{name: jaas, secret: {secretName: jaas}}, ');
  return `${formatJaasSecret('old-example', 'old-example')}\n---\n${edited}`;
}

const SASL_HALF_ROTATED: Incident = {
  title: 'only one section of the JAAS file gets a new password',
  alert: 'QuorumLost',
  sentence: /The handshake with the peers fails on db-\d[^.]*/,
  headline: /No quorum.*SASL authentication between members fails/,
  cause: 'sasl-failed',
  actions: ['correct-jaas-file'],
  async inject({ shell }) {
    await shell.run(`
      kubectl apply -f - <<'END'\n${formatJaasSecret('new-example', 'old-example')}\nEND
      kubectl rollout restart ${TARGET}
      kubectl rollout status ${TARGET} --timeout=5m`);
  },
};

/** The end of a session is one transaction with the paths of all its ephemeral nodes. */
const HUGE_TRANSACTION: Incident = {
  title: 'the end of a session exceeds jute.maxbuffer',
  alert: 'QuorumLost',
  sentence: /[^.]+ db-\d[^.]*/,
  headline: /a record is larger than jute.maxbuffer/,
  cause: 'record-too-large',
  async inject({ servers }) {
    const session = await openSession(servers.pickAddress(), 2181, 4_000);
    for (let index = 0; index < 30; index++)
      await session.request((xid) =>
        encodeCreate(xid, `/${index}${'x'.repeat(100_000)}`, '', 'ephemeral'),
      );
    session.destroy();
    return {};
  },
};

const ROTATED_SECRET: Incident = {
  title: 'an unused variable restarts one pod after its Secret has got a new password',
  alert: 'QuorumMarginZero',
  sentence: /[^.]+ db-2[^.]*/,
  headline: /db-2: the configuration is invalid/,
  cause: 'invalid-configuration',
  actions: ['accept-new-password'],
  async inject({ shell }) {
    // The partition keeps the rolling update from going on after the repair, which would be a test of the preStop hook.
    await shell.run(`
      kubectl patch secret ${NAME} -p '{"stringData":{"password":"rotated-example"}}'
      kubectl patch ${TARGET} -p '{"spec":{"updateStrategy":{"rollingUpdate":{"partition":2}}}}'
      kubectl set env ${TARGET} -c redis TEAM=shop`);
    return {};
  },
};

/** The drill's own clients know only the first password, so every server accepts that one too. */
function keepClientPassword(manifest: string): string {
  const user = `--user default on ">$REDIS_PASSWORD" '>${PASSWORD}' '~*' '&*' +@all`;
  return manifest.replaceAll('--requirepass "$REDIS_PASSWORD"', (flag) => `${flag} ${user}`);
}

export const MAJORITY_DRILLS: readonly Drill[] = [
  {
    setup: 'zookeeper',
    stage: 'created',
    editManifest: (manifest) =>
      manifest
        .replace('podManagementPolicy: Parallel', 'podManagementPolicy: OrderedReady')
        .replace(
          /^( +)image: zookeeper.*\n/m,
          '$&$1env: [{name: SERVER_JVMFLAGS, value: -Xmx48m}]\n',
        ),
    injectFlags: '--gate',
    incidents: [HEAP_TOO_SMALL],
  },
  {
    setup: 'redis-sentinel',
    stage: 'created',
    // The hooks would hand the master's role to the remaining pod, which is the incident of a lone writer.
    editManifest: (manifest) => manifest.replace(/^ +lifecycle:.*\n/gm, ''),
    incidents: [UNMATCHED_NODE_SELECTOR],
  },
  { setup: 'redis-cluster', stage: 'created', incidents: [ALL_PODS_MOVED] },
  {
    setup: 'zookeeper',
    stage: 'created',
    editManifest: requireSasl,
    incidents: [SASL_HALF_ROTATED],
  },
  { setup: 'zookeeper', stage: 'created', incidents: [HUGE_TRANSACTION] },
  {
    setup: 'redis-sentinel',
    stage: 'created',
    editManifest: keepClientPassword,
    incidents: [ROTATED_SECRET],
  },
];
