# Runs the lab and cluster cases that are too long for each commit. test/runner/runs.test.ts fails if these commands
# leave out a test file.
name: long
on:
  schedule:
    - cron: "23 2 * * 6"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  lab:
    runs-on: ubuntu-latest
    timeout-minutes: 350
    strategy:
      fail-fast: false
      matrix:
        shard: [1/4, 2/4, 3/4, 4/4]
    container:
      image: docker.io/library/node:26-bookworm
      # The lab creates network namespaces.
      options: --privileged
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: stable
          cache: false
      - uses: mamba-org/setup-micromamba@d7c9bd84e824b79d2af72a2d4196c7f4300d3476 # v3.0.0
        with:
          init-shell: none
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: apt-get update -q && apt-get install -q -y --no-install-recommends default-jdk-headless galera-4 mariadb-server maven python3-pip rsync
        env:
          DEBIAN_FRONTEND: noninteractive
      - run: .ci/run npm run test:lab -- --all --releases=all --shard=${{ matrix.shard }}
  # Compares the paging rules with those of the last release on every modelled monitoring stack.
  paging:
    runs-on: ubuntu-latest
    timeout-minutes: 60
    container:
      image: docker.io/library/node:26-bookworm
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: git show b73eac1b:deploy/prometheus/rules.yaml >"$RUNNER_TEMP/released.yaml"
      - run: .ci/run node test/deploy/paging/compare.ts --details "$RUNNER_TEMP/released.yaml"
      - run: .ci/run node test/deploy/paging/compare-writers.ts
  kind:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    strategy:
      fail-fast: false
      matrix:
        shard: [1/4, 2/4, 3/4, 4/4]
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
      - run: npm run test:cluster -- --provider=kind --shard=${{ matrix.shard }}
  # These files need the test node, and so cgroup v1, which GitHub's runners lack. Register a runner on the host that
  # test/extended/cluster/README.md describes. Without one, the job fails after a day in the queue.
  node:
    runs-on: [self-hosted, linux]
    timeout-minutes: 300
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
          fetch-depth: 0
      - run: .ci/run npm run test:cluster -- story mesh network-policies closed-ports nodes simulation rollout-job acceptance first-steps drills dual-stack upgrade.test
