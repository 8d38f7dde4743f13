# The probe for a StatefulSet of ClickHouse Keeper (raft port 9234).
# List this component under `components:` in your kustomization; see ../../RECIPES.md#examples.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../components/observe
patches:
  - path: profile.yaml
    target:
      kind: StatefulSet
  # The merge patch has moved the sidecar to the front, where Vault's injector would take its empty
  # volume for the service account token.
  - patch: |-
      - {op: move, from: /spec/template/spec/containers/0, path: /spec/template/spec/containers/-}
    target:
      kind: StatefulSet
