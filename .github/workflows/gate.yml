# Runs .ci/run, which installs what it needs. The other workflows call this one.
name: gate
on:
  workflow_call:
    inputs:
      flags:
        description: the flags of .ci/run
        type: string
        default: ''
permissions:
  contents: read
jobs:
  run:
    runs-on: ubuntu-latest
    timeout-minutes: 180
    steps:
      - uses: actions/checkout@v6
      - uses: actions/setup-node@v6
        with: { node-version: 26, cache: npm }
      - uses: actions/setup-go@v6
        with: { go-version: '1.27.5', cache-dependency-path: docs/go/go.sum }
      # This sets the variables that make the tests fail if other projects' data is missing.
      - run: .ci/outsideEvidence "$RUNNER_TEMP/evidence" >> "$GITHUB_ENV"
      - run: .ci/run ${{ inputs.flags }}
