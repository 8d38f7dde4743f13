commands:
  serve:
    --profile: {takes: value, default: zookeeper}
    --replicas: value
    --members: value
    --ports: value
    --ask: value
    --listen: {takes: value, default: "4888"}
    --config: value
    --profile-file: value
    --members-file: value
    --service: value
    --first-ordinal: {takes: value, default: "0"}
    --ensemble-size: value
    --observers: value
    --server-uid: value
    --pod-name: value
    --pod-ip: value
    --mesh: {takes: auto|none|value, default: auto}
    --certificate: value
    --proc: {takes: value, default: /proc}
    --settle: {takes: value, default: 5s}
    --bootstrap: {takes: true|false, default: "true"}
    --pod-management-policy: {takes: value|value, default: OrderedReady}
    --leader-serves: yes|no
    --also-ask: value
    --server-client-config: value
    --server-status-port: value
    --envoy-admin: {takes: value, default: "15000"}
    --peer-client-config: value
    --listen-health: value
    --web-config: value
    --log-level: {takes: value, default: info}
    --runbook-url: value
    --socket-source: {takes: auto|proc|netlink, default: auto}
    --scan-hint-interval: {takes: value, default: 1s}
    --scan-min-interval: {takes: value, default: 1s}
    --scan-max-interval: {takes: value, default: 5s}
    --scan-interval-cap: {takes: value, default: 15s}
    --scan-confirm-delay: {takes: value, default: 200ms}
    --scan-slice: {takes: value, default: 4ms}
    --scan-busy-share: {takes: value, default: 2%}
    --scan-idle-share: {takes: value, default: 0.4%}
    --scan-row-cap: {takes: value, default: "4096"}
    -h: nothing
    --help: nothing
    -v: nothing
    --version: nothing
  scan:
    --input: value|-
    --profile: {takes: value, default: zookeeper}
    --replicas: value
    --members: value
    --ports: value
    --ask: value
    --config: value
    -o: &a1 {takes: table|json|short, default: table}
    --output: *a1
    --json: nothing
    --color: {takes: auto|always|never, default: auto}
    --ensemble: nothing
    --allow-degraded: nothing
    --profile-file: value
    --members-file: value
    --service: value
    --first-ordinal: {takes: value, default: "0"}
    --ensemble-size: value
    --observers: value
    --server-uid: value
    --pod-name: value
    --pod-ip: value
    --mesh: {takes: auto|none|value, default: auto}
    --proc: {takes: value, default: /proc}
    --leader-serves: yes|no
    --also-ask: value
    --server-client-config: value
    --server-status-port: value
    --envoy-admin: {takes: value, default: "15000"}
    --peer-client-config: value
    --socket-source: {takes: auto|proc|netlink, default: auto}
    --scan-slice: {takes: value, default: 4ms}
    --scan-row-cap: {takes: value, default: "4096"}
    -h: nothing
    --help: nothing
    -v: nothing
    --version: nothing
  diagnose:
    -l: value
    --selector: value
    -n: value
    --namespace: value
    --context: value
    --kubeconfig: value
    --as: value
    --as-group: value
    --profile: value
    --profile-file: value
    --ports: value
    --members: value
    --observers: value
    --ensemble-size: value
    --mesh: {takes: auto|none|value, default: auto}
    --pod-login: nothing
    --login-key: value
    --server-client-config: value
    --debug-image: value
    --save: value
    --from: value
    --log: value|-
    -o: table|json|short
    --output: table|json|short
    --json: nothing
    -w: nothing
    --watch: nothing
    -h: nothing
    --help: nothing
    -v: nothing
    --version: nothing
  inject:
    --statefulset: value
    --profile: value
    --image: value
    --image-release: value
    --gate: nothing
    --hold: nothing
    --on-delete: nothing
    --native-sidecar: nothing
    --ask: value
    --listen-health: value
    --web-config-secret: value
    --ports: value
    --members: value
    --observers: value
    --pod-login: nothing
    --login-key: value
    --server-client-secret: value
    --run-as-user: value|none
    --sidecar-resources: value
    --set: value
    --helm: nothing
    --policy: nothing
    -n: value
    --namespace: value
    --prometheus-namespace: value
    --remove: nothing
    -h: nothing
    --help: nothing
    -v: nothing
    --version: nothing
  rollout:
    --restart: nothing
    --failover: nothing
    --only: value
    --departing: value
    --skip: value
    --accept-risk: value
    --may-stop: value
    --dry-run: nothing
    -y: nothing
    --yes: nothing
    --timeout: {takes: value, default: 10m}
    -n: value
    --namespace: value
    --context: value
    --kubeconfig: value
    --as: value
    --as-group: value
    --profile: value
    --profile-file: value
    --ports: value
    --members: value
    --observers: value
    --ensemble-size: value
    --mesh: {takes: auto|none|value, default: auto}
    --pod-login: nothing
    --login-key: value
    --server-client-config: value
    --debug-image: value
    -h: nothing
    --help: nothing
    -v: nothing
    --version: nothing
exits:
  scan --proc POD --pod-ip 10.96.8.10 --members 10.96.6.11,10.96.7.10,10.96.8.10: 0, with output
  scan --json --proc POD --profile etcd: 1, with output
  scan --proc /nowhere: 2, silent
  scan --nonsense: 2, silent
  --config /nowhere: 2, silent
profiles: zookeeper|cassandra|clickhouse-keeper|consul|elasticsearch|etcd|galera|hazelcast|kafka-kraft|nats|nifi|opensearch|rabbitmq|redis-cluster|redis-sentinel|vault
routes:
  GET /livez: 200 text/plain
  GET /readyz: 200 text/plain
  GET /readyz?verbose: 200 text/plain
  GET /readyz?exclude=peers: 200 text/plain
  GET /readyz/quorum-link: 200 text/plain
  GET /readyz/nonsense: 404 text/plain
  GET /healthz: 200 text/plain
  GET /healthz application/json: 200 application/json
  HEAD /readyz: 200 text/plain
  POST /readyz: 405 text/plain
  GET /metrics: 200 text/plain
  GET /api/v1/report: 200 application/json
  GET /api/v1/report/schema: 200 application/schema+json
  GET /api/v1/events: 200 application/json
  GET /api/v1/events text/event-stream: 200 text/event-stream
  GET /api/v1/stream: 200 text/event-stream
  GET /: 200 text/html
  GET /nonsense: 404 text/plain
