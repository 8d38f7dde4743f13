# Adds the probe to the overlay's StatefulSet. The probe only watches, so the pod's readiness does
# not depend on the quorum.
#
# If you patch the sidecar:
# - Use a merge patch that names the container, because its index can change. Such a patch moves the
#   sidecar in front of the server. If the pod uses Vault's injector, move it back as ../gate does.
# - The gate and hold components set QUORUM_PROBE_ASK, which overrides envFrom and a configuration
#   file, so patch that variable there.
# - The components set no CPU limit. Add one in a Guaranteed pod, or under a quota on CPU limits.
# - Write the namespace in QUORUM_PROBE_SERVICE literally. kustomize moves a patched variable in
#   front of POD_NAMESPACE, so $(POD_NAMESPACE) would not be expanded.
# - If you bind --listen to loopback, set startupProbe.tcpSocket.port to the --listen-health port.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: container.yaml
    target:
      kind: StatefulSet
  - path: volume.yaml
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
          - spec.template.spec.containers.[name=quorum-probe].env.[name=QUORUM_PROBE_SERVICE].value
        options:
          delimiter: "."
  - source:
      kind: StatefulSet
      fieldPath: spec.replicas
    targets:
      - select:
          kind: StatefulSet
        fieldPaths:
          - spec.template.spec.containers.[name=quorum-probe].env.[name=QUORUM_PROBE_REPLICAS].value
  # A merge patch moves the probe's container to the front, which would make it the default for
  # `kubectl exec` and `kubectl logs`. This annotation keeps the server as the default.
  - source:
      kind: StatefulSet
      fieldPath: spec.template.spec.containers.0.name
    targets:
      - select:
          kind: StatefulSet
        fieldPaths:
          - spec.template.metadata.annotations.[kubectl.kubernetes.io/default-container]
        options:
          create: true
