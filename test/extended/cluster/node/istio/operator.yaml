# Istio's settings for a node with two cores.
apiVersion: install.istio.io/v1alpha1
kind: IstioOperator
spec:
  profile: minimal
  hub: docker.io/istio
  tag: 1.31.0
  meshConfig:
    defaultConfig:
      proxyBootstrapTemplatePath: /var/lib/istio/envoy/bootstrap.yaml.tmpl
      # Otherwise each agent would contact the metadata addresses of the cloud providers to find out where it runs.
      proxyMetadata:
        CLOUD_PLATFORM: none
  values:
    global:
      proxy:
        resources:
          requests: { cpu: 10m, memory: 64Mi }
    # The node runs upstream Envoy, which lacks Istio's telemetry and ALPN filters.
    # Connections between members need neither of them.
    telemetry:
      enabled: false
    pilot:
      autoscaleEnabled: false
      resources:
        requests: { cpu: 50m, memory: 128Mi }
      env:
        CLOUD_PLATFORM: none
        PILOT_ENABLE_METADATA_EXCHANGE: "false"
        PILOT_ENABLE_ALPN_FILTER: "false"