health:
  status: string
  reason: ""
  checks[]: {name: string, status: string, reason: string, excluded: boolean}
  warnings[]: ""
events:
  transitions[]: {at: string, kind: string, from: string, to: string, lastedMs: "", detail: string}
metrics:
  quorum_probe_ready gauge: {}
  quorum_probe_in_quorum gauge: {}
  quorum_probe_writes_blocked gauge: {}
  quorum_probe_quorum_lost gauge: {}
  quorum_probe_writes_failing gauge:
    reason: memory-full|save-failed|replicas-missing|database-full|disk-watermark|cluster-read-only|data-unavailable|shard-unavailable|no-primary|leader-stalled|connections-refused|writes-refused
  quorum_probe_primary gauge: {}
  quorum_probe_primary_group gauge: {}
  quorum_probe_bootstrap gauge: {}
  quorum_probe_stopping gauge: {state: held|going}
  quorum_probe_verdict gauge: {verdict: healthy|degraded|broken|unknown}
  quorum_probe_transitions_total counter: {from: healthy|degraded|broken|unknown, to: degraded|broken|unknown|healthy}
  quorum_probe_member_role gauge: {role: leader|learner|looking|standalone|absent|member|unknown}
  quorum_probe_check gauge:
    check: client-port|quorum-port|election-port|quorum-link|majority|peers|queues|server|scan
    status: pass|warn|fail|unknown
  quorum_probe_finding gauge:
    code: stale-scan|members-file-missing|multiple-writers|accepts-writes-alone|ztunnel-down|client-port-closed|peer-port-closed|mesh-loopback-delivery|mesh-refuses-peers|loopback-only-listener|listener-address-mismatch|exhausted-passthrough-ports|isolated|partial-partition|server-unresponsive|duplicate-leader|split-brain-risk|primary-lost|leader-without-quorum|no-quorum|commits-stalled|server-not-serving|shard-without-primary|data-diverged|member-syncing|marked-down|members-down|coordinator-missing|server-rejects-work|server-rejects-connections|replication-broken|no-failover-candidate|former-voters|quorum-at-risk|mesh-path-failed|election-port-blocked|service-mismatch|not-a-member|members-unresolved|bootstrap-unpublished|mtu-black-hole|handshake-fails|cannot-join-leader|stalled-link|silent-peer|peer-connecting|peer-missing|port-in-no-service|proxy-missing-upstream|lossy-link|slow-peer|file-descriptors-exhausted|accept-queue-backlog|unread-bytes|client-connection-limit|server-login-rejected|server-status-incomplete|server-status-lost|srvr-disagrees|client-port-loopback|mixed-owners|members-unmatched|unlisted-followers|member-list-mismatch|configured-voters-differ|stale-peer-address|certificate-expiring|stop-unsafe|server-status-unknown|data-not-compared|quorum-not-used|peer-sidecars-unreachable|mesh-policy-unverified|slow-elections|connection-churn|idle-election-links|keepalive-off|foreign-sockets
    severity: critical|info|warning
  quorum_probe_voters gauge: {}
  quorum_probe_members gauge: {}
  quorum_probe_majority gauge: {}
  quorum_probe_quorum_margin gauge: {}
  quorum_probe_peer_linked gauge: {peer: ""}
  quorum_probe_certificate_not_after_timestamp_seconds gauge: {}
  quorum_probe_mesh_info gauge: {kind: none, inbound: none}
  quorum_probe_profile_info gauge: {profile: zookeeper}
  quorum_probe_listening gauge: {port: "", port_role: client|quorum|election}
  quorum_probe_listener_reach gauge: {port: "", port_role: client|quorum|election, reach: wildcard|pod|loopback}
  quorum_probe_sockets gauge: {port: "", port_role: client|quorum|election, state: established|close|listen|closing}
  quorum_probe_links gauge: {port: "", port_role: client|quorum|election, direction: inbound|outbound}
  quorum_probe_links_expected gauge: {port: "", port_role: client|quorum|election}
  quorum_probe_stalled_links gauge: {port: "", port_role: client|quorum|election}
  quorum_probe_accept_queue gauge: {port: "", port_role: client|quorum|election}
  quorum_probe_unread_bytes gauge: {port: "", port_role: client|quorum|election}
  quorum_probe_unacked_bytes gauge: {port: "", port_role: client|quorum|election}
  quorum_probe_link_opened_total counter: {port: "", port_role: client|quorum|election}
  quorum_probe_link_lost_total counter: {port: "", port_role: client|quorum|election}
  quorum_probe_peer_last_heard_seconds gauge: {peer: ""}
  quorum_probe_peer_rtt_seconds gauge: {peer: ""}
  quorum_probe_peer_sent_bytes_total counter: {peer: ""}
  quorum_probe_peer_received_bytes_total counter: {peer: ""}
  quorum_probe_peer_retransmitted_bytes_total counter: {peer: ""}
  quorum_probe_accept_queue_limit gauge: {port: "", port_role: client|quorum|election}
  quorum_probe_tcp_attempt_fails_total counter: {}
  quorum_probe_tcp_estab_resets_total counter: {}
  quorum_probe_tcp_retrans_segs_total counter: {}
  quorum_probe_tcp_out_rsts_total counter: {}
  quorum_probe_tcp_listen_overflows_total counter: {}
  quorum_probe_tcp_listen_drops_total counter: {}
  quorum_probe_tcp_timeouts_total counter: {}
  quorum_probe_network_receive_bytes_total counter: {}
  quorum_probe_network_receive_errors_total counter: {}
  quorum_probe_network_receive_drops_total counter: {}
  quorum_probe_network_transmit_bytes_total counter: {}
  quorum_probe_network_transmit_errors_total counter: {}
  quorum_probe_network_transmit_drops_total counter: {}
  quorum_probe_server_info gauge: {version: ""}
  quorum_probe_server_mode gauge: {mode: leader|follower|observer|standalone|read-only}
  quorum_probe_server_answers gauge: {}
  quorum_probe_server_serving gauge: {}
  quorum_probe_data_diverged gauge: {}
  quorum_probe_commits_stalled gauge: {}
  quorum_probe_server_outstanding_requests gauge: {}
  quorum_probe_server_connections gauge: {}
  quorum_probe_server_latency_avg_seconds gauge: {}
  quorum_probe_proxy_answers gauge: {}
  quorum_probe_mtls_mode gauge: {port: "", port_role: client|quorum|election, mode: strict|permissive|disable|not-captured|unknown}
  quorum_probe_proxy_connect_failures_total counter: {peer: ""}
  quorum_probe_proxy_connect_failures gauge: {peer: ""}
  quorum_probe_peer_probe_up gauge: {peer: ""}
  quorum_probe_peer_probe_rtt_seconds gauge: {peer: ""}
  quorum_probe_scan_duration_seconds gauge: {}
  quorum_probe_scan_source gauge: {source: proc|netlink}
  quorum_probe_scans_total counter: {reason: start|change|max-age|confirm}
  quorum_probe_scan_errors_total counter:
    reason: table-unreadable|table-malformed|table-truncated|netlink-failed|sources-differ|counters-unreadable|interfaces-unreadable|names-failed|members-file-unreadable|web-config-unreadable|certificate-unreadable|judging-failed|collect-failed
  quorum_probe_last_scan_timestamp_seconds gauge: {}
  quorum_probe_log_lines_dropped_total counter: {}
  quorum_probe_build_info gauge: {version: "", node: ""}
  process_cpu_seconds_total counter: {}
  process_resident_memory_bytes gauge: {}
  process_start_time_seconds gauge: {}
  nodejs_heap_size_used_bytes gauge: {}
  nodejs_eventloop_lag_max_seconds gauge: {}
