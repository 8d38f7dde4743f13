# Every change that an upgrade can reveal, oldest first. CHANGELOG.md shows only the required steps, and links here for the rest.
#
#   what        what users notice
#   do          what an affected user should do, if anything
#   after       the last release without the change, so search for "after: " and the release that you run
#   isRequired  true if an affected installation fails, restarts or alerts wrongly without that step; `npm run docs` copies it into CHANGELOG.md
#   wasWrong    why the old result was wrong; an entry after 0.4.0 needs it, or `changesResult: false`
#   gone        the affected paths in the release records in this folder
- what: The gate, the hold component and the examples now set `--ask server` instead of `--ask srvr`.
  why: The value `server` includes `srvr`, and also queries the other supported systems. The value `srvr` still works.
  do: Update the image together with these manifests, because earlier images reject the new value.
  isRequired: true
  gone:
    - /manifests/components/hold/QUORUM_PROBE_ASK
    - /manifests/examples/zookeeper-istio/QUORUM_PROBE_ASK
  after: earlier-builds
- what: "`inject --policy --gate` refuses operators whose pods cannot be gated safely."
  why: Their StatefulSets would hang at the first pod, or lose the quorum in a rollout.
  do: Follow the error message, or omit `--gate`.
  gone: []
  after: earlier-builds
- what: "`inject --gate` always gives a Parallel StatefulSet `OnDelete` instead of a partition."
  why: A later apply could reset the partition without notice.
  do: Replace pods with `quorum-probe rollout`. In a Helm post-renderer, confirm the change with `--on-delete`.
  isRequired: true
  gone: []
  after: earlier-builds
