# Runs `quorum-probe rollout` in the cluster after each change. Replace "zookeeper" with the name of
# your StatefulSet, and set the image, which ../RECIPES.md says how to build. If the servers need
# a login, add --pod-login and give the Role `get` on their Secret, or mount a Secret and add
# --server-client-config. For Redis, also add --failover. The Job refuses to replace pods whose data
# it cannot check, such as those of RabbitMQ or of Kafka brokers.
#
# With Helm or a Flux HelmRelease, put this file into the chart's templates, or into a value such as
# Bitnami's extraDeploy. The Job runs after each upgrade and rollback.
# - Set the timeout of Helm or of the HelmRelease as the comment on the Job's arguments says.
# - Deploy OnDelete and this file in a revision of their own, before any change of the pod template.
#   A rollback to an earlier revision restores RollingUpdate and removes the Job's ServiceAccount, so
#   Kubernetes would replace the changed pods without a quorum check.
# - --atomic, which Helm 4 calls --rollback-on-failure, replaces the failed Job and its log at once.
#   With the Helm CLI 3.18 or newer, the annotation `helm.sh/hook-output-log-policy: hook-failed`
#   prints the log first. Never add it for a Flux HelmRelease, because a failed Job then crashes
#   helm-controller (fluxcd/helm-controller#1562).
#
# With Argo CD, put this file into the application's source. The Job runs after each sync.
# - Argo CD retries a failed automated sync five times with the same revision, and starts no other
#   sync meanwhile. If the broken pod is unready, the retry waits forever. Push the revert, and run
#   `argocd app terminate-op APP`. Once the revert is applied, run rollout yourself, because the
#   hook waits for all pods to be ready. `syncPolicy.retry.limit: 0` prevents the retries.
#
# With a Flux Kustomization, add this file to its resources, and keep ttlSecondsAfterFinished. The Job
# runs at the first reconciliation after Kubernetes has deleted the previous one.
#
# The Job replaces only the pods whose template has changed. If a ConfigMap changes and keeps its
# name, put a checksum of it into an annotation of the pod template.
#
# If a NetworkPolicy denies egress by default, allow the Job's pod to reach the API server. The pod
# has the label batch.kubernetes.io/job-name: zookeeper-rollout.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: zookeeper-rollout
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: zookeeper-rollout
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list]
  # List every pod that the StatefulSet can have. The rollout cannot read or evict any other pod.
  - apiGroups: [""]
    resources: [pods/exec, pods/portforward, pods/eviction]
    resourceNames: [zookeeper-0, zookeeper-1, zookeeper-2, zookeeper-3, zookeeper-4]
    verbs: [get, create]
  # The servers' ports and voter list are usually in a ConfigMap.
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get]
  # If a replaced pod cannot be created, only an event of the StatefulSet has the reason.
  - apiGroups: [""]
    resources: [events]
    verbs: [list]
  # The rollout warns if the new pod template exceeds a quota. A dry run of each new pod would also
  # find every other rule that rejects it, but needs the permission to create pods. That permission
  # gives access to all Secrets of the namespace, so this Role does not have it.
  - apiGroups: [""]
    resources: [resourcequotas]
    verbs: [list]
  # A pod whose claim is being deleted loses its data when it is evicted.
  - apiGroups: [""]
    resources: [persistentvolumeclaims]
    verbs: [list]
  # The rollout records its progress in an annotation, which keeps two Jobs from evicting at once.
  - apiGroups: [apps]
    resources: [statefulsets]
    resourceNames: [zookeeper]
    verbs: [get, patch]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
  # The Services and the policies show whether a replaced member can reconnect.
  - apiGroups: [""]
    resources: [services]
    verbs: [list]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  # Add this rule in Istio. It is optional, because Kubernetes lets you grant only permissions that you have.
  # - apiGroups: [security.istio.io]
  #   resources: [authorizationpolicies, peerauthentications]
  #   verbs: [list]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: zookeeper-rollout
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: zookeeper-rollout
subjects:
  - kind: ServiceAccount
    name: zookeeper-rollout
---
apiVersion: batch/v1
kind: Job
metadata:
  name: zookeeper-rollout
  annotations:
    helm.sh/hook: post-upgrade,post-rollback
    helm.sh/hook-delete-policy: before-hook-creation
    argocd.argoproj.io/hook: PostSync
    argocd.argoproj.io/hook-delete-policy: BeforeHookCreation
    kustomize.toolkit.fluxcd.io/force: enabled
spec:
  # A rollout that has stopped needs a person, so Kubernetes must not retry it.
  backoffLimit: 0
  # A Flux Kustomization creates the Job again once it is gone, and so picks up the next change.
  # Argo CD needs no TTL. Do not shorten it there, because a sync can hang if the Job disappears
  # before Argo CD has read its result.
  ttlSecondsAfterFinished: 600
  template:
    metadata:
      # A mesh proxy would keep the Job from completing, and the Job talks only to the API server.
      labels:
        sidecar.istio.io/inject: "false"
      annotations:
        linkerd.io/inject: disabled
    spec:
      serviceAccountName: zookeeper-rollout
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: rollout
          image: quorum-probe-rollout:0.12.0
          # This timeout applies to the wait before the first eviction and after each eviction. Helm's
          # timeout applies to the whole Job, and its default of five minutes would end first. For
          # three pods, run `helm upgrade --timeout 45m`, and add ten minutes for each further pod.
          args: [rollout, statefulset/zookeeper, --yes, --timeout=10m]
          env:
            # kubectl caches the API's resource list below the home directory.
            - name: HOME
              value: /tmp
          resources:
            requests:
              cpu: 200m
              memory: 256Mi
            # Up to twelve kubectl processes run at once, with about 60 MB each.
            limits:
              memory: 1Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: tmp
              mountPath: /tmp
      volumes:
        - name: tmp
          emptyDir: {}
