name: Compilers
description: Installs the compilers and runtimes of all five languages
runs:
  using: composite
  steps:
    - uses: actions/setup-go@v6
      with: { go-version: "1.27", cache: false }
    - uses: actions/setup-java@v5
      with: { distribution: temurin, java-version: "25" }
    - uses: actions/setup-node@v5
      with: { node-version: "26" }
    - uses: actions/setup-python@v6
      with: { python-version-file: .python-version }
    - run: rustup toolchain install 1.100 --profile minimal && rustup default 1.100
      shell: bash