log:
  watching:
    level: string
    time: string
    port: number
    statusPage: string
    profile: string
    member: string
    service: ""
    serviceFrom: string
    msg: string
  transition:
    level: string
    time: string
    kind: string
    from: string
    to: string
    severity: string
    lastedMs: ""
    role: string
    ready: boolean
    verdict: string
    msg: string
  stopping: {level: string, time: string, signal: string, msg: string}
schemas:
  report:
    schemaVersion: number|1
    at: string
    member: {name: string, "addresses[]": string}
    profile: string
    profileBy: string|null
    role: string|leader|learner|looking|standalone|absent|member|unknown
    inQuorum: boolean|null
    ready: boolean
    readiness:
      state: string|out|unknown|settling|awaiting-server|ready
      by: string|settled|server|bootstrap|missing-pod|null
      since: string|null
      until: string|null
      reason: string
    bootstrap: boolean
    verdict: string|healthy|degraded|broken|unknown
    stopping: {since: string, state: string|held|going, reason: string, "": "null"}
    quorum:
      size: integer|null
      majority: integer|null
      votes: integer|null
      margin: integer|null
      fault: string|not-running|port-closed|hung|syncing|not-serving|commits-stalled|wrong-primary
      atRisk: boolean|true
      meshPaths:
        configuration: string|passed|failed|unknown
        failedPeers[]: string
        leaderPort: string|passed|failed|unknown
        requestsTest: boolean
        holdsStops: boolean
      writesBlocked: boolean|true
      writesBlockedBy: string|memory-full|save-failed|replicas-missing|database-full|disk-watermark|cluster-read-only|data-unavailable|shard-unavailable|no-primary|leader-stalled|connections-refused|writes-refused
      writesFailing: string|memory-full|save-failed|replicas-missing|database-full|disk-watermark|cluster-read-only|data-unavailable|shard-unavailable|no-primary|leader-stalled|connections-refused|writes-refused
      lost: boolean|true
      primary: boolean|true
      primaryOf: string
      votersStated: boolean|true
      writeFaults[]: string|memory-full|save-failed|replicas-missing|database-full|disk-watermark|cluster-read-only|data-unavailable|shard-unavailable|no-primary|leader-stalled|connections-refused|writes-refused
      dataServer: {role: string|primary|replica|unassigned|unknown, isSynced: boolean}
      watchedPrimaries[]: {group: string, id: string, address: string, state: string|working|unsettled|lost}
      votersAssumed: boolean|true
      peerSidecars: string|reachable|unreachable|not-asked
      dataReading: {position: string, entries: integer}
      dataDiverged: boolean
      digestMismatch: boolean
      digestGap: string|pending|unproven|unavailable|oversized
      coordinatorHeartbeats: string|recent|late|stopped|never-seen
      evidence: string|server|sockets|unanswered|none
      leads: boolean|true
      weights[]: {name: string, group: integer, weight: integer, groupWeight: integer}
      serverMembers[]: {"hosts[]": string, voter: boolean}
      source: string|server
      configuredSize: integer|null
    checks[]: {name: string, status: string|pass|warn|fail|unknown, reason: string}
    findings[]:
      code: string|stale-scan|members-file-missing|multiple-writers|accepts-writes-alone|ztunnel-down|client-port-closed|peer-port-closed|mesh-loopback-delivery|mesh-refuses-peers|loopback-only-listener|listener-address-mismatch|exhausted-passthrough-ports|isolated|partial-partition|server-unresponsive|duplicate-leader|split-brain-risk|primary-lost|leader-without-quorum|no-quorum|commits-stalled|server-not-serving|shard-without-primary|data-diverged|member-syncing|marked-down|members-down|coordinator-missing|server-rejects-work|server-rejects-connections|replication-broken|no-failover-candidate|former-voters|quorum-at-risk|mesh-path-failed|election-port-blocked|service-mismatch|not-a-member|members-unresolved|bootstrap-unpublished|mtu-black-hole|handshake-fails|cannot-join-leader|stalled-link|silent-peer|peer-connecting|peer-missing|port-in-no-service|proxy-missing-upstream|lossy-link|slow-peer|file-descriptors-exhausted|accept-queue-backlog|unread-bytes|client-connection-limit|server-login-rejected|server-status-incomplete|server-status-lost|srvr-disagrees|client-port-loopback|mixed-owners|members-unmatched|unlisted-followers|member-list-mismatch|configured-voters-differ|stale-peer-address|certificate-expiring|stop-unsafe|server-status-unknown|data-not-compared|quorum-not-used|peer-sidecars-unreachable|mesh-policy-unverified|slow-elections|connection-churn|idle-election-links|keepalive-off|foreign-sockets
      severity: string|info|warning|critical
      certainty: string|suspected|confirmed
      summary: string
      evidence[]: string
      cause: string
      remedy: string
    ports[]:
      port: integer
      role: string
      listener:
        reach: string|wildcard|pod|loopback
        addresses[]: string
        acceptQueue: integer
        acceptQueueLimit: integer|null
        "": "null"
      links:
        inbound: integer
        outbound: integer
        stalled: integer
        connecting: integer
        expected: integer|null
      unreadBytes: integer
      unackedBytes: integer
      states: {"*": integer}
    links[]:
      role: string
      port: integer
      direction: string|inbound|outbound
      peer: string|null
      state: string|up|connecting|stalled|closing
      unackedBytes: integer
      stalledMs: number|null
      vitals:
        lastHeardMs: number|null
        lastSentMs: number|null
        rttMs: number|null
        receivedBytes: integer|null
        sentBytes: integer|null
        retransmittedBytes: integer|null
        pathMtuBytes: integer|null
        lastAckMs: number|null
        sentSegments: integer|null
        retransmittedSegments: integer|null
        sackedSegments: integer|null
        segmentBytes: integer|null
        windowLimitedMs: number|null
        bufferLimitedMs: number|null
        duplicateSegments: integer|null
        "": "null"
    peers[]:
      name: string
      addresses[]: string
      status: string|linked|connecting|stalled|syncing|not-serving|missing|unknown
      reach: string|answered|connection-unanswered|data-unanswered|probe-unanswered|unknown
      vitals:
        lastHeardMs: number|null
        rttMs: number|null
        sentBytes: integer
        receivedBytes: integer
        retransmittedBytes: integer
        "": "null"
    ensemble:
      verdict: string|healthy|degraded|broken|unknown
      summary: string
      size: integer|null
      inQuorum: integer|null
      spare: integer|null
      voters[]:
        name: string
        state: string|working|syncing|out|unknown
        stopping: boolean|true
        unconfirmed: boolean|true
      troubles[]:
        kind: string|leaders|absent|out|uncounted|cut|link|members|unseen
        members[]: string
        text: string
        since: string
    mesh:
      kind: string|none|istio-sidecar|istio-ambient|linkerd|kuma|consul|unknown
      inbound: string|passthrough|loopback|original-source|none|unknown
    counters: {"*": integer|null}
    interfaces[]:
      name: string
      addresses[]: string
      mtu: integer|null
      state: string
      receive: {bytes: integer, errors: integer, drops: integer}
      transmit: {bytes: integer, errors: integer, drops: integer}
    node: {load: number, cpus: integer, availableBytes: integer, memoryBytes: integer, "": "null"}
    certificate: {subject: string, notBefore: string, notAfter: string, "": "null"}
    asked:
      server:
        state: string|serving|not-serving|unresponsive|unauthorized|unknown
        reason: string|null
        warning: string|null
        role: string|leader|follower|observer|standalone|null
        leader: string|null
        clusterId: string|null
      srvr:
        state: string|serving|not-serving|not-whitelisted|failed
        detail: string
        mode: string|leader|follower|observer|standalone|read-only|null
        version: string|null
        zxid: string|null
        outstanding: integer|null
        connections: integer|null
        latencyMs: {min: number, avg: number, max: number, "": "null"}
        "": "null"
      envoy:
        state: string|answered|failed
        detail: string
        version: string|null
        ports[]:
          port: integer
          delivery: string|loopback|original-destination|fixed-address|unix|catch-all|not-captured|unknown
          mtls: string|strict|permissive|disable|not-captured|unknown
          causes[]: string|istio-before-1.10|inbound-passthrough-disabled|inbound-traffic-policy-localhost|sidecar-default-endpoint
          sidecar: string|null
        connectFailures[]: {address: string, port: integer, failures: integer}
        "": "null"
      peers:
        "[]":
          name: string
          state: string|answered|not-understood|timeout|refused|reset|http-error|invalid|not-asked
          roundTripMs: number|null
          role: string|leader|learner|looking|standalone|absent|member|unknown|null
          ready: boolean|null
        "": "null"
    scan:
      at: string|null
      reason: string|start|change|max-age|confirm|tick
      source: string|proc|netlink|listing
      durationMs: number
      cpuMs: number
      longestHoldMs: number
      rows: integer
      malformed: {"*": integer}
      duplicates: integer
      truncated: boolean
      error: string|null
      listing:
        rows: integer
        unread: integer
        formats[]: string
        listeners: {"[]": integer, "": string|every-port}
        connections: {"[]": integer, "": string|every-port}
        basis: string|stated|assumed
        notes[]: string
        run: string|null
        "": "null"
  hosts:
    schemaVersion: number|1
    hosts[]: {name: string, report: report}
  ensemble:
    schemaVersion: number|1
    verdict: string|healthy|degraded|broken|unknown
    summary: string
    size: integer|null
    inQuorum: integer|null
    spare: integer|null
    voters[]:
      name: string
      state: string|working|syncing|out|unknown
      stopping: boolean|true
      unconfirmed: boolean|true
    troubles[]:
      kind: string|leaders|absent|out|uncounted|cut|link|members|unseen
      members[]: string
      text: string
      since: string
    at: string
    asked: boolean
    quorum: {size: integer|null, majority: integer|null}
    roles[]: string
    members[]:
      name: string
      self: boolean
      voter: boolean
      pod: string|null
      probe: string|self|answered|not-understood|timeout|refused|reset|http-error|invalid|not-asked
      rttMs: number|null
      syncing: boolean
      report:
        schema: string|same|other
        role: string|leader|learner|looking|standalone|absent|member|unknown
        inQuorum: boolean|null
        ready: boolean|null
        verdict: string|healthy|degraded|broken|unknown
        votes: integer|null
        size: integer|null
        voters: {"[]": string, "": "null"}
        fault: string|not-running|port-closed|hung|syncing|not-serving|commits-stalled|wrong-primary|null
        "": "null"
    links[]:
      role: string
      between[]: string
      sight[]: string|up|troubled|none|unknown
      oneSided: boolean
      need: string|needed|not-needed|unknown
    leaders[]: string
    reaches[]:
      from: string
      to: string
      reach: string|answered|connection-unanswered|data-unanswered|probe-unanswered|unknown
    mismatches[]: {name: string, "more[]": string, "fewer[]": string}
  diagnosis:
    schemaVersion: number|1
    at: string
    target: string
    namespace: string|null
    health: string|healthy|not-healthy|unknown
    summary: string
    profile: {name: string, by: string}
    size: {members: integer|null, by: string}
    mesh: string|none|istio-sidecar|istio-ambient|linkerd|kuma|consul|unknown
    causes[]:
      code: string
      severity: string|info|warning|critical
      certainty: string|suspected|confirmed
      members[]: string
      follows: boolean
      headline: string
      summary: string
      cause: string
      remedy: string
      commands[]: string
      independent: boolean|true
      evidence[]: string
    members[]:
      name: string
      addresses[]: string
      node: string|null
      phase: string
      ready: boolean|null
      restarts: integer
      troubles[]: string
      observations[]: string
      voters: {"[]": string, "": "null"}
      dataRole: string|primary|replica|unassigned|unknown
      seenBy: string|tables|probe|nothing
      probe:
        verdict: string|healthy|degraded|broken|unknown
        role: string|leader|learner|looking|standalone|absent|member|unknown
        inQuorum: boolean|null
        "": "null"
      unread: string|null
      container: string|null
      report: report|null
    paths[]:
      between[]: string
      kind: string|connected|one-way|cut|half-open|not-connected|unknown
      lost: {from: string, to: string, "": "null"}
      otherArrives: boolean
      reason: string
      evidence[]: string
    ensemble: ensemble|null
    gaps[]: string
