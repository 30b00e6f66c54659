name: Maven
description: Puts the Maven version that the build requires on the path, if the runner has an older one.
runs:
  using: composite
  steps:
    - shell: bash
      run: |
        source .ci/tools
        install_toolchain
        cd "$(dirname "$(command -v mvn)")"
        { pwd -W 2>/dev/null || pwd; } >> "$GITHUB_PATH" # -W prints a Windows path
