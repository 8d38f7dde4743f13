# To label the image with its commit, add --build-arg REVISION=$(git rev-parse HEAD).
# To pin the base images by digest, add
#   --build-arg BUILD_IMAGE=docker.io/library/node:26-trixie-slim@sha256:…
#   --build-arg RUNTIME_IMAGE=gcr.io/distroless/nodejs26-debian13:nonroot@sha256:…
ARG BUILD_IMAGE=docker.io/library/node:26-trixie-slim
ARG RUNTIME_IMAGE=gcr.io/distroless/nodejs26-debian13:nonroot
# kubectl supports API servers that are at most one minor version older or newer.
ARG KUBECTL_IMAGE=registry.k8s.io/kubectl:v1.36.5

# The build stage runs on the builder's own architecture. Only koffi has architecture-specific files,
# and `npm ci --cpu` selects those. Docker needs buildx, because its legacy builder leaves
# BUILDPLATFORM empty. Ubuntu packages it separately as docker-buildx.
FROM --platform=${BUILDPLATFORM} ${BUILD_IMAGE} AS build
ARG TARGETARCH
WORKDIR /src
COPY package.json package-lock.json .npmrc ./
RUN npm ci --ignore-scripts
COPY tsconfig.json ./
COPY deploy/build.ts deploy/licenses.ts deploy/
COPY src src
# The second `npm ci` installs koffi for the target architecture. The image needs neither koffi's
# manual, nor the C++ sources in its lib folder, nor its build for musl.
RUN npm run build && \
    cpu=${TARGETARCH:-$(node --print process.arch)} && cpu=${cpu#amd64} && \
    npm ci --ignore-scripts --omit=dev --prefer-offline --os=linux --libc=glibc --cpu="${cpu:-x64}" && \
    rm -rf node_modules/koffi/doc node_modules/koffi/lib node_modules/@koromix/*/musl_*

FROM ${RUNTIME_IMAGE} AS sidecar
ARG VERSION=0.0.0
ARG REVISION=unknown
LABEL org.opencontainers.image.title="quorum-probe" \
      org.opencontainers.image.description="Tells from a pod's own socket table whether a clustered service's member is connected to its quorum" \
      org.opencontainers.image.licenses="Apache-2.0" \
      org.opencontainers.image.version="${VERSION}" \
      org.opencontainers.image.revision="${REVISION}"
WORKDIR /app
COPY LICENSE package.json ./
COPY deploy/*.md deploy/
# All other packages are bundled into dist, and their licenses are in dist/licenses.
COPY --from=build /src/node_modules/koffi node_modules/koffi
COPY --from=build /src/node_modules/@koromix node_modules/@koromix
COPY --from=build /src/node_modules/re2js node_modules/re2js
COPY --from=build /src/dist dist
ENV NODE_ENV=production
# The user is numeric so that the kubelet can verify runAsNonRoot.
USER 65532:65532
EXPOSE 4888
# The V8 flags are arguments because NODE_OPTIONS does not accept all of them.
# They only size the heap and the thread pool. Other V8 flags make Node.js reject the code cache of its
# built-in modules, so src/serve/v8-flags.ts sets those after the start.
ENTRYPOINT ["/nodejs/bin/node", "--max-old-space-size=48", "--min-semi-space-size=1", "--max-semi-space-size=1", "--v8-pool-size=1", "/app/dist/main.js"]

# No build uses this stage. It exists because Dependabot reads FROM lines but not the default of an
# ARG. If Dependabot changes the tag, copy it to KUBECTL_IMAGE. That argument cannot name this stage
# instead, because buildah 1.28 would then skip the stage and fail.
FROM registry.k8s.io/kubectl:v1.36.5 AS dependabot

FROM ${KUBECTL_IMAGE} AS kubectl

# `--target rollout` builds the image for deploy/rollout-job.
FROM sidecar AS rollout
COPY --from=kubectl /bin/kubectl /usr/bin/kubectl
# The sidecar's V8 flags are left out, because its small heap cannot hold the objects of a large namespace.
ENTRYPOINT ["/nodejs/bin/node", "/app/dist/main.js"]

# The last stage is the default target. It is the sidecar, which has no kubectl.
FROM sidecar