rules:
  cluster_namespace_ensemble_owner:quorum_probe_in_quorum:count: {}
  cluster_namespace_ensemble:desired_replicas:sum: {}
  cluster_namespace_ensemble:ready_replicas:sum: {}
  cluster_namespace_ensemble:lost_replicas:sum: {}
  cluster_namespace_ensemble_instance:departed:count: {}
  cluster_namespace_ensemble:up:sum: {}
  cluster_namespace_ensemble:in_maintenance:count: {}
  cluster_namespace_ensemble:quorum_probe_quorum_lost:max: {}
  cluster_namespace_ensemble_reason:quorum_probe_writes_failing:max: {}
  cluster_namespace_ensemble:active_leaders:count: {}
  cluster_namespace_ensemble:quorum_probe_in_quorum:max: {}
  cluster_namespace_ensemble:has_quorum:max: {}
  cluster_namespace_ensemble:older_sidecars_writes_blocked:max: {}
  cluster_namespace_ensemble:writable:max: {}
  QuorumTwoLeaders: {severity: critical, reason: two-primaries}
  QuorumLost: {severity: critical, reason: no-majority}
  QuorumLost all-members-out: {severity: critical, reason: all-members-out}
  QuorumLost no-pods: {severity: critical, reason: no-pods}
  QuorumWritesFailing: {severity: critical}
  QuorumWritesFailing writes-blocked: {severity: critical, reason: writes-blocked}
  QuorumWritesFailing repeated-failures: {severity: critical, reason: repeated-failures}
  QuorumLost accepts-writes-alone: {severity: critical, reason: accepts-writes-alone}
  cluster_namespace_ensemble:group_primaries:max: {}
  cluster_namespace_ensemble:concurrent_writers:count: {}
  cluster_namespace_ensemble:quorum_probe_in_quorum:sum: {}
  cluster_namespace_ensemble_role:quorum_probe_member_role:sum: {}
  cluster_namespace_ensemble:quorum_probe_voters:max: {}
  cluster_namespace_ensemble:quorum_probe_majority:max: {}
  cluster_namespace_ensemble:quorum_probe_quorum_margin:max: {}
  cluster_namespace_ensemble:quorum_probe_ready:sum: {}
  cluster_namespace_ensemble:quorum_probe_ready:count: {}
  QuorumNoLeader: {severity: critical, reason: no-leader}
  QuorumSplitBrainRisk: {severity: critical, reason: split-brain-risk}
  QuorumMarginZero: {severity: critical, reason: no-margin}
  QuorumMembersMissing: {severity: warning}
  QuorumAtRisk: {severity: warning}
  QuorumDataDiverged: {severity: critical, reason: data-diverged}
  QuorumPartialPartition: {severity: warning}
  QuorumLeaderFlapping: {severity: warning}
  QuorumPodsOutdated: {severity: warning}
  QuorumMemberOut: {severity: warning}
  QuorumMemberUnknown: {severity: warning}
  QuorumMemberNotReady: {severity: warning}
  QuorumCriticalFinding: {severity: warning}
  QuorumWarningFinding: {severity: warning}
  QuorumStalledLink: {severity: warning}
  QuorumMeshLoopbackDelivery: {severity: warning}
  QuorumProcessHung: {severity: warning}
  QuorumServerDisagrees: {severity: warning}
  QuorumCommitsStalled: {severity: warning}
  QuorumServerRejectsWork: {severity: warning}
  QuorumServerLoginRejected: {severity: warning}
  QuorumBootstrapReady: {severity: warning}
  QuorumMembersMisnamed: {severity: warning}
  QuorumCertificateExpiring: {severity: warning}
  QuorumMemberFlapping: {severity: warning}
  QuorumProbeDown: {severity: warning}
  QuorumProbeAbsent: {severity: warning}
  QuorumProbeUnlabelled: {severity: warning}
  QuorumProbeStale: {severity: warning}
  QuorumProbeScanErrors: {severity: warning}
  QuorumProbeLogDropped: {severity: warning}
  QuorumProbeRemoved: {severity: warning}
  statefulset:quorum_probe_in_quorum:max: {}
  statefulset:quorum_probe_leaders:sum: {}
  statefulset:quorum_probe_members:max: {}
  statefulset:quorum_probe_majority:max: {}
  statefulset:quorum_probe_quorum_margin:max: {}
