# Adds the gate's readinessProbe to the server's container too, so that a restarted server is
# unready at once. Without it, the pod stays ready for a few seconds after such a restart. List this
# component together with `gate` or `native-sidecar-gate`.
#
# The server must be the first container, and its own readinessProbe is replaced. `quorum-probe
# inject --gate` keeps an existing readinessProbe instead.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: readiness.yaml
    target:
      kind: StatefulSet
