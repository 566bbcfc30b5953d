#!/usr/bin/env bash
# Builds the program OUT/go, which publishes and checks seeded objects: build.sh OUT
set -euo pipefail
mkdir -p "$1"
CGO_ENABLED=0 go -C "$(dirname "$0")" build -buildvcs=false -o "$(realpath "$1")/go" .