targets:
  prometheus/podmonitor.yaml:
    labels: job|ensemble|statefulset
    pods: "quorum-probe: observed"
    ports: quorum-probe|quorum-probe-zk|quorum-probe-rd
  prometheus/scrape-config.yaml: {labels: namespace|pod|ensemble|statefulset, pods: "", ports: ""}
manifests:
  components/gate-server: {probe /readyz: "4888"}
  components/gate:
    minReadySeconds: "20"
    QUORUM_PROBE_ASK: server,peers,envoy
    QUORUM_PROBE_ALSO_ASK: ""
    QUORUM_PROBE_BOOTSTRAP: "false"
    probe /readyz: quorum-probe
  components/hold: {QUORUM_PROBE_ASK: "server,peers,envoy", QUORUM_PROBE_ALSO_ASK: "", probe /stop-allowed?wait=60s: "4888"}
  components/native-sidecar-gate:
    minReadySeconds: "20"
    QUORUM_PROBE_ASK: server,peers,envoy
    QUORUM_PROBE_ALSO_ASK: ""
    QUORUM_PROBE_BOOTSTRAP: "false"
    probe /readyz: quorum-probe
  components/native-sidecar:
    port quorum-probe: "4888"
    QUORUM_PROBE_POD_NAME: ""
    QUORUM_PROBE_POD_IP: ""
    QUORUM_PROBE_PROFILE: zookeeper
    QUORUM_PROBE_SERVICE: service.$(POD_NAMESPACE)
    QUORUM_PROBE_REPLICAS: "1"
    QUORUM_PROBE_ALSO_ASK: " "
    QUORUM_PROBE_ASK: " "
    probe /livez: quorum-probe
  components/observe:
    port quorum-probe: "4888"
    QUORUM_PROBE_POD_NAME: ""
    QUORUM_PROBE_POD_IP: ""
    QUORUM_PROBE_PROFILE: zookeeper
    QUORUM_PROBE_SERVICE: service.$(POD_NAMESPACE)
    QUORUM_PROBE_REPLICAS: "1"
    QUORUM_PROBE_ALSO_ASK: " "
    QUORUM_PROBE_ASK: " "
    probe /livez: quorum-probe
  examples/cassandra: {QUORUM_PROBE_PROFILE: cassandra}
  examples/clickhouse-keeper: {QUORUM_PROBE_PROFILE: clickhouse-keeper}
  examples/consul: {QUORUM_PROBE_PROFILE: consul}
  examples/elasticsearch: {QUORUM_PROBE_PROFILE: elasticsearch}
  examples/etcd: {QUORUM_PROBE_PROFILE: etcd}
  examples/galera: {QUORUM_PROBE_PROFILE: galera}
  examples/hazelcast: {QUORUM_PROBE_PROFILE: hazelcast}
  examples/kafka-kraft: {QUORUM_PROBE_PROFILE: kafka-kraft}
  examples/nats: {QUORUM_PROBE_PROFILE: nats}
  examples/nifi-embedded-zookeeper:
    port quorum-probe-zk: "4889"
    QUORUM_PROBE_LISTEN: "4889"
    QUORUM_PROBE_POD_NAME: ""
    QUORUM_PROBE_POD_IP: ""
    QUORUM_PROBE_PROFILE: zookeeper
    QUORUM_PROBE_SERVICE: service.$(POD_NAMESPACE)
    QUORUM_PROBE_REPLICAS: "1"
    QUORUM_PROBE_ALSO_ASK: " "
    QUORUM_PROBE_ASK: " "
    probe /livez: quorum-probe-zk
  examples/nifi: {QUORUM_PROBE_PROFILE: nifi}
  examples/opensearch: {QUORUM_PROBE_PROFILE: opensearch}
  examples/rabbitmq: {QUORUM_PROBE_PROFILE: rabbitmq}
  examples/redis-cluster: {QUORUM_PROBE_PROFILE: redis-cluster}
  examples/redis-sentinel: {QUORUM_PROBE_PROFILE: redis-sentinel}
  examples/redis-with-sentinel:
    port quorum-probe-rd: "4889"
    QUORUM_PROBE_LISTEN: "4889"
    QUORUM_PROBE_POD_NAME: ""
    QUORUM_PROBE_POD_IP: ""
    QUORUM_PROBE_PROFILE_FILE: /etc/quorum-probe/redis-profile.yaml
    QUORUM_PROBE_SERVICE: service.$(POD_NAMESPACE)
    QUORUM_PROBE_REPLICAS: "1"
    QUORUM_PROBE_ALSO_ASK: " "
    QUORUM_PROBE_ASK: " "
    probe /livez: quorum-probe-rd
  examples/vault: {QUORUM_PROBE_PROFILE: vault}
  examples/zookeeper-istio: {}
  examples/zookeeper: {probe /readyz: "4888", port tcp-client: "2181", port tcp-quorum: "2888", port tcp-election: "3888"}
  helm/extra-containers-values.yaml:
    port quorum-probe: "4888"
    QUORUM_PROBE_POD_NAME: ""
    QUORUM_PROBE_POD_IP: ""
    QUORUM_PROBE_PROFILE: zookeeper
    QUORUM_PROBE_SERVICE: zookeeper-headless.$(POD_NAMESPACE)
    QUORUM_PROBE_REPLICAS: "3"
    QUORUM_PROBE_ALSO_ASK: " "
    QUORUM_PROBE_ASK: " "
    probe /livez: quorum-probe
  helm/post-renderer/plugin.yaml: {}
  helm/zookeeper-gate-values.yaml:
    podManagementPolicy: OrderedReady
    probe /readyz: quorum-probe
    port quorum-probe: "4888"
    QUORUM_PROBE_POD_NAME: ""
    QUORUM_PROBE_POD_IP: ""
    QUORUM_PROBE_PROFILE: zookeeper
    QUORUM_PROBE_SERVICE: zookeeper-headless.$(POD_NAMESPACE)
    QUORUM_PROBE_REPLICAS: "3"
    QUORUM_PROBE_ASK: server,peers,envoy
    QUORUM_PROBE_BOOTSTRAP: "false"
    probe /livez: quorum-probe
  helm/zookeeper-values.yaml:
    port quorum-probe: "4888"
    QUORUM_PROBE_POD_NAME: ""
    QUORUM_PROBE_POD_IP: ""
    QUORUM_PROBE_PROFILE: zookeeper
    QUORUM_PROBE_SERVICE: zookeeper-headless.$(POD_NAMESPACE)
    QUORUM_PROBE_REPLICAS: "3"
    QUORUM_PROBE_ALSO_ASK: " "
    QUORUM_PROBE_ASK: " "
    probe /livez: quorum-probe
  istio/podmonitor.yaml: {}
  istio/scrape-exclude-port.yaml: {}
  istio/scrape-through-mesh.yaml: {}
