name: ci
on:
  push:
    branches: [main]
  pull_request:
  workflow_call: # a release runs these jobs first

permissions:
  contents: read

concurrency:
  group: ci-${{ github.ref }}
  cancel-in-progress: true

jobs:
  check:
    runs-on: ubuntu-24.04
    timeout-minutes: 45 # a runner without caches first downloads and compiles everything
    steps:
      - uses: actions/checkout@v5.0.0
        with:
          fetch-depth: 0 # make api compares with the last release
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      # The tests run without root, as they do for users. The script installs missing programs with sudo.
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0 # the tests of isolate need user namespaces
      - run: .ci/run
      # The tests inject chosen faults. Only a full sweep shows that no cell fails a correct outbox. The night job sweeps three orders.
      - run: make sweep-reference REFERENCE="--orders 1"
      - run: make install-check
      - run: make api # the tests compare the API with a list of its names, and this compiles the last release

  # Servers and roles in containers, of the official images.
  containers:
    runs-on: ubuntu-24.04
    timeout-minutes: 40
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      - run: .ci/containers

  # The code and its tests compile for every system that a release has an archive for.
  cross:
    runs-on: ubuntu-24.04
    timeout-minutes: 20
    strategy:
      matrix:
        system: [darwin/arm64, darwin/amd64, linux/arm64]
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      - run: make cross SYSTEMS=${{ matrix.system }}

  macos:
    runs-on: macos-15
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      - run: make run # it downloads PostgreSQL, as it does for a user who has none
