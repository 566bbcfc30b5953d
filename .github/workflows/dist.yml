# This workflow has never run: only actionlint has checked it. Nor have `make dist` and `make test-dist` run on macOS or Arm.
# It keeps the packages as artifacts of the run, and uploads to no registry. CONTRIBUTING.md explains the settings.
name: Packages

on:
  push:
    tags: ["v*"]
  workflow_dispatch:

permissions:
  contents: read

jobs:
  dist:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, ubuntu-24.04-arm, macos-15]
    runs-on: ${{ matrix.runner }}
    timeout-minutes: 180
    env:
      REPOSITORY: ${{ github.server_url }}/${{ github.repository }}
      # Variables of the repository. One that is not set leaves the default.
      PYTHON_NAME: ${{ vars.PYTHON_NAME }}
      NPM_NAME: ${{ vars.NPM_NAME }}
      MAVEN_GROUP: ${{ vars.MAVEN_GROUP }}
      GO_MODULE: ${{ vars.GO_MODULE }}
      IMAGE: ${{ vars.IMAGE }}
      # Otherwise, code in C would need the macOS of the runner.
      MACOSX_DEPLOYMENT_TARGET: "12.0"
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - name: The tag names the version
        if: github.ref_type == 'tag'
        run: |
          expected=v$(scripts/version.sh)
          [ "$GITHUB_REF_NAME" = "$expected" ] || { echo "the tag must be $expected, as Cargo.toml says"; exit 1; }
      - run: .github/disk.sh start
      - uses: ./.github/actions/tools
      # With a target, missing tools are an error.
      - if: runner.os == 'Linux'
        run: |
          echo "TARGET=linux-$(uname -m)" >>"$GITHUB_ENV"
          rustup target add "$(uname -m)-unknown-linux-musl"
      - if: runner.os == 'Linux'
        uses: mamba-org/setup-micromamba@v3
      # A tag can read only the cache that a manual run on main has saved.
      - uses: Swatinem/rust-cache@v2
      - run: make dist
      - run: make test-dist
      - uses: actions/upload-artifact@v6
        with:
          name: hollowcast-${{ runner.os }}-${{ runner.arch }}
          path: target/dist
          if-no-files-found: error
      - run: .github/disk.sh check
      - name: Keep tools out of the cache, which would save only parts of them
        run: rm -rf target/servers target/cross/zig