- what: The gate no longer sets `podManagementPolicy`.
  why: >-
    With `Parallel`, Kubernetes 1.37 may delete all members at once in a rollout. A StatefulSet that was gated
    before has `Parallel`, Kubernetes does not let that field change, and the next `apply`, `helm upgrade` or sync is
    refused.
  do: >-
    Kubernetes refuses the next apply of a set that was gated before. Either move the set to `OrderedReady`, while its pods keep running: `kubectl delete statefulset NAME
    --cascade=orphan`, then apply the new manifest. Or keep `podManagementPolicy: Parallel` in your own manifest, with
    `updateStrategy: {type: OnDelete}`, and replace pods with `quorum-probe rollout`. [Both, step by
    step](deploy/OPERATIONS.md#moving-to-orderedready).
  isRequired: true
  gone:
    - /manifests/components/gate/podManagementPolicy
    - /manifests/components/native-sidecar-gate/podManagementPolicy
    - /manifests/examples/zookeeper/podManagementPolicy
    - /manifests/helm/zookeeper-gate-values.yaml/podManagementPolicy
    - /manifests/helm/zookeeper-values.yaml/podManagementPolicy
    - /manifests/helm/extra-containers-values.yaml/podManagementPolicy
  after: earlier-builds
- what: The default Helm values no longer enable the gate.
  why: The gate can block a rollout, so it is opt-in.
  do: To keep the gate, use `deploy/helm/zookeeper-gate-values.yaml` instead of `zookeeper-values.yaml`.
  isRequired: true
  gone:
    - /manifests/helm/zookeeper-values.yaml/QUORUM_PROBE_ASK
    - /manifests/helm/zookeeper-values.yaml/probe /readyz
    - /manifests/helm/extra-containers-values.yaml/QUORUM_PROBE_ASK
    - /manifests/helm/extra-containers-values.yaml/probe /readyz
  after: earlier-builds
- what: The gate also queries the other members' sidecars.
  why: Querying the peers detects a network partition before the rollout replaces the next pod.
  do: >-
    If a NetworkPolicy restricts the members' traffic, allow port 4888 between them. Without it the gate works
    as before, with `QUORUM_PROBE_ASK: srvr`.
  isRequired: true
  gone:
    - /manifests/components/gate/QUORUM_PROBE_ASK
    - /manifests/components/native-sidecar-gate/QUORUM_PROBE_ASK
    - /manifests/helm/zookeeper-gate-values.yaml/QUORUM_PROBE_ASK
  after: earlier-builds
- what: Known connections are polled once a second instead of four times.
  why: This reduces the CPU use of an idle sidecar.
  do: To notice a lost connection up to 0.8 s sooner, set `--scan-hint-interval=250ms`.
  gone:
    - /commands/serve/--scan-hint-interval/default
  after: earlier-builds
- what: The log's `level` is a name, such as `warn`, instead of a number.
  why: Log collectors filter by level names.
  do: Replace a filter such as `level >= 40` with one that matches `warn` and `error`.
  isRequired: true
  gone:
    - /log/watching/level
    - /log/transition/level
    - /log/stopping/level
  after: earlier-builds
- what: "`scan --ensemble` exits with 0 only if the whole ensemble is healthy."
  why: It used to exit with 0 if this member was ready, even if others were missing.
  do: To get 0 whenever there is a quorum, add `--allow-degraded`.
  gone: []
  after: earlier-builds
- what: "`QuorumMeshLoopbackDelivery` and `QuorumProcessHung` are warnings."
  why: A fault of one member should not page anyone while the quorum holds. `QuorumLost` pages if it does not.
  do: To be paged as before, route these two names to your pager.
  gone:
    - /rules/QuorumMeshLoopbackDelivery/severity
    - /rules/QuorumProcessHung/severity
  after: earlier-builds
- what: A reload no longer removes passwords, credentials or TLS settings.
  why: An empty or half-written file had the same effect.
  do: Restart the sidecar after you remove them from a web or client configuration, or after you lower `min_version`.
  isRequired: true
  gone: []
  after: 0.1.0
- what: The `startupProbe` is a TCP probe instead of an HTTP probe.
  why: A TCP probe also succeeds with TLS.
  do: >-
    If your overlay patches `startupProbe.httpGet`, for example with `scheme: HTTPS`, remove that patch. Otherwise the probe has
    two handlers, and Kubernetes rejects the pod.
  isRequired: true
  gone: []
  after: 0.1.0
- what: "`diagnose --log` exits with 2 instead of 1 if the log shows only that ZooKeeper runs in standalone mode."
  why: A single server can be intended, so the result is `UNKNOWN` instead of `NOT HEALTHY`.
  do: If a script must detect standalone mode, look for the cause `standalone-mode` in the output of `-o json`.
  gone: []
  after: 0.1.0
- what: "`unhealthyPodEvictionPolicy: AlwaysAllow` lets [a drain](deploy/OPERATIONS.md#draining-a-node) evict a member that an election needs."
  do: "Remove it from your PodDisruptionBudget."
  isRequired: true
  gone: []
  after: 0.1.0
- what: "A gated Kafka now receives status requests."
  do: "If its controller listener uses TLS, SASL or ACLs, read [the notes on Kafka](deploy/PROFILES.md#kafka) first."
  isRequired: true
  gone: []
  after: 0.1.0
- what: "With `--ask server`, a server that requires a login is `degraded` without one."
  do: "[Give the sidecar credentials](deploy/PROFILES.md#credentials-for-the-server)."
  isRequired: true
  gone: []
  after: 0.1.0
- what: "The Bitnami values files set `networkPolicy.extraIngress`."
  do: "If you set that list yourself, merge the rules, because Helm replaces lists."
  isRequired: true
  gone: []
  after: 0.1.0
- what: "`inject --policy` treats ECK nodes with `node.master: false` differently."
  do: "If you have such nodes, generate and apply the policy again."
  isRequired: true
  gone: []
  after: 0.1.0
- what: "A server must stop within 30 s after `/stop-allowed` has responded."
  do: "If you have your own `preStop` hook, check that it stops the server in that time."
  isRequired: true
  gone: []
  after: 0.1.0
- what: "`diagnose` needs the RBAC permissions to get `pods/log` and list `events` for some causes. Version 0.1.0 cannot open the folders that it saves."
  gone: []
  after: 0.1.0
- what: With `--ask peers`, `--gate` or `--hold`, `inject` excludes port 4888 from Istio's proxy with a pod annotation.
  why: STRICT mTLS reset the requests between the sidecars, and `inject` cannot see whether a namespace is in a mesh.
  do: >-
    To keep mTLS and AuthorizationPolicies on that port, declare it in the headless Service and include the Service in the input of
    `inject`. See [In an Istio mesh](deploy/RECIPES.md#in-an-istio-mesh).
  isRequired: true
  gone: []
  after: 0.2.0
- what: A YAML configuration file with CR line endings now takes effect.
  why: If such a file started with a comment, the sidecar ignored all its settings, including passwords and TLS.
  do: >-
    If your `--web-config` has such line endings, give Prometheus and `--peer-client-config` the matching credentials before you
    upgrade.
  isRequired: true
  gone: []
  after: 0.2.0
- what: "`rollout` needs more evidence before it evicts a working member."
  why: It could evict a needed voter while another one was syncing or hung, or while an election port was blocked.
  do: >-
    All other pods must work, so name a dead one in `--skip`. If voters run outside the StatefulSet, check them and add
    `--accept-risk unseen-voters`. If the rollout corrects a sidecar that holds every stop, add `--accept-risk sidecar-objects`.
    If an unready pod keeps the controller from creating later pods while the others have a quorum, add `--accept-risk revision-not-joined`.
  gone: []
  after: 0.2.0
- what: "`inject --gate` sets `publishNotReadyAddresses: true` on the headless Service and on discovery Services in its input."
  why: Without the setting, gated members cannot find each other, so no pod becomes ready.
  do: >-
    If clients connect through such a Service, give them a separate Service, because they would also reach unready pods. See
    [Services and the gate](deploy/REFERENCE.md#services-and-the-gate).
  isRequired: true
  gone: []
  after: 0.2.0
- what: "`inject --gate` exits with 2 if the governing Service is not headless, or if it cannot safely make a Service publish unready pods."
  why: >-
    It used to print a manifest whose pods could never become ready. It does not change a Service that has
    `publishNotReadyAddresses: false`, that an operator owns, or whose name a start script looks up.
  do: >-
    Omit `--gate`. Alternatively, check that no start script or client depends on hidden pods, give the Service `clusterIP: None` and
    `publishNotReadyAddresses: true`, and include it in the input.
  gone: []
  after: 0.2.0
- what: "`deploy/helm/zookeeper-values.yaml` sets `updateStrategy: OnDelete`."
  why: The chart's defaults are Parallel and RollingUpdate, with which an update can lose the quorum.
  do: Run `quorum-probe rollout` after each `helm upgrade`. A stored copy of the earlier file works as before.
  isRequired: true
  gone: []
  after: 0.2.0
- what: "`deploy/helm/zookeeper-gate-values.yaml` sets `customReadinessProbe`."
  why: The server's container now follows the quorum too.
  do: If your values have a `customReadinessProbe`, remove one of the two, because Helm merges them.
  isRequired: true
  gone: []
  after: 0.2.0
- what: The rollout image has kubectl 1.36 instead of 1.34.
  why: kubectl 1.34 does not support Kubernetes 1.36 and 1.37.
  do: For Kubernetes 1.34 or older, build the image with `--build-arg KUBECTL_IMAGE=registry.k8s.io/kubectl:TAG`.
  isRequired: true
  gone: []
  after: 0.2.0
- what: "With `--ask server` or the gate, the sidecar now queries Cassandra."
  do: "If Cassandra requires a login, set `--server-client-config`, or the sidecar reports `server-login-rejected` and the connections decide as before."
  isRequired: true
  gone: []
  after: 0.2.0
- what: "The rollout Job's Role also lists `events`."
  do: "If you run `rollout` as a Job, apply `deploy/rollout-job` again."
  isRequired: true
  gone: []
  after: 0.2.0
- what: "For Elasticsearch and OpenSearch, the user in `--server-client-config` also needs `cluster:monitor/health`."
  do: "Grant it, or `rollout` and the hold wait until their timeouts. The privilege `monitor` and the action group `cluster_monitor` include it."
  isRequired: true
  gone: []
  after: 0.2.0
- what: "The manifests and `inject` request 50m of CPU for the sidecar instead of 20m, because it could miss readiness probes on a saturated node."
  do: "Check that your ResourceQuota has room before you apply them."
  isRequired: true
  gone: []
  after: 0.2.0
- what: "All shipped installations and the defaults of `inject` now ask `envoy`, which has no effect in a pod without an Envoy proxy."
  do: "Expect a changed pod template. A Helm post-renderer applies it at the next upgrade."
  isRequired: true
  gone: []
  after: 0.3.0
- what: "In Istio's ambient mode, `inject` no longer adds the annotation `excludeInboundPorts`, and opens port 15008 instead of 4888."
  gone: []
  after: 0.3.0
- what: "`inject` detects custom NiFi images by their cluster settings."
  do: "If you upgrade from 0.2.0, it can therefore add a sidecar to a StatefulSet that it left alone before. Use `--statefulset` to select one."
  isRequired: true
  gone: []
  after: 0.3.0
- what: "A deleted pod could return with the old template. `inject --gate` and the patch back to RollingUpdate now set `partition: 0`, and `diagnose` prints that patch if a repair needs it."
  gone: []
  after: 0.3.0
- what: "If the sidecars query each other, `inject` opens port 4888 between the members in their NetworkPolicy. `--remove` deletes those rules."
  gone: []
  after: 0.3.0
- what: "`inject --gate` refuses to change a Service that a start script of any workload in the input uses, or that Pravega's ZooKeeper image depends on. It also publishes unready pods on a Service that has only peer ports."
  gone: []
  after: 0.3.0
- what: "`inject` refuses an update strategy that it does not know unless `--on-delete` is set, because `Recreate` would stop all members at once."
  gone: []
  after: 0.3.0
- what: "The rollout Job no longer sets `helm.sh/hook-output-log-policy`, which can crash Flux's helm-controller."
  do: "If you use a HelmRelease, remove that annotation from your copy."
  isRequired: true
  gone: []
  after: 0.3.0
- what: "`/stop-allowed` says `safe` only if every check has passed. It still allows the stop at once, but with `safe: false`, if the sidecar does not ask its server."
  gone: []
  after: 0.3.0
- what: "In a mesh, a stop waits if test connections to the other voters fail, or if only the quorum port has mesh settings that are not known to work. `rollout --accept-risk quorum-at-risk` overrides that. A stop in a mesh is `safe` only with `--ask peers,envoy` and Istio's sidecar proxies."
  gone: []
  after: 0.3.0
- what: "A sidecar with `--ask server` that cannot read the status on which a stop depends now holds the stop until the hook's timeout."
  gone: []
  after: 0.3.0
- what: "The hold waits if a peer's sidecar has answered before and now rejects or resets its requests."
  gone: []
  after: 0.3.0
- what: "The hold no longer lets go if most voters stop at once, or before an ensemble has been without a quorum for 60 s. Deleting a StatefulSet with the hold takes up to a minute longer."
  gone: []
  after: 0.3.0
- what: "`rollout` waits if a server rejects the credentials in `--server-client-config`, and no longer repairs a running server whose status it cannot read without a quorum check. `--accept-risk status-unreadable` restores the earlier behavior."
  gone: []
  after: 0.3.0
- what: "If Redis shares its pods with Sentinel, `rollout` now replaces the replicas first, waits for each sync, and waits until you move the master's role, because it could lose all keys."
  do: "Add `--accept-risk primary-not-moved` if a preStop hook fails over, also in the Job. `rollout` and the hold need `INFO` on both servers, so they wait without `pods/portforward` or a login that Redis requires."
  isRequired: true
  gone: []
  after: 0.3.0
- what: "The stop of a Redis Cluster node waits if `INFO` or `CLUSTER NODES` cannot be read, or if all synced replicas of a master have `cluster-replica-no-failover yes`."
  do: "Grant `+info +cluster|nodes` in the first case, and run `CLUSTER FAILOVER` in the second."
  isRequired: true
  gone: []
  after: 0.3.0
- what: "The stop of a Kafka broker, or of a NATS, RabbitMQ, Hazelcast or NiFi node, is allowed as before but no longer called `safe`, because nothing checks that another copy of its data exists."
  gone: []
  after: 0.3.0
- what: "`diagnose` exits with 0 although a restarted member may not rejoin."
  do: "Before a drain, run the new `rollout --may-stop POD` instead."
  isRequired: true
  gone: []
  after: 0.3.0
- what: "A NiFi node that reports `UNKNOWN` or `NOT_CLUSTERED` is unready, and so is a Redis Cluster node that a script blocks."
  gone: []
  after: 0.3.0
- what: "In a mesh, ZooKeeper logs a warning for a test connection from each other sidecar every five minutes."
  gone: []
  after: 0.3.0
- what: "`diagnose` reports a failed start script or JVM launch as `start-failed`, instead of `unrecognized-error` or the code of a later error. Its first line quotes the decisive line of an unrecognized log, and `UNKNOWN` gives a reason and a next step."
  gone: []
  after: 0.3.0
- what: "Version 0.3.0 cannot open every folder that `diagnose --save` now writes."
  gone: []
  after: 0.3.0
- what: Installations that only monitor set `QUORUM_PROBE_ALSO_ASK=envoy` instead of `QUORUM_PROBE_ASK=envoy`.
  wasWrong: The old variable silently disabled an `ask` list in a configuration file or in `envFrom`.
  why: The new variable adds `envoy` to your list, also if you have moved that list into `QUORUM_PROBE_ASK`.
  do: >-
    If you copied a values file from 0.4.0 and have an `ask` list in a file or in `envFrom`, copy the current file again.
  isRequired: true
  gone:
    - /manifests/components/observe/QUORUM_PROBE_ASK
    - /manifests/components/native-sidecar/QUORUM_PROBE_ASK
    - /manifests/examples/nifi-embedded-zookeeper/QUORUM_PROBE_ASK
    - /manifests/examples/redis-with-sentinel/QUORUM_PROBE_ASK
    - /manifests/helm/zookeeper-values.yaml/QUORUM_PROBE_ASK
    - /manifests/helm/extra-containers-values.yaml/QUORUM_PROBE_ASK
  after: 0.4.0
- what: If a start script continues after an error, `diagnose` reports the later failure first, and `start-failed` as a warning.
  wasWrong: An unrelated error of the script removed the real cause, such as `corrupt-snapshot`, and its remedy from `causes`.
  why: Both codes are now listed.
  do: If a script looks for `start-failed`, search all of `causes` instead of its first entry.
  gone: []
  after: 0.4.0
- what: "`/stop-allowed` says `safe` again if only ZooKeeper's own settings forbid the comparison of the members' data."
  wasWrong: A healthy ensemble with default settings was never safe while clients wrote, so a script that followed the manual waited for ever.
  why: The answer lists `same-data` in `notCovered` instead.
  do: If you need the comparison, allow `mntr` and `hash`, and also require an empty `notCovered`.
  gone: []
  after: 0.4.0
- what: "`rollout` no longer evicts a Redis master that is not known to keep its data, and the hold delays that stop."
  wasWrong: A rollout of Redis Cluster without persistence erased every shard and exited with 0, and the stop was called safe.
  why: Without a login, `rollout` cannot recognize the masters, so it refuses. That includes Sentinel pods with another listener that may be Redis.
  do: >-
    Add `--failover` and a login, also in the Job. If you know that the masters keep their data, add `--accept-risk primary-not-moved`,
    which `data-copy-missing` no longer implies.
  isRequired: true
  gone: []
  after: 0.4.0
- what: The check `data-copy` passes only if a second copy was seen.
  wasWrong: It passed for a red Elasticsearch, a Redis master without a replica, and a Cassandra keyspace with one replica.
  why: >-
    `--may-stop` now exits with 1 in these cases. `rollout` waits while Elasticsearch's health is worse than before, and refuses to stop a
    replica that `min-replicas-to-write` needs.
  do: Add replicas, or add `--accept-risk data-copy-missing`. If you copied the Elasticsearch or OpenSearch profile, copy its `status.shards` too.
  gone: []
  after: 0.4.0
- what: No stop of a Consul server is safe while its list of voters cannot be read.
  wasWrong: A restarted server counted as a voter before it had a vote, so a rollout could leave one voter.
  why: "`--may-stop` now exits with 1, and `rollout` warns and waits 30 s before each eviction."
  do: With ACLs, give the sidecar and `rollout` a token with `operator:read`.
  isRequired: true
  gone: []
  after: 0.4.0
- what: In a mesh, a stop also waits if a remaining member's proxy has settings that are not known to work.
  wasWrong: The check was strict only about the pod that stopped, although the next election uses the paths between the others.
  why: The sidecars share that result as `quorum.meshPaths.holdsStops`.
  do: Follow the finding `mesh-path-failed`, or add `--accept-risk quorum-at-risk`.
  gone: []
  after: 0.4.0
- what: Without the server's status, a Redis Cluster of more than three nodes has no number of voters, majority or margin in its metrics.
  wasWrong: Replicas counted as voters, so the tolerance was too high, and dead replicas made working masters unready.
  why: The report marks its counts with `quorum.votersAssumed`.
  do: Use `--ask server` with a login, or list the replicas in `--observers`.
  gone: []
  after: 0.4.0
- what: "`inject --gate` refuses a Redis Cluster of more than three nodes if its manifest shows a password or TLS and the sidecar has no login."
  wasWrong: The sidecar could not tell masters from replicas, so failed replicas could keep a working master unready.
  why: Only the server's status shows which nodes vote.
  do: Add `--pod-login` or `--server-client-secret`, list the replicas in `--observers`, or omit `--gate`.
  gone: []
  after: 0.4.0
- what: "`inject --gate` refuses a NiFi whose manifests set `nifi.cluster.is.node` to false."
  wasWrong: The gate kept a working standalone NiFi unready.
  why: The sidecar reports only a cluster node as ready. Without `--gate`, `inject` now warns.
  do: Set `nifi.cluster.is.node` to true, or omit `--gate`.
  gone: []
  after: 0.4.0
- what: "`inject` adds the sidecar to a Redis Cluster in a custom image if a ConfigMap enables cluster mode."
  wasWrong: "`inject` skipped or refused the StatefulSet as an unsupported system."
  why: A command that starts `redis-server` or `valkey-server` now identifies the server.
  do: If that StatefulSet must stay unchanged, select the others with `--statefulset`.
  gone: []
  after: 0.4.0
- what: "`inject` gives the sidecar the port that a Redis container beside a Sentinel declares."
  wasWrong: The sidecar assumed port 6379, and took a pod with another port for one without Redis.
  why: The pod template now has that port in `QUORUM_PROBE_PORTS`.
  do: If the declared port is wrong, set `--ports redis=PORT`.
  gone: []
  after: 0.4.0
- what: A member whose peer port listens on an address that its peers do not dial is no longer healthy.
  wasWrong: The check `ROLE-port` passed although no peer could connect, so a member that served might not rejoin after the next election.
  why: >-
    The check now fails, or warns while the member serves, and the finding `listener-address-mismatch` names the addresses. Readiness does not change.
    `rollout` replaces such a member first, and does not rely on it for an election.
  do: Bind the server to all addresses, as the finding says.
  gone: []
  after: 0.4.0
- what: "`diagnose` reports an error of an image's setup script as `start-failed` instead of `unrecognized-error`."
  wasWrong: The remedy pointed to the documentation of a server that had never run.
  why: The cause now says that the script has rejected a setting.
  do: If a script looks for `unrecognized-error`, let it look for `start-failed` too.
  gone: []
  after: 0.4.0
- what: "`diagnose --log` exits with 1 instead of 2 for a known error of any system that was pasted without its timestamp and level."
  wasWrong: It tested only ZooKeeper's signatures, and then said that the input was not a log.
  why: The message now selects the system.
  do: Add `--profile` to test only one system's signatures.
  gone: []
  after: 0.4.0
- what: Without `--profile`, `scan --input` exits with 2 instead of 1 for a listing that shows only another system.
  wasWrong: It reported that ZooKeeper was down on a host that was not known to run it.
  why: The result is now unknown, and a note names the profile to use.
  do: Add `--profile zookeeper` if the host should run ZooKeeper beside the other system.
  gone: []
  after: 0.4.0
- what: Earlier releases may be unable to open a folder that this release's `diagnose --save` has written.
  changesResult: false
  why: They reject its new fields. This release opens the folders of all earlier ones.
  do: Upgrade the CLI of everyone who reads saved folders.
  isRequired: true
  gone: []
  after: 0.4.0
- what: "`rollout` waits if ZooKeeper allows `mntr`, but the digest check gives no usable result while clients write."
  wasWrong: It treated the failed comparison like a forbidden one, and could evict a member although the data had diverged.
  why: The hold already waits in that case.
  do: Find out why `mntr` or a new session fails on the named members, or add `--accept-risk data-diverged`.
  gone: []
  after: 0.4.0
- what: Without the server's status, a Redis Cluster node that has lost half of the nodes fails `/healthz` again, as in 0.4.0.
  wasWrong: A cluster that was down passed `/healthz` and raised no alert.
  why: The sockets do not show whether the lost nodes were masters, so the verdict is `unknown`. The pod stays ready.
  do: Use `--ask server`, which `deploy/examples/redis-cluster` now sets.
  gone: []
  after: 0.5.0
- what: The new alert QuorumWritesFailing pages, QuorumLost resolves only after a stable recovery, and QuorumTwoLeaders ignores a leader that is out of the quorum.
  wasWrong: Several outages raised only warnings, QuorumLost could resolve during an outage, and a hung former leader paged as a split brain.
  why: One outage is now one page.
  do: Copy `inhibit_rules` from `deploy/prometheus/alertmanager.yaml` again. If you copied a keep list, add `quorum_probe_writes_blocked` to it.
  isRequired: true
  gone: []
  after: 0.5.0
- what: Elasticsearch and OpenSearch are `degraded`, and page, at the flood-stage watermark or if the whole cluster is read-only.
  wasWrong: They were called healthy although they rejected writes.
  why: The status request now reads the cluster's blocks, which needs no further privilege. The pods stay ready.
  do: Before you make a cluster read-only on purpose, silence QuorumWritesFailing. Do so only with the inhibit rules of 0.7.0, because those of 0.6.0 would also hide QuorumLost.
  gone: []
  after: 0.5.0
- what: A follower without election connections is `degraded` if its election port listens only in an address family that its peers do not dial.
  wasWrong: It was called healthy although no peer could connect to that port.
  why: It now gets the warning `listener-address-mismatch`, and stays ready.
  do: Bind the server to all addresses.
  gone: []
  after: 0.5.0
- what: "`rollout` refuses if the API server would reject the new pods, or if it may not read NiFi's status."
  wasWrong: It evicted a member that could not return, and it reported success for a NiFi revision that could not join.
  why: It now sends the next pod as a server-side dry run. Without the permission to create pods, it continues as before.
  do: Follow the refusal. For NiFi, grant `pods/portforward`, which the shipped Job already has.
  gone: []
  after: 0.5.0
- what: "`inject` fits the sidecar's resources and seccomp profile to the pod."
  wasWrong: The sidecar made a Guaranteed pod Burstable, and a quota on CPU limits or OpenShift's `anyuid` rejected the replaced pod.
  why: A template keeps both fields if its image's tag names an earlier release.
  do: >-
    Allow for requests of 200m and 128Mi in a Guaranteed pod. If you pin an earlier image only by its digest or by a tag of your
    own, state its release with `--image-release`, or the changed template starts a rolling update. In a pod without a seccomp profile, the sidecar no longer has `RuntimeDefault`.
  isRequired: true
  gone: []
  after: 0.5.0
- what: The components and values files that only monitor pass `envoy` in `SIDECAR_DEFAULT_ASK`, which earlier images ignore.
  wasWrong: Their `QUORUM_PROBE_ALSO_ASK=envoy` stopped every image before 0.5.0, and overlays that edit `QUORUM_PROBE_ASK` failed or had no effect.
  why: Both variables are now blank entries that an overlay can set or delete. The pod template changes.
  do: >-
    Take the files from your image's release, and expect a changed pod template. If your merge patch gives `QUORUM_PROBE_ASK` a `valueFrom`, add `value: null` to it.
    If your JSON patch appends that variable, use such a merge patch instead.
  isRequired: true
  gone:
    - /manifests/components/observe/QUORUM_PROBE_ALSO_ASK
    - /manifests/components/native-sidecar/QUORUM_PROBE_ALSO_ASK
    - /manifests/examples/nifi-embedded-zookeeper/QUORUM_PROBE_ALSO_ASK
    - /manifests/examples/redis-with-sentinel/QUORUM_PROBE_ALSO_ASK
    - /manifests/helm/zookeeper-values.yaml/QUORUM_PROBE_ALSO_ASK
    - /manifests/helm/extra-containers-values.yaml/QUORUM_PROBE_ALSO_ASK
  after: 0.5.0
- what: The `gate` component and the examples keep the server as the first container.
  wasWrong: They moved the sidecar to the front, where Vault's injector took its empty volume for the service account token.
  why: The new order changes the pod template.
  do: If a JSON patch of yours addresses a container by its index, it now changes the other container. Replace it with a merge patch that names the container.
  isRequired: true
  gone: []
  after: 0.5.0
- what: "`inject` treats the StatefulSets of one Elasticsearch, OpenSearchCluster, RedisCluster or ValkeyCluster resource as one ensemble, and skips ECK's data nodes."
  wasWrong: Each StatefulSet became an ensemble of its own, even if its nodes had no vote.
  why: The owner and the operator's labels show the members and their votes.
  do: To add the sidecar to data nodes, name only their StatefulSet in `--statefulset`.
  gone: []
  after: 0.5.0
- what: "`inject` and `--pod-login` recognize more servers that require a login."
  wasWrong: Those servers counted as open, so their status was not read.
  why: The sidecar now mounts their login, `rollout --pod-login` reads its Secret, and the gate of a Redis Cluster with replicas requires it.
  do: Expect a changed pod template, and give `rollout` the RBAC permission to get that Secret.
  isRequired: true
  gone: []
  after: 0.5.0
- what: "`diagnose` exits with 1 for a replica under Sentinel that is not in sync, an open hash slot, and a policy whose Secret no longer works."
  wasWrong: It called these states healthy, although a failover could lose data or the sidecar could not read its server.
  why: The causes are `replica-not-synced`, `slot-migration-open` and `policy-outdated`.
  do: If a script runs `diagnose` during a full sync or a resharding, let it retry.
  gone: []
  after: 0.5.0
- what: In Istio's ambient mode, `rollout` refuses if a policy blocks a peer port or port 15008, and `diagnose` exits with 1 for a denied peer port.
  wasWrong: The ensemble counted as healthy, although the next restart or election could stop all writes.
  why: Both commands now always read the AuthorizationPolicies and NetworkPolicies in that mode. Without the RBAC permission, they say so and continue.
  do: Correct the policy, and add the two rules for ambient mode from `deploy/rollout-job` to your Job's Role.
  isRequired: true
  gone: []
  after: 0.5.0
- what: "`rollout` refuses before the first eviction if a Redis failover could not finish without harm, and its printed command has the same checks."
  wasWrong: A failover during a slot migration made keys unreadable, and one without `CONFIG` paused the writes for 20 s.
  why: The plan now checks the preconditions of each failover.
  do: Follow the remedy in the message. If the Sentinels know the new name of a renamed command, add `--accept-risk command-renamed`.
  gone: []
  after: 0.5.0
- what: "`diagnose` names a more specific cause for some logs, and `--log` then exits with 1 instead of 2."
  wasWrong: It missed a rejected TLS peer, blamed `myid` for a denied write, and let one member's recovery clear the error of another.
  why: The new codes are `tls-peer-is-loopback`, `master-address-invalid` and `zookeeper-unreachable`.
  do: If a script matches log codes, add the new ones.
  gone: []
  after: 0.5.0
- what: "`inject --hold` also hooks the Redis container beside a Sentinel."
  wasWrong: That container stopped at once, so the hold did not protect its data.
  why: The `hold` component still hooks only the first container.
  do: Expect a changed pod template from the next run of `inject` or of the post-renderer.
  gone: []
  after: 0.4.0
- what: The paging alerts have a label `reason`, resolve after three minutes, and use `keep_firing_for`, which Prometheus refuses before 2.42.
  wasWrong: One external label disabled QuorumWritesFailing, elections paged on vmalert, and installing the sidecar could page.
  why: The sidecars now keep the time, and the rules only combine the members.
  do: Upgrade the sidecars before the rules. For an older ruler, set `rules.keepFiringFor=false`, or run `npm run rules -- --no-keep-firing-for`. If your notifications show only `description`, add the annotation `details`, which now lists the members.
  isRequired: true
  gone: []
  after: 0.6.0
- what: No page inhibits QuorumLost, QuorumWritesFailing, QuorumTwoLeaders or QuorumMarginZero any more, and QuorumNoLeader waits for two minutes.
  wasWrong: A silence for QuorumWritesFailing also suppressed QuorumLost, and QuorumLost hid a split brain.
  why: Alertmanager inhibits even if the source is silenced.
  do: Copy the inhibit rules from `deploy/prometheus/alertmanager.yaml` again, and group the alerts by ensemble as its route does.
  isRequired: true
  gone: []
  after: 0.6.0
- what: Alerts and dashboards have no runbook link unless you set one.
  wasWrong: The default link pointed to example.com.
  why: Each alert now gives the `quorum-probe explain` command that prints its remedy.
  do: To get links, set `rules.runbookUrl`, or generate the files with `--runbook-url`.
  isRequired: true
  gone: [/chart/rules/runbookUrl]
  after: 0.6.0
- what: The dashboards' availability counts only the time that was observed.
  wasWrong: The time before the installation counted as downtime.
  why: A second figure shows the share of the period that was observed.
  do: Expect other figures for a period that began before the installation.
  gone: []
  after: 0.6.0
- what: A Sentinel that names a dead or outvoted master no longer counts toward the margin, and is unready if another Sentinel has a working master.
  wasWrong: It was healthy and ready while it sent clients to a dead address, and no failover could work.
  why: A Sentinel is now judged by whether it would help with a failover.
  do: Point such a Sentinel at the master, as the finding `primary-lost` says.
  gone: []
  after: 0.6.0
- what: A lasting state that holds a stop makes the member `degraded`, and a Redis replica that is not in sync holds the stops of the other pods.
  wasWrong: The sidecars were healthy although no replica could take over, and allowed the stop of the last synced one.
  why: Each such state is now also a finding.
  do: Expect new warnings, and follow their findings. If you copied the rules, copy them again.
  gone: []
  after: 0.6.0
- what: A red Elasticsearch or OpenSearch cluster, a Redis shard without a serving master, and Redis or etcd servers that accept no connection now page.
  wasWrong: Writes failed in these states without a page.
  why: Each page has its own reason.
  do: If you have unused red indices, or run Redis at `maxclients`, route the reasons `data-unavailable` and `connections-refused` to tickets.
  gone: []
  after: 0.6.0
- what: "`diagnose` names a more specific first cause for some faults, such as `split-brain` for two Redis masters, or a log code instead of `sidecar-failing` for a Redis beside a Sentinel."
  wasWrong: It advised protecting the wrong master, treated a Redis server as a sidecar, and gave no result for a ClickHouse Keeper whose peers do not answer.
  why: The server's own status and last words now come first.
  do: If a script matches codes, add the new ones. `--log` exits with 1 instead of 2 for a ClickHouse Keeper without a quorum.
  gone: []
  after: 0.6.0
- what: "`inject` takes only the tag of a real release for that release, and no longer a tag such as `0.1.37` or `v0.4`."
  wasWrong: No release has such a tag, so `inject` refused options that the image supports, or wrote the variables of another release.
  why: Any other tag is the user's own.
  do: With a digest or a tag of your own, add `--image-release` with the image's release. Otherwise the template can change, which starts a rolling update.
  isRequired: true
  gone: []
  after: 0.6.0
- what: In Istio's ambient mode, `diagnose` and `rollout` only warn about a policy whose effect is uncertain, but they now also check Redis's replication port and the pods of the current template.
  wasWrong: Ensembles that could open new connections were refused, and others were approved although the first replaced member could not rejoin or sync.
  why: Only an observed fault or a certain result may refuse.
  do: Read the warnings. If `rollout` refuses, correct the policy that it names.
  gone: []
  after: 0.6.0
- what: "`rollout --may-stop` exits with 1 if the API server would reject the pod's replacement, and only warns about faults that do not keep the member from returning."
  wasWrong: The drained member could not return in the first case, and could in the others.
  why: The command now makes the same dry run as a rollout.
  do: If a script drains nodes, expect the new refusal `pod-rejected`.
  gone: []
  after: 0.6.0
- what: "`inject --set members-file --native-sidecar` exits with 2 for an image before 0.7.0 if only the server writes that file into an `emptyDir`."
  wasWrong: That pod could never start.
  why: Only a sidecar of 0.7.0 waits for the file.
  do: Use the current image.
  isRequired: true
  gone: []
  after: 0.6.0
- what: "`inject` adds the sidecar to a Redis container with `SERVER_MODE=sentinel` or `SETUP_MODE=sentinel`, as Opstree's operator creates it."
  wasWrong: It left these Sentinels unchanged as an unknown system.
  why: The variables show the system.
  do: If that StatefulSet must stay unchanged, select the others with `--statefulset`.
  gone: []
  after: 0.6.0
- what: "`diagnose` no longer reports `parallel-gated-set` if the sidecar's readiness probe is a TCP probe or requests `/livez`."
  wasWrong: Such a probe passes without a quorum, so it is no gate.
  why: Only a probe that follows the quorum counts as the gate.
  do: Expect the exit code 0 for such a StatefulSet if it is healthy.
  gone: []
  after: 0.6.0
- what: Independent servers that share one `ensemble` label fire QuorumTwoLeaders.
  wasWrong: Standalone servers that should have been one ensemble did not page.
  why: A real split brain can look the same.
  do: Give each independent server its own label `quorum-probe-ensemble`, or upgrade to 0.8.0 and set `--ensemble-size 1`.
  isRequired: true
  gone: []
  after: 0.6.0
- what: The rules have other groups and positions, and QuorumLost and QuorumWritesFailing each have three rules in the group `quorum-probe.outage`.
  changesResult: false
  why: The paging rules need their own evaluation interval.
  do: If you patch the PrometheusRule by position, look up each path again. Later releases keep the positions of 0.7.0, and append new rules.
  isRequired: true
  gone: []
  after: 0.6.0
- what: "`serve` waits for a `--members-file` that does not exist, instead of exiting with 2."
  wasWrong: A native sidecar exited before its server could write the file, so the pod never started.
  why: The sidecar cannot tell a mistyped path from a file that comes later.
  do: If a pod stays unready with the finding `members-file-missing`, check the path.
  gone: []
  after: 0.6.0
- what: "`inject --gate` tells the sidecar of a Parallel StatefulSet its policy, so `/readyz` and `/healthz` answer 503 while too few pods exist for a quorum."
  wasWrong: The last pod stayed ready and in its Service without a quorum, although nothing waited for it.
  why: Only an OrderedReady StatefulSet needs a ready pod to create the next one.
  do: >-
    Run `inject` again, with `--image-release` if the tag names no release. Without `inject`, set `QUORUM_PROBE_POD_MANAGEMENT_POLICY=Parallel`.
    [Change that setting](deploy/OPERATIONS.md#moving-to-orderedready) before you move to OrderedReady.
  isRequired: true
  gone: []
  after: 0.7.0
- what: "`inject --prometheus-namespace` replaces the chart's `networkPolicy.enabled`, which still works."
  changesResult: false
  isRequired: true
  why: The chart's policy closes the servers' ports in every pod with a sidecar that has no NetworkPolicy of its own.
  do: >-
    If you have set that value, run `inject` with `--prometheus-namespace NAMESPACE` for each ensemble, with its NetworkPolicies in the input.
    Then upgrade the chart with `--set networkPolicy.enabled=false`.
  gone: []
  after: 0.7.0
- what: The NetworkPolicy that `inject --policy` prints for the output of `kubectl get` is owned by the policy that it supplements.
  wasWrong: It outlived that policy, and then blocked the servers' traffic.
  isRequired: true
  why: Kubernetes deletes both together.
  do: >-
    Generate and apply the policy again. The owner exists only in that cluster, so follow
    [Commit a policy](deploy/RECIPES.md#commit-a-policy) if you keep the output in a repository.
  gone: []
  after: 0.7.0
- what: "`diagnose` and `rollout` exit with 1 if a NetworkPolicy closes a port of the servers and a test connection fails."
  wasWrong: They trusted the open connections, and `rollout` evicted a member that could not rejoin.
  why: Only a new connection shows the effect of a policy.
  do: Correct the policy that `policy-blocks-peers` or `policy-blocks-clients` names.
  gone: []
  after: 0.7.0
- what: "`rollout` and `--may-stop` both refuse for a missing headless Service, wrong member names, other peer ports in the pod template, and a pod without a proxy under STRICT mutual TLS."
  wasWrong: They approved the stop of a member that could not rejoin.
  why: Both now run the same checks.
  do: Copy the rollout Job's Role again, which now lists Services and EndpointSlices. Without those permissions, the Job says what it has not checked and continues.
  gone: []
  after: 0.7.0
- what: "`quorum_probe_primary` is 0 for a Redis master that is loading or rejects writes, and for a server with `--ensemble-size 1`."
  wasWrong: A successful failover and independent servers paged as a split brain.
  why: Only servers that accept the same writes can diverge.
  do: To find a Redis master regardless of its state, read `quorum.dataServer.role` in the report. To find a single server, select `quorum_probe_member_role{role="standalone"}`.
  gone: []
  after: 0.7.0
- what: The finding `split-brain-risk` compares only the voter lists that running servers or `--members-file` state.
  wasWrong: An outdated `--replicas` paged although the servers agreed.
  why: A sidecar's configuration is not its server's voter list.
  do: >-
    Use `--ask server` or `--members-file`, and upgrade all sidecars of an ensemble before you resize it. With only `--ask peers`, which `inject --hold` sets, voter lists
    that allow a split brain no longer page.
  isRequired: true
  gone: []
  after: 0.7.0
- what: With `--ask peers`, a standalone member without a second writer has the finding `accepts-writes-alone` instead of `multiple-writers`.
  wasWrong: The finding named several writers although there was one.
  why: A single writer needs a backup and then the usual repair.
  do: If a rule of your own selects `multiple-writers`, add the new code.
  gone: []
  after: 0.7.0
- what: Exhausted file descriptors and a lost shard of a Redis Cluster set `quorum_probe_writes_failing` instead of `quorum_probe_quorum_lost`.
  wasWrong: The page reported a missing majority although most voters were connected.
  why: The reason selects the remedy.
  do: Route QuorumWritesFailing to the same receiver as QuorumLost.
  gone: []
  after: 0.7.0
- what: Alertmanager's configuration has child routes that match only our alerts, and it groups pages by `alertname` too.
  wasWrong: A second outage could join an acknowledged incident, or resolve before it was sent.
  why: A pager opens one incident for each group.
  do: >-
    Add [the child routes](deploy/README.md#get-one-alert), copy the inhibit rules again, and restore your own top-level `group_by`. Keep your route for other critical alerts.
    If you copied a keep list, copy it again.
  isRequired: true
  gone: []
  after: 0.7.0
- what: QuorumWarningFinding covers more findings, the new QuorumMemberFlapping reports a crash loop, and QuorumMembersMisnamed waits for five minutes.
  wasWrong: Lasting faults raised no alert, while the ordinary replacement of a member did.
  why: Each finding now declares its alerts.
  do: Expect tickets for faults that were silent, and follow their findings.
  gone: []
  after: 0.7.0
- what: QuorumLost has the reason `accepts-writes-alone` if a member still accepts writes, and `writable:max` is absent while the only sidecar of a larger ensemble has a stopped server.
  wasWrong: The page led to a repair that discarded writes, and an installation counted as downtime.
  why: The repair needs a backup first, and one member cannot speak for the others.
  do: If you route or silence by `reason`, add the new value.
  gone: []
  after: 0.7.0
- what: "`diagnose` exits with 1 if a sidecar reports failing writes, a lost quorum or a critical finding."
  wasWrong: Without a login, it called an ensemble healthy while QuorumWritesFailing fired.
  why: The sidecar has the login and the history that `diagnose` lacks.
  do: Expect the exit code 1 during such an outage. A sidecar's lesser warnings do not change the exit code.
  gone: []
  after: 0.7.0
- what: "`diagnose` ranks causes by their evidence, and prints only the first cause's remedy during a failure."
  wasWrong: A guess from timing alone could lead with commands that deleted working pods, and a later cause could advise a repair that discarded writes.
  why: The steps for different causes can undo each other.
  do: Read the other remedies with `-o json`. There, one `hung` cause lists all hung members, and the command of `scaled-below-voters` is in `commands`.
  gone: []
  after: 0.7.0
- what: The ZooKeeper examples set `ZK_SERVER_HEAP` to 768, raise `maxClientCnxns` and purge old snapshots.
  wasWrong: The heap nearly equalled the memory limit, a mesh allowed only 60 clients, and the volume filled up.
  why: People run the examples in production.
  do: Expect a rolling update. The purge deletes all but the newest snapshots, so copy older ones first if you restore from them. If your overlay changes the memory limit, set `ZK_SERVER_HEAP` to three quarters of it.
  isRequired: true
  gone: []
  after: 0.7.0
- what: For Sentinel, `scan --ensemble` prints the role of a master as `member, primary`.
  wasWrong: The table did not show which Redis accepts the writes.
  why: A repair depends on which pod is the master.
  do: If a script splits the table's columns, read `-o json` instead.
  gone: []
  after: 0.7.0
- what: If separate policies restrict ingress and egress, `inject --policy` prints a second NetworkPolicy with the suffix `-egress`.
  wasWrong: One policy for both directions could outlive one of those that it supplemented, and then isolate the pods.
  why: Each supplement is owned by the policies of its own direction.
  do: If a script deletes the policy by its name, delete both.
  gone: []
  after: 0.7.0
- what: The image of 0.7.0 rejects the variable that `inject --gate` adds to a Parallel StatefulSet.
  changesResult: false
  why: A sidecar rejects variables that it does not know.
  do: To roll back, apply the manifest of 0.7.0 together with its image.
  gone: []
  after: 0.7.0
- what: "`diagnose` exits with 1 if the Sentinels also monitor a master without a replica."
  wasWrong: It called a group healthy that could not fail over.
  why: The finding `no-failover-candidate` covers every monitored group.
  do: Add a replica, or remove that group from the Sentinels.
  gone: []
  after: 0.7.0
- what: A member whose quorum is lost because the other pods have left DNS reports `members-unresolved` instead of `isolated`, `stalled-link`, `silent-peer` and `peer-connecting`.
  wasWrong: The findings blamed the network for pods that did not exist.
  why: Packets to a deleted pod are lost as in a partition.
  do: If a rule of your own selects those findings, add that code.
  gone: []
  after: 0.8.0
- what: "`quorum-at-risk` is also reported if DNS has not answered for two minutes, so the hold and `rollout` then wait."
  wasWrong: The sidecar was healthy although a restarted member could not have found its peers.
  why: A failed lookup has the same effect as a missing name.
  do: If a NetworkPolicy isolates the pods' egress, allow port 53.
  isRequired: true
  gone: []
  after: 0.8.0
- what: A ZooKeeper that is bound to the pod's address no longer sets `quorum_probe_writes_failing` if only that address is at `maxClientCnxns`.
  wasWrong: QuorumWritesFailing paged although all other clients could write.
  why: The test connection came from the limited address.
  do: Expect the warning `client-connection-limit` instead, as in 0.7.0.
  gone: []
  after: 0.8.0
- what: QuorumTwoLeaders fires only if the samples of two writers overlap by at least 25 s. The rule has no `for`, reads the new record `cluster_namespace_ensemble:concurrent_writers:count`, and resolves a minute or two later.
  wasWrong: A replaced leader or a planned Redis failover could page as a split brain, mostly with scrapes every 60 s.
  why: Prometheus keeps the last sample of a former writer beside that of its successor.
  do: If you patch that rule's `for`, remove the patch. If you copied the rules, copy the new record too.
  isRequired: true
  gone: []
  after: 0.8.0
- what: QuorumLost ignores an election that only one or two scrapes have seen, and QuorumNoLeader counts a replaced pod once. With scrapes every 30 or 60 s, QuorumLost can fire up to one interval later.
  wasWrong: An election paged while another member had long been out of the quorum. Without staleness markers, a replaced follower paged if the leader had no sidecar.
  why: The members' last samples do not show that their states overlapped.
  do: Scrape every 15 s for the earliest page.
  gone: []
  after: 0.8.0
- what: The annotation `details` of QuorumLost and QuorumWritesFailing lists "Current findings" instead of "Recent findings".
  wasWrong: It listed findings that had ended before the outage, which pointed to a wrong cause.
  why: Only current findings tell whether pods are gone, servers have stopped, or the network has failed.
  do: If a template of your own parses that annotation, change the words.
  gone: []
  after: 0.8.0
- what: "`rollout` stops at a replaced pod whose client port a NetworkPolicy has newly closed, and `diagnose` then exits with 1."
  wasWrong: A renamed port let `rollout` close the client port of every pod and exit with 0.
  why: Each replaced pod is now checked with a test connection before the next eviction.
  do: Correct the policy or the template. If you close the port on purpose, add `--accept-risk policy-blocks-clients`.
  gone: []
  after: 0.8.0
- what: If a NetworkPolicy isolates the members' egress and a DNS lookup fails, `rollout` refuses with `policy-blocks-peers`, and `diagnose` exits with 1.
  wasWrong: Both called the ensemble healthy, although a restarted member could not resolve its peers.
  why: Kubernetes makes no exception for DNS.
  do: Allow egress to UDP and TCP port 53. Members that use only addresses get just a warning.
  gone: []
  after: 0.8.0
- what: Behind the proxy of a mesh other than Istio, such as Linkerd, NetworkPolicies are reported as `policies-not-checked`, and cause no refusal.
  wasWrong: The check judged the servers' ports, although the traffic may use a port of the proxy.
  why: quorum-probe does not know which ports those proxies use.
  do: Check yourself that your policies allow the mesh's traffic.
  gone: []
  after: 0.8.0
- what: "`rollout` only warns about a missing headless Service if nothing shows that the members use its names, and no longer refuses a template that reopens a closed client port."
  wasWrong: It refused healthy Sentinels that use only addresses, and an update that was the repair.
  why: An unknown member list is no evidence.
  do: Remove `--accept-risk rejoin-at-risk` if you added it for such Sentinels.
  gone: []
  after: 0.8.0
- what: The separate NetworkPolicy that `inject` prints selects only the pods that its owner selects too.
  wasWrong: It could isolate running pods that lacked a label of the new template, and leave only port 4888 open.
  why: Every NetworkPolicy isolates the pods that it selects.
  do: If you created the policy `NAME-quorum-probe`, run the printed command again.
  isRequired: true
  gone: []
  after: 0.8.0
- what: "Without a quorum, `diagnose` advises backing up the intact members and repairing one damaged member at a time. It prints no step that needs a quorum."
  wasWrong: The remedy asked for a quorum that could not exist, or let members with new volumes outvote the last copy of the data.
  why: The remedies were written for one failed member.
  do: If a signature of your own empties a member, give it the field `rebuild`.
  gone: []
  after: 0.8.0
- what: "`diagnose` ranks a server's own error above a suspicion about that member, and above `duplicate-leader` or `data-diverged` while no member can commit. It reports `command-returns` only for a server that has not run."
  wasWrong: An effect of the error came first, and hid its remedy.
  why: The rank followed the code instead of the evidence.
  do: If a script reads the first cause, expect the code of the log's error.
  gone: []
  after: 0.8.0
- what: "`diagnose` reports `revision-changed` as critical if the changed pods cannot be scheduled or started, and prints `kubectl delete pod` for a failing pod with an earlier template. It prints no such command for a pod that may hold the only copy of its data."
  wasWrong: The change was only a note, and the advice repeated after the template had been corrected.
  why: Only a crash counted as a failure of a revision.
  gone: []
  after: 0.8.0
- what: "`diagnose` prints no rollback for a stuck resize, for a fault that also affects servers which have worked with the new revision, or for a server that only waits for stopped peers. In the last two cases, `revision-changed` is no longer critical."
  wasWrong: The rollback did not end those faults, and its deletions could stop members that had rejoined.
  why: One restarted or waiting server was enough to blame a recent revision.
  gone: []
  after: 0.8.0
- what: "Each command of `diagnose` that changes an object names its namespace. The deletion that ends a stuck resize is also in `commands`."
  wasWrong: A pasted command could act on an ensemble of the same name in the current namespace.
  why: The commands inside a remedy's text had no namespace.
  gone: []
  after: 0.8.0
- what: "`rollout` keeps a running Redis Cluster node that states no role, until the other nodes show that it is no master."
  wasWrong: It evicted a hung master first and without a failover, which can lose the keys of a master without persistence.
  why: A server that did not answer counted as a failed member without a role.
  do: If a hung master has no replica and saves its data, add `--accept-risk=primary-not-moved`.
  gone: []
  after: 0.8.0
- what: "The hold waits longer for a server that ignores status requests and has only just lost its peers. In ZooKeeper, the others wait while such a server is connected and the data cannot be compared."
  wasWrong: It let a working Cassandra node go four seconds after its last peer had stopped, and a ZooKeeper voter while the silent server had diverged data.
  why: Such a server counted as failed, although it may work for its peers.
  gone: []
  after: 0.8.0
- what: "Each time a ZooKeeper begins to serve, every stop in its ensemble waits up to 10 s for the comparison of its data."
  wasWrong: The stop was called safe seconds before the sidecar saw that the data had diverged.
  why: The missing first readings looked like constant writes, which forbid the comparison.
  gone: []
  after: 0.8.0
- what: "If a pod is less than two minutes old, `rollout` waits before it refuses for a fault that may be temporary."
  wasWrong: Right after a resize, it refused with `quorum-at-risk` while the new voter was opening its election port.
  why: Only the readings after the plan had to last.
  do: Remove any pause between the apply and `rollout`.
  gone: []
  after: 0.8.0
- what: "`diagnose` reports `scaled-beyond-voters` only if a configured member list lacks the pod."
  wasWrong: It advised scaling away a crashed member that the other servers had dropped from their list.
  why: A list that the servers maintain does not show that the StatefulSet has grown.
  gone: []
  after: 0.8.0
- what: "`diagnose` reports `accepts-writes-alone` for a Redis master that has lost its Sentinels and replicas, even without a sidecar."
  wasWrong: The plan had no backup, and restoring the other pods discarded writes.
  why: Only the sidecar tested for such a master.
  gone: []
  after: 0.8.0
- what: "`diagnose` reports `start-failed` for a log that ends with any error of a shell that names a line number."
  wasWrong: It found no known error, and advised raising the log level.
  why: Only a list of words was recognized.
  gone: []
  after: 0.8.0
- what: "`rollout` waits if a Cassandra node answers its first status request and then stops answering."
  wasWrong: It could evict a node while another one was down.
  why: The later failure looked like a missing login, with which the command relies on connections.
  gone: []
  after: 0.8.0
- what: "The hold of a ZooKeeper waits while another working voter's sidecar sends unreadable reports."
  wasWrong: It let a voter go although that other voter had diverged data.
  why: The report was required only if the quorum needed the vote.
  do: Give all sidecars the same password and TLS settings.
  gone: []
  after: 0.8.0
- what: "During a resize, the hold counts a new voter only if its sidecar answers the peers that list it."
  wasWrong: It relied on a new voter that was still syncing.
  why: A peer passed on what it had inferred from the leader's connections. It still does if it runs an earlier release or reaches no other sidecar.
  do: Upgrade all sidecars before a resize, give the new pods a sidecar, and open port 4888 between the old and the new pods.
  isRequired: true
  gone: []
  after: 0.8.0
- what: "A sidecar that starts while its follower's connection to the leader is stalled holds a stop during the election."
  wasWrong: Without `--ask peers`, it let the follower go although the election needed its vote.
  why: The hold waited only if it had seen the member in a quorum.
  do: Add `--ask peers` for a complete check.
  gone: []
  after: 0.8.0
- what: "On vmalert, `QuorumLost` no longer fires for the first pod with a sidecar while the other pods are ready."
  wasWrong: A server that took a minute to join could cause a false page.
  why: The exception came from recording rules, whose results vmalert sees late.
  gone: []
  after: 0.8.0
- what: "Outside a pod, a ZooKeeper that connects to itself is `broken` instead of `unknown` if its listed peers are on other hosts."
  wasWrong: A server with a wrong `myid` was taken for several members on one host, so no finding named the cause.
  why: The member list shows that the host has one member.
  gone: []
  after: 0.8.0
- what: "`scan`, `diagnose` and `rollout` use the later response of a server that stops serving between two requests."
  wasWrong: The outdated response let `rollout` evict a member although the data had diverged.
  why: The first response no longer shows that the server works.
  gone: []
  after: 0.8.0
- what: "`rollout` refuses with `unknown-ports` for a single voter on other ports, even if its observers are down."
  wasWrong: The working voter was taken for a failed one and evicted.
  why: A single voter is a quorum without any connection.
  do: Set `--ports`.
  gone: []
  after: 0.8.0
- what: A node of an OrderedReady Redis Cluster that has lost a shard is ready while a master's pod is missing.
  wasWrong: The gate could keep the pod of the lost shard from ever being created.
  why: The controller creates a pod only while all lower ones are ready.
  do: Move a master's slots before you scale it down.
  gone: []
  after: 0.8.0
- what: If a Redis Cluster's masters are unknown and several nodes are missing, the ensemble is `unknown` instead of `degraded`, so `scan --ensemble` exits with 2.
  wasWrong: Connected replicas counted as a quorum, so `--allow-degraded` passed while two of three masters were down.
  why: Only the server's status shows which nodes vote.
  do: Use `--ask server` with a login.
  gone: []
  after: 0.8.0
- what: "A Redis Cluster that has lost a shard stays unready if its crashed master has returned with another address, or if the missing pod holds no master."
  wasWrong: "Every node was ready while the cluster rejected all writes."
  why: "A pod that the server does not list can be the master that has returned."
  do: "Use `--ask server,peers`, so that the node without data stays unready too."
  gone: []
  after: 0.9.0
- what: "A stop needs a recent answer from DNS, which `/stop-allowed` lists as the check `dns`. If all lookups fail repeatedly, the sidecar reports `quorum-at-risk` or `members-unresolved` without the delay of two minutes."
  wasWrong: "A stop was called safe although the restarted member could not rejoin."
  why: "The delay is meant for the missing name of a replaced pod."
  do: "If a script of your own requests `/stop-allowed`, allow six seconds for the answer."
  isRequired: true
  gone: []
  after: 0.9.0
- what: "`stale-peer-address` is also reported if the server redials an old address, has one in its own member list, or replicates from one. It then comes before `server-not-serving`, as `former-voters` now does."
  wasWrong: "The sidecar blamed a firewall after all pods of a Redis Cluster had moved."
  why: "The symptom was timed for each socket."
  gone: []
  after: 0.9.0
- what: "The last member list of a stopped server causes neither `configured-voters-differ`, nor `member-list-mismatch` for an address."
  wasWrong: "A crashed Redis node's sidecar reported a mismatch as soon as another pod had moved."
  why: "Only a running server learns of new addresses."
  do: "Remove any silence that you added for these findings."
  gone: []
  after: 0.9.0
- what: "`rollout` keeps waiting for a failure that it has seen, even if the source that showed it can no longer be read."
  wasWrong: "It saw a dead Cassandra node, lost the status, and evicted a member."
  why: "A source that cannot be read has not withdrawn anything."
  gone: []
  after: 0.9.0
- what: "`diagnose` exits with 1 while a server keeps restarting, even if all members are in the quorum at that moment."
  wasWrong: "A liveness probe killed every server once a minute, and `diagnose` called the ensemble healthy between two kills."
  why: "Members that worked at that moment were skipped."
  do: "Expect `liveness-probe-failed`, `oom-killed`, a logged error or the new code `restart-loop`."
  gone: []
  after: 0.9.0
- what: "`diagnose` and `rollout` test DNS with a peer's name, and no longer take a policy that allows OpenShift's port 5353 for closed."
  wasWrong: "With musl and `ndots: 2`, the fixed test name did not resolve although DNS worked, so `rollout` refused a healthy ensemble."
  why: "The members do not use that name."
  do: "Remove `--accept-risk policy-blocks-peers` if you added it for this reason."
  gone: []
  after: 0.9.0
- what: "`QuorumTwoLeaders` no longer counts a writer that was unreachable or restarted between its two samples."
  wasWrong: A Redis master that returned after a reboot under the same `instance`, and was demoted within seconds, paged as a split brain.
  why: Two samples prove no overlap if the member was away between them.
  do: Apply the new rules. If you have copied the keep list, add `process_start_time_seconds` to it.
  isRequired: true
  gone: []
  after: 0.9.0
- what: "`QuorumLeaderFlapping` also fires if a majority of the members have each left the quorum four times in 15 minutes, including in systems whose leader the sidecar cannot identify."
  wasWrong: A crash loop raised no alert if the same member won each election between two scrapes.
  why: The sidecar now counts the losses in `quorum_probe_quorum_losses_total`.
  do: Upgrade the sidecars and apply the new rules. If you have copied the keep list, add `quorum_probe_quorum_losses_total` to it.
  isRequired: true
  gone: []
  after: 0.9.0
- what: "`quorum_probe_quorum_lost` and `quorum_probe_writes_failing` also become 1 if two or more interruptions fill more than half of three minutes. For the first gauge, that includes the time for which the server is stopped."
  wasWrong: Servers that kept crashing and regaining their quorum paged minutes late or never, although most writes failed.
  why: A stopped server did not count toward the sidecar's timer, and two failures never added up.
  do: If your own alert reads `quorum_probe_quorum_lost` of a single member, expect it to fire for that member's crash loop.
  gone: []
  after: 0.9.0
- what: "`diagnose`, `explain` and the runbook link to a system's own procedure instead of printing an untested step that discards data or forces an election."
  wasWrong: Followed literally, those steps lost acknowledged writes on Kafka, Elasticsearch, Cassandra and Redis Cluster.
  why: Each system has its own rules for recovery.
  do: Replace any copy of these steps in your own runbooks. If you have exported a built-in profile with 0.9.0, export it again.
  isRequired: true
  gone: []
  after: 0.9.0
- what: Without a quorum, `diagnose` advises a new volume, or the deletion of a pod that has run without one, only if the profile has `advice.discardData`.
  wasWrong: An empty member cannot replace a lost voter in every system. Elasticsearch elected no master.
  why: Among the built-in profiles, only ZooKeeper has that key.
  do: Set `advice.discardData` in a custom profile if an empty member can rejoin without a quorum.
  gone: []
  after: 0.9.0
- what: A commit log error that Cassandra has tolerated is the warning `commit-log-error-ignored` instead of `corrupt-commit-log`, so `diagnose --log` exits with 2 instead of 1.
  wasWrong: A node that had started successfully got the advice to move a segment.
  why: Cassandra logs the same exception if it continues the replay.
  do: If a script looks for `corrupt-commit-log`, add the new code.
  gone: []
  after: 0.9.0
- what: "The `commands` of a cause in `diagnose -o json` now include OnDelete and the deletion of failing pods after a manual correction. A command that was only part of the text of `remedy` is now in `commands`."
  wasWrong: A corrected Secret did not end an outage, because no restart was advised, and a change of etcd's template restarted the member with the only copy.
  why: A remedy is now a list of steps, which `steps` shows in order.
  do: If a script runs `commands`, let it first check that `steps` has no earlier step without a command.
  gone: []
  after: 0.9.0
- what: Without reports from the other sidecars, a follower's stop is held for up to a minute while a connection on its quorum port is stalled.
  wasWrong: Behind a mesh proxy, the hold let a follower go after its leader had been cut off, although the election needed its vote.
  why: The proxy hides whose connection has stalled.
  do: Add `--ask peers`, so that the hold can confirm the other voters instead of waiting.
  gone: []
  after: 0.9.0
- what: "`rollout` inspects the pods up to three times in a row if a write prevents the comparison of the members' data."
  wasWrong: One write at the wrong moment let it evict a member although the data had diverged.
  why: Only repeated failures show that the clients write constantly.
  do: Allow for two more inspections in a very short `--timeout`, and in the duration of `--may-stop`.
  gone: []
  after: 0.9.0
- what: If no pod listens on ZooKeeper's expected client port, `rollout` refuses with `unknown-ports` while a running server may use another port, even if that server has no peers.
  wasWrong: A server that ran standalone on an undetected client port was evicted as stopped, and rejoined with its own data.
  why: A standalone server opens only its client port.
  do: Name the client port with `--ports`. If the servers have not started, add `--accept-risk=unknown-ports`.
  gone: []
  after: 0.9.0
- what: If a voter has rejoined while its server's status was unreadable, the hold relies on it only five seconds after that status has confirmed its vote.
  wasWrong: The hold let a member go one second after a flapping voter had finished its sync.
  why: Connections do not show when a sync ends.
  gone: []
  after: 0.9.0
- what: "`profiles --show cassandra` no longer prints `rebuild` for the signature `corrupt-commit-log`."
  wasWrong: Those steps moved the damaged segment away, including its readable writes.
  why: The repair now keeps the segment, and lets Cassandra skip only what it cannot read.
  do: If a script reads that key, let it read `remedy` instead.
  gone: []
  after: 0.9.0
- what: If only the timing links a failure to a rollback of the pod template, `diagnose` reports `revision-changed` as information, without a command.
  wasWrong: While the restored pods were still joining, it printed a rollback to the broken revision.
  why: A rollback is usually the repair, and not the cause.
  gone: []
  after: 0.9.0
- what: "`diagnose` forgets that ZooKeeper could not listen on its own address once the server has logged that its election port is open."
  wasWrong: A DNS error of the pod's first seconds hid the real cause, such as a wrong SASL password, until the member had joined.
  why: The server retries that port.
  gone: []
  after: 0.9.0
- what: If only ZooKeeper's digests show diverged data, `diagnose` reports `data-diverged` once, and names the member and its repair if a majority agrees with the leader.
  wasWrong: It reported the cause twice, and advised running `diagnose` again, which never helped if the numbers of znodes were equal.
  why: The sidecars already name that member from the same evidence.
  gone: []
  after: 0.9.0
- what: "`QuorumLost` fires with the reason `all-members-out` if all pods keep disappearing and returning without a quorum."
  wasWrong: With kube-state-metrics, some periods of such a loop never paged, such as 40 s without pods and 20 s with them.
  why: The rule started its minute again whenever the pods left or returned, and the reason `no-pods` needs a whole minute without a sidecar.
  do: Apply the new rules.
  gone: []
  after: 0.9.0
