# Allows everything that `quorum-probe diagnose` can use in a namespace. Only get and list on pods are
# required. If another permission is missing, diagnose skips the checks that need it.
#
# These checks need more than a Role:
# - The checks of zones and lost nodes need get on nodes.
# - The check of the cluster's DNS needs list on endpointslices in kube-system.
# - Mesh-wide Istio resources are listed only if a ClusterRole grants the two Istio rules.
# - The namespace's label for ambient mode needs get on namespaces.
# - With list on mutatingadmissionpolicies or get on their bindings, diagnose can tell whether
#   quorum-probe's policy applies to a pod that cannot be created.
#
# --pod-login also needs get on the Secrets with the servers' login.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: quorum-probe-diagnose
rules:
  - apiGroups: [""]
    resources: [pods, events, services, configmaps, persistentvolumeclaims]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [pods/log, pods/proxy]
    verbs: [get]
  # Without pods/exec, the sockets are not read, so the result is never healthy.
  # Without pods/portforward, the servers are not queried, and the sidecars need pods/proxy.
  - apiGroups: [""]
    resources: [pods/exec, pods/portforward]
    verbs: [get, create]
  - apiGroups: [""]
    resources: [pods/ephemeralcontainers] # only for --debug-image
    verbs: [patch]
  # Without this rule, you must set --ensemble-size if no voter list is available.
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get]
  - apiGroups: [apps]
    resources: [controllerrevisions] # optional, to compare pod templates
    verbs: [list]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
  - apiGroups: [security.istio.io]
    resources: [peerauthentications, authorizationpolicies]
    verbs: [list]
  - apiGroups: [networking.istio.io]
    resources: [destinationrules, sidecars, virtualservices, serviceentries, envoyfilters]
    verbs: [list]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list]
