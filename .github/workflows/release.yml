name: Release

on:
  push:
    tags: ["v*"]

permissions:
  contents: read

concurrency:
  group: release-${{ github.ref }}

jobs:
  test:
    uses: ./.github/workflows/ci.yml
    with:
      target: test-all

  build:
    strategy:
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm]
    runs-on: ${{ matrix.runner }}
    # Profile-guided optimization compiles the server twice.
    timeout-minutes: 360
    # A binary that is linked on the runner's own system needs a newer glibc than RHEL 9 has. Building the image needs mounts.
    container:
      image: python:3.11-bookworm
      options: --init --privileged
      volumes:
        - /usr/local/lib/android:/unused/android
        - /usr/local/.ghcup:/unused/haskell
        - /usr/share/dotnet:/unused/dotnet
        - /usr/share/swift:/unused/swift
    env:
      # The checkout belongs to the runner's user.
      GIT_CONFIG_COUNT: 1
      GIT_CONFIG_KEY_0: safe.directory
      GIT_CONFIG_VALUE_0: "*"
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: ./.github/actions/free-disk
      # Published files are built without caches, so that they depend only on the tagged sources.
      - uses: ./.github/actions/toolchains
      - run: make version TAG="$GITHUB_REF_NAME"
      - run: make dist DIST=target/dist
      - uses: actions/upload-artifact@v6
        with:
          name: dist-${{ runner.arch }}
          path: target/dist
          if-no-files-found: error
          compression-level: 0
          overwrite: true

  publish:
    needs: [test, build]
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    permissions:
      contents: write
    steps:
      - uses: actions/checkout@v5
        with:
          persist-credentials: false
      - uses: actions/download-artifact@v7
        with:
          pattern: dist-*
          path: target
      - run: make publish TAG="$GITHUB_REF_NAME" FROM="target/dist-X64 target/dist-ARM64"
        env:
          GH_TOKEN: ${{ github.token }}
          IMAGE_REPOSITORY: ${{ vars.IMAGE_REPOSITORY }}
          REGISTRY_USER: ${{ vars.REGISTRY_USER }}
          REGISTRY_PASSWORD: ${{ secrets.REGISTRY_PASSWORD }}
