# Publishes the tag vVERSION in the releases and packages of the repository that runs this workflow.
# Started by hand, it tests and builds the same files, and publishes nothing.
name: Release

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

env:
  RUSTUP_TOOLCHAIN: "1.100"
  CARGO_INCREMENTAL: "0"

jobs:
  names:
    runs-on: ubuntu-24.04
    outputs:
      version: ${{ steps.names.outputs.version }}
      packages: ${{ steps.names.outputs.packages }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - id: names
        run: |
          version=$(make version)
          if [[ $GITHUB_EVENT_NAME == push && $GITHUB_REF_NAME != "v$version" ]]; then
            echo "error: Cargo.toml has the version $version; name the tag v$version" >&2
            exit 1
          fi
          # The name of an image has no capital letters.
          printf '%s\n' "version=$version" "packages=ghcr.io/${GITHUB_REPOSITORY,,}" >>"$GITHUB_OUTPUT"

  test:
    needs: names
    uses: ./.github/workflows/test.yaml

  plugin:
    needs: names
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      DIST_IMAGE: ${{ needs.names.outputs.packages }}/netenf-agent
      DIST_URL: ${{ github.server_url }}/${{ github.repository }}/releases/download/v${{ needs.names.outputs.version }}
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - uses: actions/setup-go@v7
        with:
          go-version: "1.27"
          # Test peers need a later patch release than the runner may have.
          check-latest: true
          cache: false
      - run: make dist chart
      - uses: actions/upload-artifact@v7
        with:
          name: plugin
          path: target/dist
          if-no-files-found: error
      - uses: actions/upload-artifact@v7
        with:
          name: chart
          path: target/chart/*.tgz
          if-no-files-found: error

  image:
    needs: names
    strategy:
      matrix:
        include:
          - {architecture: amd64, runner: ubuntu-24.04}
          - {architecture: arm64, runner: ubuntu-24.04-arm}
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
        with:
          persist-credentials: false
      - run: rustup toolchain install "$RUSTUP_TOOLCHAIN" --profile minimal
      - run: make image
      - uses: actions/upload-artifact@v7
        with:
          name: image-${{ matrix.architecture }}
          path: target/image/netenf-agent.tar
          if-no-files-found: error

  publish:
    if: github.event_name == 'push'
    needs: [names, test, plugin, image]
    runs-on: ubuntu-24.04
    timeout-minutes: 15
    permissions:
      contents: write
      packages: write
    env:
      GH_TOKEN: ${{ github.token }}
      PACKAGES: ${{ needs.names.outputs.packages }}
      VERSION: ${{ needs.names.outputs.version }}
    steps:
      - uses: actions/download-artifact@v8
      - name: Push the image
        run: |
          docker login "${PACKAGES%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          image=$PACKAGES/netenf-agent:$VERSION
          for architecture in amd64 arm64; do
            skopeo copy "oci-archive:image-$architecture/netenf-agent.tar" "docker://$image-$architecture"
          done
          docker buildx imagetools create --tag "$image" "$image-amd64" "$image-arm64"
      - name: Push the chart
        run: |
          helm registry login "${PACKAGES%%/*}" --username "$GITHUB_ACTOR" --password-stdin <<<"$GH_TOKEN"
          helm push "chart/network-enforcer-$VERSION.tgz" "oci://$PACKAGES/charts"
      - name: Create the release
        run: |
          changelog=$GITHUB_SERVER_URL/$GITHUB_REPOSITORY/blob/$GITHUB_REF_NAME/CHANGELOG.md
          gh release create "$GITHUB_REF_NAME" plugin/* chart/* --repo "$GITHUB_REPOSITORY" --verify-tag \
            --notes "Read the [changelog]($changelog) before you upgrade."
