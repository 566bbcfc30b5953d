#!/usr/bin/env bash
# Runs all examples of Cargo.toml, optimised and at their default size. Stops at the first failure.
set -euo pipefail
cd "$(dirname "$0")/.."

examples() {
    awk '/^\[/ { is_example = $0 == "[[example]]" } is_example && $1 == "name" { gsub(/"/, "", $3); print $3 }' Cargo.toml
}

cargo build --profile examples --locked -p hollowcast --features serde --examples
for name in $(examples); do
    begun=$SECONDS
    echo
    echo "== $name"
    if ! cargo run --profile examples --locked --quiet -p hollowcast --features serde --example "$name"; then
        echo "== failed: $name"
        exit 1
    fi
    echo "== $name took $((SECONDS - begun)) s"
done
