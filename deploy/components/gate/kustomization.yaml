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
