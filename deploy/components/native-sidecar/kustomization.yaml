# Adds the probe as a native sidecar (Kubernetes 1.29 and newer), which starts before the server and
# stops after it. Use it instead of `observe`. If the probe cannot start, the server does not start
# either.
#
# A mesh proxy should be a native sidecar too. The mesh routes the kubelet's HTTP probes through its
# proxy, so the livenessProbe fails until the proxy runs.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: container.yaml
    target:
      kind: StatefulSet
  - path: label.yaml
    target:
      kind: StatefulSet
# The members' names are derived from the StatefulSet. Put a namePrefix or nameSuffix into a base of
# this overlay, because kustomize applies the overlay's own only after the replacements.
replacements:
  - source:
      kind: StatefulSet
      fieldPath: spec.serviceName
    targets:
      - select:
          kind: StatefulSet
        fieldPaths:
          - spec.template.spec.initContainers.[name=quorum-probe].env.[name=QUORUM_PROBE_SERVICE].value
        options:
          delimiter: "."
  - source:
      kind: StatefulSet
      fieldPath: spec.replicas
    targets:
      - select:
          kind: StatefulSet
        fieldPaths:
          - spec.template.spec.initContainers.[name=quorum-probe].env.[name=QUORUM_PROBE_REPLICAS].value
