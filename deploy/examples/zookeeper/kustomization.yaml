# Three ZooKeeper servers with the probe. Their readiness depends on the quorum.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - statefulset.yaml
  - services.yaml
  - poddisruptionbudget.yaml
  - networkpolicy.yaml
components:
  - ../../components/observe
  - ../../components/gate
patches:
  - path: server-readiness.yaml
configMapGenerator:
  - name: zookeeper
    files:
      - zoo.cfg
images:
  # Add your registry here, for example newName: registry.example.com/quorum-probe
  - name: quorum-probe
    newTag: 0.12.0
