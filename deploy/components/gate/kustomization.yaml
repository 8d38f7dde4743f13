# Makes the pod's readiness depend on the quorum. List this component after `observe`.
#
# The gate is optional because it has costs: an unready pod gets no traffic from its Services,
# pauses a rolling update, and counts against a PodDisruptionBudget. Read ../../OPERATIONS.md first.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: gate.yaml
    target:
      kind: StatefulSet
  # The merge patch has moved the sidecar to the front, where Vault's injector would take its empty
  # volume for the service account token.
  - patch: |-
      - {op: move, from: /spec/template/spec/containers/0, path: /spec/template/spec/containers/-}
    target:
      kind: StatefulSet
