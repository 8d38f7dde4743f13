# The probe for a Cassandra StatefulSet (ports 7000 or 7001 between members, 9042 for clients).
# Cassandra has no leader and no cluster-wide quorum. Each query chooses its consistency level.
# List this component under `components:` in your kustomization; see ../../RECIPES.md#examples.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../components/observe
patches:
  - path: profile.yaml
    target:
      kind: StatefulSet
