/**
 * The health checks that fail while a running server has no quorum. A liveness probe with such a check
 * restarts every server during an outage. The patterns apply to shell commands, and to an HTTP probe's URL.
 */

interface QuorumCheck {
  /** Names the check in a message. */
  readonly title: string;
  /** Matches the command or URL. */
  readonly request: RegExp;
  /** Set if the request succeeds without a quorum. The check then needs a test of the response that matches this pattern. */
  readonly test?: RegExp;
  /** Matches a variant of the same line that passes without a quorum. */
  readonly unless?: RegExp;
  /** Completes "appears to", if the check fails on every member for another reason than a lost quorum. */
  readonly flaw?: string;
}

/**
 * A probe that passes during an outage. It is a `tcpSocket` probe of a port that stays open, unless a test
 * runs it on the real server while the quorum is lost. `test/systems/advised-probes.test.ts` enforces that.
 */
export type AdvisedProbe = (
  | { readonly kind: 'tcpSocket'; readonly port: string }
  | { readonly kind: 'httpGet'; readonly path: string }
) & { readonly condition?: string };

interface LivenessRules {
  readonly checks: readonly QuorumCheck[];
  readonly alternatives: readonly AdvisedProbe[];
}

/** Matches a URL's path, but neither a longer path nor a file name that starts in the same way. */
function matchPath(path: string): RegExp {
  return RegExp(`(?:${path})/?(?![\\w./-])`);
}

const TCP_CHECK: AdvisedProbe = { kind: 'tcpSocket', port: 'the client port' };

