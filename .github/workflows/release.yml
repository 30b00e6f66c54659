# A tag such as v0.5.0 publishes the library and its Spring Boot starter on Maven Central, queue.jar with its checksum as a
# release here, and an image.
#
# It needs an environment "release" with the secrets CENTRAL_USERNAME and CENTRAL_PASSWORD (a user token of central.sonatype.com),
# GPG_PRIVATE_KEY and GPG_PASSPHRASE. The library then waits at central.sonatype.com until somebody publishes it there.
name: Release
on:
  push:
    tags: ["v[0-9]+.[0-9]+.[0-9]+"]

permissions:
  contents: read

jobs:
  ci:
    uses: ./.github/workflows/ci.yml

  library:
    needs: ci
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    environment: release
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
          server-id: central
          server-username: CENTRAL_USERNAME
          server-password: CENTRAL_PASSWORD
          gpg-private-key: ${{ secrets.GPG_PRIVATE_KEY }}
          gpg-passphrase: MAVEN_GPG_PASSPHRASE
      - uses: ./.github/actions/maven
      - name: Compare the tag with the version
        run: grep -q "<version>${GITHUB_REF_NAME#v}</version>" pom.xml
      - name: Upload to Maven Central
        run: mvn -B -ntp -Prelease -DskipTests -pl library,library/spring-boot-starter -am deploy
        env:
          CENTRAL_USERNAME: ${{ secrets.CENTRAL_USERNAME }}
          CENTRAL_PASSWORD: ${{ secrets.CENTRAL_PASSWORD }}
          MAVEN_GPG_PASSPHRASE: ${{ secrets.GPG_PASSPHRASE }}

  jar:
    needs: library
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    permissions:
      contents: write # for the release
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: "25"
      - uses: ./.github/actions/maven
      - name: Build queue.jar
        run: mvn -B -ntp -DskipTests -pl server-launcher -am package
      - name: Publish it with its checksum
        run: |
          cd server-launcher/target
          sha256sum queue.jar > queue.jar.sha256
          gh release create "$GITHUB_REF_NAME" queue.jar queue.jar.sha256 ../dist/jit.options --verify-tag --title "$GITHUB_REF_NAME" \
            --notes "See the [changes]($GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/.github/CHANGELOG.md)."
        env:
          GH_TOKEN: ${{ github.token }}

  # Each on a machine of its kind, because the image starts the jar while it is built.
  image:
    needs: jar
    strategy:
      matrix:
        include:
          - { runner: ubuntu-24.04, architecture: amd64 }
          - { runner: ubuntu-24.04-arm, architecture: arm64 }
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 30
    permissions:
      contents: read
      packages: write # for the image
    env:
      GH_TOKEN: ${{ github.token }}
      ARCHITECTURE: ${{ matrix.architecture }}
    steps:
      - uses: actions/checkout@v6
        with:
          persist-credentials: false
      - name: Get the jar of the release
        run: |
          gh release download "$GITHUB_REF_NAME" --pattern 'queue.jar*' --dir server-launcher/target
          cd server-launcher/target && sha256sum --check queue.jar.sha256
      - name: Build and push the image
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}:${GITHUB_REF_NAME#v}-$ARCHITECTURE"
          docker build --file server-launcher/dist/Dockerfile --tag "$image" \
            --label "org.opencontainers.image.source=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY" server-launcher
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker push "$image"

  image-for-all:
    needs: image
    runs-on: ubuntu-24.04
    timeout-minutes: 10
    permissions:
      packages: write # for the image
    steps:
      - name: Give both images one name
        run: |
          image="ghcr.io/${GITHUB_REPOSITORY,,}"
          version="${GITHUB_REF_NAME#v}"
          docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
          docker buildx imagetools create --tag "$image:$version" --tag "$image:latest" \
            "$image:$version-amd64" "$image:$version-arm64"
        env:
          GH_TOKEN: ${{ github.token }}
