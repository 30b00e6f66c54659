# Everything that a change has to pass. The release and nightly workflows call it too.
name: CI
on:
  push:
    branches: [main]
  pull_request:
  workflow_call:
    inputs:
      parts:
        description: Parts of .ci/run; all if empty.
        type: string
        default: ""

permissions:
  contents: read

concurrency:
  group: ci-${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 90
    container:
      image: debian:12
      # The tests create network namespaces and loop devices.
      options: --privileged
    steps:
      - name: Install git
        run: apt-get update -q && apt-get install -q -y --no-install-recommends ca-certificates git
      - uses: actions/checkout@v6
        with:
          fetch-depth: 0 # earlier releases are built from the history
          persist-credentials: false
      - name: Build and test
        run: .ci/run $PARTS
        env:
          PARTS: ${{ inputs.parts }}
