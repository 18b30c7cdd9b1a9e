name: CI

on:
  pull_request:
  push:
    branches: [main]
  workflow_call:
    inputs:
      target:
        description: The make target to run. It ignores recorded passes.
        type: string
        required: true

permissions:
  contents: read

concurrency:
  group: ${{ inputs.target || 'ci' }}-${{ github.ref }}
  cancel-in-progress: ${{ github.event_name == 'pull_request' }}

jobs:
  test:
    runs-on: ubuntu-24.04
    timeout-minutes: ${{ inputs.target && 360 || 120 }}
    # The scripts install Debian packages as root, and some tests create namespaces and mount file systems.
    container:
      image: python:3.11-bookworm
      options: --init --privileged --shm-size 2g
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
      CACHED: |
        ~/.cache/messenger
        ~/.cache/go-build
        ~/.cargo/registry
        ~/.m2/repository
        ~/.npm
        ~/go/pkg/mod
    steps:
      - uses: actions/checkout@v5
        with:
          # Compatibility tests read previous releases from the history.
          fetch-depth: 0
          persist-credentials: false
      - uses: ./.github/actions/free-disk
      - uses: ./.github/actions/toolchains
      # A saved cache is immutable, so each run restores the newest one and saves its own under a new key.
      # Cargo never deletes outdated artifacts, so a change of dependencies starts an empty cache.
      - id: cache
        uses: actions/cache/restore@v4
        env:
          PREFIX: build-${{ runner.arch }}-${{ hashFiles('Cargo.*', 'sdk/Cargo.*', '.github/actions/toolchains/*') }}
        with:
          key: ${{ env.PREFIX }}-${{ github.run_id }}-${{ github.run_attempt }}
          restore-keys: ${{ env.PREFIX }}-
          path: ${{ env.CACHED }}
      - uses: actions/setup-go@v6
        with:
          go-version: "1.26"
          cache: false
      # Firefox does not run as root if another user owns the home directory.
      - run: chown root "$HOME"
      # This limit is shorter than the job's, which leaves time to save the cache.
      - run: timeout --kill-after 2m "$LIMIT" make "$TARGET"
        env:
          TARGET: ${{ inputs.target || 'ci' }}
          LIMIT: ${{ inputs.target && '330m' || '90m' }}
          FRESH: ${{ inputs.target && '1' || '0' }}
          CARGO_INCREMENTAL: 0
      # The caches of pull requests would evict that of the main branch, so they are saved only if none was restored.
      - if: ${{ !cancelled() && steps.cache.outcome == 'success' && (github.ref_name == 'main' || !steps.cache.outputs.cache-matched-key) }}
        uses: actions/cache/save@v4
        with:
          key: ${{ steps.cache.outputs.cache-primary-key }}
          path: ${{ env.CACHED }}
