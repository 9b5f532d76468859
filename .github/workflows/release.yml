# Publishes the packages, the image and the chart of a version tag. See docs/internals/releasing.md.
name: release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

jobs:
  check:
    uses: ./.github/workflows/check.yml

  release:
    needs: check
    runs-on: ubuntu-24.04
    timeout-minutes: 180
    container:
      # Debian 12, so that the programs don't need a newer glibc.
      image: rust:1.95-bookworm
      # buildah creates namespaces.
      options: --privileged --init
    permissions:
      contents: write
      packages: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: azure/setup-helm@v4
        with:
          version: v4.0.0
      - run: git config --global --add safe.directory "$PWD"
      - run: scripts/release build "$GITHUB_REF_NAME"
      - run: scripts/release publish "$GITHUB_REF_NAME"
        env:
          GH_TOKEN: ${{ github.token }}
