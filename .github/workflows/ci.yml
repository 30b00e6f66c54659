# The gate, with a job for each part. The release workflow calls it too, and the nightly one runs all parts with it.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      tier:
        description: The parts of .ci/run, either gate or all.
        type: string
        default: gate
      seed:
        description: The first seed of the parts outside the gate; a fresh one if empty.
        type: string
        default: ""

permissions:
  contents: read

concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      parts: ${{ steps.list.outputs.parts }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - id: list
        env:
          TIER: ${{ inputs.tier || 'gate' }}
        run: echo "parts=$(.ci/run list "$TIER" | jq --raw-input --null-input --compact-output '[inputs]')" >> "$GITHUB_OUTPUT"

  ci:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        part: ${{ fromJSON(needs.list.outputs.parts) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    container:
      image: debian:12
      # The tests create network namespaces and loop devices, and leave killed processes for init to reap.
      options: --privileged --init
      volumes:
        - /dev:/dev
    env:
      PART: ${{ matrix.part }}
      SEED: ${{ inputs.seed }}
    steps:
      # .ci/run installs everything else, with apt, micromamba and npm.
      - name: Install Git
        run: |
          apt-get update -q
          apt-get install -q -y --no-install-recommends bzip2 ca-certificates curl git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # earlier releases are built from the history
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          # The last one is the default.
          java-version: |
            17
            25
      - uses: actions/setup-node@v6
        with:
          node-version: 26
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
          generate-run-shell: false
      - name: Build and test
        run: .ci/run "$PART"
      - name: Keep logs, reports and histories
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: ci-${{ env.PART }}-${{ github.run_attempt }}
          path: target/ci

  # The README's two commands, with the system tests that have no tag. Tests that need Linux are skipped.
  other-systems:
    if: ${{ inputs.tier != 'all' }}
    strategy:
      fail-fast: false
      matrix:
        runner: [windows-2022, macos-14]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 45
    env:
      CI: "false" # otherwise a test fails if a tool that .ci/run installs is missing
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: ./.github/actions/maven
      - name: Build the jar
        run: mvn -B -ntp -DskipTests package
      - name: Run the demo
        run: server-launcher/queue${{ runner.os == 'Windows' && '.cmd' || '' }} demo --once
      - name: Test
        run: mvn -B -ntp --fail-at-end -Psystem-tests verify
