# Adds two probes to each pod. The probe on port 4888 watches the Sentinel, and the probe on port 4889
# watches the Redis server with a custom profile. Create a ConfigMap with that profile first:
#   kubectl create configmap quorum-probe-redis --from-file=redis-profile.yaml
# List this component under `components:` in your kustomization; see ../../RECIPES.md#examples.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../redis-sentinel
patches:
  - path: redis-probe.yaml
    target:
      kind: StatefulSet
replacements:
  - source:
      kind: StatefulSet
      fieldPath: spec.serviceName
    targets:
      - select:
          kind: StatefulSet
        fieldPaths:
          - spec.template.spec.containers.[name=quorum-probe-redis].env.[name=QUORUM_PROBE_SERVICE].value
        options:
          delimiter: "."
  - source:
      kind: StatefulSet
      fieldPath: spec.replicas
    targets:
      - select:
          kind: StatefulSet
        fieldPaths:
          - spec.template.spec.containers.[name=quorum-probe-redis].env.[name=QUORUM_PROBE_REPLICAS].value
