# The `gate` component for the native sidecar. List it after `native-sidecar`. Read
# ../../OPERATIONS.md first.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: gate.yaml
    target:
      kind: StatefulSet
