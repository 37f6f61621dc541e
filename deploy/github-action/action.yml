name: seedraft fuzz
description: Fuzz a replicated state machine under a seeded, simulated world; failures come with the line that replays them.

# In a project that has seedraft among its devDependencies. Both jobs also need `runs-on`, and begin
# with `actions/checkout`, `actions/setup-node` and `npm ci`:
#
#   jobs:
#     fuzz:
#       strategy:
#         fail-fast: false
#         matrix: { shard: [1/4, 2/4, 3/4, 4/4] }
#       steps:
#         - uses: OWNER/seedraft/deploy/github-action@v1
#           with: { seeds: 4000, shard: '${{ matrix.shard }}' }
#     merge:
#       needs: fuzz
#       if: always()
#       steps:
#         - uses: actions/download-artifact@v8
#           with: { pattern: seedraft-fuzz-*, path: shards }
#         - run: npx seedraft corpus merge shards/*/results.ndjson
#         - run: test '${{ needs.fuzz.result }}' = success
#
# Make `merge` the required check. It needs its `if`, since GitHub counts a skipped job as passed.
# For new seeds every night, replace `seeds: 4000` by `for: 1h, root: random`. The command itself
# writes the annotations and the step summary.
inputs:
  scenarios:
    description: Files, folders or names of scenarios, separated by spaces or lines (default, those of seedraft.config.ts, or all shipped ones)
    default: ""
  seeds:
    description: How many (1000), or which (5001..6000); empty, as many as fit into `for`
    default: ""
  for:
    description: Begin nothing after this much time, such as 10m; empty, 45s without `seeds` and no limit with them
    default: ""
  shard:
    description: The part of the seeds that this job works on, such as 2/4; a later job must run `corpus merge`
    default: ""
  root:
    description: Another family of seeds; `random` draws one, which the shards of a workflow run share
    default: ""
  working-directory:
    description: Where seedraft.config.ts and node_modules are
    default: .
  artifact:
    description: What the artifact with results, JUnit XML and run folders of failures is called; jobs of one workflow need different ones
    default: seedraft-${{ github.job }}-${{ strategy.job-index }}
runs:
  using: composite
  steps:
    - shell: bash
      working-directory: ${{ inputs.working-directory }}
      # Inputs are passed through the environment, so that they cannot inject shell code.
      env:
        SCENARIOS: ${{ inputs.scenarios }}
        SEEDS: ${{ inputs.seeds }}
        FOR: ${{ inputs.for }}
        SHARD: ${{ inputs.shard }}
        ROOT: ${{ inputs.root }}
      run: |
        mkdir -p seedraft-artifact
        read -r -a arguments <<< "${SCENARIOS//[$'\r\n']/ }"
        if [ -n "$SEEDS" ]; then arguments+=(--seeds "$SEEDS"); fi
        if [ -n "$FOR" ]; then arguments+=(--for "$FOR"); fi
        if [ -n "$SHARD" ]; then arguments+=(--shard "$SHARD"); fi
        if [ "$ROOT" = random ] && [ -n "$SHARD" ]; then ROOT="run-$GITHUB_RUN_ID"; fi
        if [ -n "$ROOT" ]; then arguments+=(--root "$ROOT"); fi
        npx seedraft fuzz "${arguments[@]}" --out seedraft-artifact/runs \
          --results seedraft-artifact/results.ndjson --junit seedraft-artifact/junit.xml
    - if: always()
      uses: actions/upload-artifact@v7
      with:
        name: ${{ inputs.artifact }}
        path: ${{ inputs.working-directory }}/seedraft-artifact
        # A job that runs again replaces its results.
        overwrite: true
