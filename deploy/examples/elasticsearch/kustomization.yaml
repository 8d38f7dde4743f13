# The probe for a StatefulSet of Elasticsearch nodes (transport 9300, HTTP 9200).
# If the master-eligible nodes have their own StatefulSet, add the probe to that one.
# List this component under `components:` in your kustomization; see ../../RECIPES.md#examples.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../components/observe
patches:
  - path: profile.yaml
    target:
      kind: StatefulSet
