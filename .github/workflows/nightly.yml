# The time and rate bounds that the README states. They need an idle machine, so they do not gate a change.
name: Nightly
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  strict:
    uses: ./.github/workflows/ci.yml
    with:
      parts: strict
