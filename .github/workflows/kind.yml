name: kind
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
defaults:
  run:
    # Naming the shell enables pipefail.
    shell: bash
jobs:
  cluster:
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: helm/kind-action@ef37e7f390d99f746eb8b610417061a60e82a6cc # v1.14.0
        with:
          version: v0.32.0
          kubectl_version: v1.36.1
      - name: Build the image and load it into the cluster
        run: |
          docker build -t registry.example.com/quorum-probe:test .
          kind load docker-image registry.example.com/quorum-probe:test --name chart-testing
      - name: Validate the manifests against the API server
        run: |
          kubectl apply --dry-run=server -k deploy/examples/zookeeper
          helm template quorum-probe deploy/chart \
            --set scrape.kind=ConfigMap,rules.kind=ConfigMap |
            kubectl apply --dry-run=server -f -
      - name: Inject the probe into a StatefulSet and wait for the rollout
        run: |
          # This set omits the example's resource requests and anti-affinity, so that it fits on one node.
          cat >set.yaml <<'YAML'
          apiVersion: v1
          kind: Service
          metadata:
            name: zookeeper-headless
          spec:
            clusterIP: None
            publishNotReadyAddresses: true
            selector: {app: zookeeper}
            ports:
              - port: 2181
          ---
          apiVersion: policy/v1
          kind: PodDisruptionBudget
          metadata:
            name: zookeeper
          spec:
            maxUnavailable: 1
            selector:
              matchLabels: {app: zookeeper}
          ---
          apiVersion: apps/v1
          kind: StatefulSet
          metadata:
            name: zookeeper
          spec:
            serviceName: zookeeper-headless
            replicas: 3
            selector:
              matchLabels: {app: zookeeper}
            template:
              metadata:
                labels: {app: zookeeper}
              spec:
                containers:
                  - name: zookeeper
                    image: docker.io/library/zookeeper:3.9
                    command:
                      - bash
                      - -c
                      - export ZOO_MY_ID=$((${HOSTNAME##*-} + 1)) && exec /docker-entrypoint.sh zkServer.sh start-foreground
                    env:
                      - name: ZOO_SERVERS
                        value: >-
                          server.1=zookeeper-0.zookeeper-headless:2888:3888;2181
                          server.2=zookeeper-1.zookeeper-headless:2888:3888;2181
                          server.3=zookeeper-2.zookeeper-headless:2888:3888;2181
          YAML
          docker run --rm -i registry.example.com/quorum-probe:test inject --gate --rolling-update \
            --image=registry.example.com/quorum-probe:test <set.yaml | kubectl apply -f -
          kubectl rollout status statefulset zookeeper --timeout=5m
          for pod in zookeeper-0 zookeeper-1 zookeeper-2; do
            kubectl exec "$pod" -c quorum-probe -- /nodejs/bin/node /app/dist/main.js scan
          done
      - name: Print pods, events and logs
        if: failure()
        run: |
          kubectl get pods,events -A
          kubectl logs -l app=zookeeper -c quorum-probe --tail=50
  cases:
    runs-on: ubuntu-latest
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm ci
      # These versions belong to the node image in test/extended/cluster/kind/up.
      - uses: helm/kind-action@ef37e7f390d99f746eb8b610417061a60e82a6cc # v1.14.0
        with:
          version: v0.32.0
          kubectl_version: v1.36.1
          install_only: true
      - run: sudo apt-get update -q && sudo apt-get install -q -y --no-install-recommends prometheus
      - run: npm run test:cluster -- --quick --provider=kind
