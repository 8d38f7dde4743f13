# The probe for a StatefulSet of Kafka KRaft controllers (port 9093), which may also be brokers.
# List this component under `components:` in your kustomization; see ../../RECIPES.md#examples.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../../components/observe
patches:
  - path: profile.yaml
    target:
      kind: StatefulSet
