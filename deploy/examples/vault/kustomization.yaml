# The probe for a Vault or OpenBao StatefulSet with integrated storage (cluster 8201, API 8200).
# List this component under `components:` in your kustomization; see ../../RECIPES.md#examples.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../components/observe
patches:
  - path: profile.yaml
    target:
      kind: StatefulSet
