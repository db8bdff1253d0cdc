name: nightly
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  soak:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      # Another seed every night; the log shows it. Five references take about 15 minutes each.
      - run: make soak SOAK=2000 SEED=${{ github.run_number }}
      - if: failure()
        uses: actions/upload-artifact@v4.6.2
        with:
          name: failures
          path: .outboxtest/failures
          include-hidden-files: true

  simulate:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      # The tests always draw from the seed 1. The log shows this one.
      - run: make simulate OUTBOXES=20000 SEED=${{ github.run_number }}

  flat:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      - run: make flat

  busy:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      - run: make busy

  # All tests, including the slow ones that pull requests leave out.
  whole:
    strategy:
      fail-fast: false
      matrix:
        part: [packages, command, e2e, incidents, mysql]
    runs-on: ubuntu-24.04
    timeout-minutes: 135
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      - run: .ci/needs
      - run: sudo sysctl -w kernel.apparmor_restrict_unprivileged_userns=0 # the tests of isolate need user namespaces
      - if: matrix.part == 'mysql'
        run: |
          "$CONDA/bin/conda" create -y -p "$RUNNER_TEMP/mysql" --override-channels -c conda-forge mysql-server=8.4
          echo "OUTBOXTEST_TEST_MYSQL_BIN=$RUNNER_TEMP/mysql/bin" >>"$GITHUB_ENV"
      - run: make whole PARTS=${{ matrix.part }} TESTFLAGS=-race

  third-party-names:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
      isolated: ${{ steps.isolated.outputs.names }}
    steps:
      - uses: actions/checkout@v5.0.0
      # Debian has neither MySQL nor micromamba, which two targets need.
      - id: list
        run: echo "names=$(jq -cn '$ARGS.positional | map(split("/")[2]) - ["debezium-connect-mysql", "gitea"]' --args targets/thirdparty/*/outbox.yaml)" >>"$GITHUB_OUTPUT"
      - id: isolated
        run: echo "names=$(grep -l '^isolate:.true' targets/thirdparty/*/*.yaml | jq -cRn '[inputs | split("/")[2]] | unique')" >>"$GITHUB_OUTPUT"

  third-party:
    needs: third-party-names
    strategy:
      fail-fast: false
      matrix:
        name: ${{ fromJSON(needs.third-party-names.outputs.names) }}
    runs-on: ubuntu-24.04
    # Debian 12: the findings in Perl, PHP and Ruby are of its versions.
    container:
      image: rust:1.100-bookworm
      # An ordinary container forbids the namespaces and mounts of isolate. Ubuntu does not restrict them for root in a privileged one.
      options: --init ${{ contains(fromJSON(needs.third-party-names.outputs.isolated), matrix.name) && '--privileged' || '' }}
    timeout-minutes: 240
    env:
      NAME: ${{ matrix.name }}
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      - uses: actions/setup-node@v5.0.0
        with:
          node-version: "26"
      - uses: actions/setup-java@v5.0.0
        with:
          distribution: temurin
          java-version: "25"
      # The checkout is another user's, and go build asks git for the version.
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - name: Install the servers, Maven, Python, and what the target's check-packages names
        run: |
          apt-get update -q
          find "targets/thirdparty/$NAME" -name check-packages -exec sed -n "s/.*apt-get install \(.*\)'.*/\1/p" {} + |
            DEBIAN_FRONTEND=noninteractive xargs apt-get install -q -y postgresql mariadb-server rabbitmq-server maven python3-venv
      # Before the sweep, which rewrites scenarios in found/.
      - run: make findings NAME="$NAME" ONCE=1
        timeout-minutes: 60
      # This step fails if the verdict differs from the one in the table.
      - if: ${{ !cancelled() }}
        run: make third-party-one NAME="$NAME" THIRDPARTY='--orders 1 --budget 2h'
      # The target's findings and row as they are today, beside those that are committed.
      - if: always()
        run: git diff targets/thirdparty/findings.md targets/thirdparty/README.md | tee "$GITHUB_STEP_SUMMARY"

  clients:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      - uses: actions/setup-java@v5.0.0
        with:
          distribution: temurin
          java-version: "25"
      - uses: actions/setup-node@v5.0.0
        with:
          node-version: "26"
      - run: make clients

  fuzz:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5.0.0
      - uses: actions/setup-go@v6.0.0
        with:
          go-version-file: go.mod
      - run: make fuzz FUZZTIME=1m # there are about 55 targets
      - if: failure()
        uses: actions/upload-artifact@v4.6.2
        with:
          name: fuzz-inputs
          path: "**/testdata/fuzz"
