# This workflow has never run: only actionlint has checked it.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  list:
    runs-on: ubuntu-24.04
    timeout-minutes: 5
    outputs:
      suites: ${{ steps.list.outputs.suites }}
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - id: list
        run: |
          suites=$(sed -n 's/^all_suites=(\(.*\))$/\1/p' scripts/check.sh | jq -Rce 'split(" ")')
          echo "suites=$suites" >>"$GITHUB_OUTPUT"

  # One job for each suite, so that a runner's disk holds only the builds and servers of that suite.
  suite:
    needs: list
    strategy:
      fail-fast: false
      matrix:
        suite: ${{ fromJSON(needs.list.outputs.suites) }}
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    env:
      # These suites compile dependencies with their own settings. All others share the cache of `features`.
      BUILD: ${{ contains(fromJSON('["quick", "lints", "platforms", "packages", "fuzz"]'), matrix.suite) && matrix.suite || 'features' }}
    steps:
      # The tests of the last release need the whole history.
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - run: .github/disk.sh start
      - uses: ./.github/actions/tests
      - if: matrix.suite == 'platforms'
        run: rustup target add aarch64-apple-darwin
      - uses: Swatinem/rust-cache@v2
        with:
          shared-key: ${{ env.BUILD }}
          save-if: ${{ env.BUILD == matrix.suite }}
      - run: scripts/check.sh ${{ matrix.suite }}
      - run: .github/disk.sh check
      - name: Keep tools out of the cache, which would save only parts of them
        run: rm -rf target/servers target/cross/zig

  # Without a cache, like a user's first build.
  image:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - run: .github/disk.sh start
      - run: docker build --tag hollowcast .
      - name: The image has both programs and the licence files
        run: |
          docker run --rm hollowcast --version
          docker run --rm --entrypoint hollowcast-kv hollowcast --version
          for file in LICENSE NOTICE THIRD-PARTY; do
            docker run --rm --entrypoint grep hollowcast -q . "/usr/local/share/doc/hollowcast/$file"
          done
      - run: .github/disk.sh check

  advisories:
    runs-on: ubuntu-24.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: ./.github/actions/tools
      - uses: mamba-org/setup-micromamba@v3
      - run: scripts/servers.sh cargo-deny
      - run: PATH="$PWD/target/servers/cargo-deny:$PATH" cargo deny check advisories
