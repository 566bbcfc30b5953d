# This workflow has never run: only actionlint has checked it.
name: Pull request

on:
  pull_request:
  # Pull requests cannot read each other's caches, so main fills the cache for all.
  push:
    branches: [main]

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    runs-on: ubuntu-24.04
    timeout-minutes: 120
    steps:
      # The tests of the last release need the whole history.
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      # .ci/run discards its cache unless much of the disk is free beside it.
      - run: sudo rm -rf /usr/local/lib/android /usr/share/dotnet
      - run: .github/disk.sh start
      - uses: ./.github/actions/tests
      - id: compilers
        run: |
          source .ci/cache.sh
          echo "hash=$(build_environment | sha256sum | cut -c-16)" >>"$GITHUB_OUTPUT"
      - uses: actions/cache@v5
        with:
          path: |
            ~/.cache/hollowcast-ci
            ~/.cargo/registry
          key: ci-${{ steps.compilers.outputs.hash }}-${{ hashFiles('Cargo.lock', 'Cargo.toml') }}
      - run: .ci/run
        env:
          BASE_COMMIT: ${{ github.event.pull_request.base.sha }}
      - run: .github/disk.sh check
      - name: Keep only what the next run reuses
        run: source .ci/cache.sh && open_cache