/** Without a quorum, these commands answer only that the server "is not currently serving requests". */
const FOUR_LETTER_CHECKS: readonly QuorumCheck[] = [
  {
    title: 'the answer to srvr, stat or mntr',
    request: /\b(?:echo|printf)\s[^|;&]*\b(?:srvr|stat|mntr)\b|<<<\s*["']?(?:srvr|stat|mntr)\b/,
    test: /Mode|leader|follower|zk_\w|Zxid|Node count|(?:keeper|Keeper) version|not currently serving/,
    // A pattern with both answers accepts a server without a quorum.
    unless: /\w\\?\|[\w ]*not currently serving|not currently serving[\w ]*\\?\|\w/,
  },
  { title: 'the answer to isro', request: /\bisro\b/, test: /\brw\b/ },
];

const SEARCH_RULES: LivenessRules = {
  checks: [
    {
      title: "the cluster's health or state",
      request: /\/_cluster\/(?:health|state)|\/_cat\/(?:health|master|cluster_manager|nodes)\b/,
      unless: /^(?!.*wait_for_).*[?&]local(?!=false)/,
    },
  ],
  alternatives: [TCP_CHECK],
};

const RULES: Readonly<Record<string, LivenessRules>> = {
  zookeeper: {
    checks: [
      { title: 'zkServer.sh status', request: /\bzkServer(?:\.sh)?["']?\s[^|;&]*\bstatus\b/ },
      { title: 'a client session', request: /\b(?:zkCli|zookeeper-shell)(?:\.sh)?["']?\s/ },
      ...FOUR_LETTER_CHECKS,
      {
        // The AdminServer reports the missing quorum in the body of a successful response.
        title: "the AdminServer's status",
        request: /\/commands\/(?:srvr|server_stats|stats?|mntr|monitor|leader|lead)\b/,
        test: /server_state|leader|follower|"error|not currently serving/,
      },
    ],
    alternatives: [TCP_CHECK],
  },
  'clickhouse-keeper': {
    checks: [
      ...FOUR_LETTER_CHECKS,
      { title: '/ready', request: matchPath('/ready') },
      { title: 'a client session', request: /\bkeeper-client\s/, unless: /\bruok\b/ },
    ],
    alternatives: [TCP_CHECK],
  },
  etcd: {
    checks: [
      { title: '/health', request: matchPath('/health'), unless: /serializable=true/ },
      // etcdhttp/health.go checks the alarms first, and the alarm NOSPACE applies to all members.
      {
        title: '/health without exclude=NOSPACE',
        request: matchPath('/health'),
        unless: /exclude=NOSPACE/,
        flaw: 'fail while the database is full',
      },
      {
        title: '/readyz',
        request: matchPath('/readyz|/readyz/linearizable_read'),
        unless: /exclude=linearizable_read/,
      },
      { title: 'etcdctl endpoint health', request: /\bendpoint\s+health\b|\bcluster-health\b/ },
      {
        title: 'a linearizable request',
        request: /\betcdctl\s(?:[^|;&]*\s)?(?:get|put|member\s+list|alarm\s+list)\b/,
        unless: /--consistency[=\s]+["']?s/,
      },
      {
        title: "Bitnami's healthcheck.sh, which runs etcdctl endpoint health",
        request: /\/opt\/bitnami\/scripts\/etcd\/healthcheck\.sh/,
      },
    ],
    // Older releases have no health endpoint that passes without a quorum. A member that starts without a
    // quorum does not answer on its client port.
    alternatives: [
      { kind: 'tcpSocket', port: 'the peer port' },
      {
        kind: 'httpGet',
        path: '/livez',
        condition: 'on the port of --listen-metrics-urls, from etcd 3.5.11',
      },
    ],
  },
  consul: {
    checks: [
      // Without a leader, the response is an empty string with status 200.
      {
        title: "the leader's address",
        request: /\/v1\/status\/leader/,
        test: /\bgrep\s|\bjq\s|\[\s/,
      },
      {
        title: 'a request that only a leader answers',
        request: /\bconsul\s+(?:operator|kv|catalog)\s|\/v1\/(?:operator|kv|catalog|health)\//,
        unless: /[-?&]stale\b/,
      },
    ],
    alternatives: [TCP_CHECK],
  },
  vault: {
    checks: [
      {
        title: '/v1/sys/health without standbyok, which passes only on the active server',
        request: /\/v1\/sys\/health/,
        unless: /[?&]standbyok(?!=false)|standbycode=[23]/,
      },
      // From Vault 1.19, http/sys_health.go checks a standby's heartbeat before it honors standbyok.
      {
        title:
          '/v1/sys/health without haunhealthycode, which fails on a standby without an active server',
        request: /\/v1\/sys\/health/,
        unless: /[?&]haunhealthycode=[23]/,
      },
      { title: 'vault operator raft', request: /\bvault\s+operator\s+raft\s/ },
    ],
    alternatives: [TCP_CHECK],
  },
  'redis-cluster': {
    checks: [
      {
        title: "the cluster's state",
        request: /\bcluster["']?\s+["']?info\b/i,
        test: /cluster_state|:ok\b/,
      },
      { title: 'redis-cli --cluster check', request: /--cluster\s+check\b/ },
    ],
    alternatives: [TCP_CHECK],
  },
  'redis-sentinel': {
    checks: [
      { title: 'SENTINEL CKQUORUM', request: /\bckquorum\b/i },
      { title: 'the link to the master', request: /\bmaster_link_status\b/ },
    ],
    // The Sentinel and the data server have different ports, and neither may depend on the other.
    alternatives: [{ kind: 'tcpSocket', port: "the container's own port" }],
  },
  elasticsearch: SEARCH_RULES,
  opensearch: SEARCH_RULES,
  'kafka-kraft': {
    checks: [
      { title: 'kafka-metadata-quorum', request: /\bkafka-metadata-quorum\b/ },
      {
        title: 'the state of the metadata quorum',
        request: /\bcurrent[-_]state\b/,
        test: /leader|follower/,
      },
    ],
    // A broker opens its listeners only after it has registered with the quorum.
    alternatives: [{ kind: 'tcpSocket', port: 'the controller listener' }],
  },
  rabbitmq: {
    checks: [
      {
        title: 'a check of the other nodes',
        request:
          /\bawait_online_(?:nodes|quorum_plus_one)|is[-_]quorum[-_]critical|without[-_]elected[-_]leader/,
      },
      {
        title: 'a check that uses queues',
        request: /\bnode_health_check\b|\/api\/aliveness-test\//,
      },
    ],
    // A node closes its client port while it is paused in a minority.
    alternatives: [{ kind: 'tcpSocket', port: 'the distribution port' }],
  },
  nats: {
    checks: [
      {
        title: "/healthz, which needs JetStream's meta leader",
        request: matchPath('/healthz'),
        // NATS 2.10 checks the leader before it honors js-server-only (server/monitor.go).
        unless: /js-enabled(?:-only)?=(?:true|1)/,
      },
    ],
    alternatives: [TCP_CHECK],
  },
  galera: {
    checks: [
      {
        title: "the node's wsrep state",
        request: /\bwsrep_(?:ready|cluster_status|cluster_size|local_state)/i,
        test: /Primary|Synced|\bON\b|\bgrep\s|\[\s/,
      },
      { title: 'clustercheck', request: /\bclustercheck\b/ },
    ],
    // A node that starts without a primary component does not open its client port.
    alternatives: [{ kind: 'tcpSocket', port: 'the group port' }],
  },
  cassandra: {
    checks: [{ title: 'a query at QUORUM', request: /\bconsistency\s+(?:\w+_)?(?:quorum|all)\b/i }],
    // A node opens its client port only after it has joined the ring.
    alternatives: [{ kind: 'tcpSocket', port: 'the storage port' }],
  },
  hazelcast: {
    checks: [{ title: 'cluster-safe', request: /\/hazelcast\/health\/cluster-safe/ }],
    alternatives: [{ kind: 'tcpSocket', port: 'the member port' }],
  },
  nifi: {
    checks: [{ title: "the node's cluster state", request: /\/nifi-api\/controller\/cluster\b/ }],
    alternatives: [TCP_CHECK],
  },
};

/** A test of a response is expected within this many lines after its request. */
const MAX_TEST_DISTANCE = 10;

export function listAdvisedProbes(profile: string): readonly AdvisedProbe[] {
  return RULES[profile]?.alternatives ?? [TCP_CHECK];
}

export function describeProbe(probe: AdvisedProbe): string {
  const condition = probe.condition === undefined ? '' : ` (${probe.condition})`;
  if (probe.kind === 'tcpSocket') return `a tcpSocket probe of ${probe.port}${condition}`;
  return `${probe.path}${condition}`;
}

/** Returns the first check in a probe's lines that fails on every member during an outage. */
export function findQuorumCheck(
  profile: string,
  lines: readonly string[],
): Pick<QuorumCheck, 'title' | 'flaw'> | undefined {
  return RULES[profile]?.checks.find(({ request, test, unless }) =>
    lines.some(
      (line, index) =>
        request.test(line) &&
        !unless?.test(line) &&
        (test?.test(
          lines
            .slice(index, index + MAX_TEST_DISTANCE)
            .join('\n')
            .replace(request, ''),
        ) ??
          true),
    ),
  );
}
