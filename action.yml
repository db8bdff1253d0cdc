name: outboxtest
description: Kills the processes of a transactional outbox and breaks its connections, to find lost, ghost and duplicated events

inputs:
  manifest:
    description: The path of the manifest, or the name of a built-in target
    default: outbox.yaml
  quick:
    description: With true, the action runs the small fixed plan for a pull request in place of the whole sweep
    default: "false"
  incidents:
    description: With true, the action runs "outboxtest incidents", the stories from production, in place of the sweep
    default: "false"
  budget:
    description: The time limit for the sweep. Untested cells are reported and do not fail the job. An empty value means no limit. The value auto means 10m, or no limit with the input quick
    default: auto
  shard:
    description: The part of the cells to run, such as 1/4
    default: ""
  flags:
    description: More flags for "outboxtest run" or "outboxtest incidents", separated by spaces
    default: ""
  known:
    description: The path of a list of known failures, which do not fail the job
    default: ""
  name:
    description: The name of the artifact after "outboxtest-". The default is the manifest's path. Set it if two jobs test the same manifest
    default: ""
  merge:
    description: The folder with the artifacts of all shards. The action then merges their results and runs no sweep
    default: ""

runs:
  using: composite
  steps:
    - id: names
      shell: bash
      env:
        MANIFEST: ${{ inputs.manifest }}
        NAME: ${{ inputs.name }}
        QUICK: ${{ inputs.quick }}
        INCIDENTS: ${{ inputs.incidents }}
        SHARD: ${{ inputs.shard }}
        SHARDS: ${{ inputs.merge }}
        MATRIX: ${{ toJSON(matrix) }}
      run: |
        [ "$QUICK" = true ] || QUICK=""
        [ "$INCIDENTS" = true ] || INCIDENTS=""
        mkdir -p .outboxtest/found
        # A quick run has a cache of its own, so that a pull request does not fail for what the night found on the default branch.
        part=$(printf %s "${NAME:-${MANIFEST#./}}${QUICK:+ quick}${INCIDENTS:+ incidents}${SHARD:+ $SHARD}" | LC_ALL=C tr -c 'A-Za-z0-9_' -)
        # The legs of a matrix may have the same inputs, and each needs an artifact and a cache of its own.
        [ "$MATRIX" = null ] || part+=-$(git hash-object --stdin <<<"$MATRIX" | cut -c -8)
        # When a merging job is run again, it must not find its own artifact among those that match outboxtest-*.
        artifact=${SHARDS:+joined-}outboxtest-$part
        # The cache key hashes the sources, so each runner image builds them once, whichever tag or branch the job names.
        cd "$GITHUB_ACTION_PATH" || exit
        source=${ImageOS:-}$(find . -name .git -prune -o -type f -print | LC_ALL=C sort | tr '\n' '\0' | xargs -0 cat | git hash-object --stdin)
        printf '%s\n' "part=$part" "artifact=$artifact" "source=$source" >>"$GITHUB_OUTPUT"

    - id: program
      uses: actions/cache/restore@v5.0.5
      with:
        path: ${{ runner.temp }}/outboxtest/bin
        key: outboxtest/${{ runner.os }}/${{ runner.arch }}/${{ steps.names.outputs.source }}

    - name: Install outboxtest
      shell: bash
      env:
        # Go downloads the toolchain that go.mod requires if the job has another version.
        GOTOOLCHAIN: auto
        GOFLAGS: ""
      run: |
        bin=$RUNNER_TEMP/outboxtest/bin
        if [ ! -x "$bin/outboxtest" ]; then
          if ! command -v go >/dev/null; then
            echo "::error title=outboxtest::there is no Go to build it with: put actions/setup-go before this step"
            exit 4
          fi
          (cd "$GITHUB_ACTION_PATH" && go build -o "$bin/outboxtest" ./cmd/outboxtest)
        fi
        echo "$bin" >>"$GITHUB_PATH"

    - if: steps.program.outputs.cache-hit != 'true'
      uses: actions/cache/save@v5.0.5
      with:
        path: ${{ runner.temp }}/outboxtest/bin
        key: outboxtest/${{ runner.os }}/${{ runner.arch }}/${{ steps.names.outputs.source }}

    - if: inputs.merge == ''
      uses: actions/cache/restore@v5.0.5
      with:
        path: .outboxtest/found
        key: outboxtest-found/${{ steps.names.outputs.part }}/${{ github.run_id }}-${{ github.run_attempt }}
        restore-keys: outboxtest-found/${{ steps.names.outputs.part }}/

    # The setting holds for the whole machine, so it is changed only on a machine that ends with the job.
    # This step never fails: if the machine cannot isolate, outboxtest says why.
    - name: Allow user namespaces for isolate
      if: inputs.merge == '' && runner.environment == 'github-hosted'
      shell: bash
      env:
        MANIFEST: ${{ inputs.manifest }}
      run: |
        setting=kernel.apparmor_restrict_unprivileged_userns
        grep -Eiqs "^([^#]*[{,])? *[\"']?isolate[\"']? *: *true" -- "$MANIFEST" || exit 0
        [ "$(sysctl -n "$setting" 2>/dev/null)" = 1 ] || exit 0
        sudo -n sysctl -w "$setting=0" ||
          echo "::warning title=outboxtest::isolate needs user namespaces, and sudo could not set $setting to 0"

    - name: Replay what the last run found
      if: inputs.merge == '' && inputs.known == ''
      shell: bash
      env:
        MANIFEST: ${{ inputs.manifest }}
      run: |
        for scenario in .outboxtest/found/*.yaml; do
          [ -e "$scenario" ] || continue
          status=0
          outboxtest replay --allow-warnings --target "$MANIFEST" --junit .outboxtest/junit.xml --html .outboxtest/report.html -- "$scenario" || status=$?
          # A violation that still occurs fails the job at once. After a warning or any other result, the sweep decides.
          [ "$status" -ne 1 ] || exit 1
        done

    - name: Run
      if: inputs.merge == ''
      shell: bash
      env:
        MANIFEST: ${{ inputs.manifest }}
        QUICK: ${{ inputs.quick }}
        INCIDENTS: ${{ inputs.incidents }}
        BUDGET: ${{ inputs.budget }}
        SHARD: ${{ inputs.shard }}
        KNOWN: ${{ inputs.known }}
        FLAGS: ${{ inputs.flags }}
      run: |
        read -r -d '' -a words <<<"$FLAGS" || true
        case $QUICK in
          true) words+=(--quick) ;;
          false | "") ;;
          *) echo "::error title=outboxtest::the input quick must be true or false"; exit 3 ;;
        esac
        case $INCIDENTS in
          true) command=incidents ;;
          false | "") command=run ;;
          *) echo "::error title=outboxtest::the input incidents must be true or false"; exit 3 ;;
        esac
        if [ "$BUDGET" = auto ]; then
          # A quick run is the same on every machine only if no clock ends it.
          if [ "$QUICK" = true ]; then BUDGET=""; else BUDGET=10m; fi
        fi
        [ -z "$BUDGET" ] || words+=(--budget "$BUDGET")
        [ -z "$SHARD" ] || words+=(--shard "$SHARD")
        outboxtest "$command" --partial-ok --known "$KNOWN" --junit .outboxtest/junit.xml --html .outboxtest/report.html "${words[@]}" -- "$MANIFEST"

    - name: Join the shards
      if: inputs.merge != ''
      shell: bash
      env:
        SHARDS: ${{ inputs.merge }}
        KNOWN: ${{ inputs.known }}
      run: |
        folders=()
        for folder in "$SHARDS"/*/; do
          # A download without a pattern also brings the joined result of an earlier attempt.
          [[ $folder == "$SHARDS"/joined-outboxtest-* ]] || folders+=("$folder")
        done
        # actions/download-artifact makes a folder for each artifact only if it downloads several.
        if [ -e "$SHARDS/result.json" ] || [ -e "$SHARDS/junit.xml" ]; then
          folders=("$SHARDS")
        fi
        outboxtest merge --partial-ok --known "$KNOWN" --junit .outboxtest/junit.xml --html .outboxtest/report.html --out .outboxtest -- "${folders[@]}"

    - name: Keep what was found for the next run
      if: ${{ !cancelled() && inputs.merge == '' }}
      shell: bash
      run: |
        # A run without a result does not show that the old failures are fixed, so they are kept.
        if [ -e .outboxtest/result.json ]; then
          rm -f .outboxtest/found/*.yaml
          # Only a violation of a claimed property can fail the next job, so the scenarios of warnings are not kept.
          # A job's container may lack jq. It then keeps those too, which costs only their replays.
          if jq --version >/dev/null 2>&1; then
            jq -r '.properties[]? | select(.claimed) | .violations[]?.scenario // empty | select(. != "")' .outboxtest/result.json
          elif [ -d .outboxtest/failures ]; then
            find .outboxtest/failures -maxdepth 1 -name '*.yaml'
          fi | while IFS= read -r scenario; do cp "$scenario" .outboxtest/found; done
        fi

    - if: ${{ !cancelled() && inputs.merge == '' }}
      uses: actions/cache/save@v5.0.5
      with:
        path: .outboxtest/found
        key: outboxtest-found/${{ steps.names.outputs.part }}/${{ github.run_id }}-${{ github.run_attempt }}

    - if: ${{ !cancelled() }}
      uses: actions/upload-artifact@v6.0.0
      with:
        name: ${{ steps.names.outputs.artifact }}
        # A job that is run again replaces its artifact. In a first attempt, a name that is taken stays an error.
        overwrite: ${{ github.run_attempt != '1' }}
        path: .outboxtest
        include-hidden-files: true
