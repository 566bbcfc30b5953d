# This workflow has never run: only actionlint has checked it.
name: Pull request

on: pull_request

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.ref }}
  cancel-in-progress: true

jobs:
  ci:
    # Later releases of Ubuntu restrict the user namespaces that some tests create.
    runs-on: ubuntu-22.04
    timeout-minutes: 90
    steps:
      # The tests of earlier releases need the whole history.
      - uses: actions/checkout@v5
        with: { fetch-depth: 0, persist-credentials: false }
      - uses: ./.github/actions/tools
      - uses: mamba-org/setup-micromamba@v2
      - run: .ci/run
        env:
          BASE_COMMIT: ${{ github.event.pull_request.base.sha }}
