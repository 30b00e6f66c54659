# Every part of `.ci/run all`, each on a machine of its own, with fresh seeds.
name: Nightly
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: The SEED that an earlier run printed; a fresh one if empty.
        type: string

permissions:
  contents: read

jobs:
  all:
    uses: ./.github/workflows/ci.yml
    with:
      tier: all
      seed: ${{ inputs.seed || '' }}
