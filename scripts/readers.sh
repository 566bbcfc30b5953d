#!/usr/bin/env bash
# Lints and tests the readers in other languages, with the program hollowcast that is built already. SEEDS sets the number of random schemas.
set -euo pipefail
cd "$(dirname "$0")/.."
target=$(realpath "${CARGO_TARGET_DIR:-target}")
tools=$(realpath "${HOLLOWCAST_SERVERS:-target/servers}")
export HOLLOWCAST_PROGRAM=${HOLLOWCAST_PROGRAM:-$target/debug/hollowcast}

cd bindings/go
"$tools/golangci-lint/golangci-lint" run
go test -race -count 1 -timeout "${HOLLOWCAST_SOAK:-}10m" ./...
CGO_ENABLED=0 go build -buildvcs=false -o "$target/go-corpus" ./internal/corpus
python3 -B ../corpus/corpus.py --seeds "${SEEDS:-5}" "$target/go-corpus"
