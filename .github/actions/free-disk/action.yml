name: Free disk space
description: Deletes the runner's unused toolchains. The job's container must mount them under /unused.

runs:
  using: composite
  steps:
    - shell: bash
      run: |
        find /unused -mindepth 2 -delete
        df --human-readable "$HOME"
