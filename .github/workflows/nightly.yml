# This workflow has never run: only actionlint has checked it.
name: Nightly

on:
  schedule:
    - cron: "17 2 * * *"
  workflow_dispatch:

permissions:
  contents: read

jobs:
  all-suites:
    # Later releases of Ubuntu restrict the user namespaces that some tests create.
    runs-on: ubuntu-22.04
    timeout-minutes: 240
    steps:
      # The tests of earlier releases need the whole history.
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: ./.github/actions/tools
      - uses: mamba-org/setup-micromamba@v2
      - run: make test-all

  advisories:
    runs-on: ubuntu-22.04
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v5
        with: { persist-credentials: false }
      - uses: ./.github/actions/tools
      - run: scripts/servers.sh cargo-deny
      - run: PATH="$PWD/target/servers/cargo-deny:$PATH" cargo deny check advisories
