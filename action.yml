name: Overtake
description: Replays traces, checks scenarios, hunts for race conditions every night, and files an issue for each new finding
branding: { icon: git-merge, color: orange }

inputs:
  task: { description: "replay, check, hunt or report", default: replay }
  command: { description: "The command line with your Rust scenarios, such as `cargo run -q --release --`; by default, Overtake is installed", default: "" }
  config: { description: "A file of scenarios other than overtake.toml in the working directory", default: "" }
  traces: { description: "For replay: patterns of trace files; each must match", default: "tests/corpus/*.trace" }
  scenarios: { description: "For check and hunt: names of scenarios, one per line; by default, check takes all", default: "" }
  options: { description: "Further options, such as `--clients 5 --expiries 3`", default: "" }
  runs: { description: "For hunt: runs per scenario, job and night", default: "1000000" }
  parts: { description: "For hunt: the number of parallel jobs", default: "1" }
  part: { description: "For hunt: the index of this job, from 0", default: "0" }
  token: { description: "For report: a token that may write issues", default: "${{ github.token }}" }

runs:
  using: composite
  steps:
    - id: source
      if: inputs.command == ''
      shell: bash
      run: cd "$GITHUB_ACTION_PATH" && echo "hash=$(find . -type f | sort | xargs -d '\n' sha256sum | sha256sum | head -c 16)" >>"$GITHUB_OUTPUT"
    - if: inputs.command == ''
      uses: actions/cache@v4
      with:
        path: ~/.cargo/bin/overtake
        key: overtake-${{ runner.os }}-${{ runner.arch }}-${{ steps.source.outputs.hash }}
    - if: inputs.task == 'report'
      uses: actions/download-artifact@v4
      with: { pattern: overtake-hunt-*, path: hunts, merge-multiple: true }
    - shell: bash
      run: bash "$GITHUB_ACTION_PATH/.ci/action"
      env:
        TASK: ${{ inputs.task }}
        COMMAND: ${{ inputs.command }}
        CONFIG: ${{ inputs.config }}
        TRACES: ${{ inputs.traces }}
        SCENARIOS: ${{ inputs.scenarios }}
        OPTIONS: ${{ inputs.options }}
        RUNS: ${{ inputs.runs }}
        PARTS: ${{ inputs.parts }}
        PART: ${{ inputs.part }}
        GH_TOKEN: ${{ inputs.token }}
        GH_REPO: ${{ github.repository }}
    - if: always()
      uses: actions/upload-artifact@v4
      with:
        name: overtake-${{ inputs.task }}-${{ inputs.part }}
        path: ${{ inputs.task == 'hunt' && 'hunts' || 'findings' }}
        if-no-files-found: ignore
        overwrite: true
