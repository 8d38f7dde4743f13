# The probe for an OpenSearch StatefulSet of nodes that may be cluster manager (transport 9300, HTTP 9200).
# List this component under `components:` in your kustomization; see ../../RECIPES.md#examples.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../components/observe
patches:
  - path: profile.yaml
    target:
      kind: StatefulSet
