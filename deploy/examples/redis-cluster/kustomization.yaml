# The probe for a Redis Cluster StatefulSet (clients 6379, cluster bus 16379), masters and replicas alike.
# List this component under `components:` in your kustomization; see ../../RECIPES.md#examples.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../components/observe
patches:
  - path: profile.yaml
    target:
      kind: StatefulSet
