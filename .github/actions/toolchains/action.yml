name: Toolchains
description: Installs Rust, Node.js and micromamba. The make targets install everything else.

runs:
  using: composite
  steps:
    - uses: dtolnay/rust-toolchain@v1
      with:
        toolchain: 1.95.0
        components: clippy, rustfmt, llvm-tools
    - uses: actions/setup-node@v5
      with:
        node-version: 20
        package-manager-cache: false
    - uses: mamba-org/setup-micromamba@v2
      with:
        init-shell: none
