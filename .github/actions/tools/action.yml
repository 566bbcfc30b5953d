name: Compilers
description: Installs the compilers and runtimes of all five languages
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with: { go-version: "1.26", cache: false }
    - uses: actions/setup-java@v5
      with: { distribution: temurin, java-version: "17" }
    - uses: actions/setup-node@v5
      with: { node-version: "20" }
    - uses: actions/setup-python@v6
      with: { python-version: "3.11" }
    - run: rustup toolchain install 1.95 --profile minimal && rustup default 1.95
      shell: bash