chart:
  scrape:
    enabled: "true"
    kind: PodMonitor
    interval: 15s
    keepList: "false"
    labels: {}
  rules:
    enabled: "true"
    kind: PrometheusRule
    labels: {}
    runbookUrl: ""
    keepFiringFor: "true"
  dashboard:
    enabled: "true"
    labels: {grafana_dashboard: "1"}
    annotations: {}
  networkPolicy:
    enabled: "false"
    namespaces: {}
    prometheusNamespace: monitoring
package:
  bin: quorum-probe|kubectl-quorum
  exports: ./report.schema.json|./profile.schema.json|./hosts.schema.json|./ensemble.schema.json|./diagnosis.schema.json
  scripts: prepare|build|start|demo|test|test:pure|test:http|test:program|test:demo|test:hostile|test:browser|test:deploy|test:image|test:safety|test:install|test:cluster|test:lab|test:lab:all|test:soak|qualify|screenshots|generate|docs|dashboard|manifests|rules|scraping|soak|bench|types|lint|format|coverage|check
  node: ">=20.9"
answers:
  zookeeper/none-basic/healthy/0: {role: learner, ready: "true", size: "3"}
  zookeeper/none-basic/healthy/2: {role: leader, ready: "true", size: "3"}
  zookeeper/none-basic/two-down-12/0: {role: looking, ready: "false", size: "3"}
  zookeeper/none-cut-follower/cut-late/0: {role: looking, ready: "false", size: "3"}
  zookeeper/none-hung/stopped-6/0: {role: learner, ready: "false", size: "3"}
  zookeeper/loopback-podip/16s/0: {role: looking, ready: "false", size: "3"}
  zookeeper/passthrough-basic/healthy/1: {role: learner, ready: "true", size: "3"}
  zookeeper/passthrough-basic/two-down-12/0: {role: looking, ready: "false", size: "3"}
  others/etcd/healthy/0: {role: member, ready: "true", size: "3"}
  others/etcd/two-killed/5s/0: {role: member, ready: "false", size: "3"}
  others/kafka-kraft/cut/7s/2: {role: leader, ready: "true", size: "3"}
  others/redis-sentinel/healthy/0: {role: member, ready: "true", size: "3"}
  config.yaml: {role: learner, ready: "true", size: "3"}
  config.yaml as variables: {role: learner, ready: "true", size: "3"}
  config.yaml as flags: {role: learner, ready: "true", size: "3"}
  a profile file of the first release: {role: member, ready: "true", size: "3"}
  a profile file of the second: {role: member, ready: "true", size: "3"}
  injected.yaml: {removed: as before}
  saved: {exit: "1", health: not-healthy, cause: partition}
  saved-by-e5a6a741: {exit: "0", health: healthy, cause: keepalive-off}
  zoo.cfg: {role: learner, ready: "true", size: "3"}
