name: safety
on:
  schedule:
    - cron: "17 3 * * 1"
  workflow_dispatch:
permissions:
  contents: read
jobs:
  simulate:
    name: ${{ matrix.name }}
    runs-on: ubuntu-latest
    timeout-minutes: 90
    strategy:
      fail-fast: false
      matrix:
        include:
          - name: rollouts
            subject: rollouts
            runs: 1000
            match: ""
          - name: stop histories
            subject: stops
            runs: 250
            match: ""
          - name: rollouts with outside voters and faults
            subject: rollouts
            runs: 200
            match: "outside the set.*faults: .*(crash|hang|partition|pod-lost)"
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
        with:
          persist-credentials: false
      - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
        with:
          node-version: 26
          package-manager-cache: false
      - run: npm ci
      # The simulation draws a new seed, and prints the command that replays each kind of violation.
      - run: sudo env "PATH=$PATH" CI=true .ci/offline npm run test:safety -- --only "$SUBJECT" --runs "$RUNS" --match "$MATCH"
        env:
          SUBJECT: ${{ matrix.subject }}
          RUNS: ${{ matrix.runs }}
          MATCH: ${{ matrix.match }}
