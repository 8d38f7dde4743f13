name: test
on:
  push:
    branches: [main]
  pull_request:
  # The release workflow calls this one before it publishes anything.
  workflow_call:
permissions:
  contents: read
concurrency:
  group: test-${{ github.ref }}
  cancel-in-progress: true
jobs:
  everything:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    container:
      image: docker.io/library/node:26-bookworm
      # The tests run in network namespaces, and the image tests run containers.
      options: --privileged
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - run: .ci/run
        env:
          # The runner has only cgroup v2, which the test node does not support. kind.yml runs the cluster cases that need no Istio.
          QUORUM_CI_WITHOUT_CLUSTER: "1"
  # The image tests of .ci/run use substitutes for the base images and for kubectl. This job uses the real ones.
  rollout-image:
    runs-on: ubuntu-latest
    timeout-minutes: 15
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - run: docker build --target rollout -t quorum-probe-rollout:test .
      - name: Run both programs of the image
        run: |
          docker run --rm quorum-probe-rollout:test rollout --help
          docker run --rm --entrypoint kubectl quorum-probe-rollout:test version --client
  workflows:
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
        with:
          go-version: stable
          cache: false
      - run: go run github.com/rhysd/actionlint/cmd/actionlint@v1.7.12