behavior:
  streams:
    /api/v1/events:
      transition: {at: string, kind: string, from: string, to: string, lastedMs: number, detail: string}
    /api/v1/stream:
      page:
        nowMs: number
        title: string
        verdict: string
        icon: string
        spoken: string
        sections:
          verdict: string
          findings: string
          ports: string
          graph: string
          checks: string
          timeline: string
          transitions: string
          ensemble: string
          picture: string
          tables: string
          scan: string
      changed: {nowMs: number}
      beat: {nowMs: number}
      alive: {nowMs: number}
  members:
    follower:
      role: learner
      verdict: healthy
      ready: "true"
      inQuorum: "true"
      findings: ""
      statuses:
        /livez: "200"
        /readyz: "200"
        /healthz: "200"
        /stop-allowed: "200"
        /stop-allowed?wait=soon: "400"
        /api/v1/ensemble: "404"
      health:
        status: string
        reason: ""
        checks[]: {name: string, status: string, reason: string, excluded: boolean}
        warnings[]: ""
      criticalMetrics: ""
      loggedWarnings: ""
    leader:
      role: leader
      verdict: healthy
      ready: "true"
      inQuorum: "true"
      findings: ""
      statuses:
        /livez: "200"
        /readyz: "200"
        /healthz: "200"
        /stop-allowed: "200"
        /stop-allowed?wait=soon: "400"
        /api/v1/ensemble: "404"
      health:
        status: string
        reason: ""
        checks[]: {name: string, status: string, reason: string, excluded: boolean}
        warnings[]: ""
      criticalMetrics: ""
      loggedWarnings: ""
    both peers dead:
      role: looking
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: no-quorum critical
      statuses:
        /livez: "200"
        /readyz: "503"
        /healthz: "503"
        /stop-allowed: "200"
        /stop-allowed?wait=soon: "400"
        /api/v1/ensemble: "404"
      health:
        status: string
        reason: string
        checks[]: {name: string, status: string, reason: string, excluded: boolean}
        warnings[]: ""
      criticalMetrics: no-quorum
      loggedWarnings: verdict|finding
    isolated follower:
      role: looking
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: stalled-link warning|no-quorum critical
      statuses:
        /livez: "200"
        /readyz: "503"
        /healthz: "503"
        /stop-allowed: "200"
        /stop-allowed?wait=soon: "400"
        /api/v1/ensemble: "404"
      health:
        status: string
        reason: string
        checks[]: {name: string, status: string, reason: string, excluded: boolean}
        warnings[]: ""
      criticalMetrics: no-quorum
      loggedWarnings: verdict|finding
    mesh delivers to loopback:
      role: looking
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: mesh-loopback-delivery critical|no-quorum critical
      statuses:
        /livez: "200"
        /readyz: "503"
        /healthz: "503"
        /stop-allowed: "200"
        /stop-allowed?wait=soon: "400"
        /api/v1/ensemble: "404"
      health:
        status: string
        reason: string
        checks[]: {name: string, status: string, reason: string, excluded: boolean}
        warnings[]: ""
      criticalMetrics: mesh-loopback-delivery|no-quorum
      loggedWarnings: verdict|finding
  listings:
    ss -tan:
      exit: "1"
      role: looking
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: no-quorum critical
    ss -tan '( sport = :2181 or sport = :2888 or sport = :3888 or dport = :2888 or dport = :3888 )':
      exit: "1"
      role: looking
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: no-quorum critical
    ss -tan state all:
      exit: "1"
      role: looking
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: no-quorum critical
    ss -tan exclude time-wait:
      exit: "1"
      role: looking
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: no-quorum critical
    lsof -nP -iTCP:2181,2888-3888:
      exit: "1"
      role: looking
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: no-quorum critical
    follower with a closed election port:
      exit: "0"
      role: learner
      verdict: degraded
      ready: "true"
      inQuorum: "true"
      findings: peer-port-closed critical|quorum-at-risk warning
    04-zk-follower: {exit: "0", role: learner, verdict: healthy, ready: "true", inQuorum: "true", findings: ""}
    54-zk-networkpolicy-syn-sent:
      exit: "1"
      role: looking
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: no-quorum critical|peer-connecting warning
    mini-lsof: {exit: "0", role: learner, verdict: healthy, ready: "true", inQuorum: "true", findings: ""}
    own-zk-absent:
      exit: "1"
      role: absent
      verdict: broken
      ready: "false"
      inQuorum: "false"
      findings: client-port-closed critical
    43-docker-ps-not-a-listing: {exit: "2"}
  ensemble:
    healthy:
      verdict: healthy
      inQuorum: "3"
      spare: "1"
      statuses:
        /livez: "200"
        /readyz: "200"
        /healthz: "200"
        /stop-allowed: "200"
        /stop-allowed?wait=soon: "400"
        /api/v1/ensemble: "200"
      fields:
        schemaVersion: number
        verdict: string
        summary: string
        size: number
        inQuorum: number
        spare: number
        voters[]: {name: string, state: string}
        troubles[]: ""
        at: string
        asked: boolean
        quorum: {size: number, majority: number}
        roles[]: string
        members[]:
          name: string
          self: boolean
          voter: boolean
          pod: string
          probe: string
          rttMs: number
          syncing: boolean
          report:
            schema: string
            role: string
            inQuorum: boolean
            ready: boolean
            verdict: string
            votes: ""
            size: number
            voters[]: string
            fault: ""
        links[]: {role: string, "between[]": string, "sight[]": string, oneSided: boolean, need: string}
        leaders[]: string
        reaches[]: ""
        mismatches[]: ""
    one follower dead:
      verdict: degraded
      inQuorum: "2"
      spare: "0"
      statuses:
        /livez: "200"
        /readyz: "200"
        /healthz: "200"
        /stop-allowed: "503"
        /stop-allowed?wait=soon: "400"
        /api/v1/ensemble: "200"
      fields:
        schemaVersion: number
        verdict: string
        summary: string
        size: number
        inQuorum: number
        spare: number
        voters[]: {name: string, state: string}
        troubles[]: {kind: string, "members[]": string, text: string, since: string}
        at: string
        asked: boolean
        quorum: {size: number, majority: number}
        roles[]: string
        members[]:
          name: string
          self: boolean
          voter: boolean
          pod: string
          probe: string
          rttMs: number
          syncing: boolean
          report:
            schema: string
            role: string
            inQuorum: boolean
            ready: boolean
            verdict: string
            votes: ""
            size: number
            voters[]: string
            fault: ""
        links[]: {role: string, "between[]": string, "sight[]": string, oneSided: boolean, need: string}
        leaders[]: string
        reaches[]: ""
        mismatches[]: ""
