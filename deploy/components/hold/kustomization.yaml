# Adds a preStop hook that delays stopping the server, for up to a minute, until the other members
# can keep the quorum. List this component after `native-sidecar` and `native-sidecar-gate`. It
# needs the native sidecar, because a regular one stops at the same time as the server.
# `quorum-probe inject --hold` also supports a regular sidecar.
#
# The server must be the first container, and its `lifecycle` is replaced. The hook is best effort
# and cannot prevent a stop. Read ../../OPERATIONS.md first.
#
# The component hooks no other container. If the data server has its own container, as Redis does
# beside a Sentinel, use `quorum-probe inject --hold`, which hooks both.
apiVersion: kustomize.config.k8s.io/v1alpha1
kind: Component
patches:
  - path: hook.yaml
    target:
      kind: StatefulSet
  - path: hold.yaml
    target:
      kind: StatefulSet
