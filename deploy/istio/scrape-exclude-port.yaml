# Scrapes the probe under STRICT mTLS by letting port 4888 bypass the mesh. The PodMonitor and the
# scrape configuration in ../prometheus then work unchanged.
# Merge this into your StatefulSet manually. The annotation is a single comma-separated list, such
# as "2888,3888,4888", so a patch would drop the ports that you already exclude.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: any
spec:
  template:
    metadata:
      annotations:
        traffic.sidecar.istio.io/excludeInboundPorts: "4888"
