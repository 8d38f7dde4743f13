# A Helm 4 plugin that runs `quorum-probe inject` on the rendered manifests:
#   helm plugin install deploy/helm/post-renderer
#   helm upgrade --install NAME CHART --post-renderer quorum-probe --post-renderer-args --image=IMAGE --post-renderer-args --on-delete
# Helm 3 needs no plugin: --post-renderer quorum-probe --post-renderer-args inject --post-renderer-args --helm
apiVersion: v1
type: postrenderer/v1
name: quorum-probe
version: 0.12.0
runtime: subprocess
runtimeConfig:
  platformCommand:
    - command: quorum-probe
      args:
        - inject
        - --helm
