#!/usr/bin/env bash
# Runs all Rust programs in examples/, optimised. Stops at the first failure.
set -euo pipefail
cd "$(dirname "$0")/.."

cargo build --profile examples --locked -p hollowcast --features serde --examples
for source in examples/*.rs examples/*/main.rs; do
    name=$(basename "${source%/main.rs}" .rs)
    begun=$SECONDS
    echo
    echo "== $name"
    if ! cargo run --profile examples --locked --quiet -p hollowcast --features serde --example "$name"; then
        echo "== failed: $name"
        exit 1
    fi
    echo "== $name took $((SECONDS - begun)) s"
done
