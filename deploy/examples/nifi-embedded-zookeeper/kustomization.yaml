# Adds two probes to each pod. The probe on port 4888 watches NiFi, and the probe on port 4889 watches the
# embedded ZooKeeper. Prometheus labels the ensembles `<statefulset>` and `<statefulset>/zookeeper`.
# List this component under `components:` in your kustomization; see ../../RECIPES.md#examples.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
components:
  - ../nifi
patches:
  - path: zookeeper-probe.yaml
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
          - spec.template.spec.containers.[name=quorum-probe-zookeeper].env.[name=QUORUM_PROBE_SERVICE].value
        options:
          delimiter: "."
  - source:
      kind: StatefulSet
      fieldPath: spec.replicas
    targets:
      - select:
          kind: StatefulSet
        fieldPaths:
          - spec.template.spec.containers.[name=quorum-probe-zookeeper].env.[name=QUORUM_PROBE_REPLICAS].value
